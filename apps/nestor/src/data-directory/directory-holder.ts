import { readFile } from 'node:fs/promises';
import { ask } from './control-socket';
import { type DataDirectory } from './data-directory';
import { isSameProcess, type ProcessIdentity } from './process-identity';

/** The running process that holds the lock on the data directory, if any. */
export async function holderOf(directory: DataDirectory): Promise<ProcessIdentity | undefined> {
  const content = await readLock(directory.lockFile);
  if (content === undefined || !(await isHeld(directory, content))) return undefined;
  return parse(content);
}

/** Whether the process that wrote the lock file is still running. */
export async function isHeld(directory: DataDirectory, content: string): Promise<boolean> {
  const identity = parse(content);
  if (identity !== undefined && isSameProcess(identity)) return true;
  return (await ask(directory.socket, 'report')) !== undefined;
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

/** The content of the lock file, or undefined if there is no file. */
export async function readLock(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
