import { resources } from '#api';
import { type ObjectClient } from '#client';
import { forbidden } from '#machinery';
import { FakeCluster } from '#testing';
import { Changes } from './changes';

interface OpenWatch {
  readonly onChange: () => void;
  readonly signal: AbortSignal;
  readonly end: PromiseWithResolvers<void>;
}

/** A loop that counts its reads. The test answers its watches. */
function startLoop() {
  const { client: plain, clock } = new FakeCluster();
  const watches: OpenWatch[] = [];
  const watch: ObjectClient['watch'] = (_resource, _selection, onChange, signal) => {
    const end = Promise.withResolvers<void>();
    signal.addEventListener('abort', () => end.resolve());
    watches.push({ onChange, signal, end });
    return end.promise;
  };
  const changes = new Changes({ client: { ...plain, watch }, clock, namespace: 'shop' }, [
    { resource: resources.pods },
  ]);
  let reads = 0;
  const read = (): void => void changes.next(600_000).then(() => (reads++, read()));
  read();
  const countReads = async (ms: number): Promise<number> => {
    reads = 0;
    for (let passed = 0; passed < ms; passed += 20) {
      await new Promise(setImmediate);
      await clock.advance(20);
    }
    return reads;
  };
  return { changes, watches, countReads };
}

it('reads once for each burst of changes, and not between them', async () => {
  const { changes, watches, countReads } = startLoop();
  watches[0]!.onChange();
  expect(await countReads(10_000)).toBe(1);
  for (let count = 0; count < 5; count++) watches[0]!.onChange();
  expect(await countReads(100)).toBe(1);
  changes.close();
  expect(watches[0]!.signal.aborted).toBe(true);
});

it('polls while its connection is lost, and then watches again', async () => {
  const { watches, countReads } = startLoop();
  watches[0]!.onChange();
  await countReads(100);
  watches[0]!.end.resolve();
  expect(await countReads(2000)).toBeGreaterThan(5);
  watches[1]!.onChange();
  expect(await countReads(10_000)).toBe(1);
});

it('replaces a watch that has been open for a minute, because its connection may be dead', async () => {
  const { watches, countReads } = startLoop();
  watches[0]!.onChange();
  await countReads(62_000);
  expect(watches.map(({ signal }) => signal.aborted)).toEqual([true, false]);
});

it('polls for a user who may not watch, and asks only once', async () => {
  const { watches, countReads } = startLoop();
  watches[0]!.end.reject(forbidden({ group: '', resource: 'pods' }, '', 'cannot watch'));
  expect(await countReads(5000)).toBeGreaterThan(15);
  expect(watches).toHaveLength(1);
});
