import { Inject, Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { hasReason } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { InheritedFiles } from '../../containers/inherited-files';
import { ImageManager } from '../../images/image-manager';
import { PodAddressPool } from '../../node/pod-addresses';
import { ProbeManager } from '../../probes/probe-manager';
import { CLIENT, RUNTIME } from '../../tokens';
import { VolumeManager } from '../../volumes/volume-manager';
import { ContainerStarts } from './container-starts';
import { PodObserver } from './pod-observer';
import { type PodWorker } from './pod-worker';
import { StatusWriter } from './status-writer';

/** Releases what a pod has on the node when none of its containers runs any more. */
@Injectable()
export class PodCleaner {
  constructor(
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    private readonly addresses: PodAddressPool,
    private readonly statuses: StatusWriter,
    private readonly images: ImageManager,
    private readonly probes: ProbeManager,
    private readonly observer: PodObserver,
    private readonly starts: ContainerStarts,
    private readonly inherited: InheritedFiles,
    private readonly volumes?: VolumeManager,
  ) {}

  /** Deletes a terminating pod from the API. When that deletion is observed, the next call removes the pod's files and containers. */
  async finish(worker: PodWorker): Promise<void> {
    try {
      if (worker.isDeleted) return await this.cleanUp(worker);
      this.addresses.release(worker.uid);
      // Volumes first: on a full disk the runtime may need some space for its records.
      await this.volumes?.release(worker.uid);
      if (worker.lifecycle.endedContainers === 'discard') {
        await this.removeContainers(worker);
        // Termination logs and /etc/hosts can have any size.
        await this.volumes?.tearDown(worker.uid);
      }
    } finally {
      worker.notifyFinished();
    }
    const { namespace = '', name = '', uid, deletionTimestamp } = worker.current.metadata ?? {};
    // A finished pod may stay in the API for weeks.
    if (deletionTimestamp === undefined) return this.runtime.podCgroups?.remove(worker.uid);
    if (worker.lifecycle.object !== 'present') return;
    // Otherwise the next agent writes the status and deletes the pod.
    if (!(await this.statuses.flushed(worker.uid))) return;
    worker.dispatch({ type: 'deleteSent' });
    try {
      await this.client.delete(resources.pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid } });
    } catch (error) {
      if (hasReason(error, 'NotFound', 'Conflict')) return;
      worker.dispatch({ type: 'deleteFailed' });
      throw error;
    }
  }

  private async removeContainers(worker: PodWorker): Promise<void> {
    const { sandboxes, containers } = await this.observer.observe(worker);
    for (const { id } of containers) {
      this.probes.untrack(id);
      await this.runtime.removeContainer(id);
    }
    for (const { id } of sandboxes) await this.runtime.removeSandbox(id);
  }

  private async cleanUp(worker: PodWorker): Promise<void> {
    const { uid } = worker;
    this.statuses.forget(uid);
    await this.inherited.leaveToSuccessor(worker.current);
    await this.removeContainers(worker);
    // The pod's directory goes last: after a crash, the next agent finds the cgroup only through it.
    await this.runtime.podCgroups?.remove(uid);
    await this.volumes?.tearDown(uid);
    this.addresses.release(uid);
    this.images.forget(uid);
    this.starts.forget(uid);
    this.inherited.forget(uid);
    this.probes.metrics.forget(uid);
    worker.passes.wakeIn(Infinity);
    worker.dispatch({ type: 'cleaned' });
  }
}
