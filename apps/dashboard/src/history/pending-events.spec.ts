import { type CoreEvent } from '#api';
import { PendingEvents } from './pending-events';

const event = (uid: string, count = 1): CoreEvent => ({ metadata: { name: uid, uid }, involvedObject: {}, count });

describe('PendingEvents', () => {
  const stored = new Map<string, number | undefined>();
  const store = async (batch: readonly { metadata?: { uid?: string }; count?: number }[]): Promise<void> => {
    for (const { metadata, count } of batch) stored.set(metadata?.uid ?? '', count);
  };
  const fail = (): Promise<void> => Promise.reject(new Error('the database is down'));
  beforeEach(() => stored.clear());

  it('stores the latest state of each event', async () => {
    const pending = new PendingEvents(10, () => []);
    pending.add(event('a'));
    pending.add(event('b'));
    pending.add(event('a', 2));
    await pending.drain(store);
    expect(Object.fromEntries(stored)).toEqual({ a: 2, b: 1 });
  });

  it('completes the history from the API if there were more events than it keeps', async () => {
    const known = new Map<string, CoreEvent>();
    const pending = new PendingEvents(3, () => [...known.values()]);
    const add = (one: CoreEvent): void => {
      known.set(one.metadata?.uid ?? '', one);
      pending.add(one);
    };
    for (let number = 0; number < 1000; number++) add(event(`e${number}`));
    // The API forgets the oldest ones.
    known.delete('e0');
    await expect(pending.drain(fail)).rejects.toThrow('the database is down');
    // It fails again when the first ones are stored.
    let calls = 0;
    await expect(pending.drain((batch) => (calls++ === 2 ? fail() : store(batch)))).rejects.toThrow(
      'the database is down',
    );
    await pending.drain(async (batch) => {
      await store(batch);
      if (known.size === 999) for (const uid of ['e5', 'n1', 'n2', 'n3', 'n4']) add(event(uid, 2));
    });
    expect(stored.size).toBe(1004);
    expect([stored.get('e5'), stored.get('n4'), stored.get('e999')]).toEqual([2, 2, 1]);
  });
});
