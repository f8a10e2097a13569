import { type CronJob, type CronJobSpec, type Job, resources } from '#api';
import { formatTime } from '#machinery';
import { FakeCluster, ObjectBuilder, apiError, startReconciler } from '#testing';
import { CronJobReconciler } from './cronjob.reconciler';

/** Runs at each full minute. */
function cronJob(spec: Partial<CronJobSpec> = {}): ObjectBuilder<CronJob> {
  return new ObjectBuilder<CronJob>({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'tick', namespace: 'default', uid: 'u-tick', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: {
      schedule: '* * * * *',
      concurrencyPolicy: 'Allow',
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 1,
      jobTemplate: { metadata: { labels: { app: 'tick' } }, spec: { template: {} } },
      ...spec,
    },
    status: {},
  });
}

function setUp(given: ObjectBuilder<CronJob>) {
  const cluster = new FakeCluster().add(given);
  const start = () => startReconciler(cluster, CronJobReconciler);
  let run = start();
  const minute = (number: number) => `tick-${Date.parse('2026-01-01T00:00:00Z') / 60_000 + number}`;
  return {
    cluster,
    /** The name of the job that is due after this many minutes. */
    minute,
    settled: () => run.settled(),
    async advance(seconds: number) {
      await cluster.clock.advance(seconds * 1000);
      await run.settled();
    },
    restart: () => {
      run.stop();
      run = start();
    },
    stop: () => run.stop(),
    status: () => cluster.get(resources.cronJobs, 'default/tick')?.status,
    active: () => cluster.get(resources.cronJobs, 'default/tick')?.status?.active?.map(({ name }) => name) ?? [],
    jobs: () => cluster.list(resources.jobs).map(({ metadata }) => metadata?.name),
    edit: (change: (spec: CronJobSpec) => void) =>
      cluster.edit(resources.cronJobs, 'default/tick', (object: CronJob) => change(object.spec)),
    finish: (name: string, type: 'Complete' | 'Failed' = 'Complete') =>
      cluster.edit(resources.jobs, `default/${name}`, (job: Job) => {
        const time = formatTime(cluster.clock.now());
        job.status = { startTime: time, conditions: [{ type, status: 'True', lastTransitionTime: time }] };
        if (type === 'Complete') job.status.completionTime = time;
      }),
  };
}

describe('a CronJob', () => {
  it('creates a job at each time of its schedule', async () => {
    const { cluster, settled, advance, minute, status, active, finish, jobs, stop } = setUp(cronJob());
    await settled();
    await advance(59);
    expect(jobs()).toEqual([]);
    await advance(2);
    expect(jobs()).toEqual([minute(1)]);
    expect(cluster.get(resources.jobs, `default/${minute(1)}`)?.metadata).toMatchObject({
      labels: { app: 'tick' },
      annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-01-01T00:01:00Z' },
      ownerReferences: [{ kind: 'CronJob', name: 'tick', uid: 'u-tick', controller: true }],
    });
    expect(status()).toMatchObject({ lastScheduleTime: '2026-01-01T00:01:00Z', active: [{ kind: 'Job' }] });
    finish(minute(1));
    await settled();
    expect(active()).toEqual([]);
    expect(status()).toMatchObject({ lastSuccessfulTime: '2026-01-01T00:01:01Z' });
    await advance(60);
    expect(jobs()).toEqual([minute(1), minute(2)]);
    expect(cluster.events).toEqual([
      `Normal SuccessfulCreate CronJob/tick: Created job ${minute(1)}`,
      `Normal SawCompletedJob CronJob/tick: Saw completed job: ${minute(1)}, condition: Complete`,
      `Normal SuccessfulCreate CronJob/tick: Created job ${minute(2)}`,
    ]);
    stop();
    expect(cluster.clock.pending).toBe(0);
  });

  it('writes the scheduled time in its time zone', async () => {
    const { cluster, settled, advance, minute } = setUp(cronJob({ timeZone: 'America/New_York' }));
    await settled();
    await advance(61);
    expect(cluster.get(resources.jobs, `default/${minute(1)}`)?.metadata?.annotations).toEqual({
      'batch.kubernetes.io/cronjob-scheduled-timestamp': '2025-12-31T19:01:00-05:00',
    });
  });

  it.each([
    ['Allow', [1, 2], [1, 2]],
    ['Forbid', [1], [1]],
    ['Replace', [2], [2]],
  ])('with the policy %s treats a running job accordingly', async (concurrencyPolicy, left, running) => {
    const { settled, advance, minute, active, jobs } = setUp(cronJob({ concurrencyPolicy }));
    await settled();
    await advance(61);
    await advance(60);
    expect(jobs()).toEqual(left.map(minute));
    expect(active()).toEqual(running.map(minute));
  });

  it('with the policy Forbid starts the run that was held up as soon as the job has ended', async () => {
    const { cluster, settled, advance, minute, finish, jobs } = setUp(cronJob({ concurrencyPolicy: 'Forbid' }));
    await settled();
    await advance(61);
    await advance(70);
    expect(cluster.events.at(-1)).toContain('Normal JobAlreadyActive');
    finish(minute(1));
    await settled();
    expect(jobs()).toEqual([minute(1), minute(2)]);
  });

  it.each([
    ['skip', undefined, [1, 3]],
    ['queue', 5, [1, 2]],
  ])('treats a run that was held up as the annotation %s says', async (overlap, startingDeadlineSeconds, expected) => {
    const { cluster, settled, advance, minute, finish, jobs } = setUp(
      cronJob({ concurrencyPolicy: 'Forbid', startingDeadlineSeconds }),
    );
    cluster.edit(resources.cronJobs, 'default/tick', ({ metadata }) => {
      metadata!.annotations = { 'nestor.dev/overlap': overlap };
    });
    await settled();
    await advance(61);
    await advance(70);
    finish(minute(1));
    await settled();
    await advance(50);
    expect(jobs()).toEqual(expected.map(minute));
  });

  it('keeps as many finished jobs as its limits say', async () => {
    const { settled, advance, minute, finish, jobs } = setUp(cronJob({ successfulJobsHistoryLimit: 1 }));
    await settled();
    for (const number of [1, 2, 3, 4]) {
      await advance(number === 1 ? 61 : 60);
      finish(minute(number), number % 2 === 0 ? 'Complete' : 'Failed');
      await settled();
    }
    expect(jobs()).toEqual([minute(3), minute(4)]);
  });

  it('starts a run even if it cannot delete an old job', async () => {
    const { cluster, settled, advance, minute, finish, jobs } = setUp(cronJob({ successfulJobsHistoryLimit: 0 }));
    await settled();
    await advance(61);
    cluster.failNext('delete', resources.jobs, apiError(500, 'InternalError', 'etcd is down'));
    finish(minute(1));
    await expect(advance(60)).rejects.toThrow('etcd is down');
    expect(jobs()).toEqual([minute(1), minute(2)]);
  });

  it('forgets the job that it has replaced even if the next one cannot start', async () => {
    const { cluster, settled, advance, active } = setUp(cronJob({ concurrencyPolicy: 'Replace' }));
    await settled();
    await advance(61);
    cluster.failNext('create', resources.jobs, apiError(403, 'Forbidden', 'exceeded quota: q'));
    await expect(advance(60)).rejects.toThrow('exceeded quota');
    expect(active()).toEqual([]);
  });

  it('creates no jobs while it is suspended', async () => {
    const { settled, advance, edit, minute, jobs } = setUp(cronJob({ suspend: true }));
    await settled();
    await advance(300);
    expect(jobs()).toEqual([]);
    edit((spec) => (spec.suspend = false));
    await settled();
    expect(jobs()).toEqual([minute(5)]);
  });

  it('follows a new schedule from its next time on', async () => {
    const { settled, advance, edit, minute, jobs } = setUp(cronJob({ schedule: '50 * * * *' }));
    await settled();
    await advance(600);
    edit((spec) => (spec.schedule = '5,20 * * * *'));
    await settled();
    expect(jobs()).toEqual([]);
    await advance(601);
    expect(jobs()).toEqual([minute(20)]);
  });
});

it('measures how late it creates jobs', async () => {
  const cluster = new FakeCluster().add(cronJob());
  const dependencies = cluster.dependencies();
  await cluster.clock.advance(63_000);
  await startReconciler(cluster, CronJobReconciler, dependencies).settled();
  const metrics = await dependencies.metrics.metrics();
  expect(metrics).toContain('cronjob_controller_job_creation_skew_duration_seconds_bucket{le="2"} 0');
  expect(metrics).toContain('cronjob_controller_job_creation_skew_duration_seconds_bucket{le="4"} 1');
});

describe('after an interruption', () => {
  it('a CronJob starts only the latest run that it missed', async () => {
    const { cluster, settled, minute, jobs } = setUp(cronJob());
    await cluster.clock.advance(30 * 60_000);
    await settled();
    expect(jobs()).toEqual([minute(30)]);
    expect(cluster.events.join()).not.toContain('TooManyMissedTimes');
  });

  it('a CronJob reports more than a hundred missed runs', async () => {
    const { cluster, settled, minute, jobs } = setUp(cronJob());
    await cluster.clock.advance(300 * 60_000);
    await settled();
    expect(jobs()).toEqual([minute(300)]);
    expect(cluster.events[0]).toBe(
      'Warning TooManyMissedTimes CronJob/tick: too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew',
    );
  });

  it('a CronJob does not start a run after its deadline', async () => {
    const { cluster, settled, jobs } = setUp(cronJob({ schedule: '*/30 * * * *', startingDeadlineSeconds: 60 }));
    await cluster.clock.advance(40 * 60_000);
    await settled();
    expect(jobs()).toEqual([]);
  });

  it('between creation and status, a CronJob does not start the run again', async () => {
    const { cluster, settled, advance, restart, minute, jobs, active, status } = setUp(cronJob());
    await settled();
    cluster.failNext('update', resources.cronJobs, new Error('killed'));
    await expect(advance(61)).rejects.toThrow('killed');
    restart();
    await settled();
    expect(jobs()).toEqual([minute(1)]);
    expect(active()).toEqual([minute(1)]);
    expect(status()?.lastScheduleTime).toBe('2026-01-01T00:01:00Z');
  });
});

it.each([
  [
    'UnparseableSchedule',
    { schedule: 'soon' },
    'unparseable schedule: "soon" : expected exactly 5 fields, found 1: [soon]',
  ],
  ['InvalidSchedule', { schedule: '0 0 31 2 *' }, 'time difference between two schedules is less than 1 second'],
  ['UnknownTimeZone', { timeZone: 'Mars/Base' }, 'invalid timeZone: "Mars/Base": unknown time zone Mars/Base'],
])('reports %s', async (reason, spec, message) => {
  const { cluster, settled } = setUp(cronJob(spec));
  await settled();
  expect(cluster.events).toEqual([expect.stringContaining(`Warning ${reason} CronJob/tick: `)]);
  expect(cluster.events[0]).toContain(message);
});
