import { serviceUnavailable, UserError } from '#machinery';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { RepeatedTask } from './repeated-task';

function start(pauseMs: number) {
  const clock = new FakeClock();
  const stopping = new AbortController();
  const state: { runs: number; error?: Error; result?: 'done' } = { runs: 0 };
  const run = async () => {
    state.runs++;
    if (state.error) throw state.error;
    return state.result;
  };
  const task = new RepeatedTask({ name: 'test', pauseMs, run }, stopping.signal, clock, silentLogger());
  return { clock, stopping, state, task };
}

it('goes on after an error, which becomes lasting after half a minute and ends with a success', async () => {
  const { clock, state, task } = start(10_000);
  state.error = new Error('the disk is broken');
  await clock.advance(10_000);
  expect(task.failure).toMatchObject({ message: 'the disk is broken', isLasting: false });
  await clock.advance(20_000);
  expect(task.failure?.isLasting).toBe(true);
  state.error = undefined;
  await clock.advance(10_000);
  expect([task.failure, state.runs]).toEqual([undefined, 5]);
});

it('counts the first error as lasting if the next run is far away', async () => {
  const { clock, state, task } = start(3_600_000);
  state.error = new Error('expired');
  await clock.advance(3_600_000);
  expect(task.failure?.isLasting).toBe(true);
});

it('does not take an API that is down for its own failure', async () => {
  const { clock, state, task } = start(10_000);
  state.error = new UserError('the cluster does not respond', { cause: serviceUnavailable('no leader') });
  await clock.advance(60_000);
  expect([task.failure, state.runs]).toEqual([undefined, 7]);
});

it.each(['done', 'stopped'])('runs no more when it is %s', async (how) => {
  const { clock, stopping, state, task } = start(10_000);
  await clock.advance(1);
  if (how === 'done') state.result = 'done';
  else stopping.abort();
  await clock.advance(60_000);
  await task.ended;
  expect(state.runs).toBe(how === 'done' ? 2 : 1);
});
