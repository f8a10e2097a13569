import { type PriorityLevelConfiguration } from '#api';
import { Random } from '#testing';
import { Seats, seatLimits } from './seats';

const limited = (name: string, nominalConcurrencyShares: number, more: object): PriorityLevelConfiguration => ({
  metadata: { name },
  spec: { type: 'Limited', limited: { nominalConcurrencyShares, ...more } },
});

describe('seats of priority levels', () => {
  it('are distributed by shares', () => {
    const levels = [
      limited('a', 30, { lendablePercent: 50 }),
      limited('b', 10, { borrowingLimitPercent: 10 }),
      { metadata: { name: 'exempt' }, spec: { type: 'Exempt' } },
    ];
    const limits = seatLimits(levels, 600);
    expect(limits.get('a')).toEqual({ nominal: 450, lower: 225, upper: 600, isExempt: false });
    expect(limits.get('b')).toEqual({ nominal: 150, lower: 150, upper: 165, isExempt: false });
    expect(limits.get('exempt')).toMatchObject({ nominal: 0, isExempt: true });
  });

  // oxlint-disable-next-line jest/expect-expect -- the rule misses assertions inside `if`
  it('are lent while their level does not need them, but never all of them', () => {
    const limits = new Map([
      ['a', { nominal: 6, lower: 2, upper: 6, isExempt: false }],
      ['b', { nominal: 4, lower: 4, upper: 10, isExempt: false }],
    ]);
    const random = new Random(1);
    const seats = new Seats();
    seats.configure(limits);
    const running: [string, number][] = [];
    for (let step = 0; step < 20_000; step++) {
      const level = random.below(2) === 0 ? 'a' : 'b';
      const count = 1 + random.below(3);
      const before = seats.occupiedBy(level);
      const total = seats.occupiedBy('a') + seats.occupiedBy('b');
      if (random.below(2) === 0) {
        const isTaken = seats.take(level, count);
        if (isTaken) running.push([level, count]);
        const { lower, upper } = limits.get(level) ?? { lower: 0, upper: 0 };
        // Nobody can take the seats that a level does not lend.
        if (before + count <= lower) expect(isTaken).toBe(true);
        if (isTaken && before > 0) expect(before + count).toBeLessThanOrEqual(upper);
        if (isTaken && before + count > lower && before > 0) expect(total + count).toBeLessThanOrEqual(10);
      } else {
        const [ended] = running.splice(random.below(Math.max(running.length, 1)), 1);
        if (ended !== undefined) seats.release(...ended);
      }
    }
  });
});
