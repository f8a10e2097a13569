import { type TestResponse, type Harness, startHarness } from '../../testing/harness';

const pods = '/api/v1/namespaces/default/pods';
const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';

describe('eviction of a pod with a disruption budget', () => {
  let harness: Harness;

  beforeAll(async () => {
    harness = await startHarness();
    const accounts = '/api/v1/namespaces/default/serviceaccounts';
    await harness.call('POST', accounts, { body: { metadata: { name: 'default' } } });
  });
  afterAll(() => harness.stop());
  afterEach(async () => {
    await harness.call('DELETE', `${pods}/web?gracePeriodSeconds=0`);
    await harness.call('DELETE', `${budgets}/web`);
  });

  const patchStatus = async (path: string, status: object): Promise<void> => {
    const contentType = 'application/merge-patch+json';
    expect((await harness.call('PATCH', `${path}/status`, { contentType, body: { status } })).status).toBe(200);
  };
  const evict = async (isReady: boolean, status: object, spec: object = {}): Promise<TestResponse> => {
    const containers = [{ name: 'main', image: 'web' }];
    await harness.call('POST', pods, {
      body: { metadata: { name: 'web', labels: { app: 'web' } }, spec: { containers } },
    });
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }];
    await patchStatus(`${pods}/web`, { phase: 'Running', conditions });
    const budget = { minAvailable: 1, selector: { matchLabels: { app: 'web' } }, ...spec };
    await harness.call('POST', budgets, { body: { metadata: { name: 'web' }, spec: budget } });
    const counts = { disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 1, expectedPods: 1 };
    await patchStatus(`${budgets}/web`, { ...counts, observedGeneration: 1, ...status });
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'web' } };
    return harness.call('POST', `${pods}/web/eviction`, { body });
  };

  it('counts as a disruption', async () => {
    expect((await evict(true, { disruptionsAllowed: 1, currentHealthy: 2 })).status).toBe(201);
    const { body } = await harness.call('GET', `${budgets}/web`);
    expect(body.status).toMatchObject({
      disruptedPods: { web: expect.any(String) },
      conditions: [{ type: 'DisruptionAllowed', status: 'False', reason: 'InsufficientPods' }],
    });
    expect(body.status.disruptionsAllowed ?? 0).toBe(0);
    expect(body.metadata.managedFields).toContainEqual(
      expect.objectContaining({ manager: 'kube-apiserver', operation: 'Update', subresource: 'status' }),
    );
  });

  it.each([
    [{ currentHealthy: 1 }, 'The disruption budget web needs 1 healthy pods and has 1 currently'],
    [{ observedGeneration: 0 }, 'The disruption budget web is still being processed by the server.'],
  ])('is refused with the status %j', async (status, message) => {
    const { status: code, body } = await evict(true, status);
    expect(code).toBe(429);
    expect(body.details.causes).toEqual([{ reason: 'DisruptionBudget', message }]);
  });

  it.each([
    ['is allowed while enough other pods are healthy', { currentHealthy: 1 }, {}, 201],
    ['is refused otherwise', {}, {}, 429],
    ['is allowed with the policy AlwaysAllow', {}, { unhealthyPodEvictionPolicy: 'AlwaysAllow' }, 201],
  ])('of a pod that is not ready %s', async (_, status, spec, code) => {
    expect((await evict(false, status, spec)).status).toBe(code);
  });

  it('fails if the pod has several budgets', async () => {
    const spec = { minAvailable: 1, selector: { matchLabels: { app: 'web' } } };
    await harness.call('POST', budgets, { body: { metadata: { name: 'other' }, spec } });
    const { body } = await evict(true, { disruptionsAllowed: 1 });
    expect(body).toMatchObject({ code: 500, message: expect.stringContaining('more than one PodDisruptionBudget') });
    expect(body).not.toHaveProperty('reason');
    await harness.call('DELETE', `${budgets}/other`);
  });
});
