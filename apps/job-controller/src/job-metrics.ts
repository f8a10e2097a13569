import { type Job, type JobStatus, type Pod } from '#api';
import { staleSyncSkips } from '#controller';
import { type DeepReadonly } from '#machinery';
import { isPodTerminal } from '#pods';
import { type Counter, type Histogram, metricsIn, type Registry } from '#telemetry';
import { IndexSet } from './index-set';
import { type JobSpecView, isTracked } from './job-pod';
import { type JobView } from './job-view';
import { isManagedElsewhere } from './managed-by';

/** What a pass did: `reconciling` if the job is about to end, and `tracking` if it needed neither new pods nor fewer. */
export type SyncAction = 'reconciling' | 'tracking' | 'pods_created' | 'pods_deleted';

const exponential = (start: number, count: number): number[] => Array.from({ length: count }, (_, n) => start * 2 ** n);

/** Upstream's metrics of the Job controller. */
export class JobMetrics {
  /** The cache of this resource does not show the controller's own writes yet. */
  readonly skipped: ReturnType<typeof staleSyncSkips>;
  private readonly syncDuration: Histogram;
  private readonly syncs: Counter;
  private readonly finishedJobs: Counter;
  private readonly finishedPods: Counter;
  private readonly finishedIndexes: Counter;
  private readonly createdPods: Counter;
  private readonly handledFailures: Counter;
  private readonly terminatedPods: Counter;
  private readonly externalJobs: Counter;
  /** UIDs of the objects that `terminatedPods` and `externalJobs` have counted. Each term begins with all objects again. */
  private readonly seen = new Set<string>();

  constructor(registry: Registry) {
    const { counter, histogram } = metricsIn(registry, 'job_controller_');
    const sync = ['completion_mode', 'result', 'action'];
    this.syncDuration = histogram(
      'job_sync_duration_seconds',
      'The time it took to sync a job',
      exponential(0.004, 15),
      sync,
    );
    this.syncs = counter('job_syncs_total', 'The number of job syncs', sync);
    this.skipped = staleSyncSkips(registry, 'Job');
    this.finishedJobs = counter('jobs_finished_total', 'The number of finished jobs', [
      'completion_mode',
      'result',
      'reason',
    ]);
    this.finishedPods = counter('job_pods_finished_total', 'The number of finished Pods that are fully tracked', [
      'completion_mode',
      'result',
    ]);
    this.finishedIndexes = counter('job_finished_indexes_total', 'The number of finished indexes', [
      'status',
      'backoffLimit',
    ]);
    this.createdPods = counter('job_pods_creation_total', 'The number of Pods created for jobs', ['reason', 'status']);
    this.handledFailures = counter(
      'pod_failures_handled_by_failure_policy_total',
      'The number of failed Pods handled by failure policy',
      ['action'],
    );
    this.terminatedPods = counter(
      'terminated_pods_tracking_finalizer_total',
      'The number of terminated pods that got or lost the finalizer batch.kubernetes.io/job-tracking',
      ['event'],
    );
    this.externalJobs = counter(
      'jobs_by_external_controller_total',
      'The number of Jobs managed by an external controller',
      ['controller_name'],
    );
  }

  synced({ completionMode }: JobSpecView, action: SyncAction, isSuccess: boolean, milliseconds: number): void {
    const labels = { completion_mode: modeOf(completionMode), result: isSuccess ? 'success' : 'error', action };
    this.syncDuration.observe(labels, milliseconds / 1000);
    this.syncs.inc(labels);
  }

  /** Call this after a status has been written. */
  statusWritten({ spec }: JobView, old: DeepReadonly<JobStatus> = {}, status: DeepReadonly<JobStatus>): void {
    const mode = modeOf(spec.completionMode);
    const add = (result: 'succeeded' | 'failed', count: number): void => {
      if (count > 0) this.finishedPods.inc({ completion_mode: mode, result }, count);
    };
    add('failed', (status.failed ?? 0) - (old.failed ?? 0));
    if (mode === 'NonIndexed') return add('succeeded', (status.succeeded ?? 0) - (old.succeeded ?? 0));
    const countNew = (field: 'completedIndexes' | 'failedIndexes'): number => {
      const [now, before] = [status, old].map((one) => IndexSet.parse(one[field], spec.completions ?? 0).size);
      return Math.max(0, now! - before!);
    };
    add('succeeded', countNew('completedIndexes'));
    const backoffLimit = spec.backoffLimitPerIndex === undefined ? 'global' : 'perIndex';
    this.finishedIndexes.inc({ status: 'succeeded', backoffLimit }, countNew('completedIndexes'));
    if (backoffLimit === 'perIndex') {
      this.finishedIndexes.inc({ status: 'failed', backoffLimit }, countNew('failedIndexes'));
    }
  }

  jobFinished({ completionMode }: JobSpecView, result: 'succeeded' | 'failed', reason: string): void {
    this.finishedJobs.inc({ completion_mode: modeOf(completionMode), result, reason });
  }

  podCreated({ spec, failed, terminating }: JobView, isSuccess: boolean): void {
    const replacesFailed = spec.podReplacementPolicy === 'Failed' && failed > 0;
    const replaces = failed > 0 || terminating > 0 ? 'recreate_terminating_or_failed' : 'new';
    const reason = replacesFailed ? 'recreate_failed' : replaces;
    this.createdPods.inc({ reason, status: isSuccess ? 'succeeded' : 'failed' });
  }

  /** A rule of a pod failure policy has matched. */
  failureHandled(action: string): void {
    this.handledFailures.inc({ action });
  }

  /** @param pod undefined once it is deleted */
  podChanged(uid: string, pod: DeepReadonly<Pod> | undefined): void {
    const isCounted = pod !== undefined && isPodTerminal(pod) && isTracked(pod);
    if (isCounted === this.seen.has(uid)) return;
    this.terminatedPods.inc({ event: isCounted ? 'add' : 'delete' });
    if (isCounted) this.seen.add(uid);
    else this.seen.delete(uid);
  }

  jobAdded({ metadata, spec }: DeepReadonly<Job>): void {
    const uid = metadata?.uid ?? '';
    if (!isManagedElsewhere({ spec }) || this.seen.has(uid)) return;
    this.seen.add(uid);
    this.externalJobs.inc({ controller_name: spec?.managedBy ?? '' });
  }

  jobDeleted({ metadata }: DeepReadonly<Job>): void {
    this.seen.delete(metadata?.uid ?? '');
  }
}

function modeOf(completionMode: string | undefined): 'Indexed' | 'NonIndexed' {
  return completionMode === 'Indexed' ? 'Indexed' : 'NonIndexed';
}
