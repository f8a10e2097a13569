// The results of suites: from jest's reports, and in the runner's own report.json.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { root } from './job';

export interface Failure {
  readonly name: string;
  readonly message: string;
}

export interface SuiteResult {
  readonly path: string;
  readonly seconds: number;
  /** With the processes that the suite has started. Undefined if this machine cannot measure it. */
  readonly cpuSeconds?: number;
  readonly passed: number;
  /** Tests that should have run. */
  readonly skipped: number;
  /** Tests that are left to `npm run test:long`. */
  readonly long: number;
  readonly failures: readonly Failure[];
}

interface JestTest {
  readonly status: string;
  readonly fullName: string;
  readonly ancestorTitles: readonly string[];
  readonly failureMessages: readonly string[];
}

interface JestSuite {
  readonly name: string;
  readonly startTime: number;
  readonly endTime: number;
  readonly message: string;
  readonly assertionResults: readonly JestTest[];
}

export interface JestRunFacts {
  /** Replaces the path of the job's only suite. */
  readonly label?: string;
  readonly isLong: boolean;
  readonly onlyLongTests: boolean;
  /** Of the whole job. Its suites share it in proportion to their durations. */
  readonly cpuSeconds?: number;
}

/** A result for each suite in jest's report. A suite that fails to load has one failure, named after the suite. */
export function readJestReport(file: string, facts: JestRunFacts): SuiteResult[] {
  if (!existsSync(file)) return [];
  const { testResults } = JSON.parse(readFileSync(file, 'utf8')) as { testResults: readonly JestSuite[] };
  const suites = testResults.map((suite) => convertSuite(suite, facts));
  const { cpuSeconds } = facts;
  const totalSeconds = suites.reduce((sum, { seconds }) => sum + seconds, 0);
  if (cpuSeconds === undefined || totalSeconds === 0) return suites;
  return suites.map((suite) => ({ ...suite, cpuSeconds: (cpuSeconds * suite.seconds) / totalSeconds }));
}

function convertSuite(suite: JestSuite, { label, isLong, onlyLongTests }: JestRunFacts): SuiteResult {
  const path = label ?? relative(root, suite.name);
  // See `onlyInLongRun` in test/tools/run-settings.ts.
  const isLongTest = ({ ancestorTitles }: JestTest): boolean => ancestorTitles.includes('(long)');
  const tests = onlyLongTests ? suite.assertionResults.filter(isLongTest) : suite.assertionResults;
  const withStatus = (...wanted: string[]): JestTest[] => tests.filter(({ status }) => wanted.includes(status));
  const failures = withStatus('failed').map(({ fullName, failureMessages }) => ({
    name: `${path} > ${fullName}`,
    message: failureMessages.join('\n'),
  }));
  if (failures.length === 0 && suite.message !== '') failures.push({ name: path, message: suite.message });
  const notRun = withStatus('pending', 'skipped', 'todo', 'disabled');
  const long = isLong ? 0 : notRun.filter(isLongTest).length;
  const seconds = (suite.endTime - suite.startTime) / 1000;
  return { path, seconds, passed: withStatus('passed').length, skipped: notRun.length - long, long, failures };
}

/** The result of a whole process, which counts as one test. It has passed if there is no message. */
export function singleResult(
  name: string,
  message: string | undefined,
  seconds: number,
  cpuSeconds?: number,
): SuiteResult {
  const failures = message === undefined ? [] : [{ name, message }];
  return { path: name, seconds, cpuSeconds, passed: 1 - failures.length, skipped: 0, long: 0, failures };
}

/** By processor time, or by duration where that is unknown. */
export function sortDearestFirst(suites: readonly SuiteResult[]): SuiteResult[] {
  return suites.toSorted((a, b) => (b.cpuSeconds ?? b.seconds) - (a.cpuSeconds ?? a.seconds));
}

export function writeReport(file: string, seed: string, suites: readonly SuiteResult[]): void {
  writeFileSync(file, `${JSON.stringify({ seed, suites: sortDearestFirst(suites) }, undefined, 2)}\n`);
}

/** The suites of a file from `writeReport`. A missing file is a failure. */
export function readReport(file: string): SuiteResult[] {
  if (!existsSync(file)) return [singleResult(file, 'the run ended without this report', 0)];
  return (JSON.parse(readFileSync(file, 'utf8')) as { suites: SuiteResult[] }).suites;
}
