import { createCertificateRequest } from '#pki';
import { type TestResponse, type Harness, startHarness } from '../testing/harness';

const namespace = '/api/v1/namespaces/default';
const deployments = '/apis/apps/v1/namespaces/default/deployments';
const mergePatch = 'application/merge-patch+json';
const template = { metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'c', image: 'i' }] } };

describe("upstream's behaviour in details", () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const post = (path: string, body: unknown): Promise<TestResponse> => harness.call('POST', path, { body });

  it('reports the address of a Service without a name', async () => {
    const ports = [{ port: 80 }];
    const { status, body } = await post(`${namespace}/services`, {
      apiVersion: 'v1',
      kind: 'Service',
      spec: { ports },
    });
    expect(status).toBe(422);
    expect(body.message).toMatch(
      /^Service "" is invalid: spec\.clusterIPs: Invalid value: \[""\]: failed to allocate IP: IPAddress\.networking\.k8s\.io "[\d.]+" is invalid: spec\.parentRef\.name: Required value$/,
    );
    const headless = { apiVersion: 'v1', kind: 'Service', spec: { ports, clusterIP: 'None' } };
    expect((await post(`${namespace}/services`, headless)).body.message).toContain('metadata.name: Required value');
  });

  it('creates a missing Service by PUT', async () => {
    const body = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'made' }, spec: { ports: [{ port: 80 }] } };
    expect((await harness.call('PUT', `${namespace}/services/made`, { body })).status).toBe(201);
  });

  it('reports an invalid Job name also for the labels of its pods', async () => {
    const spec = { template: { spec: { ...template.spec, restartPolicy: 'Never' } } };
    const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'Bad!' }, spec };
    const { body } = await post('/apis/batch/v1/namespaces/default/jobs', job);
    const fields = (body.details.causes as { field: string }[]).map(({ field }) => field);
    expect(new Set(fields)).toEqual(new Set(['metadata.name', 'spec.template.labels']));
    const good = await post('/apis/batch/v1/namespaces/default/jobs', { ...job, metadata: { name: 'good' } });
    expect(good.body.metadata.labels).toEqual(good.body.spec.template.metadata.labels);
  });

  it('records no managedFields for certificate signing requests', async () => {
    const { requestPem } = await createCertificateRequest({ commonName: 'jane' });
    const spec = {
      request: Buffer.from(requestPem).toString('base64'),
      signerName: 'example.com/s',
      usages: ['client auth'],
    };
    const path = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    const body = {
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: { name: 'r' },
      spec,
    };
    expect((await post(path, body)).body.metadata.managedFields).toBeUndefined();
    const labels = { metadata: { labels: { a: 'b' } } };
    const patched = await harness.call('PATCH', `${path}/r`, { contentType: mergePatch, body: labels });
    expect(patched.body.metadata).toMatchObject(labels.metadata);
    expect(patched.body.metadata.managedFields).toBeUndefined();
  });

  it('does not count annotations set through the status as a new generation', async () => {
    const spec = { selector: { matchLabels: { app: 'a' } }, template };
    await post(deployments, { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'd' }, spec });
    const annotate = async (path: string, value: string): Promise<unknown> => {
      const body = { metadata: { annotations: { a: value } } };
      const response = await harness.call('PATCH', path, { contentType: mergePatch, body });
      expect(response.body.metadata.annotations).toEqual({ a: value });
      return response.body.metadata.generation;
    };
    expect(await annotate(`${deployments}/d/status`, '1')).toBe(1);
    expect(await annotate(`${deployments}/d`, '2')).toBe(2);
  });

  it('reports the health of the store as a component status', async () => {
    const healthy = { metadata: { name: 'etcd-0' }, conditions: [{ type: 'Healthy', status: 'True', message: 'ok' }] };
    expect((await harness.call('GET', '/api/v1/componentstatuses')).body.items).toMatchObject([healthy]);
    expect((await harness.call('GET', '/api/v1/componentstatuses/etcd-0')).body).toMatchObject(healthy);
  });

  it('names a missing component status in the singular', async () => {
    expect((await harness.call('GET', '/api/v1/componentstatuses/none')).body.message).toBe(
      'componentstatus "none" not found',
    );
  });

  it('decodes a body of another kind before it rejects it', async () => {
    const refused = (data: object): Promise<TestResponse> =>
      post(`${namespace}/configmaps`, { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, data });
    expect((await refused({})).body.message).toContain(
      'converting (v1.Secret) to (core.ConfigMap): unknown conversion',
    );
    expect((await refused({ a: '9' })).body.message).toContain('illegal base64 data at input byte 0');
  });

  it('ignores the kind in a strategic merge patch', async () => {
    const headers = { 'content-type': 'application/strategic-merge-patch+json' };
    const body = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { labels: { patched: 'yes' } } };
    const response = await harness.call('PATCH', namespace, { body, headers });
    expect(response).toMatchObject({
      status: 200,
      body: { kind: 'Namespace', metadata: { labels: { patched: 'yes' } } },
    });
  });

  it('shows an empty map in errors as the client sent it', async () => {
    const empty = { ...template, metadata: { labels: {} } };
    const spec = { selector: { matchLabels: { app: 'a' } }, template: empty };
    const body = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'd' }, spec };
    expect((await post(deployments, body)).body.message).toContain('labels: Invalid value: {}: `selector` does not');
    const ingresses = '/apis/networking.k8s.io/v1/namespaces/default/ingresses';
    const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'i' } };
    const { message } = (await post(ingresses, { ...ingress, spec: { rules: [] } })).body;
    expect(message).toContain('spec: Invalid value: []: either `defaultBackend` or');
  });

  it.each([
    ['pods/none/binding', 'POST', 'application/json', 'Binding', 404, 'namespaces "missing" not found'],
    ['pods/none/status', 'PATCH', 'application/apply-patch+yaml', 'Secret', 404, 'pods "none" not found'],
    [
      'replicationcontrollers/none/scale',
      'PATCH',
      'application/apply-patch+yaml',
      'Secret',
      404,
      'replicationcontrollers "none" not found',
    ],
  ])('checks that %s exists before its body', async (path, method, contentType, kind, status, message) => {
    const body = { apiVersion: 'v1', kind, metadata: { name: 'other' }, target: { name: 'n' } };
    const url = `/api/v1/namespaces/missing/${path}${method === 'PATCH' ? '?fieldManager=m' : ''}`;
    const response = await harness.call(method, url, { body, headers: { 'content-type': contentType } });
    expect([response.status, response.body.message]).toEqual([status, message]);
  });

  it.each(['uid', 'resourceVersion'])('takes %s in the query of a DELETE as a precondition', async (parameter) => {
    const name = parameter.toLowerCase();
    const { body } = await post(`${namespace}/configmaps`, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });
    const one = `${namespace}/configmaps/${name}?${parameter}=`;
    const all = `${namespace}/configmaps?fieldSelector=metadata.name%3D${name}&${parameter}=`;
    expect((await harness.call('DELETE', `${one}1`)).body.reason).toBe('Conflict');
    expect((await harness.call('DELETE', `${all}1`)).body.reason).toBe('Conflict');
    expect((await harness.call('DELETE', `${one}&dryRun=All`)).status).toBe(200);
    expect((await harness.call('DELETE', `${one}${body.metadata[parameter]}`)).status).toBe(200);
  });

  it('accepts every int64 as the limit of a list', async () => {
    const list = (limit: bigint): Promise<TestResponse> => harness.call('GET', `/api/v1/namespaces?limit=${limit}`);
    expect((await list(2n ** 63n - 1n)).body.items).toEqual((await list(0n)).body.items);
    expect((await list(2n ** 63n)).body.message).toContain('value out of range');
  });

  it('says where a continue token is not base64', async () => {
    const { body } = await harness.call('GET', '/api/v1/namespaces?continue=abcde*');
    expect(body.message).toContain('illegal base64 data at input byte 5');
  });

  it('explains an invalid resourceVersion of an Event', async () => {
    const { status, body } = await harness.call('GET', `${namespace}/events/e?resourceVersion=x`);
    expect([status, body.reason]).toEqual([400, 'BadRequest']);
  });

  it.each([
    [
      '/subjectaccessreviews',
      { name: 'n' },
      'metadata: Invalid value: {"name":"n","managedFields":',
      ': must be empty',
    ],
    [
      '/namespaces/default/localsubjectaccessreviews',
      { labels: { a: 'b' }, namespace: 'default' },
      'metadata: Invalid value: {"namespace":"default","labels":{"a":"b"},"managedFields":',
      ': must be empty except for namespace',
    ],
  ])('rejects metadata in %s', async (path, metadata, start, end) => {
    const spec = { user: 'u', resourceAttributes: { verb: 'get', resource: 'pods', namespace: 'default' } };
    const body = { apiVersion: 'authorization.k8s.io/v1', metadata, spec };
    const response = await post(`/apis/authorization.k8s.io/v1${path}`, body);
    expect(response.status).toBe(422);
    expect(response.body.message).toContain(start);
    expect(response.body.message).toMatch(new RegExp(`${end}$`));
  });
});
