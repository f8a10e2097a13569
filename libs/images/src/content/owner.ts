import { readOptionalSync } from '#host';

/**
 * The start time of a process, which distinguishes it from a later one with the same ID (field 22 of /proc/pid/stat, proc(5)).
 */
function startOf(pid: number | 'self'): string | undefined {
  const stat = readOptionalSync(`/proc/${pid}/stat`);
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ')[19];
}

/** The suffix of the names of files that belong to this process. */
export const ownerSuffix = `${process.pid}-${startOf('self') ?? 0}`;

/** Whether a file belongs to a running process, according to its name's suffix. */
export function isOwned(name: string): boolean {
  const [, pid, start] = /[.-](\d+)-(\d+)$/.exec(name) ?? [];
  return pid !== undefined && startOf(Number(pid)) === start;
}
