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
import { LocalVolumeSnapshots } from '../../volumes/snapshots/local-snapshots';
import { ClaimEvictor } from './claim-evictor';
import { immediateGraceSeconds, PodEvictor } from './pod-evictor';
import { evictionMessage, rankForEviction, worthEvicting } from './ranking';
import { ResourceMeter } from './resource-meter';

/** The kubelet's `evictionMonitoringPeriod` and `podCleanupTimeout`. */
const periodMs = 10_000;
const cleanupTimeoutMs = 30_000;
const shortestPauseMs = 500;
/** What a fast writer takes in a millisecond. */
const writeRates = { usedBytes: 2 ** 20, inodesUsed: 50 };
/** While the writers of a claim are stopped, this part of the disk thresholds applies, so that other pods can still be replaced. */
const containedShare = 0.25;

/** Node-pressure eviction: while the node is short of memory, disk space or process IDs, evicts one pod at a time. */
@Injectable()
export class PressureEvictor implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly stopping = new AbortController();
  private running: Promise<void> | undefined;
  private pauseMs = periodMs;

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
    private readonly claims: ClaimEvictor,
    @Inject(LocalVolumeSnapshots) private readonly snapshots: Pick<LocalVolumeSnapshots, 'makeRoom'>,
  ) {}

  onApplicationBootstrap(): void {
    if (this.config.usesHostFilesystem) this.running = this.run();
  }

  /** Resolves when a running measurement has ended. */
  async onModuleDestroy(): Promise<void> {
    this.stopping.abort(new Error('the agent stops'));
    await this.running;
    await this.claims.running;
  }

  /** The first check comes after one period, when the pods of a restarted agent are known. */
  private async run(): Promise<void> {
    const { clock, logger } = this;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        await delay(clock, this.pauseMs, signal);
        while (!signal.aborted && (await this.relieve()));
      } catch (error) {
        if (!signal.aborted) logger.warn({ err: error }, 'cannot check the node for resource pressure');
      }
    }
  }

  /** @returns whether a pod was evicted, so that the next check is due at once */
  private async relieve(): Promise<boolean> {
    // Before the check, because DiskPressure stays for minutes once it is seen.
    await this.atMost(periodMs, this.snapshots.makeRoom());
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
    const { meter, clock, claims } = this;
    const before = this.pressure.conditions.toSorted().join();
    const wasContained = claims.hasStoppedFillers;
    let observations = await meter.observe();
    const levels = await meter.diskLevels(observations);
    // Below a threshold, the writers of claims stop first. A count that is in progress may be too old for that.
    if (levels.some(({ available, threshold }) => available < threshold)) {
      const checked = claims.check(levels).then(() => claims.check(levels));
      await this.atMost(cleanupTimeoutMs, checked);
      // A user may have freed space while the claims were measured, and a stale value would set DiskPressure for minutes.
      observations = await meter.observe();
    } else void claims.check(levels);
    // The reduced thresholds also apply to the check that lets the writers resume, because the disk may still be freeing the space.
    const isContained = wasContained || claims.hasStoppedFillers;
    if (isContained) this.pressure.skipTransition('DiskPressure');
    const share = isContained ? containedShare : 1;
    const shortage = this.pressure.update(observations, clock.monotonic(), share);
    const untilLowMs = levels.map(({ available, margin, unit }) => (available - margin) / writeRates[unit]);
    this.pauseMs = shortage ? periodMs : Math.max(shortestPauseMs, Math.min(periodMs, ...untilLowMs));
    if (this.pressure.conditions.toSorted().join() !== before) this.reporter.refresh();
    return shortage;
  }

  private async evictOne(shortage: Shortage): Promise<boolean> {
    const { meter, pods, pressure, evictor, logger } = this;
    const { signal, gracePeriodMs } = shortage.threshold;
    const candidates = pods.admitted().filter((pod) => !isCriticalPod(pod));
    if (candidates.length === 0) return false;
    const isDisk = signals[signal].condition === 'DiskPressure';
    const all = await meter.consumers(candidates, signal);
    const useful = isDisk ? worthEvicting(all, shortage, this.claims.hasStoppedFillers) : all;
    const [victim] = rankForEviction(useful, signals[signal].resource);
    if (victim === undefined || this.stopping.signal.aborted) return false;
    const verdict = { reason: 'Evicted', message: evictionMessage(victim, shortage), isDisruption: true };
    const graceSeconds = Math.max(immediateGraceSeconds, gracePeriodMs === 0 ? 0 : pressure.policy.maxPodGraceSeconds);
    logger.warn({ pod: podText(victim.pod), signal }, 'evicting a pod, because the node is low on a resource');
    await this.atMost(graceSeconds * 1000 + cleanupTimeoutMs, evictor.evict(victim.pod, signal, verdict, graceSeconds));
    // On a shared server, one pod must not keep all others out for minutes. Its own replacement is delayed instead.
    if (isDisk && this.config.reserved) pressure.skipTransition('DiskPressure');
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
