import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { request } from 'undici';
import { ResourceCache } from '../core/cache/resource-cache';
import { type Harness, configMap, configMaps, startHarness } from '../testing/harness';

interface ListBody {
  readonly metadata: { readonly resourceVersion: string; readonly continue: string };
  readonly items: readonly unknown[];
}

describe('compacted history', () => {
  let harness: Harness;
  const list = async (query: string): Promise<{ status: number; body: ListBody & { message: string } }> =>
    harness.call('GET', `${configMaps}?${query}`);
  const compact = async (): Promise<void> => {
    const { revision } = await harness.store.range({ key: '/registry/' });
    await harness.store.put({ key: 'compact_rev_key', value: Buffer.from(String(revision)) });
    await harness.store.compact(revision);
    // A consistent read waits until the gateway has seen the key.
    await list('');
  };

  beforeAll(async () => {
    // The gateway keeps events since its start. Earlier history is in the store only.
    harness = await startHarness(async (store) => {
      for (const value of ['1', '2', '3']) await store.put({ key: 'past', value: Buffer.from(value) });
    });
    for (const name of ['a', 'b', 'c']) await harness.call('POST', configMaps, { body: configMap(name) });
    for (const name of ['d', 'e', 'f']) await harness.call('POST', configMaps, { body: configMap(name) });
    const { revision } = await harness.store.range({ key: '/registry/' });
    await harness.store.compact(revision);
  });
  afterAll(async () => {
    await harness.stop();
  });

  it('expires lists at a revision', async () => {
    const first = await list('resourceVersion=1&resourceVersionMatch=Exact');
    expect(first).toMatchObject({
      status: 410,
      body: { reason: 'Expired', message: 'The resourceVersion for the provided list is too old.' },
    });
  });

  it('expires watches from a revision before the first kept event', async () => {
    const response = await request(`${harness.gateway.url}${configMaps}?watch=1&resourceVersion=1`, {
      dispatcher: harness.dispatcher,
      headers: { authorization: 'Bearer admin' },
    });
    // The headers have been sent by then, so the error comes as an event.
    expect(response.statusCode).toBe(200);
    const [line, ...rest] = (await response.body.text()).trim().split('\n');
    expect(rest).toEqual([]);
    expect(JSON.parse(line ?? '')).toMatchObject({
      type: 'ERROR',
      object: {
        code: 410,
        reason: 'Expired',
        message: expect.stringMatching(/^too old resource version: 1 \(\d+\)$/) as string,
      },
    });
  });

  it('offers a token for an inconsistent continuation of a paged list', async () => {
    // A made-up revision, since pages of remembered lists do not need history.
    const token = Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv: 2, start: 'a\0' })).toString('base64url');
    const expired = await list(`limit=1&continue=${token}`);
    expect(expired).toMatchObject({ status: 410, body: { reason: 'Expired' } });
    const next = await list(`limit=10&continue=${expired.body.metadata.continue}`);
    expect(next.status).toBe(200);
    expect(next.body.items.length).toBeGreaterThanOrEqual(5);
  });

  it('expires tokens of remembered lists too', async () => {
    const first = await list('limit=2');
    await harness.call('POST', configMaps, { body: configMap('later') });
    expect((await list(`limit=2&continue=${first.body.metadata.continue}`)).status).toBe(200);
    await compact();
    expect((await list(`limit=2&continue=${first.body.metadata.continue}`)).status).toBe(410);
  });

  it('releases the memory of remembered lists', async () => {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc') as () => void;
    const spy = jest.spyOn(ResourceCache.prototype, 'snapshot');
    await list('limit=2');
    const snapshot = new WeakRef(spy.mock.results[0]?.value as object);
    spy.mockRestore();
    await harness.call('POST', configMaps, { body: configMap('latest') });
    collectGarbage();
    expect(snapshot.deref() === undefined).toBe(false);
    await compact();
    collectGarbage();
    expect(snapshot.deref() === undefined).toBe(true);
  });
});
