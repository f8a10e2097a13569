import { growthOf, isLevel, type Reading } from './levels';

/** One reading a minute. */
const life = (minutes: number, heapAt: (minute: number) => number): Reading[] =>
  Array.from({ length: minutes }, (_, minute) => ({ age: minute * 60_000, uses: { heap: heapAt(minute) } }));
const MB = 1 << 20;

describe('the growth of a process', () => {
  it('is the growth of its lowest readings after the warm-up', () => {
    const readings = life(41, (minute) => (minute < 10 ? 0 : 50 + (minute % 5) + (minute >= 25 ? 7 : 0)));
    expect(growthOf(readings, 'heap')).toEqual({ from: 50, to: 57, minutes: 30 });
  });

  it('is unknown if the process lived too short, or does not have the reading', () => {
    expect(
      growthOf(
        life(20, () => 1),
        'heap',
      ),
    ).toBeUndefined();
    expect(
      growthOf(
        life(60, () => 1),
        'timers',
      ),
    ).toBeUndefined();
  });

  it("allows for one snapshot's log in the heap of a store member", () => {
    const growth = { from: 32_056_747, to: 35_166_419, minutes: 24 };
    expect(isLevel('heap', growth, 'store-1')).toBe(true);
    expect(isLevel('heap', growth, 'gateway-1')).toBe(false);
    expect(isLevel('heap', { ...growth, to: 38 * MB }, 'store-1')).toBe(false);
  });

  it('is a trend if it exceeds the tolerance', () => {
    expect(isLevel('heap', { from: 40 * MB, to: 42 * MB, minutes: 30 })).toBe(true);
    expect(isLevel('heap', { from: 40 * MB, to: 44 * MB, minutes: 30 })).toBe(false);
    expect(isLevel('timers', { from: 10, to: 15, minutes: 30 })).toBe(false);
  });
});
