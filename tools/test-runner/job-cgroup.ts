import { existsSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';

/** Where cgroups v2 are mounted: alone, or beside version 1. */
const MOUNTS = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified'];
const KILL_LIMIT_MS = 10_000;

/**
 * A cgroup for the processes of one job. It counts their processor time, also of daemons that nobody waits for. Pods move to their cluster's
 * cgroup, and containers of Docker to the engine's, so their time is missing.
 */
export class JobCgroup {
  private constructor(private readonly directory: string) {}

  /** Undefined if the system has no cgroups v2, or this process may not create one below its own. */
  static create(): JobCgroup | undefined {
    const mount = MOUNTS.find((directory) => existsSync(join(directory, 'cgroup.controllers')));
    if (mount === undefined) return undefined;
    const [, own = '/'] = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
    try {
      return new JobCgroup(mkdtempSync(join(mount, own, 'test-job-')));
    } catch (error) {
      if (['EACCES', 'EPERM', 'EROFS', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? ''))
        return undefined;
      throw error;
    }
  }

  /** Runs the command that follows it in the cgroup. */
  get prefix(): readonly string[] {
    return ['sh', '-ec', 'echo $$ >"$0"; exec "$@"', join(this.directory, 'cgroup.procs')];
  }

  readCpuSeconds(): number {
    const [, microseconds] = /^usage_usec (\d+)$/m.exec(readFileSync(join(this.directory, 'cpu.stat'), 'utf8')) ?? [];
    return Number(microseconds) / 1e6;
  }

  /** Kills what the job has left running, which would slow down all later jobs. Resolves with whether the cgroup is gone. */
  async remove(): Promise<boolean> {
    const killFile = join(this.directory, 'cgroup.kill');
    // Linux has this file since 5.14.
    if (existsSync(killFile)) writeFileSync(killFile, '1');
    const deadline = performance.now() + KILL_LIMIT_MS;
    while (/^populated 1$/m.test(readFileSync(join(this.directory, 'cgroup.events'), 'utf8'))) {
      if (performance.now() > deadline) return false;
      await wait(20);
    }
    removeCgroupTree(this.directory);
    return true;
  }
}

function removeCgroupTree(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isDirectory()) removeCgroupTree(join(directory, entry.name));
  rmdirSync(directory);
}
