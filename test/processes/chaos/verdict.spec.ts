import { createMemoryStore, type KeyValueStore } from '#store';
import { systemClock } from '#machinery';
import { eventually } from '../../tools/eventually';
import { type Batch, Observer } from './observer';
import { gaps, historyOf, linearizabilityViolations, lostWrites, repeatedWrites } from './verdict';

let store: KeyValueStore;

beforeEach(() => {
  store = createMemoryStore({ clock: systemClock });
});
afterEach(() => store.close());

async function put(value: number): Promise<{ revision: number; key: string; value: number }> {
  const { revision } = await store.put({ key: 'r/a', value: Buffer.from(String(value)) });
  return { revision, key: 'r/a', value };
}

describe('the checks of recorded histories', () => {
  it('accept a correct history', async () => {
    const early = new Observer('early', store);
    const written = [await put(1), await put(2)];
    const { revision } = await store.deleteRange({ key: 'r/a' });
    written.push({ revision, key: 'r/a', value: 0 });
    const late = new Observer('late', store, 3);
    await eventually(() => expect([early.revision, late.revision]).toEqual([revision, revision]));
    const { batches, violations } = historyOf([early, late]);
    expect(violations).toEqual([]);
    expect(batches).toEqual([
      { revision: 2, changes: [{ revision: 2, key: 'r/a', value: 1, createRevision: 2, version: 1 }] },
      { revision: 3, changes: [{ revision: 3, key: 'r/a', value: 2, createRevision: 2, version: 2 }] },
      { revision: 4, changes: [{ revision: 4, key: 'r/a', value: 0, createRevision: 0, version: 0 }] },
    ]);
    expect(lostWrites(written, batches)).toEqual([]);
    expect(repeatedWrites(batches)).toEqual([]);
  });

  it('detect a lost write, a write with another value, and a repeated write', async () => {
    const observer = new Observer('one', store);
    const written = await put(1);
    await eventually(() => expect(observer.batches).toHaveLength(1));
    const lost = { ...written, revision: written.revision + 1 };
    const other = { ...written, value: 2 };
    expect(lostWrites([written, lost, other], observer.batches)).toHaveLength(2);
    await put(1);
    await eventually(() => expect(observer.batches).toHaveLength(2));
    expect(repeatedWrites(observer.batches)).toEqual(['1 was written to r/a in revision 2, and again in 3']);
  });

  it('detect a watch that ends', async () => {
    const whole = new Observer('whole', store);
    await store.close();
    expect(historyOf([whole]).violations).toEqual([expect.stringContaining('ended')]);
  });

  const batch = (revision: number, value = revision): Batch => ({
    revision,
    changes: [{ revision, key: 'r/a', value, createRevision: revision, version: 1 }],
  });
  const seenBy = (name: string, from: number, ...batches: Batch[]): Parameters<typeof historyOf>[0][number] => ({
    name,
    from,
    batches,
    violations: [],
  });

  it.each([
    ['misses a revision', [batch(2), batch(4)]],
    ['misses the first revision', [batch(3), batch(4)]],
    ['repeats a revision', [batch(2), batch(3), batch(3), batch(4)]],
    ['delivers another value', [batch(2), batch(3, 9), batch(4)]],
  ])('detect a watch that %s', (_, batches) => {
    const whole = seenBy('whole', 1, batch(2), batch(3), batch(4));
    expect(historyOf([whole, seenBy('other', 2, ...batches)]).violations).not.toEqual([]);
    expect(gaps({ name: 'other', start: 2, batches }, whole.batches)).toHaveLength(1);
  });

  it('accept a watch that starts later or stops earlier', () => {
    const whole = seenBy('whole', 1, batch(2), batch(3), batch(4));
    expect(historyOf([whole, seenBy('late', 3, batch(3), batch(4)), seenBy('gone', 1, batch(2))]).violations).toEqual(
      [],
    );
  });

  it('detect a response that is not linearizable', () => {
    const input = { type: 'read', key: 'r/a' } as const;
    const [violation] = linearizabilityViolations([{ client: 0, input, call: 0, return: 1, output: { value: 9 } }]);
    expect(violation).toContain('r/a: not linearizable');
  });
});
