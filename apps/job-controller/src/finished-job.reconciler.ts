import { type Job, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, InjectClock, type ReconcileResult, InjectRegistry, Reconciler } from '#controller';
import { type Clock, type Stored, objectKey } from '#machinery';
import { type Registry, Histogram } from '#telemetry';
import { holds } from './outcome';

/** Deletes Jobs `ttlSecondsAfterFinished` after their end, with their pods. */
@Reconciler({ for: resources.jobs, only: (job) => expiryOf(job) !== undefined, name: 'ttl_jobs_to_delete', workers: 2 })
export class FinishedJobReconciler implements Reconciler<Job> {
  private readonly deletionDuration: Histogram;

  constructor(
    @InjectClient('ttl-after-finished-controller') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectRegistry() registry: Registry,
  ) {
    this.deletionDuration = new Histogram({
      name: 'ttl_after_finished_controller_job_deletion_duration_seconds',
      help: 'The time it took to delete the job since it became eligible for deletion',
      buckets: Array.from({ length: 14 }, (_, exponent) => 0.1 * 2 ** exponent),
      registers: [registry],
    });
  }

  async reconcile(job: Stored<Job>): Promise<ReconcileResult | void> {
    const expiry = expiryOf(job)!;
    const requeueAfterMs = expiry - this.clock.now();
    if (requeueAfterMs > 0) return { requeueAfterMs };
    // With the version, since the time to live may just have been changed.
    const { uid, resourceVersion } = job.metadata;
    const preconditions = { uid, resourceVersion };
    await this.client.delete(resources.jobs, objectKey(job), { propagationPolicy: 'Foreground', preconditions });
    this.deletionDuration.observe((this.clock.now() - expiry) / 1000);
  }
}

/** When to delete a job, in wall-clock milliseconds. Undefined for jobs that run, that are being deleted or that are to be kept. */
function expiryOf({ metadata, spec, status }: Stored<Job>): number | undefined {
  const finishedAt = (holds(status, 'Complete') ?? holds(status, 'Failed'))?.lastTransitionTime;
  const seconds = spec?.ttlSecondsAfterFinished;
  if (finishedAt === undefined || seconds === undefined || metadata.deletionTimestamp !== undefined) return undefined;
  return Date.parse(finishedAt) + seconds * 1000;
}
