// Runs tests and prints one closing line that counts them. test/README.md describes the three levels.
//
//   node scripts/test.mjs [--all | --long [--part <name>]] [--check] [--list] [-t <test name>] [<path pattern> …]
//
// `--check` also runs the linters, and counts each as a test. `--list` prints the jobs instead of running them.
// Nothing runs twice: the first result counts.
import { spawn, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, stripVTControlCharacters } from 'node:util';
import { hasLongVariant, readNeeds } from './test-needs.mjs';
import { findPart, PART_NAMES, selectParts, SHARES, under } from './test-parts.mjs';
import { printSummary, readReport, say, singleResult, suiteResults, writeReport } from './test-summary.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const jest = join(root, 'node_modules/jest/bin/jest.js');
const sharedModules = `--runner=${join(root, 'tools/jest/shared-modules-runner.cjs')}`;
const preload = join(root, 'tools/jest/optimize-late.cjs');

const CHECKS = ['format', 'layers', 'lint', 'perl', 'types', 'unused'];

/** A job that keeps a processor busy takes two slots. One that mostly waits for its cluster takes one, or half of one. */
const SLOTS = 2 * Math.max(2, availableParallelism());
/**
 * Further slots, which small jobs get while the processors have time left. A larger job would overload them for many minutes after one idle
 * moment. In a container, `cpus` may list the processors of its host.
 */
const SPARE_SLOTS = cpus().length === availableParallelism() ? SLOTS / 2 : 0;
const MIN_IDLE_SHARE = 0.2;
/** The unit suites of a job share their modules. Larger jobs load less code, and smaller ones use more processors. */
const UNIT_SUITES_PER_JOB = 130;
/** Suites count upwards from their seed, and two shares must not reach the same one. */
const SEEDS_PER_SHARE = 1_000_000;
/** How long jest may take to exit after its report. */
const EXIT_MS = 20_000;

/**
 * Runs a command in new network and mount namespaces, so that suites can use the same ports and address ranges at the same time. The
 * namespace has an address and a default route, but no way out. Docker is hidden, because its networks are outside.
 */
const ISOLATE = [
  ...['unshare', '--net', '--mount', '--propagation', 'slave', 'sh', '-ec'],
  `ip link set lo up
   ip link add eth0 up type veth peer name nowhere
   ip link set nowhere up
   ip address add 203.0.113.2/24 dev eth0
   ip route add default via 203.0.113.1
   mount --make-rshared /
   for socket in /run/docker.sock /var/run/docker.sock; do [ ! -S $socket ] || mount --bind /dev/null $socket; done
   exec "$@"`,
  'isolate',
];

/**
 * Builds the release and the image of a suite of test/virtual, which needs the network, and then runs the suite. A run builds the release
 * once. Images share their layers, so one job builds at a time.
 */
function withImage(path) {
  const script = `(flock 9
    [ -n "$NESTOR_TEST_RELEASE" ] || [ -s "$2" ] || { "$0" scripts/release.mjs; echo built >&9; }
    "$0" "$1") 9>>"$2"
    shift 2; exec "$@"`;
  const image = path.replace(/long\.ts$/, 'image.mjs');
  return ['sh', '-ec', script, process.execPath, image, join(results, 'release.lock'), ...ISOLATE];
}

const flag = { type: 'boolean', default: false };
const { values: options, positionals: patterns } = parseArgs({
  options: {
    all: flag,
    long: flag,
    part: { type: 'string' },
    check: flag,
    list: flag,
    testNamePattern: { type: 'string', short: 't' },
  },
  allowPositionals: true,
});
if (options.part !== undefined && !(options.long && selectParts(options.part).length > 0)) {
  say(`--part needs --long, and one of these names: ${PART_NAMES.join(', ')}`);
  process.exit(2);
}
const results = join(root, 'test-results', options.part ?? '');
const seed = process.env.NESTOR_SEED ?? String(randomInt(2 ** 31));
/**
 * test/install/package/fresh-clone.spec.ts runs `npm test` in a copy of the sources, and leaves its report in this file. A complete run of
 * `--all` counts those results instead of running the same suites again.
 */
const cloneReport = join(results, 'report-of-clone.json');
const countsClone = options.all && !options.long && patterns.length === 0 && options.testNamePattern === undefined;
const environment = {
  ...process.env,
  NESTOR_SEED: seed,
  NESTOR_TEST_LONG: String(options.long),
  NESTOR_TEST_CLONE_REPORT: cloneReport,
  NESTOR_FUZZ_SECONDS: '0',
  // Thousands of short runs of kubectl need not collect garbage.
  GOGC: '400',
  // Long runs keep V8's defaults, as users have them.
  ...(!options.long && { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --require=${JSON.stringify(preload)}` }),
};
/** For jobs that download nothing. Each start of Node takes three times as long if it must parse a system's CAs. */
const OFFLINE = { NODE_EXTRA_CA_CERTS: undefined };
/** Ends a job that hangs. On slow processors, the longest suites of `--all` need up to 20 minutes. */
const jobLimitMs = (options.long ? 75 : 30) * 60_000;

function isSelected(path) {
  return patterns.length === 0 || patterns.some((pattern) => new RegExp(pattern).test(path));
}

/** The paths of a jest project's suites that match the command line. */
function suitesOf(project) {
  const { status, stdout } = spawnSync(process.execPath, [jest, '--listTests', '--json', '--selectProjects', project], {
    cwd: root,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  if (status !== 0) throw new Error(`jest cannot list the suites of the project ${project}`);
  return JSON.parse(stdout)
    .map((path) => relative(root, path))
    .filter(isSelected)
    .sort();
}

function slotsFor(needs) {
  if (needs.has('all-cpu') || (options.long && needs.has('all-cpu-when-long'))) return SLOTS;
  if (needs.has('most-cpu')) return SLOTS - 1;
  if (needs.has('much-cpu')) return 2;
  return needs.has('little-cpu') ? 0.5 : 1;
}

/** The jobs that run an end-to-end suite at the chosen level: none, one, or one for each runtime. */
function endToEndJobs(path, canIsolate) {
  const needs = readNeeds(root, path);
  const isInLevel = needs.has('only-node') ? !countsClone : options.all || options.long;
  if (!isInLevel) return [];
  const job = {
    name: path,
    project: path.endsWith('.long.ts') ? 'long' : 'e2e',
    paths: [path],
    args: needs.has('only-node') ? [sharedModules] : [],
    slots: slotsFor(needs),
    isOnline: needs.has('network'),
  };
  if (under('virtual/')(job) && canIsolate) return [{ ...job, prefix: withImage(path), isOnline: true }];
  const place = needs.has('docker') ? { usesDocker: true } : { prefix: canIsolate && !job.isOnline ? ISOLATE : [] };
  const jobs = repeatsGate(job, needs) ? [] : divide({ ...job, ...place });
  if (options.long && needs.has('any-runtime'))
    jobs.push({ ...job, name: `${path} on Docker`, usesDocker: true, env: { NESTOR_TEST_RUNTIME: 'docker' } });
  return jobs;
}

/** Whether a job of `--long` would only do what the gate does. The gate runs `only-node` suites on another version of Node. */
function repeatsGate({ name, project }, needs) {
  if (!options.long || patterns.length > 0 || project === 'long' || needs.has('only-node')) return false;
  return !hasLongVariant(root, name);
}

/** Gives each share of a suite a job with its own seed. A suite that is selected by its path runs whole, so that a seed repeats it. */
function divide(job) {
  const count = SHARES[job.name] ?? 1;
  if (count === 1 || patterns.length > 0) return [{ ...job, limitMs: count * jobLimitMs }];
  return Array.from({ length: count }, (_, index) => {
    const ownSeed = (Number(seed) + index * SEEDS_PER_SHARE) % 2 ** 31;
    const env = { NESTOR_SEED: String(ownSeed), NESTOR_TEST_SHARES: String(count) };
    return { ...job, name: `${job.name} with seed ${ownSeed}`, share: index + 1, env };
  });
}

/** All jobs, the longest kinds first. */
function planJobs() {
  const canIsolate = spawnSync(ISOLATE[0], [...ISOLATE.slice(1), 'true']).status === 0;
  const endToEnd = [...suitesOf('e2e'), ...(options.long ? suitesOf('long') : [])]
    .flatMap((path) => endToEndJobs(path, canIsolate))
    .sort(
      (a, b) =>
        Number(b.usesDocker ?? false) - Number(a.usesDocker ?? false) || Math.ceil(b.slots) - Math.ceil(a.slots),
    );
  const unitPaths = countsClone ? [] : suitesOf('unit');
  const unit = Array.from({ length: Math.ceil(unitPaths.length / UNIT_SUITES_PER_JOB) }, (_, index) => {
    const paths = unitPaths.slice(index * UNIT_SUITES_PER_JOB, (index + 1) * UNIT_SUITES_PER_JOB);
    return {
      name: `unit tests from ${dirname(paths[0])} (${index + 1})`,
      project: 'unit',
      paths,
      slots: 2,
      args: [sharedModules],
    };
  });
  const fuzzers = unitPaths.filter((path) => options.long && path.includes('.fuzz.')).map(fuzzingJob);
  // Delays cannot fail a linter, so they use only the processor time that the tests leave.
  const checks = (options.check ? CHECKS : []).map((name) => ({
    name: `check:${name}`,
    command: ['nice', '-n', '19', 'npm', 'run', '--silent', `check:${name}`],
    slots: 0,
    limitMs: 3 * jobLimitMs,
  }));
  // Both variants use one directory, so each runs alone.
  const machines = (options.long ? [[], ['--vm']] : [])
    .map((args) => ['test/install/fresh-machine/run.mjs', ...args])
    .filter(([path]) => isSelected(path))
    .map((args) => ({ name: args.join(' '), command: [process.execPath, ...args], slots: SLOTS, isOnline: true }));
  return [...checks, ...endToEnd, ...unit, ...fuzzers, ...machines].filter(isInPart);
}

function isInPart(job) {
  return options.part === undefined || selectParts(options.part).includes(findPart(job));
}

/** Runs a fuzzer guided by the coverage of its folder (tools/jest/guided-fuzzing.cjs). */
function fuzzingJob(path) {
  const coverage = ['--coverage', '--coverageReporters=none', `--collectCoverageFrom=${dirname(path)}/**/*.ts`];
  const env = { NESTOR_TEST_LONG: 'false', NESTOR_FUZZ_SECONDS: process.env.NESTOR_FUZZ_SECONDS ?? '20' };
  const args = [...coverage, `--testTimeout=${jobLimitMs}`];
  return { name: `${path} with coverage guidance`, project: 'unit', paths: [path], slots: 2, env, args };
}

/** Runs a command with its output in `log`. Resolves with the reason why it failed, or undefined. */
function execute([program, ...args], { env, log, report, limitMs }) {
  const output = openSync(log, 'w');
  const child = spawn(program, args, { cwd: root, env: { ...environment, ...env }, stdio: ['ignore', output, output] });
  closeSync(output);
  return new Promise((resolve) => {
    const start = performance.now();
    let reportedAt = Infinity;
    let killReason;
    const watchdog = setInterval(() => {
      const now = performance.now();
      if (report !== undefined && existsSync(report)) reportedAt = Math.min(reportedAt, now);
      if (now - reportedAt > EXIT_MS) killReason = 'jest did not exit after its report: a test has left a handle open';
      else if (now - start > limitMs) killReason = `not finished after ${limitMs / 60_000} minutes`;
      if (killReason !== undefined) child.kill('SIGKILL');
    }, 1000);
    const end = (reason) => {
      clearInterval(watchdog);
      resolve(reason);
    };
    child.once('error', (error) => end(error.message));
    child.once('exit', (code, signal) => {
      if (code !== 0) return end(killReason ?? `ended with ${code ?? signal}`);
      return end(report === undefined || existsSync(report) ? killReason : 'jest exited without a report');
    });
  });
}

/** Resolves with a result for each suite of the job, and one for its process if that failed for another reason. */
async function runJob(job) {
  const { name, command, project, paths, prefix = [], args = [], limitMs = jobLimitMs } = job;
  const env = { ...(job.isOnline || job.usesDocker ? {} : OFFLINE), ...job.env };
  const base = join(results, name.replace(/[^\w.]+/g, '-'));
  const log = `${base}.log`;
  const report = project === undefined ? undefined : `${base}.json`;
  const filter = options.testNamePattern === undefined ? [] : ['-t', options.testNamePattern];
  const jestOptions = ['--selectProjects', project, '--runInBand', '--json', `--outputFile=${report}`, ...filter];
  const jestCommand = () => [...prefix, process.execPath, jest, ...jestOptions, ...args, '--runTestsByPath', ...paths];
  const start = performance.now();
  const failure = await execute(command ?? jestCommand(), { env, log, report, limitMs });
  const seconds = (performance.now() - start) / 1000;
  const output = stripVTControlCharacters(readFileSync(log, 'utf8'));
  const label = paths?.length === 1 && name.startsWith(paths[0]) ? name : undefined;
  const suites = suiteResults(report, root, label, options.long);
  const hasFailedTests = suites.some(({ failures }) => failures.length > 0);
  if (project === undefined || (failure !== undefined && !hasFailedTests))
    suites.push(singleResult(name, seconds, failure));
  say(`${failure === undefined ? 'ok  ' : 'FAIL'} ${seconds.toFixed(0).padStart(4)} s  ${name}`);
  for (const line of output.trimEnd().split('\n')) if (failure !== undefined || line.startsWith('SKIPPED')) say(line);
  return suites;
}

/** Resolves after two seconds with the share of that time in which the processors were idle. */
async function measureIdleShare() {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
  const [before, start] = [idleMs(), performance.now()];
  await wait(2000, undefined, { ref: false });
  return (idleMs() - before) / (performance.now() - start);
}

/** Starts the jobs in order, as slots become free. A job that waits for Docker or for more slots lets later ones pass. */
async function runJobs(jobs) {
  const waiting = [...jobs];
  const running = new Map();
  const suites = [];
  let idleShare = 0;
  while (waiting.length + running.size > 0) {
    const active = [...running.keys()];
    const free = active.reduce((rest, { slots }) => rest - slots, SLOTS);
    const isDockerBusy = active.some(({ usesDocker }) => usesDocker);
    const hasSpare = idleShare > MIN_IDLE_SHARE && !options.long && active.every(({ slots }) => slots < SLOTS);
    const fits = (slots) => slots <= free || (hasSpare && slots <= Math.min(1, free + SPARE_SLOTS));
    const next = waiting.find(({ slots, usesDocker }) => fits(slots) && !(usesDocker && isDockerBusy));
    idleShare = 0;
    if (next === undefined) {
      idleShare = (await Promise.race([...running.values(), measureIdleShare()])) ?? 0;
      continue;
    }
    waiting.splice(waiting.indexOf(next), 1);
    const finish = (finished) => {
      suites.push(...finished);
      running.delete(next);
    };
    running.set(next, runJob(next).then(finish));
  }
  return suites;
}

function describeJob({ name, slots, usesDocker, isOnline }) {
  return `${name}: slots=${slots}${usesDocker ? ' docker' : ''}${isOnline ? ' network' : ''}`;
}

const jobs = planJobs();
if (options.list) {
  for (const job of jobs) say(describeJob(job));
} else {
  rmSync(results, { recursive: true, force: true });
  mkdirSync(results, { recursive: true });
  say(`NESTOR_SEED=${seed}`);
  const suites = await runJobs(jobs);
  if (countsClone) suites.push(...readReport(cloneReport));
  writeReport(join(results, 'report.json'), seed, suites);
  process.exitCode = printSummary(suites, seed) ? 0 : 1;
}
