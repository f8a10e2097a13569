import { FakeClock } from '#testing';
import { type Lookup } from './lookup';
import { LookupQueue, STALL_MS } from './lookup-queue';

const found = { address: '192.0.2.1', family: 4 };

/** Lookups end only when the test calls `respond`. */
function createQueue() {
  const clock = new FakeClock();
  const started: string[] = [];
  const responders = new Map<string, () => void>();
  const lookUpIn =
    (place: string): Lookup =>
    (name) => {
      started.push(`${place} ${name}`);
      return new Promise((resolve) => responders.set(name, () => resolve({ found })));
    };
  const queue = new LookupQueue({ threads: 2, local: lookUpIn('local'), overflow: lookUpIn('overflow'), clock });
  const ask = (...names: string[]) => Promise.all(names.map((name) => queue.lookup(name, {})));
  const respond = async (name: string): Promise<void> => {
    responders.get(name)!();
    await clock.advance(0);
  };
  return { clock, started, ask, respond };
}

describe('LookupQueue', () => {
  it('shares a lookup between callers, and looks the name up again afterwards', async () => {
    const { started, ask, respond } = createQueue();
    const outcomes = ask('a', 'a', 'a');
    await respond('a');
    expect(await outcomes).toEqual([{ found }, { found }, { found }]);
    void ask('a');
    expect(started).toEqual(['local a', 'local a']);
  });

  it('needs no overflow for a burst of quick lookups', async () => {
    const { clock, started, ask, respond } = createQueue();
    void ask('a', 'b', 'c');
    for (const name of ['a', 'b', 'c']) await respond(name);
    await clock.advance(STALL_MS);
    void ask('d', 'e', 'f');
    expect(started).toEqual(['local a', 'local b', 'local c', 'local d', 'local e']);
  });

  it('passes lookups on while all threads are stalled, and only then', async () => {
    const { clock, started, ask, respond } = createQueue();
    void ask('a', 'b', 'c');
    await clock.advance(STALL_MS);
    void ask('d');
    await respond('a');
    void ask('e', 'f');
    expect(started).toEqual(['local a', 'local b', 'overflow c', 'overflow d', 'local e']);
  });

  it('limits the wait behind a row of slow lookups', async () => {
    const { clock, started, ask, respond } = createQueue();
    void ask('a', 'b', 'c', 'd');
    await clock.advance(STALL_MS - 1);
    await respond('a');
    await clock.advance(1);
    expect(started).toEqual(['local a', 'local b', 'local c', 'overflow d']);
  });
});
