import { readFile } from 'node:fs/promises';
import { ignoreCodes } from '#host';
import { type Clock, pollUntil } from '#machinery';

/** The kernel's flag of a process that has begun to exit. A zombie keeps it. */
const PF_EXITING = 0x4;

/** Identifies a process even after its ID has been reused. */
export interface ProcessRef {
  readonly pid: number;
  /** In clock ticks since boot. */
  readonly startTime: string;
}

/** Undefined if there is no such process. */
export async function processRef(pid: number): Promise<ProcessRef | undefined> {
  const fields = await statOf(pid);
  return fields === undefined ? undefined : { pid, startTime: fields[19] ?? '' };
}

export async function processWithParent(pid: number): Promise<(ProcessRef & { readonly parent: number }) | undefined> {
  const fields = await statOf(pid);
  return fields === undefined ? undefined : { pid, startTime: fields[19] ?? '', parent: Number(fields[1]) };
}

/** Whether the process runs. A zombie does not. */
export async function isAlive(ref: ProcessRef | undefined): Promise<boolean> {
  const fields = ref === undefined ? undefined : await statOf(ref.pid);
  return fields !== undefined && fields[19] === ref?.startTime && fields[0] !== 'Z' && fields[0] !== 'X';
}

/**
 * Whether others can join the namespaces of the process. The first process of a PID namespace releases them when it is killed, but stays
 * alive until all other processes in it are reaped.
 */
export async function holdsNamespaces(ref: ProcessRef | undefined): Promise<boolean> {
  const fields = ref === undefined ? undefined : await statOf(ref.pid);
  return fields !== undefined && fields[19] === ref?.startTime && (Number(fields[6]) & PF_EXITING) === 0;
}

/** Sends a signal unless the process has ended. */
export async function signalProcess(ref: ProcessRef | undefined, signal: NodeJS.Signals | number): Promise<void> {
  if (ref === undefined || !(await isAlive(ref))) return;
  try {
    process.kill(ref.pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Waits until the process has ended. Resolves to false if it still runs after `timeoutMs`. */
export async function waitForExit(clock: Clock, ref: ProcessRef | undefined, timeoutMs: number): Promise<boolean> {
  return (await pollUntil(clock, { timeoutMs, intervalMs: 5 }, async () => !(await isAlive(ref)))) ?? false;
}

/** Gives the process `graceMs` to end by itself, and then kills it. Resolves when it has ended, however long that takes. */
export async function killAfter(clock: Clock, ref: ProcessRef | undefined, graceMs: number): Promise<void> {
  if (await waitForExit(clock, ref, graceMs)) return;
  await signalProcess(ref, 'SIGKILL');
  await waitForExit(clock, ref, Infinity);
}

/** The fields of /proc/pid/stat after the command name, which may contain spaces and parentheses (proc(5)). */
async function statOf(pid: number): Promise<string[] | undefined> {
  const text = await readFile(`/proc/${pid}/stat`, 'utf8').catch(ignoreCodes('ENOENT', 'ESRCH'));
  return text?.slice(text.lastIndexOf(')') + 2).split(' ');
}
