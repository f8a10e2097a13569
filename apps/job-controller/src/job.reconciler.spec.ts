import { resources } from '#api';
import { type FakeCluster, apiError, pod } from '#testing';
import { trackingFinalizer } from './job-pod';
import { job, labels, mine, podWrites, setUp } from './job.fixture';

describe('a Job', () => {
  it('creates pods from its template, and is complete when they have succeeded', async () => {
    const { cluster, settled, status, finish, conditions, untracked } = setUp(job({ completions: 2, parallelism: 2 }));
    await settled();
    expect(cluster.takeWrites()).toEqual([
      'create pods default/pi-00001',
      'create pods default/pi-00002',
      'update jobs.batch/status default/pi',
    ]);
    expect(cluster.get(resources.pods, 'default/pi-00001')?.metadata).toMatchObject({
      generateName: 'pi-',
      labels,
      finalizers: [trackingFinalizer],
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name: 'pi', uid: 'u-pi', controller: true }],
    });
    expect(status()).toEqual({
      startTime: '2026-01-01T00:00:00Z',
      active: 2,
      ready: 0,
      terminating: 0,
      uncountedTerminatedPods: { succeeded: [], failed: [] },
    });
    finish('pi-00001', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ active: 1, succeeded: 1 });
    expect(untracked()).toEqual(['pi-00001']);
    finish('pi-00002', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ succeeded: 2, ready: 0, completionTime: '2026-01-01T00:00:00Z' });
    expect(conditions()).toEqual(['SuccessCriteriaMet=True CompletionsReached', 'Complete=True CompletionsReached']);
    expect(cluster.events).toEqual([
      'Normal SuccessfulCreate Job/pi: Created pod: pi-00001',
      'Normal SuccessfulCreate Job/pi: Created pod: pi-00002',
      'Normal Completed Job/pi: Job completed',
    ]);
  });

  it('never runs more pods than it needs completions', async () => {
    const { settled, finish, pods } = setUp(job({ completions: 3, parallelism: 2 }));
    await settled();
    expect(pods()).toEqual(['pi-00001', 'pi-00002']);
    finish('pi-00001', 'Succeeded');
    finish('pi-00002', 'Succeeded');
    await settled();
    expect(pods()).toEqual(['pi-00001', 'pi-00002', 'pi-00003']);
  });

  it('without completions waits for the other pods after the first success', async () => {
    const { settled, finish, pods, conditions } = setUp(job({ parallelism: 2 }));
    await settled();
    finish('pi-00001', 'Succeeded');
    await settled();
    expect(pods()).toHaveLength(2);
    expect(conditions()).toBeUndefined();
    finish('pi-00002', 'Failed');
    await settled();
    expect(pods()).toHaveLength(2);
    expect(conditions()).toContain('Complete=True CompletionsReached');
  });

  it('follows changes of its parallelism', async () => {
    const { cluster, settled, edit, status } = setUp(
      job({ completions: 9, parallelism: 3 }),
      mine('a'),
      mine('b').notReady(),
      mine('c'),
    );
    await settled();
    cluster.takeWrites();
    edit((spec) => (spec.parallelism = 2));
    await settled();
    expect(podWrites(cluster.takeWrites())).toEqual(['patch pods default/b', 'delete pods default/b']);
    expect(status()).toMatchObject({ active: 2, ready: 2 });
    expect(status()?.failed).toBeUndefined();
  });

  it('does not repeat writes while its caches are out of date', async () => {
    const { cluster, settled, status, finish } = setUp(job({ completions: 2, parallelism: 1 }));
    cluster.hold();
    await settled();
    await cluster.clock.advance(1000);
    await settled();
    expect(podWrites(cluster.takeWrites())).toHaveLength(1);
    cluster.release();
    await settled();
    finish('pi-00001', 'Succeeded');
    await settled();
    expect(status()).toMatchObject({ succeeded: 1 });
    expect(podWrites(cluster.takeWrites())).toEqual(['create pods default/pi-00002', 'patch pods default/pi-00001']);
  });

  it('adopts matching orphans and releases pods that no longer match', async () => {
    const { cluster, settled } = setUp(
      job({ completions: 2, parallelism: 2 }),
      pod('orphan').labels(labels),
      mine('stray').labels({ 'batch.kubernetes.io/controller-uid': 'x' }),
    );
    await settled();
    expect(cluster.get(resources.pods, 'default/orphan')?.metadata).toMatchObject({
      finalizers: [trackingFinalizer],
      ownerReferences: [{ uid: 'u-pi' }],
    });
    const { finalizers = [], ownerReferences = [] } = cluster.get(resources.pods, 'default/stray')?.metadata ?? {};
    expect([...finalizers, ...ownerReferences]).toEqual([]);
  });

  it('leaves jobs of other controllers alone', async () => {
    const { cluster, settled } = setUp(job({ managedBy: 'example.com/queue' }));
    await settled();
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('counts its pods even if it cannot create others', async () => {
    const { cluster, settled, status, untracked } = setUp(job({ completions: 2 }), mine('a').phase('Succeeded'));
    cluster.failNext('create', resources.pods, apiError(403, 'Forbidden', 'exceeded quota: q'));
    await expect(settled()).rejects.toThrow('exceeded quota');
    expect(untracked()).toEqual(['a']);
    cluster.failNext('create', resources.pods, apiError(403, 'Forbidden', 'exceeded quota: q'));
    await expect(settled()).rejects.toThrow('exceeded quota');
    expect(status()).toMatchObject({ succeeded: 1 });
  });

  it('reports why it cannot create pods', async () => {
    const { cluster, settled } = setUp(job({ completions: 1 }));
    cluster.failNext('create', resources.pods, apiError(403, 'Forbidden', 'exceeded quota: q'));
    await expect(settled()).rejects.toThrow('exceeded quota');
    expect(cluster.events).toEqual(['Warning FailedCreate Job/pi: Error creating: exceeded quota: q']);
  });
});

describe('after an interruption', () => {
  const steps: [string, (cluster: FakeCluster) => void][] = [
    ['the result is written', (cluster) => cluster.failNext('update', resources.jobs, new Error('killed'))],
    ['the finalizer is removed', (cluster) => cluster.failNext('patch', resources.pods, new Error('killed'))],
  ];
  it.each(steps)('before %s, a job counts each pod once', async (_name, interrupt) => {
    const { cluster, settled, restart, finish, status, untracked } = setUp(job({ completions: 3, parallelism: 2 }));
    await settled();
    finish('pi-00001', 'Succeeded');
    finish('pi-00002', 'Failed');
    interrupt(cluster);
    await expect(settled()).rejects.toThrow('killed');
    restart();
    await settled();
    expect(status()).toMatchObject({ succeeded: 1, failed: 1, uncountedTerminatedPods: { succeeded: [], failed: [] } });
    expect(untracked()).toEqual(['pi-00001', 'pi-00002']);
  });

  it('between the removal of its finalizer and its deletion, a surplus pod is deleted', async () => {
    const { settled, pods } = setUp(
      job({ completions: 2, parallelism: 2 }),
      mine('a').finalizers(),
      mine('b').notReady(),
    );
    await settled();
    expect(pods()).toEqual(['b', 'pi-00001']);
  });

  it('before the counters are written, a job counts pods that have been removed since', async () => {
    const { settled, status } = setUp(
      job({ completions: 9 }).with((object) => {
        object.status = { succeeded: 2, uncountedTerminatedPods: { succeeded: ['gone', 'a'], failed: ['lost'] } };
      }),
      mine('a').phase('Succeeded'),
    );
    await settled();
    expect(status()).toMatchObject({ succeeded: 4, failed: 1 });
  });
});

describe('a failing Job', () => {
  it('waits longer after each failure, and fails at its backoff limit', async () => {
    const { cluster, settled, finish, pods, status, conditions, stop } = setUp(
      job({ completions: 1, backoffLimit: 2 }),
    );
    await settled();
    for (const [index, seconds] of [10, 20].entries()) {
      finish(`pi-0000${index + 1}`, 'Failed');
      await settled();
      await cluster.clock.advance(seconds * 1000 - 1);
      await settled();
      expect(pods()).toHaveLength(index + 1);
      await cluster.clock.advance(1);
      await settled();
      expect(pods()).toHaveLength(index + 2);
    }
    finish('pi-00003', 'Failed');
    await settled();
    expect(conditions()).toEqual(['FailureTarget=True BackoffLimitExceeded', 'Failed=True BackoffLimitExceeded']);
    expect(status()).toMatchObject({ failed: 3 });
    expect(cluster.events.at(-1)).toBe(
      'Warning BackoffLimitExceeded Job/pi: Job has reached the specified backoff limit',
    );
    stop();
    expect(cluster.clock.pending).toBe(0);
  });

  it('waits after a restart of the controller too', async () => {
    const { cluster, settled, finish, pods, restart } = setUp(job({ completions: 1 }));
    await settled();
    finish('pi-00001', 'Failed');
    await settled();
    restart();
    await settled();
    expect(pods()).toHaveLength(1);
    await cluster.clock.advance(10_000);
    await settled();
    expect(pods()).toHaveLength(2);
  });

  it('counts restarts of containers with the policy OnFailure', async () => {
    const template = { metadata: { labels }, spec: { restartPolicy: 'OnFailure', containers: [] } };
    const { settled, conditions } = setUp(job({ backoffLimit: 2, template }), mine('a').restarts(2));
    await settled();
    expect(conditions()).toContain('Failed=True BackoffLimitExceeded');
  });

  it('ends its pods at the deadline, and fails when they are gone', async () => {
    const { cluster, settled, conditions, status } = setUp(job({ completions: 1, activeDeadlineSeconds: 5 }));
    cluster.hasGracefulPods = true;
    await settled();
    await cluster.clock.advance(5000);
    await settled();
    expect(conditions()).toEqual(['FailureTarget=True DeadlineExceeded']);
    expect(status()).toMatchObject({ terminating: 1, failed: 1 });
    cluster.finish();
    await settled();
    expect(conditions()).toEqual(['FailureTarget=True DeadlineExceeded', 'Failed=True DeadlineExceeded']);
    expect(status()).toMatchObject({ terminating: 0, failed: 1 });
  });

  it('follows its pod failure policy', async () => {
    const podFailurePolicy = {
      rules: [
        { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
        { action: 'FailJob', onExitCodes: { operator: 'In', values: [42] } },
      ],
    };
    const { cluster, settled, finish, status } = setUp(
      job({ completions: 2, parallelism: 2, podFailurePolicy, backoffLimit: 0 }),
      mine('evicted').phase('Failed').condition('DisruptionTarget', 'True'),
    );
    await settled();
    expect(status()?.conditions).toBeUndefined();
    expect(status()?.failed).toBeUndefined();
    await cluster.clock.advance(10_000);
    await settled();
    finish('pi-00001', 'Failed', 42);
    await settled();
    expect(status()?.conditions).toContainEqual(
      expect.objectContaining({
        type: 'Failed',
        reason: 'PodFailurePolicy',
        message: 'Container main for pod default/pi-00001 failed with exit code 42 matching FailJob rule at index 1',
      }),
    );
  });

  it.each([
    ['TerminatingOrFailed', 2],
    ['Failed', 1],
  ])('with the replacement policy %s replaces a terminating pod accordingly', async (podReplacementPolicy, count) => {
    const { cluster, settled, pods } = setUp(job({ completions: 1, podReplacementPolicy }), mine('a').terminating());
    await settled();
    await cluster.clock.advance(10_000);
    await settled();
    expect(pods().filter((name) => name !== 'a').length + 1).toBe(count);
  });
});

describe('a suspended Job', () => {
  it('deletes its pods without counting them, and starts again', async () => {
    const { cluster, settled, edit, status, conditions, pods } = setUp(job({ completions: 1 }));
    await settled();
    edit((spec) => (spec.suspend = true));
    await settled();
    expect(pods()).toEqual([]);
    expect(conditions()).toEqual(['Suspended=True JobSuspended']);
    expect(status()?.startTime).toBeUndefined();
    await cluster.clock.advance(60_000);
    edit((spec) => (spec.suspend = false));
    await settled();
    expect(pods()).toHaveLength(1);
    expect(conditions()).toEqual(['Suspended=False JobResumed']);
    expect(status()).toMatchObject({ active: 1, startTime: '2026-01-01T00:01:00Z' });
    expect(status()?.failed).toBeUndefined();
    expect(cluster.events.filter((event) => !event.includes('pod'))).toEqual([
      'Normal Suspended Job/pi: Job suspended',
      'Normal Resumed Job/pi: Job resumed',
    ]);
  });
});
