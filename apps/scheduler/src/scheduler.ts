import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown, Optional } from '@nestjs/common';
import { type Binding, resources } from '#api';
import { type ActionRecorder, type ControllerDependencies } from '#controller';
import { errorMessage, hasReason, keyOf, parseKey } from '#machinery';
import { ClusterCache } from './cluster-cache';
import { ClusterWatch } from './cluster-watch';
import { type SchedulerConfiguration } from './config/read-configuration';
import { DefaultSelectors } from './default-selectors';
import { FairShares } from './fair-shares/fair-shares';
import { type Volumes } from './framework';
import { SchedulerMetrics } from './metrics';
import { Nominations } from './nominations';
import { type PodInfo, priorityOf } from './pod-info';
import { changedCondition, patchStatus } from './pod-status';
import { type Preemption } from './preemption';
import { Preemptor } from './preemptor';
import { type Profile } from './profile';
import { schedulePod, type Rotation } from './schedule-pod';
import { type QueuedPod, SchedulingQueue } from './scheduling-queue';
import { CONFIGURATION, DEPENDENCIES } from './tokens';
import { BindingCancelled, VolumeBinder } from './volume-binder';

/** How long scheduling may occupy the event loop at a time. Users' requests, and the writes that evict preempted pods, wait meanwhile. */
const SLICE_MS = 5;
/** Maximum number of concurrent bindings. Scheduling pauses at the limit. */
const MAX_BINDINGS = 256;

/** A profile with what acts in its name. */
interface ActiveProfile {
  readonly profile: Profile;
  readonly recorder: ActionRecorder;
  readonly preemptor: Preemptor;
}

type StopTimer = (result: 'scheduled' | 'error') => void;

/** Schedules the pods of all profiles, one at a time. Bindings run concurrently. */
@Injectable()
export class Scheduler implements OnApplicationBootstrap, OnApplicationShutdown {
  /** Recreated in every term, because assumed pods of an earlier term and objects deleted since then must not remain. */
  private cache = new ClusterCache();
  private nominations = new Nominations();
  private readonly queue: SchedulingQueue;
  private readonly rotation: Rotation = { start: 0 };
  private readonly profiles: ReadonlyMap<string, ActiveProfile>;
  private readonly surroundings: Parameters<ClusterCache['snapshot']>[0];
  private readonly bindings = new Set<Promise<void>>();
  private isPumping = false;
  private isActive = false;
  private leading: Promise<void> | undefined;

  constructor(
    @Inject(CONFIGURATION) { profiles, queue, ignored }: SchedulerConfiguration,
    @Inject(DEPENDENCIES) private readonly deps: ControllerDependencies,
    private readonly metrics: SchedulerMetrics,
    private readonly volumeBinder: VolumeBinder,
    selectors: DefaultSelectors,
    @Optional() private readonly fairShares?: FairShares,
  ) {
    if (ignored.length > 0)
      deps.logger.warn({ fields: ignored }, "fields of the scheduler's configuration have no effect");
    this.profiles = new Map(
      profiles.map((profile) => {
        const recorder = deps.actionRecorder(profile.schedulerName);
        return [profile.schedulerName, { profile, recorder, preemptor: new Preemptor(deps, recorder) }];
      }),
    );
    const { claims, volumes } = this.volumeBinder;
    const classes = deps.informers.informer(resources.storageClasses);
    const csiNodes = deps.informers.informer(resources.csiNodes);
    const csiDrivers = deps.informers.informer(resources.csiDrivers);
    const capacities = deps.informers.informer(resources.csiStorageCapacities);
    const attachments = deps.informers.informer(resources.volumeAttachments);
    attachments.addIndex('node', ({ spec }) => [spec.nodeName]);
    const budgets = deps.informers.informer(resources.podDisruptionBudgets);
    const storage: Volumes = {
      claim: (namespace, name) => claims.get(namespace, name),
      volume: (name) => volumes.get('', name),
      all: () => volumes.list(),
      storageClass: (name) => classes.lister.get('', name),
      csiNode: (name) => csiNodes.lister.get('', name),
      csiDriver: (name) => csiDrivers.lister.get('', name),
      capacities: () => capacities.lister.list(),
      attachments: (node) => attachments.lister.byIndex('node', node),
    };
    this.surroundings = {
      namespaceLabels: (namespace) => selectors.namespaceLabels(namespace),
      selectorsOf: (pod) => selectors.of(pod),
      volumes: storage,
      nominatedPods: (node) => this.nominations.podsOn(node),
      disruptionBudgets: () => budgets.lister.list(),
    };
    this.queue = new SchedulingQueue(
      deps.clock,
      queue,
      (pod, plugins, event) =>
        this.profileOf(pod)?.profile.filters.some(
          (plugin) => plugins.has(plugin.name) && (plugin.canBenefit?.(pod, event, this.surroundings) ?? true),
        ) ?? false,
      () => this.pump(),
      fairShares && ((namespace) => fairShares.shareOf(namespace)),
    );
    metrics.observeQueue(() => this.queue.counts());
  }

  /** Pods that fit on no node do not count: they wait for the cluster to change, not for the scheduler. */
  countQueued(): number {
    const { active, backoff } = this.queue.counts();
    return active + backoff;
  }

  /** Does not wait for leadership. */
  onApplicationBootstrap(): void {
    const { elector, logger } = this.deps;
    this.leading = elector.run((signal, since) => this.run(signal, since));
    this.leading.catch((error: unknown) => logger.error({ err: error }, 'the scheduler ended'));
  }

  async onApplicationShutdown(): Promise<void> {
    await this.deps.elector.stop();
    await this.leading;
  }

  /**
   * Schedules until the signal aborts, and then waits for running bindings. May be called again.
   * @param since the store revision that the caches must reach first, so that they show all pods that an earlier leader has bound
   */
  private async run(signal: AbortSignal, since = 0): Promise<void> {
    const { informers } = this.deps;
    informers.informer(resources.pods);
    informers.informer(resources.nodes);
    await informers.synced(since);
    if (signal.aborted) return;
    this.cache = new ClusterCache();
    this.nominations = new Nominations();
    this.isActive = true;
    const { cache, queue, nominations } = this;
    const watch = new ClusterWatch({
      cache,
      queue,
      nominations,
      isResponsibleFor: ({ spec }) => this.profiles.has(spec?.schedulerName ?? 'default-scheduler'),
      onGone: (uid) => this.volumeBinder.cancel(uid),
    });
    const sharing = this.fairShares?.follow({ cache, queue, nominations }, signal);
    watch.start(informers);
    this.pump();
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    this.isActive = false;
    watch.stop();
    this.queue.stop();
    await this.volumeBinder.stop();
    await Promise.allSettled(this.bindings);
    await sharing;
  }

  private profileOf({ pod }: PodInfo): ActiveProfile | undefined {
    return this.profiles.get(pod.spec?.schedulerName ?? 'default-scheduler');
  }

  /** Schedules in time slices, so that the event loop can also process watches and bindings. */
  private pump(): void {
    if (this.isPumping || !this.isActive) return;
    this.isPumping = true;
    setImmediate(() => {
      this.isPumping = false;
      if (!this.isActive) return;
      const end = this.deps.clock.monotonic() + SLICE_MS;
      while (this.bindings.size < MAX_BINDINGS) {
        const queued = this.queue.pop();
        if (queued === undefined) return;
        this.scheduleOne(queued);
        if (this.deps.clock.monotonic() >= end) break;
      }
      // At the limit, scheduling continues when a binding ends.
      if (this.bindings.size < MAX_BINDINGS) this.pump();
    });
  }

  private scheduleOne(queued: QueuedPod): void {
    const { info } = queued;
    const active = this.profileOf(info);
    if (active === undefined || this.cache.pod(info.uid) !== undefined) return this.queue.remove(info.uid);
    const stop = this.metrics.attempt(active.profile.schedulerName, queued);
    const snapshot = this.cache.snapshot(this.surroundings);
    const options = {
      profile: active.profile,
      random: this.deps.random,
      rotation: this.rotation,
      nominatedNode: this.nominations.nodeOf(info.uid),
      findFairPreemption: this.fairShares?.findPreemption,
    };
    const decision = this.metrics.measureAlgorithm(() => schedulePod(info, snapshot, options));
    if ('node' in decision) {
      this.cache.assume(info, decision.node);
      this.nominations.remove(info.uid);
      const volumes = this.volumeBinder.bind(info, snapshot, decision.node, active.profile.bindTimeoutMs);
      if (volumes === undefined) this.track(this.bind(info, decision.node, active, stop));
      // Does not count towards MAX_BINDINGS, because provisioning can take minutes.
      else void this.bindAfter(volumes, info, decision.node, active, stop);
      return;
    }
    stop('unschedulable');
    const { message, plugins, preemption, endsNomination } = decision;
    this.queue.park(info.uid, plugins, preemption !== undefined);
    if (preemption !== undefined) this.track(this.preempt(info, preemption, active));
    else if (endsNomination) this.nominations.remove(info.uid);
    const nominatedNode = preemption?.node ?? (endsNomination ? null : undefined);
    this.track(this.reportFailure(info, active, 'Unschedulable', message, nominatedNode));
  }

  private track(work: Promise<void>): void {
    const tracked = work.finally(() => {
      this.bindings.delete(tracked);
      this.pump();
    });
    this.bindings.add(tracked);
  }

  private async bindAfter(
    volumes: Promise<void>,
    info: PodInfo,
    node: string,
    active: ActiveProfile,
    stop: StopTimer,
  ): Promise<void> {
    const outcome = volumes.then(
      () => undefined,
      (error: unknown) => ({ error }),
    );
    const nominated = await this.nominateNode(info, node);
    const failure = await outcome;
    if (failure === undefined) return this.track(this.bind(info, node, active, stop));
    stop('error');
    if (failure.error instanceof BindingCancelled) return this.cache.forget(info.uid);
    const cause = `running PreBind plugin "VolumeBinding": binding volumes: ${errorMessage(failure.error)}`;
    await this.failBinding(nominated, active, cause);
  }

  /** Shows other components, for example autoscalers, where the pod will run (KEP-5278). The binding removes the nomination. */
  private async nominateNode(info: PodInfo, node: string): Promise<PodInfo> {
    const { pod } = info;
    if (pod.status?.nominatedNodeName === node) return info;
    await patchStatus(this.deps, pod, { nominatedNodeName: node });
    return { ...info, pod: { ...pod, status: { ...pod.status, nominatedNodeName: node } } };
  }

  private async bind(info: PodInfo, node: string, active: ActiveProfile, stop: StopTimer): Promise<void> {
    const { pod } = info;
    const binding: Binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: pod.metadata?.name ?? '', namespace: info.namespace, uid: info.uid },
      target: { kind: 'Node', name: node },
    };
    try {
      await this.deps.client.createSubresource(resources.pods, parseKey(keyOf(pod)), 'binding', binding);
      stop('scheduled');
      this.queue.remove(info.uid);
      const note = `Successfully assigned ${keyOf(pod)} to ${node}`;
      active.recorder.record({ regarding: pod, type: 'Normal', reason: 'Scheduled', action: 'Binding', note });
    } catch (error) {
      stop('error');
      if (hasReason(error, 'NotFound')) this.queue.remove(info.uid);
      else this.deps.logger.warn({ err: error, pod: keyOf(pod), node }, 'binding failed');
      await this.failBinding(info, active, `running Bind plugin "DefaultBinder": ${errorMessage(error)}`);
    }
  }

  /** Releases the place of an assumed pod, and retries the pod if it still exists. */
  private async failBinding(info: PodInfo, active: ActiveProfile, message: string): Promise<void> {
    this.cache.forget(info.uid);
    const isPending = this.queue.has(info.uid);
    this.queue.retryLater(info.uid);
    this.queue.onEvent({ kind: 'AssignedPod', old: info });
    if (isPending) await this.reportFailure(info, active, 'SchedulerError', message, null);
  }

  /** The pod is not retried until all victims are being deleted. */
  private async preempt(info: PodInfo, preemption: Preemption, { preemptor }: ActiveProfile): Promise<void> {
    const weaker = this.nominations.podsOn(preemption.node).filter((other) => priorityOf(other) < priorityOf(info));
    this.nominations.set(info, preemption.node);
    this.metrics.preemption(preemption.victims.length);
    const evict = (): Promise<boolean> => preemptor.preempt(info, preemption, weaker);
    const hasSucceeded = await (this.fairShares?.whileEvicting(preemption, evict) ?? evict());
    this.queue.release(info.uid, !hasSucceeded);
  }

  /** @param nominatedNode null removes the nomination, undefined keeps it */
  private async reportFailure(
    info: PodInfo,
    { recorder }: ActiveProfile,
    reason: 'Unschedulable' | 'SchedulerError',
    message: string,
    nominatedNode: string | null | undefined,
  ): Promise<void> {
    const { pod } = info;
    const event = { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling' } as const;
    // Not in the condition, which would be written again whenever a share changes.
    const team = this.fairShares?.describe(info);
    recorder.record({ regarding: pod, ...event, note: team === undefined ? message : `${message} ${team}` });
    const condition = changedCondition(
      pod,
      { type: 'PodScheduled', status: 'False', reason, message },
      this.deps.clock,
    );
    const hasNewNode = nominatedNode !== undefined && (pod.status?.nominatedNodeName ?? null) !== nominatedNode;
    if (condition === undefined && !hasNewNode) return;
    await patchStatus(this.deps, pod, {
      ...(condition === undefined ? {} : { conditions: [condition] }),
      ...(hasNewNode ? { nominatedNodeName: nominatedNode } : {}),
    });
  }
}
