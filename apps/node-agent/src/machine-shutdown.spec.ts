import { endPodsWithMachine } from './machine-shutdown';
import { type ShutdownPeriods } from './pods/worker/node-shutdown';

const periods = { totalMs: 20_000, criticalPodsMs: 5000 };

/** @param result the output of `systemctl`, or the error when it cannot be started */
async function periodsAfterStop(result: string | Error): Promise<ShutdownPeriods[]> {
  const calls: ShutdownPeriods[] = [];
  const agent = { shutDown: (given: ShutdownPeriods) => Promise.resolve(void calls.push(given)) };
  const run = () =>
    result instanceof Error ? Promise.reject(result) : Promise.resolve({ code: 1, stdout: result, stderr: '' });
  await endPodsWithMachine([agent, agent], periods, run).stop();
  return calls;
}

it('ends the pods of all nodes when the machine shuts down', async () => {
  expect(await periodsAfterStop('stopping\n')).toEqual([periods, periods]);
});

it.each([
  ['when only the agent stops', 'degraded\n'],
  ['without systemd', Object.assign(new Error('spawn systemctl ENOENT'), { code: 'ENOENT' })],
])('keeps pods running %s', async (_, result) => {
  expect(await periodsAfterStop(result)).toEqual([]);
});
