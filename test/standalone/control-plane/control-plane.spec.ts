import { execFileSync } from 'node:child_process';
import { mistakes } from './mistakes';
import { runSimulation } from './run-command';
import { editSource } from './world/modules';

it('keeps its invariants, and repeats a seed in another process, alone and with a trace', () => {
  const batch = runSimulation('--seed', 1, '--seeds', 3, '--seconds', 12);
  expect(batch.failure).toBe('');
  expect(new Set(batch.stdout.match(/^digest \w{64}$/gm)).size).toBe(3);
  const alone = runSimulation('--seed', 3, '--seconds', 12, '--trace');
  expect(alone.lastLine).toBe(batch.lastLine);
  for (const kind of ['fault', 'request', 'write', 'log', 'container']) expect(alone.stdout).toContain(` ${kind} `);
}, 900_000);

it('prints the seed, the invariant and the command that repeats a failure', () => {
  const { status, stdout } = runSimulation('--seed', 5, '--seeds', 20, '--mistake', 'subject-not-granted');
  expect(status).toBe(1);
  expect(stdout.trimEnd().split('\n')).toEqual([
    expect.stringMatching(/^seed 5 violates bus-permissions at /),
    'repeat it: npm run simulate -- --seed 5 --mistake subject-not-granted --trace',
    expect.stringMatching(/^digest /),
  ]);
});

it.each([
  ['fs.promises.stat', "'.'"],
  ['zlib.gzip', "'text', () => {}"],
])('fails if simulated code calls %s, even if it catches the error', (name, args) => {
  const program = `
    require('../../../tools/jest/require-typescript.cjs');
    require('./world/node-api.ts').simulateNodeApi();
    const kernel = new (require('./world/kernel.ts').Kernel)(1);
    kernel.run(async () => { try { ${name}(${args}); } catch {} }).then(() => console.log(kernel.violation.message));`;
  const output = execFileSync(process.execPath, ['-e', program], { cwd: __dirname, encoding: 'utf8' });
  expect(output).toContain(`called ${name}, which is not simulated`);
});

it.each(Object.entries(mistakes))('can still plant the mistake %s', (_, mistake) => {
  expect(() => editSource(mistake)).not.toThrow();
});

it('refuses a seed that is no whole number', () => {
  const stderr = expect.stringContaining('--seed must be a whole number');
  expect(runSimulation('--seed', '1.5')).toMatchObject({ status: 2, stdout: '', stderr });
});
