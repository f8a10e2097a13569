import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { withHostMutex } from '#process';
import { readOptional, renameOver } from '#host';
import { type DataDirectory } from './data-directory';
import { isHeld } from './directory-holder';
import { identify } from './process-identity';

/** This process holds the lock on the data directory until `release`. */
export interface DirectoryLock {
  release(): Promise<void>;
}

/**
 * Locks the data directory. Resolves with undefined if a running process holds the lock.
 *
 * The lock is held if its process responds on the control socket or still runs, with the same pid and the same start time, since
 * pids are reused. A host-wide mutex ensures that only one process at a time replaces the lock of a dead one.
 */
export function lockDirectory(directory: DataDirectory): Promise<DirectoryLock | undefined> {
  return withHostMutex(directory.root, async () => {
    const theirs = await readOptional(directory.lockFile);
    if (theirs !== undefined && (await isHeld(directory, theirs))) return undefined;
    const mine = `${JSON.stringify({ ...identify(process.pid), nonce: randomBytes(8).toString('hex') })}\n`;
    await replaceFile(directory.lockFile, mine);
    await replaceFile(directory.pidFile, `${process.pid}\n`);
    return { release: () => release(directory, mine) };
  });
}

function release(directory: DataDirectory, mine: string): Promise<void> {
  return withHostMutex(directory.root, async () => {
    if ((await readOptional(directory.lockFile)) !== mine) return;
    await rm(directory.pidFile, { force: true });
    await rm(directory.lockFile, { force: true });
  });
}

/** Replaces the file atomically: readers get either the old or the new content. */
async function replaceFile(path: string, content: string): Promise<void> {
  const draft = `${path}.${process.pid}.draft`;
  try {
    await writeFile(draft, content, { mode: 0o600 });
    await renameOver(draft, path);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  }
}
