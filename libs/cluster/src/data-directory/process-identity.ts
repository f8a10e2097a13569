import { isProcessRunning, readOptionalSync } from '#host';

/** Identifies a process even if its pid is reused later. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Boot ID and start time on Linux; empty on other systems. */
  readonly startedAt: string;
}

/** The identity of a running process. Undefined if no process has this pid. */
export function identify(pid: number): ProcessIdentity | undefined {
  if (process.platform !== 'linux') return isProcessRunning(pid) ? { pid, startedAt: '' } : undefined;
  const stat = readOptionalSync(`/proc/${pid}/stat`);
  if (stat === undefined) return undefined;
  // proc(5): the command name, field 2, may contain spaces and parentheses; start time is field 22.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  if (fields[0] === 'Z' || fields[0] === 'X') return undefined;
  const bootId = readOptionalSync('/proc/sys/kernel/random/boot_id')?.trim() ?? '';
  return { pid, startedAt: `${bootId}/${fields[19]}` };
}

export function isSameProcess(identity: ProcessIdentity): boolean {
  return identify(identity.pid)?.startedAt === identity.startedAt;
}
