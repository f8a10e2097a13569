// Copies volumes that are in use as they are at one moment, so the copies are as after a power cut.
import { constants } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import {
  copyChanges,
  type DirectorySize,
  findMountUsers,
  findProgram,
  ignoreCodes,
  inodeListOf,
  markBeforeFlush,
  measureDirectory,
  removeDirectory,
  runProgram,
  syncFileSystem,
  tryProgram,
  unescapePath,
  withFolderView,
} from '#host';
import { type Clock, formatDuration, pollUntil, scaleTimeout } from '#machinery';
import { holdHostMutex } from '#process';
import { whileContainersStop } from '#runtime';
import { pauseMutexOf } from '#volumes';

const MAX_PAUSE_MS = scaleTimeout(10_000);
const MUTEX_WAIT = { timeoutMs: 120_000, intervalMs: 250 };
/** A container that restarts during the pause spoils one attempt. */
const ATTEMPTS = 3;
/** What `cp` copies within a second or so. */
const QUICK_COPY: DirectorySize = { usedBytes: 32 * 2 ** 20, inodesUsed: 2000 };
/** What it can clone in that time, and what it copies within the longest pause. */
export const SMALL_VOLUME: DirectorySize = { usedBytes: 2 ** 30, inodesUsed: 20_000 };

export interface Transfer {
  readonly volume: string;
  readonly source: string;
  /** Does not exist yet. Its parent does. */
  readonly target: string;
  readonly scratch: string;
  /** An earlier copy, with which the new one shares the files that have not changed. */
  readonly base?: { readonly directory: string; readonly mark: number };
}

export interface CopyContext {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called before anything is copied, with what the copies will add to the disk. It may throw. */
  readonly reserve: (growth: DirectorySize) => Promise<void>;
}

export interface CopyResult {
  /** The copies have the state of this time. */
  readonly time: number;
  /** For `Transfer.base`. Absent if the copies cannot be one. */
  readonly mark?: number;
}

/**
 * Small volumes, and those that the file system can clone, are copied while their writers pause. Larger ones are copied while they run, and
 * they pause only for the files that have changed meanwhile. The copies are on disk when this resolves.
 */
export async function copyConsistently(transfers: readonly Transfer[], context: CopyContext): Promise<CopyResult> {
  const sources = transfers.map(({ source }) => source);
  const size = await measureUpTo(sources, SMALL_VOLUME.inodesUsed, context.signal);
  const hasRsync = findProgram('rsync') !== undefined;
  let result: CopyResult;
  if (size !== undefined && (await canClone(transfers[0]!.scratch)))
    result = await copyWhole(transfers, { ...size, usedBytes: 0 }, context);
  else if (size !== undefined && fits(size, hasRsync ? QUICK_COPY : SMALL_VOLUME))
    result = await copyWhole(transfers, size, context);
  else if (hasRsync) result = await copyInPasses(transfers, context);
  else throw new Error('it is too large to copy during a short pause; install the package rsync on its machine');
  await syncFileSystem(transfers[0]!.target, context.signal);
  return result;
}

export function fits(size: DirectorySize, limit: DirectorySize): boolean {
  return size.usedBytes <= limit.usedBytes && size.inodesUsed <= limit.inodesUsed;
}

/**
 * Undefined if there are more than `maxInodes` files. It then stops counting, so a large tree costs no more than a small one.
 * @param tests of find(1), which select the files
 */
export async function measureUpTo(
  directories: readonly string[],
  maxInodes: number,
  signal: AbortSignal,
  tests: readonly string[] = [],
): Promise<DirectorySize | undefined> {
  const lineLength = 12;
  const args = [...directories, '-ignore_readdir_race', ...tests, '-printf', `%${lineLength - 1}k\\n`];
  const { stdout, exceeded } = await tryProgram('find', args, { signal, maxOutput: maxInodes * lineLength });
  if (exceeded !== undefined) return undefined;
  const kibibytes = stdout.split('\n').slice(0, -1).map(Number);
  return { usedBytes: kibibytes.reduce((sum, one) => sum + one * 1024, 0), inodesUsed: kibibytes.length };
}

/** Whether copies on this disk share their blocks with the originals, as on btrfs and XFS. */
export async function canClone(scratch: string): Promise<boolean> {
  const original = path.join(scratch, 'original');
  await fs.mkdir(scratch, { recursive: true, mode: 0o700 });
  await fs.writeFile(original, 'test');
  const isCloned = await fs
    .copyFile(original, path.join(scratch, 'clone'), constants.COPYFILE_FICLONE_FORCE)
    .then(() => true, ignoreCodes('ENOTSUP', 'EOPNOTSUPP', 'EXDEV', 'EINVAL', 'ENOTTY', 'ENOSYS'));
  await removeDirectory(scratch);
  return isCloned === true;
}

async function copyWhole(
  transfers: readonly Transfer[],
  growth: DirectorySize,
  context: CopyContext,
): Promise<CopyResult> {
  await context.reserve(growth);
  const time = await whileWritersPause(transfers, context, async (signal) => {
    for (const { source, target, scratch } of transfers) {
      await removeDirectory(target);
      await withFolderView(scratch, new Map([['volume', source]]), ({ launcher: [program = '', ...args], cwd }) =>
        runProgram(program, [...args, 'cp', '-a', '--reflink=auto', '--', 'volume', target], { cwd, signal }),
      );
    }
  });
  return { time };
}

async function copyInPasses(transfers: readonly Transfer[], context: CopyContext): Promise<CopyResult> {
  const { clock, signal } = context;
  await context.reserve(await measureGrowth(transfers, signal));
  for (const { target, base } of transfers) await (base ? linkFiles(base.directory, target, signal) : fs.mkdir(target));
  let mark = Math.min(markBeforeFlush(clock.now()), ...transfers.flatMap(({ base }) => base?.mark ?? []));
  // The first pass may take minutes. The second leaves only the changes of some seconds for the pause.
  for (let pass = 0; pass < 2; pass++) {
    const next = markBeforeFlush(clock.now());
    await syncFileSystem(transfers[0]!.source, signal);
    const flaws: (string | undefined)[] = [];
    for (const one of transfers) flaws.push(await copyChanges({ ...one, mark, signal }));
    // A pass may miss files that come and go, and then keeps the earlier mark.
    if (flaws.some((flaw) => flaw !== undefined)) continue;
    mark = next;
    const time = clock.now();
    if (!(await hasChanged(transfers, mark, signal))) return { time, mark };
  }
  const time = await whileWritersPause(transfers, context, async (pause) => {
    for (const one of transfers) {
      const flaw = await copyChanges({ ...one, mark, signal: pause });
      if (flaw !== undefined) throw new Error(flaw);
    }
  });
  return { time, mark };
}

async function linkFiles(base: string, target: string, signal: AbortSignal): Promise<void> {
  await runProgram('cp', ['-al', '--', base, target], { signal });
  await fs.copyFile(inodeListOf(base), inodeListOf(target));
}

async function measureGrowth(transfers: readonly Transfer[], signal: AbortSignal): Promise<DirectorySize> {
  const growth = { usedBytes: 0, inodesUsed: 0 };
  for (const { source, base } of transfers) {
    const changed = base && (await measureUpTo([source], SMALL_VOLUME.inodesUsed, signal, changedSince(base.mark)));
    const size = changed ?? (await measureDirectory(source));
    growth.usedBytes += size?.usedBytes ?? 0;
    growth.inodesUsed += size?.inodesUsed ?? 0;
  }
  return growth;
}

function changedSince(time: number): string[] {
  return ['-newerct', `@${time / 1000}`];
}

/** A file that is created, renamed or deleted changes its folder. */
async function hasChanged(transfers: readonly Transfer[], since: number, signal: AbortSignal): Promise<boolean> {
  const args = [...transfers.map(({ source }) => source), ...changedSince(since), '-printf', 'changed', '-quit'];
  const { code, stdout } = await tryProgram('find', args, { signal });
  return code !== 0 || stdout !== '';
}

/**
 * Runs `copy` while the containers that may write to the volumes are stopped, and again if the volumes have changed all the same.
 * @returns the time of the pause
 */
function whileWritersPause(
  transfers: readonly Transfer[],
  context: CopyContext,
  copy: (signal: AbortSignal) => Promise<void>,
): Promise<number> {
  const volumes = transfers.map(({ volume }) => volume).sort();
  return withPauseMutexes(volumes, context, () => pauseAndCopy(transfers, context, copy));
}

async function withPauseMutexes<T>(
  [first, ...others]: readonly string[],
  context: CopyContext,
  work: () => Promise<T>,
): Promise<T> {
  if (first === undefined) return work();
  const mutex = await pollUntil(context.clock, MUTEX_WAIT, () => {
    context.signal.throwIfAborted();
    return holdHostMutex(pauseMutexOf(first));
  });
  if (mutex === undefined) throw new Error('a backup is reading it; try again when that has ended');
  return withPauseMutexes(others, context, work).finally(() => mutex.release());
}

async function pauseAndCopy(
  transfers: readonly Transfer[],
  { clock, signal }: CopyContext,
  copy: (signal: AbortSignal) => Promise<void>,
): Promise<number> {
  const volumes = transfers.map(({ volume }) => volume);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const writers = await findMountUsers((mountInfo) => mayWriteTo(mountInfo, volumes));
    const time = await whileContainersStop(writers, clock, async () => {
      const limit = writers.length === 0 ? undefined : AbortSignal.timeout(MAX_PAUSE_MS);
      const pause = AbortSignal.any(limit ? [signal, limit] : [signal]);
      // `now` drops the fraction of a millisecond in which the last write may have been.
      const pausedAt = clock.now() + 1;
      try {
        await copy(pause);
        return (await hasChanged(transfers, pausedAt, pause)) ? undefined : pausedAt;
      } catch (cause) {
        if (limit?.aborted !== true) throw cause;
        const problem = `its containers would have to pause for more than ${formatDuration(MAX_PAUSE_MS)}`;
        throw new Error(`${problem}; deploy when they write less, or move it with nestor volume migrate`, { cause });
      }
    });
    if (time !== undefined) return time;
  }
  throw new Error('its files keep changing although its containers are paused; stop whatever else writes to it');
}

/** The host's programs see the `subPath` mounts of pods too, at the paths of the node agent. */
function mayWriteTo(mountInfo: string, volumes: readonly string[]): boolean {
  return mountInfo.split('\n').some((line) => {
    const [, , , root = '', mountPoint = '', options = ''] = line.split(' ');
    const folders = unescapePath(root).split('/');
    const isOfVolume = folders.some((one) => volumes.includes(one)) && !folders.includes('.snapshots');
    return isOfVolume && options.split(',').includes('rw') && !/kubernetes\.io[~/]|volume-subpaths/.test(mountPoint);
  });
}
