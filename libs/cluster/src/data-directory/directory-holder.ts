import { statSync } from 'node:fs';
import { readOptional } from '#host';
import { ask } from './control-socket';
import { type DataDirectory } from './data-directory';
import { isListening } from './local-socket';
import { isSameProcess, type ProcessIdentity } from './process-identity';

/** The time that a process may take from locking the directory to listening on its socket. */
const LISTEN_MS = 30_000;

/** The running process that holds the lock on the data directory, if any. */
export async function holderOf(directory: DataDirectory): Promise<ProcessIdentity | undefined> {
  const content = await readOptional(directory.lockFile);
  if (content === undefined || !(await isHeld(directory, content))) return undefined;
  return parse(content);
}

/** Whether the process that wrote the lock file is still running. */
export async function isHeld(directory: DataDirectory, content: string): Promise<boolean> {
  const identity = parse(content);
  if (identity === undefined || !isSameProcess(identity)) return (await ask(directory.socket, 'report')) !== undefined;
  if (identity.startedAt !== '') return true;
  // Without a start time the process may be any other with this ID, as after a reboot. `nestor down` must not kill that one.
  const lockedAt = statSync(directory.lockFile, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return Date.now() - lockedAt < LISTEN_MS || isListening(directory.socket);
}

function parse(content: string): ProcessIdentity | undefined {
  try {
    const value = JSON.parse(content) as Partial<ProcessIdentity>;
    return typeof value.pid === 'number' && typeof value.startedAt === 'string'
      ? { pid: value.pid, startedAt: value.startedAt }
      : undefined;
  } catch {
    // The file is incomplete, so its writer never held the lock.
    return undefined;
  }
}
