// Prints the end of a run.
import { stripVTControlCharacters } from 'node:util';
import { sortDearestFirst, type SuiteResult } from './results';

/** Lines of a failure message in its section, and characters in the closing list. */
const EXCERPT_LINES = 25;
const ESSENCE_LENGTH = 240;
/** How many of the dearest suites the summary names. */
const DEAREST = 10;

export function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** @param report the path of the file that has all suites */
export function printCosts(suites: readonly SuiteResult[], report: string): void {
  const column = (seconds: number | undefined): string =>
    (seconds === undefined ? '-' : `${seconds.toFixed(0)} s`).padStart(8);
  say(`\nThe dearest suites (all of them are in ${report}):\nCPU time duration`);
  for (const { path, seconds, cpuSeconds } of sortDearestFirst(suites.filter((suite) => suite.seconds > 0)).slice(
    0,
    DEAREST,
  ))
    say(`${column(cpuSeconds)} ${column(seconds)}  ${path}`);
  if (suites.every(({ cpuSeconds }) => cpuSeconds === undefined))
    say('CPU times are measured only on Linux, by a user who may create cgroups.');
}

/**
 * Prints the failures and the totals, and returns whether all tests passed.
 * @param testName the pattern of the option `-t`, if the run has one
 */
export function printVerdict(suites: readonly SuiteResult[], seed: string, testName: string | undefined): boolean {
  const count = (field: 'passed' | 'skipped' | 'long'): number => suites.reduce((sum, suite) => sum + suite[field], 0);
  const failures = suites.flatMap((suite) => suite.failures);
  const passed = count('passed');
  const skipped = count('skipped');
  let failed = failures.length;
  for (const { name, message } of failures) say(`failed: ${name}\n${excerpt(message)}`);
  // Again, one line each, so that the end of the output names every failure.
  for (const { name, message } of failures) say(`failed: ${name}: ${essence(message)}`);
  // In a suite whose tests build on each other, the later failures only follow from it.
  if (failures.length > 1) say(`the first failure: ${essence(failures[0]?.message ?? '')}`);
  if (testName !== undefined) {
    if (passed + failed === 0) say(`No test that can run here has a name that matches "${testName}".`);
    if (skipped > 0) say(`${skipped} skipped: by -t, .skip or .only, or as a line with SKIPPED above says`);
  } else if (skipped > 0) {
    say(`${skipped} skipped: by .skip or .only, or as a line with SKIPPED above says`);
    if (process.env['CI']) {
      say('In CI, a skipped test counts as failed.');
      failed += skipped;
    }
  }
  if (count('long') > 0) say(`${count('long')} skipped: only npm run test:long runs them`);
  say(`NESTOR_SEED=${seed} repeats the random choices of this run`);
  say(`tests: ${passed} passed, ${failed} failed`);
  return failed === 0 && passed > 0;
}

/** The message without colors, empty lines and stack frames of dependencies. */
function relevantLines(message: string): string[] {
  const lines = stripVTControlCharacters(message).split('\n');
  return lines.filter((line) => line.trim() !== '' && !/^\s*at .*node_modules/.test(line));
}

/** The first lines of a message, indented. */
function excerpt(message: string): string {
  return relevantLines(message)
    .slice(0, EXCERPT_LINES)
    .map((line) => `    ${line.slice(0, 200)}`)
    .join('\n');
}

/** The message on one line, shortened. */
function essence(message: string): string {
  return relevantLines(message)
    .join(' ')
    .replace(/\s+/g, ' ')
    .replace('Error: expect(received).', '')
    .slice(0, ESSENCE_LENGTH);
}
