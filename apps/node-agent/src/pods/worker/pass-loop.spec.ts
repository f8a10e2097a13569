import { systemClock } from '#machinery';
import { FakeClock, settle } from '#testing';
import { PassLoop } from './pass-loop';

function setUp() {
  const clock = new FakeClock();
  const passes: (() => void)[] = [];
  return { clock, passes, loop: new PassLoop(clock, () => new Promise((resolve) => passes.push(resolve))) };
}

it('runs one more pass for any number of events during a pass', async () => {
  const { loop, passes } = setUp();
  for (let event = 0; event < 3; event++) loop.wake();
  expect(passes).toHaveLength(1);
  for (const index of [0, 1]) {
    passes[index]!();
    await settle();
    expect(passes).toHaveLength(2);
  }
});

it('waits for the current pass when it stops, and starts no other', async () => {
  const { loop, passes, clock } = setUp();
  loop.wake();
  loop.wake();
  loop.wakeIn(1000);
  let isStopped = false;
  void loop.stop().then(() => (isStopped = true));
  await settle();
  expect(isStopped).toBe(false);
  passes[0]!();
  await settle();
  loop.wake();
  loop.wakeIn(1000);
  expect([isStopped, passes.length, clock.pending]).toEqual([true, 1, 0]);
});

it('repeats a pass without waiting for the next time slice, but not without end', async () => {
  let passes = 0;
  const loop = new PassLoop({ ...systemClock, monotonic: () => 1000 * passes }, async () => {
    if (++passes < 100) loop.wake();
  });
  const inFirstTurn = new Promise((resolve) => setImmediate(() => resolve(passes)));
  loop.wake();
  expect(await inFirstTurn).toBe(4);
  await loop.stop();
});
