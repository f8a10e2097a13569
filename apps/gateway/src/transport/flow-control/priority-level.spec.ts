import { Histogram } from 'prom-client';
import { FakeClock, settle } from '#testing';
import { type Flow } from './classification';
import { PriorityLevel, type Turn } from './priority-level';
import { Seats } from './seats';

function setUp(type: 'Queue' | 'Reject') {
  const clock = new FakeClock();
  const seats = new Seats();
  seats.configure(new Map([['level', { nominal: 2, lower: 2, upper: 2, isExempt: false }]]));
  const waited = new Histogram({
    name: 'waited',
    help: 'waited',
    labelNames: ['priority_level', 'flow_schema', 'execute'] as const,
    registers: [],
  });
  const queuing = { queues: 1, handSize: 1, queueLengthLimit: 2 };
  const limitResponse = type === 'Queue' ? { type, queuing } : { type };
  const object = { metadata: { name: 'level' }, spec: { type: 'Limited', limited: { limitResponse } } };
  const level = new PriorityLevel(object, seats, clock, waited);
  const flow: Flow = { schema: { name: 'schema', uid: '', level: 'level' }, distinguisher: '' };
  const enter = (client = new AbortController()): Turn | Promise<Turn> => level.enter(flow, 1, client);
  return { clock, level, enter };
}

const end = (turn: Turn | Promise<Turn>): void => {
  if (turn instanceof Promise || turn.type !== 'executing') throw new Error('the request does not run');
  turn.end();
};

describe('a priority level', () => {
  it('runs as many requests as it has seats, and then those that wait', async () => {
    const { level, enter } = setUp('Queue');
    const first = enter();
    void enter();
    const third = enter();
    expect([level.executing, level.waiting]).toEqual([2, 1]);
    end(first);
    level.startWaiting();
    end(await third);
    expect([level.executing, level.waiting]).toEqual([1, 0]);
  });

  it('rejects requests if the queue is full, or after 15 seconds', async () => {
    const { clock, level, enter } = setUp('Queue');
    const turns = Array.from({ length: 5 }, () => enter());
    expect(await turns[4]).toMatchObject({ type: 'rejected', reason: 'queue-full', retryAfterSeconds: 1 });
    await clock.advance(15_000);
    expect(await turns[3]).toMatchObject({ type: 'rejected', reason: 'time-out' });
    expect(level.waiting).toBe(0);
  });

  it('forgets requests whose client is gone', async () => {
    const { level, enter } = setUp('Queue');
    void enter();
    void enter();
    const client = new AbortController();
    const third = enter(client);
    client.abort();
    expect(await third).toMatchObject({ reason: 'cancelled' });
    await settle();
    expect(level.waiting).toBe(0);
  });

  it('rejects requests at once if it has no queues', () => {
    const { enter } = setUp('Reject');
    void enter();
    void enter();
    expect(enter()).toMatchObject({ type: 'rejected', reason: 'concurrency-limit' });
  });
});
