import { type V2HPAScalingRules, type V2HorizontalPodAutoscalerBehavior } from '#api';
import { type DeepReadonly } from '#machinery';

export type Rules = DeepReadonly<V2HPAScalingRules> | undefined;

interface Entry {
  /** Monotonic milliseconds. */
  readonly time: number;
  /** Recommended replicas, or by how many the replicas changed. */
  readonly replicas: number;
}

export interface StabilizationWindows {
  readonly upSeconds: number;
  readonly downSeconds: number;
}

/**
 * What one autoscaler has recommended and done. As upstream, it is only in memory, so a new leader begins without it. New
 * entries replace outdated ones, which bounds their number by the length of the windows.
 */
export class ScalingHistory {
  private readonly recommendations: Entry[];
  private readonly increases: Entry[] = [];
  private readonly decreases: Entry[] = [];

  /** @param replicas when the autoscaler is first seen; counts as its first recommendation */
  constructor(replicas: number, now: number) {
    this.recommendations = [{ time: now, replicas }];
  }

  /** Adds a recommendation. Returns the highest one of the window, including the new one. */
  highest(replicas: number, windowSeconds: number, now: number): number {
    const since = now - windowSeconds * 1000;
    const recent = this.recommendations.filter(({ time }) => time >= since);
    replaceOutdated(this.recommendations, { time: now, replicas }, ({ time }) => time < since);
    return Math.max(replicas, ...recent.map((entry) => entry.replicas));
  }

  /** Adds a recommendation. Returns the number closest to `current` between the lowest and the highest recent ones. */
  closest(replicas: number, current: number, { upSeconds, downSeconds }: StabilizationWindows, now: number): number {
    const upSince = now - upSeconds * 1000;
    const downSince = now - downSeconds * 1000;
    const since = (start: number): number[] =>
      this.recommendations.filter(({ time }) => time > start).map((entry) => entry.replicas);
    const lowest = Math.min(replicas, ...since(upSince));
    const highest = Math.max(replicas, ...since(downSince));
    replaceOutdated(this.recommendations, { time: now, replicas }, ({ time }) => time < upSince && time < downSince);
    return Math.min(Math.max(current, lowest), highest);
  }

  /** Records a change of the replicas, for the policies of `behavior`. */
  scaled(from: number, to: number, behavior: DeepReadonly<V2HorizontalPodAutoscalerBehavior>, now: number): void {
    const [entries, rules] = to > from ? [this.increases, behavior.scaleUp] : [this.decreases, behavior.scaleDown];
    const since = now - longestPeriod(rules) * 1000;
    replaceOutdated(entries, { time: now, replicas: Math.abs(to - from) }, ({ time }) => time < since);
  }

  /** The number of replicas at the start of a policy's period. */
  replicasBefore(periodSeconds: number, current: number, now: number): number {
    const since = now - periodSeconds * 1000;
    const sum = (entries: readonly Entry[]): number =>
      entries.reduce((total, { time, replicas }) => (time > since ? total + replicas : total), 0);
    return current - sum(this.increases) + sum(this.decreases);
  }
}

function replaceOutdated(entries: Entry[], entry: Entry, isOutdated: (entry: Entry) => boolean): void {
  const index = entries.findLastIndex(isOutdated);
  if (index < 0) entries.push(entry);
  else entries[index] = entry;
}

function longestPeriod(rules: Rules): number {
  return Math.max(0, ...(rules?.policies ?? []).map(({ periodSeconds }) => periodSeconds));
}
