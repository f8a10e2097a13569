import { type DeepReadonly, type Timer, hasReason } from '#machinery';
import { type PodStatus, resources } from '#api';
import { isPodTerminal, mayRestartAllContainers } from '#pods';
import { type ContainerStatus } from '#runtime';
import { maxRetryMs, retryDelay } from '../back-off';
import { containerHash } from '../container-hash';
import { decide } from '../decide';
import { type Decision, type PodAction } from '../pod-action';
import { findContainer, type PodObject, podText, uidOf } from '../pod-containers';
import { computeStatus, rejectedStatus, type Verdict } from '../pod-status';
import { activeSandbox, type PodView } from '../pod-view';
import { currentRound } from '../restart-policy';
import { type MountedVolume, VolumePending } from '../../volumes/volume';
import { eventsOf } from '../../containers/container-starter';
import { ContainerStarts } from './container-starts';
import { ContainerStopper } from '../../containers/container-stopper';
import { type Observation, PodObserver } from './observation';
import { PodResizer } from './pod-resizer';
import { type LivePod, PodSetup } from './pod-setup';
import { type WorkerContext } from './worker-context';

const deadlineVerdict: Verdict = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

/**
 * Reconciles one pod. Level-triggered: every event of the API, the runtime, a probe or a timer only starts another
 * pass, and passes never overlap. All state that has to survive a restart of the agent is in the runtime and the API.
 *
 * A pod runs until it is deleted, ends or exceeds its deadline. It then terminates. When no container is left, the
 * worker deletes the pod from the API. When that deletion is observed, it removes the pod's files and containers and
 * calls `onGone`.
 */
export class PodWorker implements LivePod {
  private readonly observer: PodObserver;
  private readonly stopper: ContainerStopper;
  private readonly resizer: PodResizer;
  private readonly setup: PodSetup;
  private readonly starts: ContainerStarts;
  private readonly ending = new AbortController();

  private pass: Promise<void> | undefined;
  private isDirty = false;
  private timer: Timer | undefined;
  private failures = 0;
  private termination: { since: number; graceSeconds: number } | undefined;
  private verdict: Verdict | undefined;
  /** The final phase, reason and message that another client has set. */
  private foreignEnd: Pick<PodStatus, 'phase' | 'reason' | 'message'> | undefined;
  private state: 'new' | 'running' | 'rejected' | 'finished' | 'cleaned' = 'new';
  private isGone = false;
  private isDeleting = false;
  private isDrained = false;
  private isStopped = false;
  private isRejectionReported = false;
  private discardsContainers = false;
  /** Upper limit for the grace period, if the node ends the pod. */
  private graceLimitSeconds = Infinity;
  private readonly finishListeners: (() => void)[] = [];
  private knownIp: string | undefined;
  private fingerprint = '';
  /** Why the next pass happens, for metrics. */
  private cause: 'create' | 'update' | 'sync' = 'create';
  /** When this agent saw a pod for the first time that it has to start, by the monotonic clock. */
  private startingSince: number | undefined;

  constructor(
    private pod: PodObject,
    private readonly context: WorkerContext,
    private readonly onGone: () => void,
  ) {
    this.observer = new PodObserver(context);
    this.resizer = new PodResizer(context);
    this.stopper = new ContainerStopper(context, () => this.wake());
    this.setup = new PodSetup(context, this);
    this.starts = new ContainerStarts(context, this, this.stopper, this.ending.signal);
  }

  /** The pod as it is in the API. */
  get current(): PodObject {
    return this.pod;
  }

  /** The pod with its allocated resources, which differ from those of `current` while a resize is pending. */
  get allocated(): PodObject {
    return this.resizer.allocatedPod(this.pod);
  }

  /**
   * Whether the pod's requests and host ports count when another pod is admitted. As upstream, a pod that was deleted
   * from the API does not count, even while it still stops.
   */
  get isAdmitted(): boolean {
    return this.state === 'running' && !this.isGone;
  }

  /** Deleted from the API, although its containers may still run. */
  get isDeleted(): boolean {
    return this.isGone;
  }

  /** Waits for resources or host ports of other pods, or for a volume to be attached. */
  get isWaitingForOthers(): boolean {
    const { isWaitingForPorts, isWaitingForVolumes } = this.setup;
    return this.state === 'new' || isWaitingForPorts || isWaitingForVolumes || this.resizer.isDeferred;
  }

  get ip(): string | undefined {
    return this.knownIp;
  }

  update(pod: PodObject): void {
    const before = this.pod;
    this.pod = pod;
    if (pod.metadata?.deletionTimestamp !== undefined) this.ending.abort(new Error('the pod is being deleted'));
    if (isPodTerminal(pod) && !isPodTerminal({ status: this.context.statuses.statusOf(uidOf(pod)) })) {
      const { phase, reason, message } = pod.status ?? {};
      this.foreignEnd ??= { phase, reason, message };
    } else this.context.statuses.observe(pod);
    if (!isRelevantChange(before, pod, this.context.statuses.statusOf(uidOf(pod)))) return;
    if (this.cause === 'sync') this.cause = 'update';
    this.wake();
  }

  /** The pod was deleted from the API. */
  remove(pod: PodObject): void {
    this.pod = pod;
    this.isGone = true;
    this.ending.abort(new Error('the pod was deleted'));
    this.wake();
    this.context.resourcesReleased();
  }

  /**
   * Ends the pod, but does not delete it. Resolves when no container runs and the status is written.
   * @param graceLimitSeconds upper limit for the pod's own grace period
   */
  async end(verdict: Verdict, graceLimitSeconds: number): Promise<void> {
    await this.terminate(verdict, graceLimitSeconds);
    await this.context.statuses.flushed(uidOf(this.pod));
  }

  /**
   * Ends the pod, and resolves when its containers and volumes are removed. It does not wait for the status, which a store on a full
   * disk cannot take before that.
   */
  evict(verdict: Verdict, graceLimitSeconds: number): Promise<void> {
    this.discardsContainers = true;
    return this.terminate(verdict, graceLimitSeconds);
  }

  /** If the pod has ended, removes the containers that are only kept for their logs. */
  async discardContainers(): Promise<void> {
    if (this.state !== 'finished' || this.discardsContainers) return;
    this.discardsContainers = true;
    await this.untilFinished();
  }

  /** Starts a pass, or another one if a pass is running. */
  wake(): void {
    this.isDirty = true;
    if (this.isStopped || this.pass !== undefined) return;
    this.pass = this.run().finally(() => {
      this.pass = undefined;
      if (this.isDirty) this.wake();
    });
  }

  /**
   * Starts a pass if the containers differ from those of the last pass.
   * @param fingerprint of the pod's containers, from `fingerprintOf`
   */
  compare(fingerprint: string): void {
    if (fingerprint !== this.fingerprint) this.wake();
  }

  /** Updates volumes whose content comes from the API. */
  async refreshVolumes(): Promise<void> {
    const { filesystem } = this.context;
    if (filesystem === undefined || this.state !== 'running' || this.termination !== undefined) return;
    // A mount can take minutes, and other pods wait for their updates.
    if (this.setup.isMissingVolumes) return;
    if (!filesystem.volumes.hasLiveVolumes(this.pod) || this.knownIp === undefined) return;
    await filesystem.setUpVolumes(this.allocated, { ...this.context.node, podIp: this.knownIp });
  }

  /** Stops the worker, but not the pod. Resolves when the current pass has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.ending.abort(new Error('the agent stops'));
    this.timer?.cancel();
    await this.pass;
    for (const listener of this.finishListeners.splice(0)) listener();
  }

  private async terminate(verdict: Verdict, graceLimitSeconds: number): Promise<void> {
    if (this.state === 'cleaned') return;
    if (this.termination === undefined) this.verdict ??= verdict;
    this.graceLimitSeconds = graceLimitSeconds;
    this.ending.abort(new Error(verdict.message));
    await this.untilFinished();
  }

  private untilFinished(): Promise<void> {
    const finished = new Promise<void>((resolve) => this.finishListeners.push(resolve));
    this.wake();
    return finished;
  }

  private async run(): Promise<void> {
    while (this.isDirty && !this.isStopped) {
      this.isDirty = false;
      const { clock, metrics } = this.context;
      const startedAt = clock.monotonic();
      const { cause } = this;
      this.cause = 'sync';
      try {
        await this.sync();
        metrics.podSync(cause, (clock.monotonic() - startedAt) / 1000);
        this.failures = 0;
      } catch (error) {
        if (this.isStopped) return;
        if (this.ending.signal.aborted && error === this.ending.signal.reason) {
          this.isDirty = true;
          continue;
        }
        if (error instanceof VolumePending) {
          this.wakeIn(maxRetryMs);
          continue;
        }
        this.context.logger.warn({ err: error, pod: podText(this.pod) }, 'pod sync failed');
        this.wakeIn(retryDelay(this.failures++, this.context.random));
      }
    }
  }

  private async sync(): Promise<void> {
    if (this.state === 'cleaned') return;
    const startedAt = this.context.clock.now();
    this.checkTermination(startedAt);
    const observation = await this.observer.observe(this.pod);
    this.fingerprint = fingerprintOf(observation.containers);
    if (this.state === 'new' && !(await this.admit(observation))) return;
    if (this.state === 'rejected') return this.finish();
    // The pod's last status stays although its containers are removed. Without them it would be unknown, or the pod would start again.
    if (this.state === 'finished' && this.discardsContainers) return this.finish();
    if (observation.containers.length === 0 && observation.sandboxes.length === 0 && hasFinalStatus(this.pod)) {
      this.state = 'finished';
      this.context.resourcesReleased();
      return this.finish();
    }
    if (this.termination === undefined) await this.resizer.resize(this.pod, observation.containers);
    const view = this.viewOf(observation);
    const decision = decide(view);
    const isFinished = decision.state === 'finished';
    if (isFinished && this.state !== 'finished') {
      this.state = 'finished';
      this.context.resourcesReleased();
    }
    const { statuses, node } = this.context;
    const previous = { ...(statuses.statusOf(uidOf(this.pod)) ?? this.pod.status), ...this.foreignEnd };
    this.starts.reportBackOffs(decision);
    if (!this.isGone) {
      const status = computeStatus(view, previous, node, isFinished, this.verdict);
      statuses.set(this.pod, status);
      this.context.metrics.podStatusChanged(previous, status);
      if (status.phase !== 'Pending') this.reportStart();
    }
    if (isFinished) return this.finish();
    if (await this.perform(decision.actions, view)) this.isDirty = true;
    this.scheduleNext(decision, startedAt);
  }

  private reportStart(): void {
    if (this.startingSince === undefined) return;
    const { clock, metrics } = this.context;
    metrics.podStarted((clock.monotonic() - this.startingSince) / 1000);
    this.startingSince = undefined;
  }

  private checkTermination(now: number): void {
    const { metadata, spec, status } = this.pod;
    const limit = spec?.activeDeadlineSeconds;
    const startedAt = Date.parse(this.context.statuses.statusOf(uidOf(this.pod))?.startTime ?? status?.startTime ?? '');
    const isOverdue = limit !== undefined && now >= startedAt + limit * 1000;
    const isEnded = isPodTerminal(this.pod);
    if (isOverdue && !isEnded && this.verdict === undefined && this.termination === undefined) {
      this.verdict = deadlineVerdict;
      this.context.recorder.event(this.pod, 'Normal', deadlineVerdict.reason, deadlineVerdict.message);
    }
    const isDeleted = metadata?.deletionTimestamp !== undefined || this.isGone;
    const isEndedByOthers = this.foreignEnd !== undefined || (isEnded && this.state === 'new');
    if (!isDeleted && this.verdict === undefined && !isEndedByOthers) return;
    const ownGraceSeconds = Number(metadata?.deletionGracePeriodSeconds ?? spec?.terminationGracePeriodSeconds ?? 30);
    const graceSeconds = Math.min(ownGraceSeconds, this.graceLimitSeconds);
    if (this.termination === undefined) {
      this.termination = { since: now, graceSeconds };
      this.context.probes.stopLiveness(uidOf(this.pod));
    } else this.termination.graceSeconds = Math.min(this.termination.graceSeconds, graceSeconds);
  }

  /**
   * Admits or rejects a pod that was not started on this node yet.
   * @returns whether the pod is admitted
   */
  private async admit({ sandboxes, containers }: Observation): Promise<boolean> {
    const isOurs = sandboxes.length > 0 || containers.length > 0 || this.termination !== undefined;
    if (!isOurs) this.startingSince ??= this.context.clock.monotonic();
    let verdict = isOurs ? undefined : this.context.admit(this.pod);
    if (verdict?.reason === 'NodeAffinity' || verdict?.reason === 'TaintToleration') {
      await this.context.refreshNode();
      // No await between this check and the change of `state`, so that the next pod is checked against this one.
      verdict = this.context.admit(this.pod);
    }
    if (verdict === undefined) {
      this.state = 'running';
      this.resizer.begin(this.pod, isOurs);
      this.setup.isMissingVolumes = !isOurs && this.context.filesystem !== undefined;
      return true;
    }
    if (!this.isRejectionReported) this.context.recorder.event(this.pod, 'Warning', verdict.reason, verdict.message);
    this.isRejectionReported = true;
    if (this.delayRejection()) return false;
    this.state = 'rejected';
    this.context.statuses.set(this.pod, rejectedStatus(this.pod, this.context.clock.now(), verdict));
    return false;
  }

  /**
   * Controllers replace a rejected pod at once, and the replacement is often rejected for the same reason. To avoid a
   * storm of rejected pods, each further rejection for the same controller is delayed longer. In the meantime the pod
   * is pending, and is admitted as soon as it fits.
   * @returns whether to wait
   */
  private delayRejection(): boolean {
    const controller = this.pod.metadata?.ownerReferences?.find((owner) => owner.controller === true)?.uid;
    if (controller === undefined) return false;
    const { rejections, clock } = this.context;
    const now = clock.now();
    const until = rejections.blockedUntilSinceUpdate(controller, now);
    if (until === undefined) rejections.next(controller, now, now);
    else this.wakeIn(until - now);
    return until !== undefined;
  }

  private viewOf({ sandboxes, containers }: Observation): PodView {
    const { probes, restarts, clock } = this.context;
    const ip = activeSandbox({ sandboxes })?.ip;
    this.knownIp = this.pod.spec?.hostNetwork === true ? this.context.node.hostIp : (ip ?? this.knownIp);
    for (const container of containers) this.probe(container);
    const now = clock.now();
    return {
      pod: this.allocated,
      resize: this.resizer,
      isMissingVolumes: this.setup.isMissingVolumes,
      now,
      sandboxes,
      containers,
      ...(mayRestartAllContainers(this.pod)
        ? { round: currentRound(this.pod, containers, this.termination !== undefined) }
        : {}),
      health: (id) => (this.starts.hasPendingHook(id) ? { isStarted: false, isReady: false } : probes.health(id)),
      stopping: this.stopper.stopping,
      blockedUntil: (name, finishedAt) => restarts.blockedUntil(this.starts.restartKey(name), finishedAt, now),
      startErrors: this.starts.errors,
      hashOf: (name) => {
        const spec = findContainer(this.pod, name)?.spec;
        return spec === undefined ? '' : containerHash(spec);
      },
      ...(this.termination === undefined ? {} : { termination: this.termination }),
    };
  }

  private probe(status: ContainerStatus): void {
    const { probes, node } = this.context;
    const found = findContainer(this.pod, status.name);
    if (status.state !== 'running' || found === undefined) return probes.untrack(status.id);
    const { initContainerStatuses = [], containerStatuses = [] } = this.pod.status ?? {};
    const warn = (reason: string, message: string): void =>
      eventsOf(this.context, this.pod, status.name)('Warning', reason, message);
    probes.track({
      podUid: uidOf(this.pod),
      namespace: this.pod.metadata?.namespace ?? '',
      podName: this.pod.metadata?.name ?? '',
      containerId: status.id,
      container: found.spec,
      ip: this.knownIp ?? node.hostIp,
      startedAt: status.startedAt ?? status.createdAt,
      previous: [...initContainerStatuses, ...containerStatuses].find(({ name }) => name === status.name),
      onChange: () => this.wake(),
      onUnhealthy: (message) => warn('Unhealthy', message),
      onWarning: (message) => warn('ProbeWarning', message),
    });
  }

  /** @returns whether an action changed something, so that another pass is needed */
  private async perform(actions: readonly PodAction[], view: PodView): Promise<boolean> {
    let hasActed = false;
    let volumes: ReadonlyMap<string, MountedVolume> | undefined;
    for (const action of actions) {
      switch (action.type) {
        case 'create-sandbox':
          hasActed = (await this.setup.createSandbox(action.attempt)) || hasActed;
          break;
        case 'stop-sandbox':
          // A pod with the network of the node has the node's address.
          if (this.knownIp !== undefined && this.pod.spec?.hostNetwork !== true)
            await this.context.disconnect(this.pod, this.knownIp);
          await this.context.runtime.stopSandbox(action.id);
          hasActed = true;
          break;
        case 'stop-container':
          await this.drain();
          this.stopper.stop(this.pod, action, this.knownIp);
          break;
        case 'start-container': {
          if (this.ending.signal.aborted || this.starts.isHeld(action.name)) break;
          volumes ??= await this.setup.setUpVolumes(view);
          await this.starts.start(action, view, volumes);
          hasActed = true;
          break;
        }
      }
    }
    return hasActed;
  }

  /**
   * Waits until the service proxy has stopped sending traffic to the pod. Only before the first signal, and only if the
   * whole pod terminates.
   */
  private async drain(): Promise<void> {
    if (this.termination === undefined || this.isDrained) return;
    this.isDrained = true;
    await this.context.drain(this.pod);
  }

  /** No container is left: deletes the pod from the API, or cleans up if it is already deleted there. */
  private async finish(): Promise<void> {
    const { statuses, client, addresses, filesystem } = this.context;
    const { namespace = '', name = '', uid, deletionTimestamp } = this.pod.metadata ?? {};
    try {
      if (this.isGone) return await this.cleanUp();
      addresses.release(uidOf(this.pod));
      // Volumes first: on a full disk the runtime may need some space for its records.
      await filesystem?.volumes.release(uidOf(this.pod));
      if (this.discardsContainers) await this.removeContainers();
    } finally {
      for (const listener of this.finishListeners.splice(0)) listener();
    }
    if (deletionTimestamp === undefined || this.isDeleting) return;
    // Otherwise the next agent writes the status and deletes the pod.
    if (!(await statuses.flushed(uidOf(this.pod)))) return;
    this.isDeleting = true;
    try {
      await client.delete(resources.pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid } });
    } catch (error) {
      if (hasReason(error, 'NotFound', 'Conflict')) return;
      this.isDeleting = false;
      throw error;
    }
  }

  private async removeContainers(): Promise<void> {
    const { runtime, probes } = this.context;
    const { sandboxes, containers } = await this.observer.observe(this.pod);
    for (const { id } of containers) {
      probes.untrack(id);
      await runtime.removeContainer(id);
    }
    for (const { id } of sandboxes) await runtime.removeSandbox(id);
  }

  private async cleanUp(): Promise<void> {
    const { runtime, filesystem, addresses, statuses, images, restarts, probes } = this.context;
    const uid = uidOf(this.pod);
    statuses.forget(uid);
    await this.removeContainers();
    await filesystem?.volumes.tearDown(uid);
    addresses.release(uid);
    images.forget(uid);
    restarts.forget(`${uid}_`);
    probes.metrics.forget(uid);
    await runtime.podCgroups?.remove(uid);
    this.timer?.cancel();
    this.state = 'cleaned';
    this.onGone();
  }

  /** Sets the timer for the next deadline or retry. If that time has passed during this pass, the timer fires at once. */
  private scheduleNext({ backingOff }: Decision, passStartedAt: number): void {
    const { clock, statuses } = this.context;
    const times = [...backingOff.values(), ...this.starts.retryTimes];
    if (this.resizer.retryAt !== undefined) times.push(this.resizer.retryAt);
    const limit = this.pod.spec?.activeDeadlineSeconds;
    const startTime = Date.parse(statuses.statusOf(uidOf(this.pod))?.startTime ?? '');
    if (limit !== undefined && !Number.isNaN(startTime) && this.termination === undefined)
      times.push(startTime + limit * 1000);
    const next = Math.min(...times.filter((time) => time > passStartedAt));
    if (Number.isFinite(next)) this.wakeIn(Math.max(0, next - clock.now()));
    else this.timer?.cancel();
  }

  private wakeIn(ms: number): void {
    this.timer?.cancel();
    if (this.isStopped) return;
    this.timer = this.context.clock.setTimer(ms, () => this.wake());
  }
}

/** Whether the status in the API says how the pod and its containers have ended. */
function hasFinalStatus(pod: PodObject): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const all = [...initContainerStatuses, ...containerStatuses];
  return isPodTerminal(pod) && all.length > 0 && all.every(({ state }) => state?.running === undefined);
}

/** The IDs and states of containers as one string, to detect changes. */
export function fingerprintOf(containers: readonly ContainerStatus[]): string {
  return containers
    .map(({ id, state }) => `${id}:${state}`)
    .sort()
    .join(' ');
}

/**
 * Whether an update needs a pass. Most updates only contain the status that this agent has written itself.
 * @param own the latest status of this agent
 */
function isRelevantChange(before: PodObject, after: PodObject, own: DeepReadonly<PodStatus> | undefined): boolean {
  const a = before.metadata ?? {};
  const b = after.metadata ?? {};
  return (
    a.generation !== b.generation ||
    a.generation === undefined ||
    a.deletionTimestamp !== b.deletionTimestamp ||
    a.deletionGracePeriodSeconds !== b.deletionGracePeriodSeconds ||
    (after.spec?.readinessGates ?? []).length > 0 ||
    (after.status?.phase !== before.status?.phase && after.status?.phase !== own?.phase)
  );
}
