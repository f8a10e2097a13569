import { type Clock, waitAtMost } from '#machinery';
import { isCriticalPod } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';
import { type PodWorker } from './pod-worker';

/** How long pods may take to end when the machine shuts down. */
export interface ShutdownPeriods {
  /** For all pods, including the time for critical ones. */
  readonly totalMs: number;
  /** For critical pods, which end after all others. */
  readonly criticalPodsMs: number;
}

const shutdownVerdict: Verdict = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
  isDisruption: true,
};

/**
 * Ends the pods of a node (KEP-2000): first ordinary pods, then critical ones, which may be needed by the former. Resolves when all have
 * ended, or their time is over.
 */
export async function endPods(
  workers: readonly PodWorker[],
  { totalMs, criticalPodsMs }: ShutdownPeriods,
  clock: Clock,
): Promise<void> {
  const isCritical = ({ current }: PodWorker): boolean => isCriticalPod(current);
  const groups = [
    { members: workers.filter((worker) => !isCritical(worker)), periodMs: totalMs - criticalPodsMs },
    { members: workers.filter(isCritical), periodMs: criticalPodsMs },
  ];
  for (const { members, periodMs } of groups) {
    if (members.length === 0) continue;
    const ended = Promise.all(members.map((worker) => worker.end(shutdownVerdict, Math.floor(periodMs / 1000))));
    await waitAtMost(clock, periodMs, ended);
  }
}
