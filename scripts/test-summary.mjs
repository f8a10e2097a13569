// Collects and prints the results of scripts/test.mjs.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

/** Lines of a failure message in its section, and characters in the closing list. */
const EXCERPT_LINES = 25;
const ESSENCE_LENGTH = 240;
/** How many of the slowest suites the summary names. */
const SLOWEST = 12;

/**
 * Converts jest's report to a result for each suite. A suite that fails to load has one failure, named after the suite.
 * @param label replaces the suite's path
 */
export function suiteResults(report, root, label, isLong) {
  if (report === undefined || !existsSync(report)) return [];
  const { testResults } = JSON.parse(readFileSync(report, 'utf8'));
  return testResults.map(({ name, startTime, endTime, message, assertionResults }) => {
    const path = label ?? relative(root, name);
    const of = (...wanted) => assertionResults.filter(({ status }) => wanted.includes(status));
    const failures = of('failed').map(({ fullName, failureMessages }) => ({
      name: `${path} > ${fullName}`,
      message: failureMessages.join('\n'),
    }));
    if (failures.length === 0 && message !== '') failures.push({ name: path, message });
    const notRun = of('pending', 'skipped', 'todo', 'disabled');
    // See `onlyInLongRun` in test/tools/run-settings.ts.
    const long = isLong ? 0 : notRun.filter(({ ancestorTitles }) => ancestorTitles.includes('(long)')).length;
    const skipped = notRun.length - long;
    return { path, seconds: (endTime - startTime) / 1000, passed: of('passed').length, skipped, long, failures };
  });
}

/** The result of a whole process, which counts as one test. It has passed if there is no message. */
export function singleResult(name, seconds, message) {
  const failures = message === undefined ? [] : [{ name, message }];
  return { path: name, seconds, passed: 1 - failures.length, skipped: 0, long: 0, failures };
}

export function writeReport(file, seed, suites) {
  writeFileSync(file, `${JSON.stringify({ seed, suites: slowestFirst(suites) }, undefined, 2)}\n`);
}

/** The suites of a file from `writeReport`. A missing file is a failure. */
export function readReport(file) {
  if (!existsSync(file)) return [singleResult(file, 0, 'the run ended without this report')];
  return JSON.parse(readFileSync(file, 'utf8')).suites;
}

/** Returns whether all tests passed. */
export function printSummary(suites, seed) {
  const count = (field) => suites.reduce((sum, suite) => sum + suite[field], 0);
  const failures = suites.flatMap((suite) => suite.failures);
  const [passed, skipped] = [count('passed'), count('skipped')];
  let failed = failures.length;
  say('\nThe slowest suites (all of them are in test-results/report.json):');
  for (const { path, seconds } of slowestFirst(suites).slice(0, SLOWEST))
    say(`${seconds.toFixed(0).padStart(5)} s  ${path}`);
  for (const { name, message } of failures) say(`failed: ${name}\n${excerpt(message)}`);
  // Again, one line each, so that the end of the output names every failure.
  for (const { name, message } of failures) say(`failed: ${name}: ${essence(message)}`);
  // In a suite whose tests build on each other, the later failures only follow from it.
  if (failures.length > 1) say(`the first failure: ${essence(failures[0].message)}`);
  if (process.env.CI && skipped > 0) {
    say(`${skipped} tests were skipped, which is a failure in CI`);
    failed += skipped;
  }
  if (skipped > 0) say(`${skipped} skipped: this machine lacks what they need (see SKIPPED above)`);
  if (count('long') > 0) say(`${count('long')} skipped: only npm run test:long runs them`);
  say(`NESTOR_SEED=${seed} repeats the random choices of this run`);
  say(`tests: ${passed} passed, ${failed} failed`);
  return failed === 0 && passed > 0;
}

export function say(line) {
  process.stdout.write(`${line}\n`);
}

function slowestFirst(suites) {
  return suites.toSorted((a, b) => b.seconds - a.seconds);
}

/** The message without colors, empty lines and stack frames of dependencies. */
function linesOf(message) {
  const lines = stripVTControlCharacters(message).split('\n');
  return lines.filter((line) => line.trim() !== '' && !/^\s*at .*node_modules/.test(line));
}

/** The first lines of a message, indented. */
function excerpt(message) {
  return linesOf(message)
    .slice(0, EXCERPT_LINES)
    .map((line) => `    ${line.slice(0, 200)}`)
    .join('\n');
}

/** The message on one line, shortened. */
function essence(message) {
  return linesOf(message)
    .join(' ')
    .replace(/\s+/g, ' ')
    .replace('Error: expect(received).', '')
    .slice(0, ESSENCE_LENGTH);
}
