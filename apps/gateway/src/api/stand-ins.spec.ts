import { type Harness, startHarness } from '../testing/harness';

const classes = '/apis/storage.k8s.io/v1/storageclasses';
const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices';

const storageClass = (provisioner: string) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'local-path' },
  provisioner,
});
const apiService = (name: string, trust: object) => ({
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name: 'v1beta1.metrics.k8s.io' },
  spec: {
    ...{ group: 'metrics.k8s.io', version: 'v1beta1', groupPriorityMinimum: 100, versionPriority: 100 },
    service: { namespace: 'kube-system', name },
    ...trust,
  },
});

describe.each([
  [classes, storageClass('nestor.dev/local-path'), storageClass('rancher.io/local-path')],
  [
    apiServices,
    apiService('nestor-metrics', { caBundle: 'YQ==' }),
    apiService('metrics-server', { insecureSkipTLSVerify: true }),
  ],
])("Nestor's own object in %s", (collection, own, theirs) => {
  const path = `${collection}/${own.metadata.name}`;
  let harness: Harness;
  beforeAll(async () => (harness = await startHarness()));
  afterAll(() => harness.stop());
  beforeEach(async () => {
    await harness.call('DELETE', path);
    await harness.call('POST', collection, { body: own });
  });

  it.each([
    ['a create', 'POST', collection, 'application/json'],
    ['a patch', 'PATCH', path, 'application/merge-patch+json'],
    ['a server-side apply', 'PATCH', `${path}?fieldManager=kubectl`, 'application/apply-patch+yaml'],
  ])("is replaced by %s of another project's", async (_name, method, url, contentType) => {
    await harness.call(method, url, { body: theirs, contentType });
    expect((await harness.call('GET', path)).body).toMatchObject(theirs);
    expect((await harness.call('POST', collection, { body: own })).status).toBe(409);
    expect((await harness.call('POST', collection, { body: theirs })).status).toBe(409);
  });

  it('does not keep Helm from installing a chart that has one', async () => {
    const headers = { 'user-agent': 'Helm/3.17.0' };
    expect((await harness.call('GET', path, { headers })).status).toBe(404);
    await harness.call('POST', collection, { body: theirs, headers });
    expect((await harness.call('GET', path, { headers })).status).toBe(200);
  });
});
