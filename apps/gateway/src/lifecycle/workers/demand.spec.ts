import { Demand } from './demand';

describe('Demand', () => {
  const responses = (periods: readonly (readonly [utilization: number, rate: number])[]) => {
    const demand = new Demand();
    return periods.map(([utilization, rate]) => demand.sample(utilization, rate));
  };

  it('asks for a process after three busy periods, and again after three more', () => {
    const periods = Array.from({ length: 7 }, () => [0.98, 2000] as const);
    expect(responses(periods)).toEqual([false, false, true, false, false, true, false]);
  });

  it('ignores short bursts, and work that clients do not cause', () => {
    expect(
      responses([
        [1, 900],
        [1, 900],
        [0.5, 900],
        [1, 900],
        [1, 900],
      ]),
    ).not.toContain(true);
    expect(
      responses([
        [1, 20],
        [1, 20],
        [1, 20],
        [1, 20],
      ]),
    ).not.toContain(true);
  });
});
