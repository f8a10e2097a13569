import { randomInt } from 'node:crypto';
import { join, relative } from 'node:path';
import { findChangedPaths, selectConcerned } from './changes';
import { CostTable } from './costs';
import { type Job, root } from './job';
import { type JobResult, JobRunner } from './job-runner';
import { HELP, type Options, parseOptions, UsageError } from './options';
import { PARTS } from './parts';
import { FRESH_CLONE, leavesQuickSuitesToClone, Planner, UNIT_TESTS } from './plan';
import { readReport, writeReport } from './results';
import { createRunDirectory } from './run-directory';
import { runJobs } from './schedule';
import { printCosts, printVerdict, say } from './summary';

/** Resolves with the exit code. */
export async function main(args: readonly string[]): Promise<number> {
  try {
    const options = parseOptions(args);
    if (options.wantsHelp || options.listsParts) {
      say(options.wantsHelp ? HELP : JSON.stringify(PARTS[options.level]));
      return 0;
    }
    const seed = process.env['NESTOR_SEED'] ?? String(randomInt(2 ** 31));
    const isSelected = createSelector(options);
    const jobs = new Planner({ options, costs: CostTable.read(), isSelected }).plan();
    if (options.onlyLists) {
      for (const job of jobs) say(describeJob(job));
      return 0;
    }
    if (jobs.length === 0) throw new UsageError('No suite is selected.');
    return (await runAll(jobs, options, seed)) ? 0 : 1;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return 2;
  }
}

function createSelector({ patterns, changed }: Options): (path: string) => boolean {
  if (changed !== undefined) return selectConcerned(findChangedPaths(changed));
  return (path) => patterns.length === 0 || patterns.some((pattern) => new RegExp(pattern).test(path));
}

function describeJob({ name, work, slots, usesDocker, isOnline }: Job): string {
  const onlyLongTests = 'project' in work && work.onlyLongTests;
  const traits = [usesDocker && 'docker', isOnline && 'network', onlyLongTests && 'only its long tests'];
  return [`${name}: slots=${slots}`, ...traits.filter(Boolean)].join(' ');
}

/** Resolves with whether all tests have passed. */
async function runAll(jobs: readonly Job[], options: Options, seed: string): Promise<boolean> {
  const directory = createRunDirectory();
  const cloneReport = join(directory, 'report-of-clone.json');
  const isLong = options.level === 'long';
  const preload = JSON.stringify(join(root, 'tools/jest/optimize-late.cjs'));
  const runner = new JobRunner(options, directory, {
    ...process.env,
    NESTOR_SEED: seed,
    NESTOR_TEST_LONG: String(isLong),
    NESTOR_TEST_RESULTS: directory,
    NESTOR_FUZZ_SECONDS: '0',
    // Thousands of short runs of kubectl need not collect garbage.
    GOGC: '400',
    // Long runs keep V8's defaults, as users have them.
    ...(!isLong && { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require=${preload}` }),
  });
  say(`NESTOR_SEED=${seed}`);
  const results = await runJobs(jobs, (job) => runner.run(job), !isLong);
  if (options.recordsCosts) recordCosts(results, options);

  const suites = results.flatMap((result) => result.suites);
  if (leavesQuickSuitesToClone(options) && jobs.some(({ name }) => name === FRESH_CLONE))
    suites.push(...readReport(cloneReport));
  const report = join(directory, 'report.json');
  writeReport(report, seed, suites);
  printCosts(suites, relative(root, report));
  return printVerdict(suites, seed);
}

function recordCosts(results: readonly JobResult[], { level }: Options): void {
  const rows = results.flatMap(({ job, hasPassed, seconds, cpuSeconds }) => {
    const hasRow = hasPassed && cpuSeconds !== undefined && job.costName !== UNIT_TESTS;
    return hasRow ? [{ level, name: job.costName, seconds, cpuSeconds }] : [];
  });
  CostTable.read().with(rows).write();
  say(`recorded the costs of ${rows.length} of ${results.length} jobs in test/costs.tsv`);
}
