import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Clock, delay } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../../config';
import { LocalNode } from '../../node/local-node';
import { NodePods } from '../../node/node-pods';
import { NodePressure, type Shortage } from '../../node/node-pressure';
import { NodeReporter } from '../../node/node-reporter';
import { signals } from '../../node/thresholds';
import { isCriticalPod, podText } from '../../pod-model/pod-containers';
import { CLOCK, CONFIG, LOGGER, RUNTIME } from '../../tokens';
import { DeletedVolumes } from '../../volumes/deleted-volumes';
import { immediateGraceSeconds, PodEvictor } from './pod-evictor';
import { evictionMessage, rankForEviction } from './ranking';
import { ResourceMeter } from './resource-meter';

/** The kubelet's `evictionMonitoringPeriod` and `podCleanupTimeout`. */
const periodMs = 10_000;
const cleanupTimeoutMs = 30_000;

/** Node-pressure eviction: while the node is short of memory, disk space or process IDs, evicts one pod at a time. */
@Injectable()
export class PressureEvictor implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly stopping = new AbortController();
  private running: Promise<void> | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: Pick<ContainerRuntime, 'collectImages'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
    private readonly pods: NodePods,
    private readonly pressure: NodePressure,
    private readonly reporter: NodeReporter,
    private readonly meter: ResourceMeter,
    private readonly evictor: PodEvictor,
    private readonly deletedVolumes: DeletedVolumes,
  ) {}

  onApplicationBootstrap(): void {
    if (this.config.usesHostFilesystem && this.pressure.policy.thresholds.length > 0) this.running = this.run();
  }

  /** Resolves when a running measurement has ended. */
  async onModuleDestroy(): Promise<void> {
    this.stopping.abort(new Error('the agent stops'));
    await this.running;
  }

  /** The first check comes after one period, when the pods of a restarted agent are known. */
  private async run(): Promise<void> {
    const { clock, logger } = this;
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
    // Before the check, because DiskPressure stays for minutes once it is seen.
    await this.atMost(periodMs, this.deletedVolumes.makeRoom());
    let shortage = await this.check();
    if (shortage === undefined) return false;
    const { resource, condition } = signals[shortage.threshold.signal];
    this.node.event('Warning', 'EvictionThresholdMet', `Attempting to reclaim ${resource}`);
    // Young images stay, so that none is removed between its pull and the start of its container.
    const allUnused = { ...this.config.imageGarbage, highThresholdPercent: 0, lowThresholdPercent: 0 };
    const diskReclaimers = [() => this.evictor.discardEndedContainers(), () => this.runtime.collectImages(allUnused)];
    for (const reclaim of condition === 'DiskPressure' ? diskReclaimers : []) {
      await this.atMost(cleanupTimeoutMs, reclaim());
      shortage = await this.check();
      if (shortage === undefined) return false;
    }
    return this.evictOne(shortage);
  }

  private async check(): Promise<Shortage | undefined> {
    const { meter, clock } = this;
    const before = this.pressure.conditions.toSorted().join();
    const shortage = this.pressure.update(await meter.observe(), clock.monotonic());
    if (this.pressure.conditions.toSorted().join() !== before) this.reporter.refresh();
    return shortage;
  }

  private async evictOne(shortage: Shortage): Promise<boolean> {
    const { meter, pods, pressure, evictor, logger } = this;
    const { signal, gracePeriodMs } = shortage.threshold;
    const candidates = pods.admitted().filter((pod) => !isCriticalPod(pod));
    if (candidates.length === 0) return false;
    const [victim] = rankForEviction(await meter.consumers(candidates, signal), signals[signal].resource);
    if (victim === undefined || this.stopping.signal.aborted) return false;
    const verdict = { reason: 'Evicted', message: evictionMessage(victim, shortage), isDisruption: true };
    const graceSeconds = Math.max(immediateGraceSeconds, gracePeriodMs === 0 ? 0 : pressure.policy.maxPodGraceSeconds);
    logger.warn({ pod: podText(victim.pod), signal }, 'evicting a pod, because the node is low on a resource');
    await this.atMost(graceSeconds * 1000 + cleanupTimeoutMs, evictor.evict(victim.pod, signal, verdict, graceSeconds));
    return true;
  }

  /** Work that hangs, as when the runtime is down, must not end the checks. It goes on in the background. */
  private async atMost(ms: number, work: Promise<unknown>): Promise<void> {
    const { clock, logger } = this;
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
