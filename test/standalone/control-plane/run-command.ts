import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** Runs `npm run simulate` without its build step. */
export function runSimulation(...args: (string | number)[]) {
  const script = join(__dirname, '../../../scripts/simulate.mjs');
  // A simulation runs long enough to gain from V8's optimizations, which the test runner delays.
  const env = { ...process.env, NODE_OPTIONS: '' };
  const { status, stdout, stderr } = spawnSync(process.execPath, [script, ...args.map(String)], {
    env,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
  /** Empty if all seeds have passed. */
  const failure = status === 0 ? '' : `exit code ${status}\n${/^seed \d+ violates[^]*/m.exec(stdout)?.[0] ?? stderr}`;
  return { status, stdout, stderr, failure, lastLine: stdout.trimEnd().split('\n').at(-1) };
}

/** The values of one line of `--counts`, by seed. */
export function readCounts(stdout: string, name: string): number[] {
  const lines = stdout.split('\n').filter((line) => line.startsWith(`${name}: `));
  return lines.map((line) => Number(line.slice(name.length + 2)));
}
