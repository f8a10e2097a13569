import { type CronJob, type Job, resources } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { byStatus, created, flag, namespaced, owners, resourceVersion, unixTime } from '../common';
import { type Family, type Sample, gauge, kindMetrics, labelledGauge } from '../family';

const failureReasons = ['BackoffLimitExceeded', 'DeadlineExceeded', 'Evicted'];

export const jobs = kindMetrics<Job>({
  resource: resources.jobs,
  identity: namespaced('job_name'),
  families: [
    gauge('kube_job_info', '[STABLE] Information about job.', () => 1),
    created('kube_job_created'),
    gauge(
      'kube_job_spec_parallelism',
      '[STABLE] The maximum desired number of pods the job should run at any given time.',
      ({ spec }) => spec?.parallelism,
    ),
    gauge(
      'kube_job_spec_completions',
      '[STABLE] The desired number of successfully finished pods the job should be run with.',
      ({ spec }) => spec?.completions,
    ),
    gauge(
      'kube_job_spec_active_deadline_seconds',
      '[STABLE] The duration in seconds relative to the startTime that the job may be active before the system tries to terminate it.',
      ({ spec }) => spec?.activeDeadlineSeconds,
    ),
    gauge(
      'kube_job_status_succeeded',
      '[STABLE] The number of pods which reached Phase Succeeded.',
      ({ status }) => status?.succeeded ?? 0,
    ),
    {
      name: 'kube_job_status_failed',
      type: 'gauge',
      help: '[STABLE] The number of pods which reached Phase Failed and the reason for failure.',
      labels: ['reason'],
      samples: failures,
    },
    gauge(
      'kube_job_status_active',
      '[STABLE] The number of actively running pods.',
      ({ status }) => status?.active ?? 0,
    ),
    gauge(
      'kube_job_status_ready',
      'The number of ready pods that belong to this Job.',
      ({ status }) => status?.ready ?? 0,
    ),
    condition('kube_job_complete', '[STABLE] The job has completed its execution.', 'Complete'),
    condition('kube_job_failed', '[STABLE] The job has failed its execution.', 'Failed'),
    gauge(
      'kube_job_status_start_time',
      '[STABLE] StartTime represents time when the job was acknowledged by the Job Manager.',
      ({ status }) => unixTime(status?.startTime),
    ),
    gauge(
      'kube_job_status_completion_time',
      '[STABLE] CompletionTime represents time when the job was completed.',
      ({ status }) => unixTime(status?.completionTime),
    ),
    gauge('kube_job_status_suspended', 'The number of pods which reached Phase Suspended.', ({ status }) => {
      const suspended = findCondition(status, 'Suspended');
      return suspended === undefined ? undefined : flag(suspended.status === 'True');
    }),
    owners('kube_job_owner', "[STABLE] Information about the Job's owner."),
  ],
});

/** Without failures or a known reason: the number of failed pods. Otherwise 1 for the reason, and 0 for the others. */
function failures({ status }: DeepReadonly<Job>): Sample[] {
  const { failed = 0, conditions = [] } = status ?? {};
  if (failed === 0) return [[0]];
  const reason = conditions.find(({ type }) => type === 'Failed')?.reason;
  const samples = reason === undefined ? [] : failureReasons.map((each): Sample => [flag(each === reason), each]);
  return reason !== undefined && failureReasons.includes(reason) ? samples : [...samples, [failed, '']];
}

function condition(name: string, help: string, type: string): Family<Job> {
  return labelledGauge(name, help, ['condition'], ({ status }) =>
    (status?.conditions ?? []).filter((each) => each.type === type).flatMap((each) => byStatus(each.status)),
  );
}

export const cronJobs = kindMetrics<CronJob>({
  resource: resources.cronJobs,
  identity: namespaced('cronjob'),
  families: [
    labelledGauge(
      'kube_cronjob_info',
      '[STABLE] Info about cronjob.',
      ['schedule', 'concurrency_policy', 'timezone'],
      ({ spec }) => [[1, spec?.schedule ?? '', spec?.concurrencyPolicy ?? '', spec?.timeZone ?? 'local']],
    ),
    created('kube_cronjob_created'),
    gauge(
      'kube_cronjob_status_active',
      '[STABLE] Active holds pointers to currently running jobs.',
      ({ status }) => status?.active?.length ?? 0,
    ),
    gauge(
      'kube_cronjob_status_last_schedule_time',
      '[STABLE] LastScheduleTime keeps information of when was the last time the job was successfully scheduled.',
      ({ status }) => unixTime(status?.lastScheduleTime),
    ),
    gauge(
      'kube_cronjob_status_last_successful_time',
      '[STABLE] LastSuccessfulTime keeps information of when was the last time the job was completed successfully.',
      ({ status }) => unixTime(status?.lastSuccessfulTime),
    ),
    gauge(
      'kube_cronjob_spec_suspend',
      '[STABLE] Suspend flag tells the controller to suspend subsequent executions.',
      ({ spec }) => flag(spec?.suspend),
    ),
    gauge(
      'kube_cronjob_spec_starting_deadline_seconds',
      '[STABLE] Deadline in seconds for starting the job if it misses scheduled time for any reason.',
      ({ spec }) => spec?.startingDeadlineSeconds,
    ),
    resourceVersion(
      'kube_cronjob_metadata_resource_version',
      '[STABLE] Resource version representing a specific version of the cronjob.',
    ),
    gauge(
      'kube_cronjob_spec_successful_job_history_limit',
      'Successful job history limit tells the controller how many completed jobs should be preserved.',
      ({ spec }) => spec?.successfulJobsHistoryLimit,
    ),
    gauge(
      'kube_cronjob_spec_failed_job_history_limit',
      'Failed job history limit tells the controller how many failed jobs should be preserved.',
      ({ spec }) => spec?.failedJobsHistoryLimit,
    ),
  ],
});
