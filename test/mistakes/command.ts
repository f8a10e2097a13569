import { cpSync, existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { root } from '../../tools/test-runner/job';
import { readReport } from '../../tools/test-runner/results';
import { say } from '../../tools/test-runner/summary';
import { CheckoutCopy } from './checkout-copy';
import { type Mistake, mistakes } from './mistakes';
import { judge, type Verdict } from './verdict';

const NAME_WIDTH = Math.max(...Object.keys(mistakes).map((name) => name.length));

const HELP = `Usage: npm run mistakes [-- name …]

Plants mistakes in a copy of the checkout, one at a time, and runs the suite of the gate that must find each. Exits with 1 unless all are found.

${Object.entries(mistakes)
  .map(([name, { capability }]) => `    ${name.padEnd(NAME_WIDTH)}  ${capability}`)
  .join('\n')}`;

/** Resolves with the exit code. */
export async function runCommand(args: readonly string[]): Promise<number> {
  if (args.includes('--help')) {
    say(HELP);
    return 0;
  }
  const unknown = args.find((name) => !Object.hasOwn(mistakes, name));
  if (unknown !== undefined) {
    process.stderr.write(`there is no mistake "${unknown}"; see npm run mistakes -- --help\n`);
    return 2;
  }
  const selected = Object.entries(mistakes).filter(([name]) => args.length === 0 || args.includes(name));

  // Ctrl-C also ends the running step. This process stays to remove the copy.
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interruption.abort());

  const copy = new CheckoutCopy();
  let found = 0;
  try {
    copy.fill();
    for (const [name, mistake] of selected) {
      if (interruption.signal.aborted) break;
      if (await checkAndPrint(copy, name, mistake)) found++;
    }
  } finally {
    copy.remove();
  }
  say(`${found} of ${selected.length} mistakes were found`);
  return found === selected.length ? 0 : 1;
}

/** Prints one line, and resolves with whether the mistake was found. If it was not, its output stays in the checkout's test-results. */
async function checkAndPrint(copy: CheckoutCopy, name: string, mistake: Mistake): Promise<boolean> {
  const output = join(root, 'test-results/mistakes', name);
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output, { recursive: true });
  const start = performance.now();
  const undo = copy.plant(mistake);
  const { outcome, detail } = await buildAndTest(copy, mistake, output).finally(undo);
  const seconds = ((performance.now() - start) / 1000).toFixed(0);

  const isFound = outcome === 'found';
  if (isFound) rmSync(output, { recursive: true });
  const hint = isFound ? '' : ` (see ${relative(root, output)})`;
  say(`${outcome.padEnd(7)} ${seconds.padStart(4)} s  ${name.padEnd(NAME_WIDTH)}  ${detail}${hint}`);
  return isFound;
}

/** @param output a directory for the output of both steps, and for the runner's files */
async function buildAndTest(copy: CheckoutCopy, mistake: Mistake, output: string): Promise<Verdict> {
  const log = join(output, 'output.log');
  // The report of the previous mistake must not count for this one.
  rmSync(join(copy.directory, 'test-results'), { recursive: true, force: true });
  if (!(await copy.run('scripts/prepare.mjs', [], log))) return { outcome: 'NOT RUN', detail: 'the build has failed' };

  const onlyTest = mistake.runsAlone ? ['-t', escapeRegExp(mistake.test)] : [];
  await copy.run('scripts/test.mjs', ['--all', `^${escapeRegExp(mistake.suite)}$`, ...onlyTest], log);
  const latest = join(copy.directory, 'test-results/latest');
  if (existsSync(latest)) cpSync(realpathSync(latest), output, { recursive: true });
  const report = join(output, 'report.json');
  if (!existsSync(report)) return { outcome: 'NOT RUN', detail: 'the runner has ended without a report' };
  return judge(mistake, readReport(report));
}

function escapeRegExp(text: string): string {
  return text.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
}
