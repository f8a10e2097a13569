import { type Job, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControlledIndex,
  type Lister,
  InjectClient,
  InjectControlled,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import { type Stored, controllerOf, keyOf } from '#machinery';
import { removeTrackingFinalizer } from './finalizer';
import { type PodView, isTracked } from './job-pod';
import { isManagedElsewhere } from './managed-by';
import { isFinished } from './outcome';

/** Removes the tracking finalizer from pods that no job will count any more, so that they can be deleted. */
@Reconciler({ for: resources.pods, hasOwnWatch: true, name: 'job_orphan_pod', workers: 4 })
export class OrphanPodReconciler implements Reconciler<Pod> {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectControlled(resources.pods) private readonly pods: ControlledIndex<Pod>,
    @InjectLister(resources.jobs) private readonly jobs: Lister<Job>,
    @InjectWatches() watches: Watches,
  ) {
    const addPods = (job: Stored<Job>): void => {
      for (const pod of this.pods.controlledBy(job).filter(isTracked)) watches.queue.add(keyOf(pod));
    };
    watches.handler(resources.jobs, {
      onUpdate: (job, old) => {
        if (isFinished(job.status) && !isFinished(old.status)) addPods(job);
      },
      onDelete: addPods,
    });
    watches.mapped(resources.pods, (pod) => (this.isOrphan(pod) ? [keyOf(pod)] : []));
  }

  async reconcile(pod: Stored<Pod>): Promise<void> {
    if (!this.isOrphan(pod)) return;
    // A job may adopt the pod at the same time.
    await removeTrackingFinalizer(this.client, pod, 'unchanged');
  }

  private isOrphan(pod: PodView): boolean {
    if (!isTracked(pod)) return false;
    const controller = controllerOf(pod);
    if (controller === undefined) return true;
    if (controller.kind !== 'Job' || controller.apiVersion !== 'batch/v1') return false;
    const job = this.jobs.get(pod.metadata?.namespace ?? '', controller.name);
    if (job === undefined || job.metadata.uid !== controller.uid) return true;
    return isFinished(job.status) && !isManagedElsewhere(job);
  }
}
