import { type CronJob, type CronJobStatus, type Job, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControlledIndex,
  type EventRecorder,
  Expectations,
  InjectClient,
  InjectClock,
  InjectControlled,
  type Informer,
  type ReconcileResult,
  InjectInformer,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
  Reconciler,
  type Watches,
  deepEqualSemantic,
  isNamespaceTerminating,
} from '#controller';
import {
  type Clock,
  type DeepReadonly,
  type Stored,
  asError,
  controllerOf,
  errorMessage,
  formatTime,
  hasReason,
  keyOf,
  parseCronSchedule,
  nextRun,
  type TimeZone,
  localZone,
  timeZone,
} from '#machinery';
import { type Registry, Histogram } from '#telemetry';
import { type DueRun, dueRun, withOverlapPolicy } from './missed-runs';
import { jobName, newJob } from './new-job';
import { type ActiveJob, type JobView, expiredJobs, observeJobs } from './owned-jobs';

type CronJobView = Stored<CronJob>;
type StatusView = DeepReadonly<CronJobStatus>;

/** How often to check whether the caches show the last writes. Usually their events trigger `reconcile` earlier. */
const recheckMs = 1000;
/** Runs are looked for shortly after their time, since clocks differ a little. As upstream. */
const delayMs = 100;

/** The result of an attempt to start a job. */
interface Run {
  readonly status: StatusView;
  readonly error?: Error;
}

/** Creates a Job at each time of a CronJob's schedule, and removes old ones. */
@Reconciler({ for: resources.cronJobs, owns: [resources.jobs], hasOwnWatch: true, workers: 4 })
export class CronJobReconciler implements Reconciler<CronJob> {
  private readonly statusWrites: Expectations;
  private readonly jobWrites: Expectations;
  private readonly creationSkew: Histogram;

  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('cronjob-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectControlled(resources.jobs) private readonly jobs: ControlledIndex<Job>,
    @InjectInformer(resources.cronJobs) private readonly cronJobs: Informer<CronJob>,
    @InjectRegistry() registry: Registry,
    @InjectWatches() watches: Watches,
  ) {
    this.statusWrites = new Expectations(clock);
    this.jobWrites = new Expectations(clock);
    this.creationSkew = new Histogram({
      name: 'cronjob_controller_job_creation_skew_duration_seconds',
      help: 'Time between when a cronjob is scheduled to be run, and when the corresponding job is created',
      buckets: Array.from({ length: 10 }, (_, exponent) => 2 ** exponent),
      registers: [registry],
    });
    const add = (cronJob: CronJobView): void => watches.queue.add(keyOf(cronJob));
    watches.handler(resources.cronJobs, {
      onAdd: add,
      onUpdate: (cronJob, old) => {
        const { schedule, timeZone: zone } = cronJob.spec ?? {};
        // A new schedule applies from its next time on, not to times that have passed.
        if (schedule === old.spec?.schedule && zone === old.spec?.timeZone) add(cronJob);
        else watches.queue.addAfter(keyOf(cronJob), this.msUntilNextRun(cronJob));
      },
      onDelete: add,
    });
  }

  async reconcile(cronJob: Stored<CronJob>): Promise<ReconcileResult | void> {
    const key = keyOf(cronJob);
    const jobs = this.jobs.controlledBy(cronJob);
    if (!this.isCaughtUp(key, cronJob)) return { requeueAfterMs: recheckMs };

    const { status: observed, events } = observeJobs(cronJob.status, jobs);
    for (const { type, reason, message } of events) this.recorder.event(cronJob, type, reason, message);
    const expired = expiredJobs(jobs, cronJob.spec).map((job) => job.metadata ?? {});
    // Runs start even if an old job cannot be deleted.
    const deletionError = await this.deleteJobs(key, cronJob, expired);

    const effective = withOverlapPolicy(cronJob, jobs, this.clock.now());
    const due = this.due({ ...effective, status: observed });
    const run = due?.time === undefined ? undefined : await this.start(key, effective, observed, due.time);
    const status = run?.status ?? observed;
    if (!deepEqualSemantic(cronJob.status, status)) {
      const changed = { ...cronJob, status };
      const written = await this.client.update<CronJob>(resources.cronJobs, changed, { subresource: 'status' });
      this.statusWrites.wrote(key, written.metadata?.resourceVersion);
    }
    const failure = run?.error ?? deletionError;
    if (failure !== undefined) throw failure;
    return due === undefined ? undefined : { requeueAfterMs: due.nextAt + delayMs - this.clock.now() };
  }

  gone(key: string): void {
    this.statusWrites.forget(key);
    this.jobWrites.forget(key);
  }

  /** Whether the caches show all that this controller has written for the CronJob. */
  private isCaughtUp(key: string, cronJob: CronJobView): boolean {
    return (
      this.statusWrites.satisfied(key, { revision: this.cronJobs.revision() }) &&
      this.jobWrites.satisfied(key, this.jobs.viewOf(cronJob))
    );
  }

  /** @returns undefined if no job may start, whatever the time */
  private due(cronJob: CronJobView): DueRun | undefined {
    const { suspend, schedule = '', timeZone: zone } = cronJob.spec ?? {};
    if (cronJob.metadata.deletionTimestamp !== undefined || suspend === true) return undefined;
    const warn = (reason: string, message: string): undefined => {
      this.recorder.event(cronJob, 'Warning', reason, message);
    };
    try {
      zoneOf(cronJob);
    } catch {
      return warn('UnknownTimeZone', `invalid timeZone: ${JSON.stringify(zone)}: unknown time zone ${zone}`);
    }
    try {
      parseCronSchedule(schedule);
    } catch (error) {
      return warn('UnparseableSchedule', `unparseable schedule: ${JSON.stringify(schedule)} : ${errorMessage(error)}`);
    }
    try {
      const due = this.dueRunOf(cronJob);
      if (due.hasMissedMany) {
        const advice = 'Set or decrease .spec.startingDeadlineSeconds or check clock skew';
        warn('TooManyMissedTimes', `too many missed start times. ${advice}`);
      }
      return due;
    } catch (error) {
      return warn('InvalidSchedule', `invalid schedule: ${schedule} : ${errorMessage(error)}`);
    }
  }

  private dueRunOf(cronJob: CronJobView): DueRun {
    const schedule = parseCronSchedule(cronJob.spec?.schedule ?? '');
    const zone = zoneOf(cronJob);
    return dueRun(cronJob, (after) => nextRun(schedule, after, zone), this.clock.now());
  }

  /** 0 for a schedule that is invalid, which `reconcile` reports. */
  private msUntilNextRun(cronJob: CronJobView): number {
    try {
      return this.dueRunOf(cronJob).nextAt + delayMs - this.clock.now();
    } catch {
      return 0;
    }
  }

  /** Starts the job of this run, unless it has been started or the spec does not allow it now. */
  private async start(key: string, cronJob: CronJobView, status: StatusView, time: number): Promise<Run> {
    const { startingDeadlineSeconds = Infinity, concurrencyPolicy } = cronJob.spec ?? {};
    const { active = [], lastScheduleTime } = status;
    if (time + startingDeadlineSeconds * 1000 < this.clock.now()) {
      const scheduled = new Date(time).toUTCString().replace('GMT', '+0000');
      this.recorder.event(cronJob, 'Warning', 'MissSchedule', `Missed scheduled time to start a job: ${scheduled}`);
      return { status };
    }
    const name = jobName(cronJob, time);
    if (lastScheduleTime === formatTime(time) || active.some((job) => job.name === name)) return { status };
    if (concurrencyPolicy === 'Forbid' && active.length > 0) {
      const message = 'Not starting job because prior execution is running and concurrency policy is Forbid';
      this.recorder.event(cronJob, 'Normal', 'JobAlreadyActive', message);
      return { status };
    }
    const replaced = concurrencyPolicy === 'Replace' ? active : [];
    const error = await this.deleteJobs(key, cronJob, replaced);
    if (error !== undefined) return { status, error };
    const others = active.filter((job) => !replaced.includes(job));
    try {
      const job = await this.createJob(key, cronJob, time);
      if (job === undefined) return { status: { ...status, active: others } };
      return {
        status: { ...status, active: [...others, referenceTo(job)], lastScheduleTime: formatTime(time) },
      };
    } catch (failure) {
      return { status: { ...status, active: others }, error: asError(failure) };
    }
  }

  /** @returns undefined if another owner has a job of this name */
  private async createJob(key: string, cronJob: CronJobView, time: number): Promise<JobView | undefined> {
    const wanted = newJob(cronJob, time);
    try {
      const job = await this.client.create<Job>(resources.jobs, wanted);
      this.jobWrites.wrote(key, job.metadata?.resourceVersion);
      this.creationSkew.observe((Date.parse(job.metadata?.creationTimestamp ?? '') - time) / 1000);
      this.recorder.event(cronJob, 'Normal', 'SuccessfulCreate', `Created job ${job.metadata?.name}`);
      return job;
    } catch (error) {
      if (hasReason(error, 'AlreadyExists')) {
        // Created before an interruption, and not yet in the status.
        const { namespace = '', name = '' } = wanted.metadata ?? {};
        const job = await this.client.get<Job>(resources.jobs, { namespace, name });
        return controllerOf(job)?.uid === cronJob.metadata.uid ? job : undefined;
      }
      if (!isNamespaceTerminating(error)) {
        this.recorder.event(cronJob, 'Warning', 'FailedCreate', `Error creating job: ${errorMessage(error)}`);
      }
      throw error;
    }
  }

  /** Resolves to the first error. Jobs that no longer exist are no error. */
  private async deleteJobs(key: string, cronJob: CronJobView, jobs: readonly ActiveJob[]): Promise<Error | undefined> {
    const results = await Promise.allSettled(
      jobs.map(async ({ namespace = '', name = '', uid = '' }) => {
        this.jobWrites.deleting(key, uid);
        const options = { propagationPolicy: 'Background', preconditions: { uid } } as const;
        try {
          await this.client.delete(resources.jobs, { namespace, name }, options);
          this.recorder.event(cronJob, 'Normal', 'SuccessfulDelete', `Deleted job ${name}`);
        } catch (error) {
          this.jobWrites.notDeleting(key, uid);
          if (hasReason(error, 'NotFound')) return;
          this.recorder.event(cronJob, 'Warning', 'FailedDelete', `Deleted job: ${errorMessage(error)}`);
          throw error;
        }
      }),
    );
    const failure = results.find((result) => result.status === 'rejected');
    return failure === undefined ? undefined : asError(failure.reason);
  }
}

function zoneOf({ spec }: CronJobView): TimeZone {
  return spec?.timeZone === undefined ? localZone : timeZone(spec.timeZone);
}

function referenceTo({ metadata }: JobView): ActiveJob {
  const { namespace = '', name = '', uid = '', resourceVersion = '' } = metadata ?? {};
  return { apiVersion: 'batch/v1', kind: 'Job', namespace, name, uid, resourceVersion };
}
