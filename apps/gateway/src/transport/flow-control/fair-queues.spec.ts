import { Random } from '#testing';
import { deal, FairQueues } from './fair-queues';

describe('the queues of a flow', () => {
  it('are different, and all are used equally', () => {
    const uses = Array.from({ length: 16 }, () => 0);
    for (let flow = 0; flow < 4000; flow++) {
      const hand = deal(`flow-${flow}`, { queues: 16, handSize: 4 });
      expect(new Set(hand).size).toBe(4);
      for (const queue of hand) uses[queue] = (uses[queue] ?? NaN) + 1;
    }
    for (const count of uses) expect(Math.abs(count - 1000)).toBeLessThan(150);
    expect(deal('a', { queues: 2, handSize: 8 })).toHaveLength(2);
  });
});

describe('FairQueues', () => {
  const options = { queues: 64, handSize: 6, queueLengthLimit: 50 };

  it('lets a small flow wait for one request of a busy flow at most', () => {
    const queues = new FairQueues<string>({ ...options, handSize: 1 });
    for (let index = 0; index < 50; index++) queues.enqueue('busy', 'busy', 10);
    const first = queues.peek();
    if (first !== undefined) queues.start(first);
    queues.enqueue('small', 'small', 1);
    const order: string[] = [];
    for (let next = queues.peek(); next !== undefined && order.length < 2; next = queues.peek()) {
      queues.start(next);
      order.push(next.value);
    }
    expect(order).toContain('small');
  });

  it('gives busy flows the same time, whatever their requests cost', () => {
    const random = new Random(2);
    const queues = new FairQueues<string>({ queues: 32, handSize: 1, queueLengthLimit: 100 });
    const flows = { cheap: 1, dear: 20, wide: 5 };
    const time = { cheap: 0, dear: 0, wide: 0 };
    const refill = (flow: string): void => void queues.enqueue(flow, flow, flow === 'wide' ? 4 : 1);
    for (const flow of Object.keys(flows)) for (let index = 0; index < 20; index++) refill(flow);
    for (let step = 0; step < 20_000; step++) {
      const next = queues.peek();
      if (next === undefined) break;
      const flow = next.value as keyof typeof flows;
      const duration = flows[flow] * (0.5 + random.next());
      queues.start(next);
      queues.finish(next, duration);
      time[flow] += duration * next.seats;
      refill(flow);
    }
    const average = (time.cheap + time.dear + time.wide) / 3;
    for (const used of Object.values(time)) expect(Math.abs(used / average - 1)).toBeLessThan(0.05);
  });

  it('refuses requests of a flow whose queues are full', () => {
    const queues = new FairQueues<number>({ queues: 8, handSize: 2, queueLengthLimit: 3 });
    const accepted = Array.from({ length: 10 }, (_, index) => queues.enqueue('a', index, 1) !== undefined);
    expect(accepted.filter(Boolean)).toHaveLength(6);
    expect(queues.remove(0)).toBe(true);
    expect(queues.remove(0)).toBe(false);
    expect(queues.length).toBe(5);
    expect([...queues.drain()].sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5]);
    expect(queues.length).toBe(0);
  });
});
