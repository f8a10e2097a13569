import { type TxnRequest } from '#store';
import { configMap, type Harness, startHarness, type TestResponse } from '../../testing/harness';

describe('a new object whose namespace changes after admission', () => {
  let harness: Harness;
  /** Runs before each transaction that writes the ConfigMap `late`. */
  let beforeWrite: () => Promise<unknown>;
  beforeAll(async () => {
    harness = await startHarness((store) => {
      const txn = store.txn.bind(store);
      store.txn = async (request: TxnRequest) => {
        if (request.compare[0]?.key.endsWith('/late') === true) await beforeWrite();
        return txn(request);
      };
      return Promise.resolve();
    });
  });
  afterAll(() => harness.stop());

  let count = 0;
  let namespace: string;
  let path: string;
  beforeEach(async () => {
    namespace = `team-${++count}`;
    path = `/api/v1/namespaces/${namespace}`;
    await harness.call('POST', '/api/v1/namespaces', { body: { metadata: { name: namespace } } });
  });

  const create = (): Promise<TestResponse> => harness.call('POST', `${path}/configmaps`, { body: configMap('late') });
  const apply = (): Promise<TestResponse> =>
    harness.call('PATCH', `${path}/configmaps/late?fieldManager=test`, {
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } },
      contentType: 'application/apply-patch+yaml',
    });
  const isStored = async (): Promise<boolean> => (await harness.call('GET', `${path}/configmaps/late`)).status === 200;

  describe.each([
    ['create', create],
    ['apply', apply],
  ])('with %s', (_, write) => {
    it('is rejected if the deletion of the namespace has begun', async () => {
      beforeWrite = () => harness.call('DELETE', path);
      const { status, body } = await write();
      expect(status).toBe(403);
      expect(body.details.causes).toMatchObject([{ reason: 'NamespaceTerminating' }]);
      expect(await isStored()).toBe(false);
    });

    it('is rejected if the namespace is gone', async () => {
      beforeWrite = async () => {
        const { body } = await harness.call('DELETE', path);
        await harness.call('PUT', `${path}/finalize`, { body: { ...body, spec: { finalizers: [] } } });
      };
      const { status, body } = await write();
      expect([status, body.message]).toEqual([404, `namespaces "${namespace}" not found`]);
      expect(await isStored()).toBe(false);
    });

    it('is stored even if another client changes the namespace all the time', async () => {
      let round = 0;
      beforeWrite = () =>
        harness.call('PATCH', path, {
          body: { metadata: { labels: { round: String(++round) } } },
          contentType: 'application/merge-patch+json',
        });
      expect((await write()).status).toBe(201);
      expect(await isStored()).toBe(true);
    });
  });
});
