import { type Job, type JobSpec, type Pod, resources } from '#api';
import { FakeCluster, ObjectBuilder, type PodBuilder, pod, startReconciler } from '#testing';
import { JobReconciler } from './job.reconciler';
import { indexKey, trackingFinalizer } from './job-pod';

export const labels = { 'batch.kubernetes.io/controller-uid': 'u-pi' };

/** A job with the API server's defaults. */
export function job(spec: Partial<JobSpec> = {}): ObjectBuilder<Job> {
  return new ObjectBuilder<Job>({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'pi', namespace: 'default', uid: 'u-pi', generation: 1 },
    spec: {
      parallelism: 1,
      backoffLimit: 6,
      completionMode: 'NonIndexed',
      suspend: false,
      podReplacementPolicy: spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed',
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'image' }] },
      },
      ...spec,
    },
    status: {},
  });
}

export const indexed = (completions: number, spec: Partial<JobSpec> = {}): ObjectBuilder<Job> =>
  job({ completionMode: 'Indexed', completions, parallelism: completions, ...spec });

/** A running pod of the job that has not been counted. */
export function mine(name: string, index?: number): PodBuilder {
  const annotations: Record<string, string> = index === undefined ? {} : { [indexKey]: String(index) };
  return pod(name)
    .uid(name)
    .labels(labels)
    .annotations(annotations)
    .ownedBy(job())
    .finalizers(trackingFinalizer)
    .on('n1')
    .ready();
}

export function setUp(...objects: Parameters<FakeCluster['add']>) {
  const cluster = new FakeCluster().add(...objects);
  let { metrics } = cluster.dependencies();
  const start = () => {
    const dependencies = cluster.dependencies();
    ({ metrics } = dependencies);
    return startReconciler(cluster, JobReconciler, dependencies);
  };
  let run = start();
  const status = () => cluster.get(resources.jobs, 'default/pi')?.status;
  return {
    cluster,
    status,
    settled: () => run.settled(),
    /** A new process, which knows nothing of earlier writes. */
    restart: () => {
      run.stop();
      run = start();
    },
    stop: () => run.stop(),
    /** Samples of counters, without the common prefix. */
    counters: async () =>
      (await metrics.metrics())
        .split('\n')
        .filter((line) => /^job_controller_.*_total/.test(line) && !line.includes('syncs_total'))
        .map((line) => line.replace('job_controller_', '')),
    conditions: () => status()?.conditions?.map(({ type, status: is, reason }) => `${type}=${is} ${reason}`),
    pods: () => cluster.list(resources.pods).map(({ metadata }) => metadata?.name),
    untracked: () =>
      cluster
        .list(resources.pods)
        .filter(({ metadata }) => metadata?.finalizers === undefined || metadata.finalizers.length === 0)
        .map(({ metadata }) => metadata?.name),
    edit: (change: (spec: JobSpec) => void) =>
      cluster.edit(resources.jobs, 'default/pi', (object: Job) => change(object.spec!)),
    finish: (name: string, phase: 'Succeeded' | 'Failed', exitCode = phase === 'Failed' ? 1 : 0) =>
      cluster.edit(resources.pods, `default/${name}`, (object: Pod) => {
        const finishedAt = new Date(cluster.clock.now()).toISOString();
        const state = { terminated: { exitCode, finishedAt } };
        object.status = {
          phase,
          containerStatuses: [{ name: 'main', image: '', imageID: '', ready: false, restartCount: 0, state }],
        };
      }),
  };
}

export const podWrites = (writes: string[]) => writes.filter((write) => / pods /.test(write));
