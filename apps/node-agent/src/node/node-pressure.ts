import { Inject, Injectable } from '@nestjs/common';
import { qosClassOf, untoleratedTaint } from '#pods';
import { type NodeConfig } from '../config';
import { isCriticalPod, type PodObject } from '../pod-model/pod-containers';
import { type Verdict } from '../pod-model/pod-status';
import { CONFIG } from '../tokens';
import {
  type EvictionPolicy,
  type PressureCondition,
  resolveAmount,
  type Signal,
  signals,
  type Threshold,
} from './thresholds';

export interface Observation {
  readonly available: number;
  readonly capacity: number;
}

/** A signal that cannot be measured is absent, and meets no threshold. */
export type Observations = Partial<Readonly<Record<Signal, Observation>>>;

/** A threshold that has been met for its grace period. */
export interface Shortage {
  readonly threshold: Threshold;
  readonly observation: Observation;
}

const memoryPressureTaint = { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' };

/** Derives the node's pressure conditions from a series of observations, as the kubelet's eviction manager does. */
@Injectable()
export class NodePressure {
  private readonly metSince = new Map<Threshold, number>();
  private readonly lastSeen = new Map<PressureCondition, number>();
  private due: readonly Threshold[] = [];
  readonly policy: EvictionPolicy;

  constructor(@Inject(CONFIG) config: Pick<NodeConfig, 'eviction'>) {
    this.policy = config.eviction ?? { thresholds: [], maxPodGraceSeconds: 0, transitionMs: 0 };
  }

  /** The conditions that are true. They begin before the grace period of a soft threshold has passed. */
  get conditions(): readonly PressureCondition[] {
    return [...this.lastSeen.keys()];
  }

  /**
   * @param now milliseconds of a monotonic clock
   * @param diskShare the part of the disk thresholds that applies
   * @returns the most urgent shortage for which resources must be reclaimed
   */
  update(observations: Observations, now: number, diskShare = 1): Shortage | undefined {
    for (const [condition, at] of this.lastSeen) {
      if (now - at >= this.policy.transitionMs) this.lastSeen.delete(condition);
    }
    const shortages: Shortage[] = [];
    for (const threshold of this.policy.thresholds) {
      const observation = observations[threshold.signal];
      const share = signals[threshold.signal].condition === 'DiskPressure' ? diskShare : 1;
      if (observation === undefined || observation.available >= share * this.limitOf(threshold, observation)) {
        this.metSince.delete(threshold);
        continue;
      }
      const since = this.metSince.get(threshold) ?? now;
      this.metSince.set(threshold, since);
      this.lastSeen.set(signals[threshold.signal].condition, now);
      if (now - since >= threshold.gracePeriodMs) shortages.push({ threshold, observation });
    }
    this.due = shortages.map(({ threshold }) => threshold);
    return shortages[0];
  }

  /** Lets the next update end a condition without the transition period. */
  skipTransition(condition: PressureCondition): void {
    if (this.lastSeen.has(condition)) this.lastSeen.set(condition, -Infinity);
  }

  /** Why a new pod is rejected. Memory pressure alone only keeps out BestEffort pods that do not tolerate it. */
  admit(pod: PodObject): Verdict | undefined {
    const { conditions } = this;
    if (conditions.length === 0 || isCriticalPod(pod)) return undefined;
    const isFitForMemoryPressure =
      qosClassOf(pod) !== 'BestEffort' ||
      untoleratedTaint(pod.spec?.tolerations, [memoryPressureTaint], ['NoSchedule']) === undefined;
    if (isFitForMemoryPressure && conditions.every((condition) => condition === 'MemoryPressure')) return undefined;
    return { reason: 'Evicted', message: `The node had condition: [${conditions.join(' ')}]. ` };
  }

  private limitOf(threshold: Threshold, { capacity }: Observation): number {
    const { amount, minimumReclaim } = threshold;
    const isReclaiming = minimumReclaim !== undefined && this.due.includes(threshold);
    return resolveAmount(amount, capacity) + (isReclaiming ? resolveAmount(minimumReclaim, capacity) : 0);
  }
}
