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
