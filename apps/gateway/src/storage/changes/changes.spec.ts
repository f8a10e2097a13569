import { type TestResponse, type Harness, configMap, configMaps, startHarness } from '../../testing/harness';

describe('the log of changes', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const next = (acknowledged: readonly string[]): Promise<TestResponse> =>
    harness.call('POST', '/nestor/v1/changes', { body: { acknowledged } });
  const read = async (renewTime: string): Promise<void> => {
    const body = {
      metadata: { name: 'nestor-history' },
      spec: { holderIdentity: 'dashboard', leaseDurationSeconds: 3600, renewTime },
    };
    await harness.call('POST', '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases', { body });
  };

  it('is empty without a reader', async () => {
    await harness.call('POST', configMaps, { body: configMap('before') });
    expect((await next([])).body).toEqual({ items: [] });
  });

  it('keeps each change with its author until a reader acknowledges it', async () => {
    await read(new Date().toISOString().replace('Z', '000Z'));
    const created = await harness.call('POST', configMaps, { body: configMap('a') });
    await harness.call('DELETE', `${configMaps}/a`);
    const { items } = (await next([])).body as { items: { id: string; verb: string }[] };
    expect(items).toMatchObject([
      { verb: 'create', user: 'admin', resource: 'configmaps', name: 'a' },
      { verb: 'delete', user: 'admin', resource: 'configmaps', name: 'a' },
    ]);
    expect(items[0]).toMatchObject({ resourceVersion: created.body.metadata.resourceVersion });
    const [first] = items;
    expect((await next([first?.id ?? ''])).body.items).toEqual([items[1]]);
    expect((await next([])).body.items).toEqual([items[1]]);
  });

  it('has no writes that fail, and no dry runs', async () => {
    const { items } = (await next([])).body as { items: { id: string }[] };
    await next(items.map(({ id }) => id));
    await harness.call('POST', configMaps, { body: configMap('before') });
    await harness.call('POST', `${configMaps}?dryRun=All`, { body: configMap('b') });
    expect((await next([])).body.items).toEqual([]);
  });

  it('rejects invalid requests', async () => {
    expect((await next(['../x'])).status).toBe(400);
    expect((await harness.call('GET', '/nestor/v1/changes')).status).toBe(405);
  });
});
