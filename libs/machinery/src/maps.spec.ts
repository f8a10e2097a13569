import { getOrCreate, groupBy } from './maps';

describe('getOrCreate', () => {
  it('creates a value once, even if it is falsy', () => {
    const map = new Map<string, number>();
    expect([getOrCreate(map, 'a', () => 0), getOrCreate(map, 'a', () => 1)]).toEqual([0, 0]);
  });
});

describe('groupBy', () => {
  it('keeps the order of groups and of their items', () => {
    expect([...groupBy([3, 2, 1, 4], (item) => item % 2).values()]).toEqual([
      [3, 1],
      [2, 4],
    ]);
  });
});
