import { createInProcessBus } from '#bus';
import { Quiescence } from './quiescence';
import { TestClock } from './test-clock';

const clock = new TestClock();
/** @param now real time, which does not advance by default */
const create = (isIdle = () => true, now = () => 0) => {
  const quiescence = new Quiescence({ isIdle, now });
  return { quiescence, bus: quiescence.watch(createInProcessBus({ clock, random: Math.random })) };
};
const turns = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
};

test('waits for requests, and for the work that follows their responses', async () => {
  const { quiescence, bus } = create();
  const log: string[] = [];
  bus.serve('slow', 'q', async () => {
    // Work outside this thread, such as signing, is invisible for many turns of the event loop.
    await turns(50);
    return 'response';
  });
  void bus.request('slow', {}, { deadlineMs: 1000 }).then(async () => {
    await turns(2);
    bus.publish('event', { events: ['one'] });
  });
  bus.subscribe('event', async () => {
    await turns(8);
    log.push('handled');
  });
  await quiescence.settle();
  expect(log).toEqual(['handled']);
  await bus.close();
});

test('waits for components with pending work', async () => {
  let isIdle = false;
  const { quiescence } = create(() => isIdle);
  void turns(50).then(() => (isIdle = true));
  await quiescence.settle();
  expect(isIdle).toBe(true);
});

test('does not take a pause of the process for work that waits for the clock', async () => {
  let isIdle = false;
  let time = 0;
  const { quiescence } = create(
    () => isIdle,
    () => (time += 1000),
  );
  void turns(50).then(() => (isIdle = true));
  await quiescence.settle();
  expect(isIdle).toBe(true);
});

test('does not wait for work that waits for the clock', async () => {
  let time = 0;
  const { quiescence } = create(
    () => false,
    () => time++,
  );
  await quiescence.settle();
  // The stalled work is remembered.
  const before = time;
  await quiescence.settle();
  expect(time - before).toBeLessThan(5);
});

test('ignores empty intervals', async () => {
  const { quiescence, bus } = create();
  const settled = quiescence.settle();
  let isSettled = false;
  void settled.then(() => (isSettled = true));
  for (let i = 0; i < 50 && !isSettled; i++) {
    bus.publish('event', { prev: 1, rev: 1, events: [] });
    await turns(1);
  }
  expect(isSettled).toBe(true);
  await bus.close();
});
