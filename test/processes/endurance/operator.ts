import { setTimeout as wait } from 'node:timers/promises';
import { type Random } from '#testing';
import { type ProcessCluster } from '../cluster/process-cluster';

const SUPERVISE_MS = 1_000;

/** Kills the processes of a cluster, and restarts those that end. */
export class Operator {
  kills = 0;
  private readonly killing = new Set<string>();

  constructor(
    private readonly cluster: ProcessCluster,
    private readonly say: (line: string) => void,
  ) {}

  /** Kills a process with SIGKILL every `pauseMs` and starts it again. Each one has its turn before the next round. */
  async killInTurn(random: Random, pauseMs: number, until: AbortSignal): Promise<void> {
    for (let left: string[] = []; !until.aborted;) {
      await pause(pauseMs, until);
      if (until.aborted) return;
      if (left.length === 0) left = random.shuffled([...this.cluster.processes.keys()]);
      const process = this.cluster.get(left.pop() ?? '');
      this.killing.add(process.name);
      await process.kill();
      process.start();
      this.killing.delete(process.name);
      this.kills++;
    }
  }

  /** Restarts processes that have ended by themselves, as a service manager does. */
  async supervise(until: AbortSignal): Promise<void> {
    while (!until.aborted) {
      for (const process of this.cluster.processes.values()) {
        if (process.isRunning || this.killing.has(process.name)) continue;
        this.say(`${process.name} has ended with ${process.ending}: ${process.log.slice(-500)}`);
        process.start();
      }
      await pause(SUPERVISE_MS, until);
    }
  }
}

/** Resolves after the time, or when the signal is aborted. */
export async function pause(ms: number, until: AbortSignal): Promise<void> {
  await wait(ms, undefined, { signal: until }).catch(() => undefined);
}
