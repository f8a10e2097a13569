import { ignoreCodes, readOptionalSync } from '#host';

/**
 * Kills the components of a supervisor that is stopping. In an orderly stop they would go on serving for a while, and wait for the store to
 * release their Leases. Pods keep running, and NATS and PostgreSQL stop as usual.
 */
export function killComponents(supervisorPid: number, includesSupervisor = false): void {
  const children = readOptionalSync(`/proc/${supervisorPid}/task/${supervisorPid}/children`) ?? '';
  const isComponent = (pid: string): boolean =>
    pid !== '' && !!readOptionalSync(`/proc/${pid}/cmdline`)?.includes('\0--pki\0');
  for (const pid of [...children.split(' ').filter(isComponent), ...(includesSupervisor ? [supervisorPid] : [])]) {
    try {
      process.kill(Number(pid), 'SIGKILL');
    } catch (error) {
      ignoreCodes('ESRCH')(error as NodeJS.ErrnoException);
    }
  }
}
