import { type ProgramResult } from '#host';
import { silentLogger } from '#telemetry';
import { PodFlows } from './pod-flows';

test('pods that end while the program runs share the next run', async () => {
  const runs: { readonly input: string; readonly end: (result: ProgramResult) => void }[] = [];
  const run = (_: readonly string[], input = ''): Promise<ProgramResult> =>
    new Promise((end) => runs.push({ input, end }));
  const flows = new PodFlows(run, silentLogger());
  const first = flows.delete('10.244.0.1');
  await Promise.resolve();
  const others = Promise.all([flows.delete('10.244.0.2'), flows.delete('10.244.0.3')]);
  runs[0]?.end({ code: 0, stdout: '', stderr: '' });
  await first;
  runs[1]?.end({ code: 1, stdout: '', stderr: 'no permission' });
  await others;
  expect(runs.map(({ input }) => input)).toEqual(['0af40001\n', '0af40002\n0af40003\n']);
});
