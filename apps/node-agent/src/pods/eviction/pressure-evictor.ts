import { type Clock, delay } from '#machinery';
import { type Logger } from '#telemetry';
import { type KubeletMetrics } from '../../metrics/kubelet-metrics';
import { type PodObject, podText } from '../pod-containers';
import { type Verdict } from '../pod-status';
import { isCriticalPod } from '../worker/node-shutdown';
import { NodePressure, type Shortage } from '../../node/node-pressure';
import { evictionMessage, rankForEviction } from './ranking';
import { type ResourceMeter } from './resource-meter';
import { type EvictionPolicy, signals } from '../../node/thresholds';

/** The kubelet's `evictionMonitoringPeriod`, `podCleanupTimeout` and `immediateEvictionGracePeriodSeconds`. */
const periodMs = 10_000;
const cleanupTimeoutMs = 30_000;
export const immediateGraceSeconds = 1;

interface PressureEvictorOptions {
  readonly policy: EvictionPolicy;
  readonly meter: Pick<ResourceMeter, 'observe' | 'consumers'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Pick<KubeletMetrics, 'podEvicted'>;
  /** The pods that are admitted and have not ended. */
  readonly pods: () => readonly PodObject[];
  /** Each frees disk space that no running pod needs. They run in this order until enough is free. */
  readonly diskReclaimers: readonly (() => Promise<unknown>)[];
  /** Ends a pod. Resolves when its containers and volumes are removed. */
  readonly evict: (pod: PodObject, verdict: Verdict, graceSeconds: number) => Promise<void>;
  /** Records an event of the Node. */
  readonly event: (type: 'Warning', reason: string, message: string) => void;
  readonly onConditionsChanged: () => void;
}

/** Node-pressure eviction: while the node is short of memory, disk space or process IDs, evicts one pod at a time. */
export class PressureEvictor {
  readonly pressure: NodePressure;
  private readonly stopping = new AbortController();
  private running: Promise<void> | undefined;

  constructor(private readonly options: PressureEvictorOptions) {
    this.pressure = new NodePressure(options.policy);
  }

  start(): void {
    if (this.options.policy.thresholds.length > 0) this.running = this.run();
  }

  /** Resolves when a running measurement has ended. */
  async stop(): Promise<void> {
    this.stopping.abort(new Error('the agent stops'));
    await this.running;
  }

  /** The first check comes after one period, when the pods of a restarted agent are known. */
  private async run(): Promise<void> {
    const { clock, logger } = this.options;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        await delay(clock, periodMs, signal);
        while (!signal.aborted && (await this.relieve()));
      } catch (error) {
        if (!signal.aborted) logger.warn({ err: error }, 'cannot check the node for resource pressure');
      }
    }
  }

  /** @returns whether a pod was evicted, so that the next check is due at once */
  private async relieve(): Promise<boolean> {
    const { event, diskReclaimers } = this.options;
    let shortage = await this.check();
    if (shortage === undefined) return false;
    const { resource, condition } = signals[shortage.threshold.signal];
    event('Warning', 'EvictionThresholdMet', `Attempting to reclaim ${resource}`);
    for (const reclaim of condition === 'DiskPressure' ? diskReclaimers : []) {
      await this.atMost(cleanupTimeoutMs, reclaim());
      shortage = await this.check();
      if (shortage === undefined) return false;
    }
    return this.evictOne(shortage);
  }

  private async check(): Promise<Shortage | undefined> {
    const { meter, clock, onConditionsChanged } = this.options;
    const before = this.pressure.conditions.toSorted().join();
    const shortage = this.pressure.update(await meter.observe(), clock.monotonic());
    if (this.pressure.conditions.toSorted().join() !== before) onConditionsChanged();
    return shortage;
  }

  private async evictOne(shortage: Shortage): Promise<boolean> {
    const { meter, pods, policy, metrics, evict, logger } = this.options;
    const { signal, gracePeriodMs } = shortage.threshold;
    const candidates = pods().filter((pod) => !isCriticalPod(pod));
    if (candidates.length === 0) return false;
    const [victim] = rankForEviction(await meter.consumers(candidates, signal), signals[signal].resource);
    if (victim === undefined || this.stopping.signal.aborted) return false;
    const verdict = { reason: 'Evicted', message: evictionMessage(victim, shortage), isDisruption: true };
    const graceSeconds = Math.max(immediateGraceSeconds, gracePeriodMs === 0 ? 0 : policy.maxPodGraceSeconds);
    logger.warn({ pod: podText(victim.pod), signal }, 'evicting a pod, because the node is low on a resource');
    metrics.podEvicted(signal);
    await this.atMost(graceSeconds * 1000 + cleanupTimeoutMs, evict(victim.pod, verdict, graceSeconds));
    return true;
  }

  /** Work that hangs, as when the runtime is down, must not end the checks. It goes on in the background. */
  private async atMost(ms: number, work: Promise<unknown>): Promise<void> {
    const { clock, logger } = this.options;
    const done = new AbortController();
    const abort = (): void => done.abort(new Error('the wait has ended'));
    const logged = work.catch((error: unknown) => logger.warn({ err: error }, 'cannot reclaim resources'));
    this.stopping.signal.throwIfAborted();
    this.stopping.signal.addEventListener('abort', abort);
    try {
      await Promise.race([logged, delay(clock, ms, done.signal)]);
    } finally {
      this.stopping.signal.removeEventListener('abort', abort);
      abort();
    }
  }
}
