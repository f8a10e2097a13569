import { unifiedDiff } from './unified-diff';

describe('unifiedDiff', () => {
  it('is empty for equal values', () => {
    expect(unifiedDiff({ a: 1 }, { a: 1 })).toBe('');
  });

  it('shows a change with three lines of context', () => {
    const before = { a: 1, b: 2, c: 3, d: 4, e: 5, f: 6, g: 7, h: 8 };
    expect(unifiedDiff(before, { ...before, e: 0 })).toBe(
      '@@ -3,7 +3,7 @@\n  "b": 2,\n  "c": 3,\n  "d": 4,\n- "e": 5,\n+ "e": 0,\n  "f": 6,\n  "g": 7,\n  "h": 8\n',
    );
  });

  it('merges close changes into one hunk', () => {
    const before = { a: 1, b: 2, c: 3, d: 4 };
    expect(unifiedDiff(before, { ...before, a: 0, d: 0 }).match(/@@ -/g)).toHaveLength(1);
  });

  it('puts distant changes into separate hunks', () => {
    const before = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`k${index}`, index]));
    expect(unifiedDiff(before, { ...before, k1: 'x', k18: 'y' }).match(/@@ -/g)).toHaveLength(2);
  });

  it('counts added lines', () => {
    expect(unifiedDiff({ a: null }, { a: ['x', 'y'] })).toBe(
      '@@ -1,3 +1,6 @@\n {\n- "a": null\n+ "a": [\n+  "x",\n+  "y"\n+ ]\n }\n',
    );
  });

  it('shows a change in a very long text with its context', () => {
    const before = Array.from({ length: 30_000 }, (_, index) => index);
    expect(unifiedDiff(before, before.with(20_000, -1))).toBe(
      '@@ -19999,7 +19999,7 @@\n  19997,\n  19998,\n  19999,\n- 20000,\n+ -1,\n  20001,\n  20002,\n  20003,\n',
    );
  });
});
