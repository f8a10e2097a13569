import { type Job, resources } from '#api';
import { FakeCluster, ObjectBuilder, pod, startReconciler } from '#testing';
import { FinishedJobReconciler } from './finished-job.reconciler';
import { trackingFinalizer } from './job-pod';
import { OrphanPodReconciler } from './orphan-pod.reconciler';

function job(condition?: string, ttlSecondsAfterFinished?: number): ObjectBuilder<Job> {
  const lastTransitionTime = '2026-01-01T00:00:00Z';
  return new ObjectBuilder<Job>({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'pi', namespace: 'default', uid: 'u-pi' },
    spec: { template: {}, ...(ttlSecondsAfterFinished === undefined ? {} : { ttlSecondsAfterFinished }) },
    status: condition === undefined ? {} : { conditions: [{ type: condition, status: 'True', lastTransitionTime }] },
  });
}

const tracked = (name: string) => pod(name).finalizers(trackingFinalizer);

describe('pods that no job counts', () => {
  const start = (...objects: Parameters<FakeCluster['add']>) => {
    const cluster = new FakeCluster().add(...objects);
    return { cluster, run: startReconciler(cluster, OrphanPodReconciler) };
  };

  it('lose their finalizer', async () => {
    const { cluster, run } = start(
      job('Complete'),
      tracked('of-finished').ownedBy(job()),
      tracked('of-deleted').ownedBy(job().uid('old')),
      tracked('orphan'),
    );
    await run.settled();
    expect(cluster.takeWrites().sort()).toEqual([
      'patch pods default/of-deleted',
      'patch pods default/of-finished',
      'patch pods default/orphan',
    ]);
  });

  it('lose it when their job is deleted, not before', async () => {
    const { cluster, run } = start(job(), tracked('a').ownedBy(job()));
    await run.settled();
    expect(cluster.takeWrites()).toEqual([]);
    cluster.remove(resources.jobs, 'default/pi');
    await run.settled();
    expect(cluster.takeWrites()).toEqual(['patch pods default/a']);
  });
});

describe('finished jobs', () => {
  const start = (given: ObjectBuilder<Job>) => {
    const cluster = new FakeCluster().add(given);
    const config = { clientAs: () => cluster.client };
    const dependencies = cluster.dependencies();
    const run = startReconciler(cluster, FinishedJobReconciler, { ...dependencies, config });
    return { cluster, run, metrics: dependencies.metrics };
  };

  it.each(['Complete', 'Failed'])('are deleted ttlSecondsAfterFinished after they are %s', async (condition) => {
    const { cluster, run, metrics } = start(job(condition, 30));
    await run.settled();
    await cluster.clock.advance(29_999);
    await run.settled();
    expect(cluster.takeWrites()).toEqual([]);
    await cluster.clock.advance(1);
    await run.settled();
    expect(cluster.takeWrites()).toEqual(['delete jobs.batch default/pi']);
    const name = 'ttl_after_finished_controller_job_deletion_duration_seconds_bucket';
    expect(await metrics.metrics()).toContain(`${name}{le="0.1"} 1`);
  });

  it.each([
    ['running', job(undefined, 0)],
    ['without a time to live', job('Complete')],
  ])('are kept while %s', async (_name, given) => {
    const { cluster, run } = start(given);
    await run.settled();
    await cluster.clock.advance(1e9);
    await run.settled();
    expect(cluster.takeWrites()).toEqual([]);
  });
});
