// Runs tests and prints one closing line that counts them.
//
//   node scripts/test.mjs          `npm test`: unit tests, and end-to-end tests that need only Node and npm
//   node scripts/test.mjs --all    `npm run test:all`: everything
//   … --check                      also runs the linters, and counts them as a test
//
// Other arguments go to jest. Suites that need Docker run one after the other. The linters and all other suites run beside them.
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { constants, setPriority, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { suiteResults, TestSummary } from './test-summary.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const scratch = mkdtempSync(join(tmpdir(), 'nestor-test-'));

/** How long one jest process may run before it counts as failed. */
const LIMIT_MS = 70 * 60_000;
/** How long jest may take to exit after its report. A handle that a test has left open must not block the run. */
const EXIT_MS = 20_000;
/**
 * Up to this many failed suites are run again, alone, to tell flaky tests from broken ones. More failures have a common cause.
 */
const MAX_RETRIES = 4;

/** End-to-end suites with simulated pods, or without a cluster. */
const SIMULATED = [
  ...['bad-input', 'bundle', 'clients', 'data-directory', 'fake-cluster', 'federation', 'gateway-workers'],
  ...['ingress', 'nats', 'node-identity', 'rootless', 'scheduling', 'three-members'],
].join('|');
/** Suites that use fixed node ports, or choose address ranges for containers. They run one after the other. */
const ENGINE = `test/(e2e/(?!${SIMULATED})|network|runtime/(docker|leaks)|cluster/(identities|rolling-update))`;

/** Suites that follow those of `ENGINE`, so that both sequences end at about the same time. */
const LATE = 'test/(bus|chaos|cluster/(?!identities|rolling-update))';

/**
 * End-to-end suites of `npm test`: one for real containers with a test of each component, one for kubectl and Helm, one for
 * `nestor/testing`, and one for data of older versions.
 */
const QUICK = String.raw`test/(e2e/(main-job-auto|fake-cluster)|testing|upgrade)`;

/**
 * Runs a jest project, or a part of it. Resolves with a result for each suite, and one for the jest process if that itself
 * failed.
 */
async function jest(project, args, part = project) {
  const report = join(scratch, `${part}.json`);
  const script = join(root, 'node_modules/jest/bin/jest.js');
  const options = ['--selectProjects', project, '--passWithNoTests', '--json', `--outputFile=${report}`];
  const child = spawn(process.execPath, [script, ...options, ...args], {
    cwd: root,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  // End-to-end tests wait for processes, and have time limits. The workers inherit the priority.
  if (project === 'unit' && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  const status = await ended(child, report);
  const whole = (message) => ({ path: part, seconds: 0, passed: 0, skipped: 0, failures: [{ name: part, message }] });
  const content = readReport(report);
  if (content === undefined) return [whole('jest wrote no report: it failed to start, or exceeded the time limit')];
  const suites = suiteResults(content, root);
  const isExplained = status === 0 || suites.some(({ failures }) => failures.length > 0);
  return isExplained ? suites : [...suites, whole(`jest ended with ${status}`)];
}

/** Runs `npm run check`, with its output in the log. Resolves with a result like that of a suite. */
function check() {
  return new Promise((resolve) => {
    const start = Date.now();
    const child = spawn('npm', ['run', '--silent', 'check'], { cwd: root, stdio: 'inherit' });
    if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
    const end = (failure) => {
      const failures = failure === undefined ? [] : [{ name: 'npm run check', message: failure }];
      const passed = failure === undefined ? 1 : 0;
      resolve({ path: 'npm run check', seconds: (Date.now() - start) / 1000, passed, skipped: 0, failures });
    };
    child.once('error', (error) => end(error.message));
    child.once('exit', (code) =>
      end(code === 0 ? undefined : `ended with ${code}; its output is further up in the log`),
    );
  });
}

function readReport(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}

/** Resolves with the exit code. If jest hangs after writing its report, kills it and resolves with 0: the report decides. */
function ended(child, report) {
  return new Promise((resolve) => {
    const limit = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS);
    let hangTimer;
    const watch = setInterval(() => {
      if (!existsSync(report) || hangTimer !== undefined) return;
      hangTimer = setTimeout(() => {
        process.stdout.write('jest did not exit after its report: a test has left a handle open\n');
        child.kill('SIGKILL');
      }, EXIT_MS);
    }, 1000);
    child.once('exit', (code) => {
      clearTimeout(limit);
      clearTimeout(hangTimer);
      clearInterval(watch);
      resolve(hangTimer === undefined ? (code ?? 1) : 0);
    });
  });
}

const all = process.argv.includes('--all');
const extra = process.argv.slice(2).filter((argument) => !['--all', '--check'].includes(argument));
const summary = new TestSummary();
const endToEnd = (workers, part, ...options) => jest('e2e', [`--maxWorkers=${workers}`, ...options, ...extra], part);
const oneByOne = async () => [
  ...(await endToEnd(1, 'engine', '--testPathPatterns', ENGINE)),
  ...(await endToEnd(1, 'late', '--testPathPatterns', LATE)),
];
const sequence = all ? oneByOne() : [];
const checks = process.argv.includes('--check') ? [await check()] : [];
const unit = await jest('unit', ['--maxWorkers=2', ...extra]);
const others = all
  ? endToEnd(2, 'processes', '--testPathIgnorePatterns', `${ENGINE}|${LATE}`)
  : endToEnd(3, 'quick', '--testPathPatterns', QUICK);
const suites = [checks, unit, ...(await Promise.all([sequence, others]))].flat();
// Three suites on two processors can starve a test. One that passes alone is reported as flaky.
const failed = suites.filter(({ path, failures }) => failures.length > 0 && existsSync(join(root, path)));
for (const [index, first] of (failed.length <= MAX_RETRIES ? failed : []).entries()) {
  const project = first.path.startsWith('test/') ? 'e2e' : 'unit';
  const [second] = await jest(project, ['--runInBand', '--runTestsByPath', first.path, ...extra], `again-${index}`);
  if (second.failures.length > 0) continue;
  summary.addFlaky(first.failures);
  suites[suites.indexOf(first)] = second;
}
summary.add(suites);
rmSync(scratch, { recursive: true, force: true });
process.exit(summary.print() ? 0 : 1);
