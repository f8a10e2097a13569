import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type ManagedProcess } from '../../tools/managed-process';
import { type ProcessCluster } from '../cluster/process-cluster';
import { growthOf, isLevel, type Reading } from './levels';

/** A process between two kills. A member of the store begins another life when it becomes leader or follower. */
interface Life {
  readonly name: string;
  readonly pid: number;
  readonly isLeader: boolean;
  readonly startedAt: number;
  readonly readings: Reading[];
}

/** Measures every process of a cluster, and keeps the readings of each life. */
export class Gauges {
  private readonly lives: Life[] = [];

  /**
   * @param probes directory to which `probe.cjs` writes
   * @param record file that gets a line for each reading; '' if none is wanted
   */
  constructor(
    private readonly cluster: ProcessCluster,
    private readonly probes: string,
    private readonly record: string,
  ) {}

  async measure(): Promise<void> {
    for (const process of this.cluster.processes.values()) {
      if (!process.isRunning) continue;
      const { pid, name } = process;
      const common = { ...readProcess(pid), ...this.readProbe(pid) };
      const { isLeader, uses } = await this.readStore(process);
      let life = this.lifeOf(pid);
      if (life?.isLeader !== isLeader)
        this.lives.push((life = { name, pid, isLeader, startedAt: Date.now(), readings: [] }));
      const reading = { age: Date.now() - life.startedAt, uses: { ...common, ...uses } };
      life.readings.push(reading);
      if (this.record !== '') appendFileSync(this.record, `${JSON.stringify({ name, pid, isLeader, ...reading })}\n`);
    }
  }

  /** A line for each process and use that could be judged. A trend has all its readings, which tell a step from a leak. */
  growth(): { readonly line: string; readonly isLevel: boolean }[] {
    return this.lives.flatMap(({ name, readings }) =>
      Object.keys(readings.at(-1)?.uses ?? {}).flatMap((use) => {
        const growth = growthOf(readings, use);
        if (growth === undefined) return [];
        const line = `${name} ${use}: ${growth.from} -> ${growth.to} in ${growth.minutes} min`;
        const isTrend = !isLevel(use, growth, name);
        const amounts = readings.map(({ uses }) => uses[use] ?? '-').join(' ');
        return [{ line: isTrend ? `${line}; each minute: ${amounts}` : line, isLevel: !isTrend }];
      }),
    );
  }

  /** Sums over all running processes, for the progress report. */
  totals(): Readonly<Record<string, number>> {
    const totals: Record<string, number> = {};
    for (const { pid, isRunning } of this.cluster.processes.values()) {
      const uses = isRunning ? this.lifeOf(pid)?.readings.at(-1)?.uses : undefined;
      for (const [use, amount] of Object.entries(uses ?? {})) totals[use] = (totals[use] ?? 0) + amount;
    }
    return totals;
  }

  private lifeOf(pid: number): Life | undefined {
    return this.lives.findLast((life) => life.pid === pid);
  }

  private readProbe(pid: number): Readonly<Record<string, number>> {
    try {
      return JSON.parse(readFileSync(join(this.probes, String(pid)), 'utf8')) as Record<string, number>;
    } catch {
      // The process has not written yet, is writing, or is not ours (NATS).
      return {};
    }
  }

  /** The role of a store member, and the size of its data in memory and on the disk. */
  private async readStore(process: ManagedProcess): Promise<{ isLeader: boolean; uses: Reading['uses'] }> {
    const { name } = process;
    if (!name.startsWith('store')) return { isLeader: false, uses: {} };
    const disk = sizeOf(join(this.cluster.directory, name));
    // A member that was just restarted has no metrics yet.
    const metrics = await process.get('/metrics').catch(() => undefined);
    const size = /^etcd_mvcc_db_total_size_in_bytes (\S+)$/m.exec(metrics?.text ?? '')?.[1];
    const isLeader = /^etcd_server_is_leader 1$/m.test(metrics?.text ?? '');
    return { isLeader, uses: size === undefined ? { disk } : { disk, store: Number(size) } };
  }
}

function readProcess(pid: number): Readonly<Record<string, number>> {
  try {
    const [, kilobytes] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
    return { memory: Number(kilobytes) * 1024, descriptors: readdirSync(`/proc/${pid}/fd`).length };
  } catch {
    // It was killed in the meantime.
    return {};
  }
}

function sizeOf(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => statSync(join(parentPath, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0);
}
