import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { LoopSupervisor } from './supervisor';

it('restarts a loop that throws with growing delays, and reports it until it has recovered', async () => {
  const clock = new FakeClock();
  const supervisor = new LoopSupervisor({ clock, random: () => 1, logger: silentLogger() });
  const stopping = new AbortController();
  const runs: { at: number; signal: AbortSignal }[] = [];
  const start = clock.monotonic();
  const running = supervisor.run('the loop', stopping.signal, async (signal) => {
    if (runs.push({ at: clock.monotonic() - start, signal }) <= 3) throw new Error('injected');
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
  });
  await clock.advance(4000);
  expect(runs.map(({ at, signal }) => [at, signal.aborted])).toEqual([
    [0, true],
    [500, true],
    [1500, true],
    [3500, false],
  ]);
  expect(supervisor.problems()).toEqual(['the loop has failed and is restarted: Error: injected']);
  await clock.advance(5000);
  expect(supervisor.problems()).toEqual([]);
  stopping.abort();
  await running;
  expect(clock.pending).toBe(0);
});
