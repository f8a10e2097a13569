import { findProcess, identify, lastingProcesses, type ServerDirectory, signalProcess } from '#cluster';
import { readOptionalSync } from '#host';
import { pollUntil, systemClock } from '#machinery';

/** Longer than the default `SHUTDOWN_TIMEOUT`, after which a component ends itself. */
export const STOP_MS = 35_000;

/**
 * Kills the components of a supervisor that is stopping. In an orderly stop they would go on serving for a while, and wait for the store to
 * release their Leases. Pods keep running, and NATS and PostgreSQL stop as usual.
 */
export function killComponents(directory: ServerDirectory, supervisorPid: number, includesSupervisor = false): void {
  const children = readOptionalSync(`/proc/${supervisorPid}/task/${supervisorPid}/children`) ?? '';
  const isComponent = (pid: string): boolean =>
    pid !== '' && !!readOptionalSync(`/proc/${pid}/cmdline`)?.includes('\0--pki\0');
  for (const pid of [...children.split(' ').filter(isComponent), ...(includesSupervisor ? [supervisorPid] : [])])
    signalProcess(identify(Number(pid)), 'SIGKILL');
  for (const name of lastingProcesses) signalProcess(findProcess(directory, name), 'SIGKILL');
}

/** Ends the process that an earlier supervisor has left, if there is one, and waits for its exit. */
export async function endSurvivor(directory: ServerDirectory, name: string, first: NodeJS.Signals): Promise<void> {
  for (const signal of [first, 'SIGKILL'] as const) {
    signalProcess(findProcess(directory, name), signal);
    await pollUntil(systemClock, { timeoutMs: STOP_MS, intervalMs: 25 }, () => !findProcess(directory, name));
  }
}
