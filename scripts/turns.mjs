// Keeps builds and test runs in one checkout from disturbing each other. Imports no package, since none may be installed yet.
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { root } from './steps.mjs';

/** Has the ID of the process that installs or builds. */
const lockFile = join(root, '.prepare.lock');
/** After these times, a process ID is taken to belong to another process. */
const BUILD_LIMIT_MS = 30 * 60_000;
const RUN_LIMIT_MS = 24 * 60 * 60_000;
/** A process writes its ID at once after it has created the lock. */
const EMPTY_LOCK_LIMIT_MS = 2000;

/**
 * Resolves when no other process installs or builds in this checkout. The others then wait until this process has ended.
 * @returns {Promise<void>}
 */
export async function lockCheckout() {
  let hasSaid = false;
  while (!tryToLock()) {
    if (!hasSaid) process.stderr.write(`nestor: waiting for another build, whose process ID is in ${lockFile} …\n`);
    hasSaid = true;
    await wait(100);
  }
  process.once('exit', () => rmSync(lockFile, { force: true }));
}

/**
 * Resolves when no process installs or builds in this checkout. It writes nothing, so it also works on a full disk.
 * @returns {Promise<void>}
 */
export async function waitForBuild() {
  if (isLockHeld()) process.stderr.write(`nestor: waiting for a build, whose process ID is in ${lockFile} …\n`);
  while (isLockHeld()) await wait(100);
}

/** @returns {boolean} */
function tryToLock() {
  try {
    writeFileSync(lockFile, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  if (isLockHeld() === false) rmSync(lockFile, { force: true });
  return false;
}

/** @returns {boolean | undefined} false if the lock's process has ended, and undefined if there is no lock file */
function isLockHeld() {
  try {
    const pid = Number(readFileSync(lockFile, 'utf8'));
    const ageMs = Date.now() - statSync(lockFile).mtimeMs;
    return pid === 0 ? ageMs < EMPTY_LOCK_LIMIT_MS : ageMs < BUILD_LIMIT_MS && isRunning(pid);
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
    return undefined;
  }
}

/**
 * Resolves when no test run uses `dist`, apart from the run that has started this process.
 * @param {() => boolean} willChangeDist is asked only if there is such a run; if it says no, nobody waits
 * @returns {Promise<void>}
 */
export async function waitForTestRuns(willChangeDist) {
  for (;;) {
    const run = findTestRun();
    if (run === undefined || !willChangeDist()) return;
    process.stderr.write(`nestor: waiting for the tests of process ${run.pid}, because they use the current build …\n`);
    while (isActive(run)) await wait(500);
  }
}

/**
 * The name of a run's directory ends with the runner's process ID (tools/test-runner/run-directory.ts).
 * @returns {{ directory: string, pid: number } | undefined}
 */
function findTestRun() {
  const results = join(root, 'test-results');
  return (existsSync(results) ? readdirSync(results) : [])
    .map((name) => ({ directory: join(results, name), pid: Number(/^\d+T\d+-(\d+)$/.exec(name)?.[1]) }))
    .find((run) => run.pid > 0 && run.directory !== process.env.NESTOR_TEST_RESULTS && isActive(run));
}

/**
 * @param {{ directory: string, pid: number }} run
 * @returns {boolean}
 */
function isActive({ directory, pid }) {
  const ageMs = Date.now() - (statSync(directory, { throwIfNoEntry: false })?.mtimeMs ?? 0);
  return ageMs < RUN_LIMIT_MS && !existsSync(join(directory, 'report.json')) && isRunning(pid);
}

/**
 * @param {number} pid
 * @returns {boolean}
 */
function isRunning(pid) {
  try {
    // In a new container, this process may have the ID of the one that has left the file.
    return pid !== process.pid && process.kill(pid, 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
}
