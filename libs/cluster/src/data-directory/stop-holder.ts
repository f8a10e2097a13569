import { pollUntil, systemClock, UserError } from '#machinery';
import { ask } from './control-socket';
import { type DataDirectory } from './data-directory';
import { holderOf } from './directory-holder';
import { isSameProcess, type ProcessIdentity } from './process-identity';

/**
 * Stops the process that holds the directory.
 * @param onKill if given, a process that has not stopped after `seconds` is killed. Otherwise that is a UserError
 * @returns whether there was a process
 */
export async function stopHolder(
  directory: DataDirectory,
  seconds = 30,
  onKill?: (problem: string) => void,
): Promise<boolean> {
  const holder = await holderOf(directory);
  if (holder === undefined) return false;
  if ((await ask(directory.socket, 'stop')) === undefined) process.kill(holder.pid, 'SIGTERM');
  if (await hasEnded(directory, holder, seconds)) return true;
  const problem = `process ${holder.pid} has not stopped within ${seconds} s`;
  if (onKill === undefined)
    throw new UserError(`${problem}; look at ${directory.logFile}. If it hangs, run kill -9 ${holder.pid}`);
  onKill(problem);
  process.kill(holder.pid, 'SIGKILL');
  if (!(await hasEnded(directory, holder, seconds))) throw new UserError(`process ${holder.pid} cannot be killed`);
  return true;
}

/** Waits until the process has exited and the lock is released. False after the timeout. */
async function hasEnded(directory: DataDirectory, holder: ProcessIdentity, seconds: number): Promise<boolean> {
  const isGone = async (): Promise<boolean> => !isSameProcess(holder) && (await holderOf(directory)) === undefined;
  return (await pollUntil(systemClock, { timeoutMs: seconds * 1000, intervalMs: 25 }, isGone)) ?? false;
}
