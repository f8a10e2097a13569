import { type Job, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControlledIndex,
  type EventRecorder,
  Expectations,
  InjectClient,
  InjectClock,
  InjectControlled,
  type Informer,
  InjectInformer,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
  PassLimiter,
  PodControl,
  type ReconcileResult,
  Reconciler,
  type Watches,
  adoptOrRelease,
  deepEqualSemantic,
} from '#controller';
import { type Clock, type Stored, controllerOf, keyOf, labelSelectorMatcher } from '#machinery';
import { isPodActive, isPodReady } from '#pods';
import { type Registry } from '#telemetry';
import { type Backoff, nextBackoff, noBackoff } from './backoff';
import { removeTrackingFinalizer } from './finalizer';
import { type PodView, isTracked, trackingFinalizer } from './job-pod';
import { type StatusChange, nextStatus } from './job-status';
import { JobMetrics, type SyncAction } from './job-metrics';
import { type JobView, uidOf, viewJob } from './job-view';
import { isManagedElsewhere } from './managed-by';
import { completionOf, earlyOutcome, isFinished, msUntilDeadline } from './outcome';
import { newPod } from './new-pod';
import { type PodPlan, planPods } from './pod-plan';

/** How often to check whether the caches show the last writes. Usually their events trigger `reconcile` earlier. */
const recheckMs = 1000;

interface Memory {
  /** Of the job, since another one may get its name. */
  readonly uid: string;
  readonly backoff: Backoff;
}

/** For the metrics, which also cover passes that fail. */
interface Pass {
  action: SyncAction;
}

/** Runs the pods of Jobs until enough have succeeded or too many have failed. */
@Reconciler({ for: resources.jobs, owns: [resources.pods], retryDelayMs: 1000 })
export class JobReconciler implements Reconciler<Job> {
  private readonly podWrites: Expectations;
  private readonly statusWrites: Expectations;
  private readonly podControl: PodControl;
  private readonly metrics: JobMetrics;
  private readonly limiter: PassLimiter;
  private readonly memory = new Map<string, Memory>();

  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('job-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectControlled(resources.pods) private readonly pods: ControlledIndex<Pod>,
    @InjectInformer(resources.jobs) private readonly jobs: Informer<Job>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() watches: Watches,
  ) {
    this.podWrites = new Expectations(clock);
    this.statusWrites = new Expectations(clock);
    this.podControl = new PodControl({ client, recorder, expectations: this.podWrites });
    this.metrics = new JobMetrics(registry);
    this.limiter = new PassLimiter(clock);
    // Any job whose selector matches may adopt an orphan.
    watches.mapped(resources.pods, (pod) => (controllerOf(pod) === undefined ? this.matchingJobs(pod) : []));
    const { metrics } = this;
    watches.handler(resources.jobs, {
      onAdd: (job) => metrics.jobAdded(job),
      onDelete: (job) => metrics.jobDeleted(job),
    });
    watches.handler(resources.pods, {
      onAdd: (pod) => metrics.podChanged(uidOf(pod), pod),
      onUpdate: (pod) => metrics.podChanged(uidOf(pod), pod),
      onDelete: (pod) => metrics.podChanged(uidOf(pod), undefined),
    });
  }

  lead(): void {
    this.memory.clear();
  }

  async reconcile(job: Stored<Job>): Promise<ReconcileResult | void> {
    const key = keyOf(job);
    if (job.spec === undefined || isManagedElsewhere(job) || isFinished(job.status)) return this.gone(key);
    const { uid } = job.metadata;
    if (!this.isCaughtUp(key, job)) return { requeueAfterMs: recheckMs };
    const remembered = this.memory.get(key)?.uid === uid ? this.memory.get(key) : undefined;
    const { parallelism = 1, completions = 1 } = job.spec;
    const restMs = this.limiter.restBefore(key, Math.max(parallelism, completions), false);
    if (restMs > 0) return { requeueAfterMs: restMs };

    const startedAt = this.clock.monotonic();
    const pass: Pass = { action: 'reconciling' };
    let isSuccess = false;
    try {
      const result = await this.sync(key, job, remembered?.backoff, pass);
      isSuccess = true;
      return result;
    } finally {
      this.metrics.synced(job.spec, pass.action, isSuccess, this.clock.monotonic() - startedAt);
    }
  }

  gone(key: string): void {
    this.memory.delete(key);
    this.podWrites.forget(key);
    this.statusWrites.forget(key);
    this.limiter.forget(key);
  }

  private async sync(
    key: string,
    job: Stored<Job>,
    rememberedBackoff: Backoff | undefined,
    pass: Pass,
  ): Promise<ReconcileResult | void> {
    const view = viewJob(job, await this.claim(job), this.clock.now());
    const backoff = backoffOf(view, rememberedBackoff);
    const early = earlyOutcome(view);
    const isManaged = early === undefined && !view.isDeleted;
    const plan: PodPlan = isManaged ? planPods(view, backoff) : { remove: [], create: [] };
    if (isManaged) pass.action = actionOf(view, plan);
    const error =
      early === undefined ? await this.carryOut(key, job, view, plan) : await this.podControl.delete(job, view.active);
    // After an error, the next pass counts what has been written, and a job with active pods cannot end.
    const created = error === undefined ? plan.create : [];
    const surplus = early === undefined ? plan.remove : view.active;
    const deleted = error === undefined ? surplus : [];
    const active = view.active.length + created.length - deleted.length;
    const change = nextStatus(view, {
      active,
      ready: view.ready - deleted.filter(isPodReady).length,
      terminating: view.terminating + deleted.length,
      outcome: error === undefined ? (early ?? completionOf(view, active)) : undefined,
      isManaged,
    });
    await this.write(key, job, view, change);
    this.memory.set(key, { uid: job.metadata.uid, backoff });
    const untracked = await this.untrack(key, change.counted);
    const failure = error ?? untracked.error;
    if (failure !== undefined) throw failure;
    const waits = [plan.waitMs, msUntilDeadline(view)].filter((wait) => wait !== undefined && wait > 0) as number[];
    return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
  }

  /** Writes the status if it has changed, and then reports what has happened. */
  private async write(
    key: string,
    job: Stored<Job>,
    view: JobView,
    { status, events, failureActions, finished }: StatusChange,
  ): Promise<void> {
    if (!deepEqualSemantic(job.status, status)) {
      const written = await this.client.update<Job>(resources.jobs, { ...job, status }, { subresource: 'status' });
      this.statusWrites.wrote(key, written.metadata?.resourceVersion);
      this.metrics.statusWritten(view, job.status, status);
    }
    for (const { type, reason, message } of events) this.recorder.event(job, type, reason, message);
    for (const action of failureActions) this.metrics.failureHandled(action);
    if (finished !== undefined) this.metrics.jobFinished(view.spec, finished.result, finished.reason);
  }

  /** Creates or deletes pods. Resolves to the first error. */
  private async carryOut(
    key: string,
    job: Stored<Job>,
    view: JobView,
    { remove, create }: PodPlan,
  ): Promise<Error | undefined> {
    if (remove.length > 0) {
      // Without the finalizer they do not count as failed. A pod that has succeeded in the meantime must count.
      const { pods, error } = await this.untrack(key, remove, 'unchanged');
      return (await this.podControl.delete(job, pods)) ?? error;
    }
    const pods = create.map((index) => newPod(job, index, view.toReplace.get(index ?? -1)));
    return this.podControl.create(job, pods, (isSuccess) => this.metrics.podCreated(view, isSuccess));
  }

  /** Removes the finalizers of pods. Resolves to the pods that have none now, and to the first error. */
  private async untrack(
    key: string,
    pods: readonly PodView[],
    condition?: 'unchanged',
  ): Promise<{ readonly pods: readonly PodView[]; readonly error: Error | undefined }> {
    const results = await Promise.allSettled(
      pods.filter(isTracked).map(async (pod) => {
        const written = await removeTrackingFinalizer(this.client, pod, condition);
        this.podWrites.wrote(key, written?.metadata?.resourceVersion);
      }),
    );
    const tracked = pods.filter(isTracked).filter((_, position) => results[position]?.status === 'rejected');
    const failure = results.find((result) => result.status === 'rejected');
    return { pods: pods.filter((pod) => !tracked.includes(pod)), error: failure?.reason as Error | undefined };
  }

  /** Whether the caches show all that this controller has written for the job. Otherwise it would create or count pods twice. */
  private isCaughtUp(key: string, job: Stored<Job>): boolean {
    const hasStatus = this.statusWrites.satisfied(key, { revision: this.jobs.revision() });
    const isCaughtUp = hasStatus && this.podWrites.satisfied(key, this.pods.viewOf(job, isPodActive));
    if (!isCaughtUp) this.metrics.skipped(hasStatus ? resources.pods : resources.jobs);
    return isCaughtUp;
  }

  private claim(job: Stored<Job>): Promise<PodView[]> {
    const selector = labelSelectorMatcher(job.spec?.selector);
    return adoptOrRelease<Pod, Job>({
      client: this.client,
      owner: job,
      ownerResource: resources.jobs,
      resource: resources.pods,
      candidates: this.pods.candidatesOf(job),
      matches: ({ metadata }) => selector.matches(metadata?.labels),
      finalizer: trackingFinalizer,
    });
  }

  private matchingJobs(pod: PodView): string[] {
    const { namespace = '', labels } = pod.metadata ?? {};
    return this.jobs.lister
      .list(namespace)
      .filter((job) => !isFinished(job.status) && labelSelectorMatcher(job.spec?.selector).matches(labels))
      .map(keyOf);
  }
}

function actionOf({ spec }: JobView, { remove, create, waitMs }: PodPlan): SyncAction {
  if (spec.suspend === true || remove.length > 0) return 'pods_deleted';
  return create.length > 0 || waitMs !== undefined ? 'pods_created' : 'tracking';
}

/** After a restart, the pods that still exist show the last failures. */
function backoffOf({ pods, newlySucceeded, newlyFailed }: JobView, remembered: Backoff | undefined): Backoff {
  if (remembered !== undefined) return nextBackoff(remembered, newlySucceeded, newlyFailed);
  const inPhase = (phase: string): PodView[] => pods.filter(({ status }) => status?.phase === phase);
  return nextBackoff(noBackoff, inPhase('Succeeded'), [...new Set([...newlyFailed, ...inPhase('Failed')])]);
}
