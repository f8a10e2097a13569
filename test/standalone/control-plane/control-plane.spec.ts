/** @needs only-node much-cpu */
import { mistakes } from './mistakes';
import { runSimulation } from './run-command';
import { editSource } from './world/modules';

it('keeps its invariants, and repeats a seed in another process, alone and with a trace', () => {
  const batch = runSimulation('--seed', 1, '--seeds', 3, '--seconds', 20);
  expect(batch.failure).toBe('');
  expect(new Set(batch.stdout.match(/^digest \w{64}$/gm)).size).toBe(3);
  const alone = runSimulation('--seed', 3, '--seconds', 20, '--trace');
  expect(alone.lastLine).toBe(batch.lastLine);
  for (const kind of ['fault', 'request', 'write', 'log', 'container']) expect(alone.stdout).toContain(` ${kind} `);
}, 900_000);

it.each(Object.entries(mistakes))('can still plant the mistake %s', (_, mistake) => {
  expect(() => editSource(mistake)).not.toThrow();
});

it('refuses a seed that is no whole number', () => {
  const stderr = expect.stringContaining('--seed must be a whole number');
  expect(runSimulation('--seed', '1.5')).toMatchObject({ status: 2, stdout: '', stderr });
});
