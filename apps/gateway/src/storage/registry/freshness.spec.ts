import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { CacheFeed } from '../../core/cache/cache-feed';
import { Freshness } from './freshness';

it('asks the store once for all reads that arrive while it answers, and not before they arrive', async () => {
  const clock = new FakeClock();
  const store = createMemoryStore({ clock });
  let requests = 0;
  const range: typeof store.range = async (request) => {
    requests++;
    const response = await store.range(request);
    await new Promise((resolve) => setImmediate(resolve));
    return response;
  };
  const freshness = new Freshness({ ...store, range }, new CacheFeed(store, clock, silentLogger()));
  const first = freshness.readIndex();
  await new Promise((resolve) => process.nextTick(resolve));
  const { revision } = await store.put({ key: 'a', value: Buffer.from('1') });
  const later = await Promise.all([1, 2, 3].map(() => freshness.readIndex()));
  expect(await first).toBe(revision - 1);
  expect(later).toEqual([revision, revision, revision]);
  expect(requests).toBe(2);
  await store.close();
});
