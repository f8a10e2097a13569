import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { restoringTask } from './periodic-task';

describe('restoringTask', () => {
  it('continues after a failure, and finishes the current round on stop', async () => {
    const clock = new FakeClock();
    let rounds = 0;
    let finish: () => void = () => undefined;
    const task = restoringTask(
      () => {
        rounds++;
        if (rounds === 1) return Promise.reject(new Error('the store is down'));
        return new Promise((resolve) => (finish = resolve));
      },
      clock,
      silentLogger(),
    );
    task.start();
    await clock.advance(9_999);
    expect(rounds).toBe(0);
    await clock.advance(10_001);
    expect(rounds).toBe(2);
    let isStopped = false;
    const stopping = task.stop().then(() => (isStopped = true));
    await clock.advance(60_000);
    expect({ rounds, isStopped }).toEqual({ rounds: 2, isStopped: false });
    finish();
    await stopping;
    expect(clock.pending).toBe(0);
  });
});
