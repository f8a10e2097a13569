import { type ProcessName } from '#cluster';
import { scaleTimeout } from '#machinery';
import { type Logger } from '#telemetry';

export const HANG_CHECK_MS = scaleTimeout(10_000);
/** With the time limit of each check, that is a minute of silence. A machine that was suspended misses at most one check. */
const MAX_MISSED_CHECKS = 4;

export interface WatchedProcesses {
  /** The running processes by pid. Of several components in one process, it has any one. */
  listRunning(): ReadonlyMap<number, ProcessName>;
  /** Whether the process has accepted a connection to its health port, and has not responded in time. */
  isSilent(name: ProcessName, signal: AbortSignal): Promise<boolean>;
  /** Kills the process, which its supervision then starts again. */
  kill(name: ProcessName): void;
}

/**
 * Replaces a process that hangs. A process that responds stays, even if it is not ready: its store or its gateway may be down, which
 * a restart would not change.
 */
export class HangWatch {
  /** The number of checks in a row that a process has missed, by pid. */
  private missed = new Map<number, number>();

  constructor(
    private readonly processes: WatchedProcesses,
    private readonly logger: Logger,
  ) {}

  async check(signal: AbortSignal): Promise<void> {
    const missed = new Map<number, number>();
    const checks = [...this.processes.listRunning()].map(async ([pid, name]) => {
      if (!(await this.processes.isSilent(name, signal))) return;
      const count = (this.missed.get(pid) ?? 0) + 1;
      missed.set(pid, count);
      // The process may have been replaced during the check.
      if (count < MAX_MISSED_CHECKS || this.processes.listRunning().get(pid) !== name) return;
      this.logger.error({ pid }, `${name} has not responded to ${count} health checks in a row; replacing it`);
      this.processes.kill(name);
    });
    await Promise.all(checks);
    this.missed = missed;
  }
}
