import { type Job, resources } from '#api';
import { apiError } from '#testing';
import { indexKey } from './job-pod';
import { indexed, job, labels, mine, setUp } from './job.fixture';

describe('an indexed Job', () => {
  it('gives each pod an index', async () => {
    const { cluster, settled, finish, status } = setUp(indexed(3));
    await settled();
    const [, second] = cluster.list(resources.pods);
    expect(second).toMatchObject({
      metadata: { generateName: 'pi-1-', annotations: { [indexKey]: '1' }, labels: { ...labels, [indexKey]: '1' } },
      spec: {
        hostname: 'pi-1',
        containers: [
          {
            env: [
              {
                name: 'JOB_COMPLETION_INDEX',
                valueFrom: { fieldRef: { fieldPath: `metadata.labels['${indexKey}']` } },
              },
            ],
          },
        ],
      },
    });
    finish('pi-0-00001', 'Succeeded');
    finish('pi-2-00003', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ active: 1, succeeded: 2, completedIndexes: '0,2' });
    finish('pi-1-00002', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ succeeded: 3, completedIndexes: '0-2', completionTime: expect.any(String) });
  });

  it('removes pods with a repeated, invalid or missing index', async () => {
    const { cluster, settled } = setUp(indexed(2), mine('a', 0), mine('b', 0).notReady(), mine('c', 7), mine('d'));
    await settled();
    expect(
      cluster
        .takeWrites()
        .filter((write) => write.startsWith('delete'))
        .sort(),
    ).toEqual(['delete pods default/b', 'delete pods default/c', 'delete pods default/d']);
    expect(cluster.list(resources.pods).map(({ metadata }) => metadata?.annotations?.[indexKey])).toEqual(['0', '1']);
  });

  it('counts a pod that succeeds after it was deleted only as failed', async () => {
    const { settled, status } = setUp(
      indexed(2, { backoffLimitPerIndex: 0 }).with((object) => {
        object.status = { failedIndexes: '0', uncountedTerminatedPods: { failed: ['a'] } };
      }),
      mine('a', 0).phase('Succeeded'),
      mine('b', 1),
    );
    await settled();
    expect(status()).toMatchObject({ failed: 1, failedIndexes: '0' });
    expect(status()?.succeeded).toBeUndefined();
    expect(status()?.completedIndexes).toBeUndefined();
  });

  it('forgets results of indexes that it loses by scaling down', async () => {
    const { settled, edit, finish, status } = setUp(indexed(3));
    await settled();
    finish('pi-2-00003', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ succeeded: 1 });
    edit((spec) => Object.assign(spec, { completions: 2, parallelism: 2 }));
    await settled();
    expect(status()).toMatchObject({ active: 2 });
    expect(status()?.completedIndexes).toBeUndefined();
  });

  it('with a backoff limit per index runs the other indexes to the end', async () => {
    const { cluster, settled, finish, status, conditions, untracked } = setUp(
      indexed(2, { backoffLimitPerIndex: 1, backoffLimit: 2 ** 31 - 1 }),
    );
    await settled();
    finish('pi-0-00001', 'Failed');
    await settled();
    // The failed pod keeps its finalizer until a replacement pod carries the failure count of its index.
    expect(untracked()).toEqual([]);
    await cluster.clock.advance(10_000);
    await settled();
    const replacement = cluster.get(resources.pods, 'default/pi-0-00003');
    expect(replacement?.metadata?.annotations).toMatchObject({ 'batch.kubernetes.io/job-index-failure-count': '1' });
    expect(untracked()).toEqual(['pi-0-00001']);
    finish('pi-0-00003', 'Failed');
    await settled();
    expect(status()).toMatchObject({ active: 1, failed: 2, failedIndexes: '0' });
    finish('pi-1-00002', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ completedIndexes: '1', failedIndexes: '0' });
    expect(conditions()).toEqual(['FailureTarget=True FailedIndexes', 'Failed=True FailedIndexes']);
  });

  it('fails when too many indexes have failed', async () => {
    const { settled, finish, conditions, pods } = setUp(indexed(4, { backoffLimitPerIndex: 0, maxFailedIndexes: 1 }));
    await settled();
    finish('pi-0-00001', 'Failed');
    await settled();
    expect(conditions()).toBeUndefined();
    finish('pi-1-00002', 'Failed');
    await settled();
    expect(conditions()).toContain('Failed=True MaxFailedIndexesExceeded');
    expect(pods()).toEqual(['pi-0-00001', 'pi-1-00002']);
  });

  it.each([
    ['an index', { succeededIndexes: '1' }, 'pi-1-00002'],
    ['a number of successes', { succeededCount: 1 }, 'pi-2-00003'],
  ])('succeeds when its success policy asks for %s', async (_name, rule, name) => {
    const successPolicy = { rules: [{ succeededIndexes: '0', succeededCount: 5 }, rule] };
    const { settled, finish, status, conditions } = setUp(indexed(3, { successPolicy }));
    await settled();
    finish(name, 'Succeeded');
    await settled();
    expect(conditions()).toEqual(['SuccessCriteriaMet=True SuccessPolicy', 'Complete=True SuccessPolicy']);
    expect(status()?.conditions?.[0]?.message).toBe('Matched rules at index 1');
    expect(status()).toMatchObject({ succeeded: 1 });
    expect(status()?.failed).toBeUndefined();
  });
});

it('counts what it does, with the names of upstream', async () => {
  const podFailurePolicy = { rules: [{ action: 'FailIndex', onExitCodes: { operator: 'In', values: [42] } }] };
  const { settled, finish, counters, cluster } = setUp(
    indexed(3, { backoffLimitPerIndex: 1, podFailurePolicy }),
    job({ managedBy: 'example.com/queue' }).with(({ metadata }) =>
      Object.assign(metadata!, { name: 'other', uid: 'x' }),
    ),
  );
  cluster.failNext('create', resources.pods, apiError(403, 'Forbidden', 'exceeded quota: q'));
  await expect(settled()).rejects.toThrow('exceeded quota');
  cluster.edit(resources.jobs, 'default/pi', ({ metadata }: Job) => (metadata!.labels = { again: 'yes' }));
  await settled();
  finish('pi-0-00001', 'Succeeded');
  finish('pi-1-00002', 'Failed', 42);
  finish('pi-2-00003', 'Succeeded');
  await settled();
  expect((await counters()).sort()).toEqual([
    'job_finished_indexes_total{status="failed",backoffLimit="perIndex"} 1',
    'job_finished_indexes_total{status="succeeded",backoffLimit="perIndex"} 2',
    'job_pods_creation_total{reason="new",status="failed"} 1',
    'job_pods_creation_total{reason="new",status="succeeded"} 3',
    'job_pods_finished_total{completion_mode="Indexed",result="failed"} 1',
    'job_pods_finished_total{completion_mode="Indexed",result="succeeded"} 2',
    'jobs_by_external_controller_total{controller_name="example.com/queue"} 1',
    'jobs_finished_total{completion_mode="Indexed",result="failed",reason="FailedIndexes"} 1',
    'pod_failures_handled_by_failure_policy_total{action="FailIndex"} 1',
    'terminated_pods_tracking_finalizer_total{event="add"} 3',
    'terminated_pods_tracking_finalizer_total{event="delete"} 3',
  ]);
});
