import { Injectable, Scope } from '@nestjs/common';
import { hostPortsConflict, hostPortsOf } from '#pods';
import { type PodObject, uidOf } from '../pod-model/pod-containers';

/** A pod that is bound to this node, or still has containers on it. */
export interface ActivePod {
  /** The pod as it is in the API. */
  readonly current: PodObject;
  /** The pod with its allocated resources, which differ from the resources in `current` while a resize is pending. */
  readonly allocated: PodObject;
  /**
   * Whether the pod's requests and host ports count when another pod is admitted. As upstream, a pod that was deleted
   * from the API does not count, even while it still stops.
   */
  readonly isAdmitted: boolean;
  /** Deleted from the API, although its containers may still run. */
  readonly isDeleted: boolean;
  /** Waits for resources or host ports of other pods, or for a volume to be attached. */
  readonly isWaitingForOthers: boolean;
  /** Starts a pass, or another one if a pass is running. */
  wake(): void;
}

/** The pods of this node by UID. `PodManager` adds and removes them. */
@Injectable({ scope: Scope.REQUEST })
export class NodePods<Pod extends ActivePod = ActivePod> {
  readonly byUid = new Map<string, Pod>();

  all(): readonly Pod[] {
    return [...this.byUid.values()];
  }

  current(): readonly PodObject[] {
    return this.all().map(({ current }) => current);
  }

  /** With the resources that are allocated to them. */
  admitted(exceptUid = ''): readonly PodObject[] {
    const except = this.byUid.get(exceptUid);
    return this.all()
      .filter((pod) => pod !== except && pod.isAdmitted)
      .map((pod) => pod.allocated);
  }

  /** The pod with this name. If a deleted pod of that name is still stopping, the one that exists in the API. */
  find(namespace: string, name: string): PodObject | undefined {
    const named = this.all().filter(
      ({ current: { metadata } }) => metadata?.namespace === namespace && metadata.name === name,
    );
    return (named.find(({ isDeleted }) => !isDeleted) ?? named[0])?.current;
  }

  /** A pod that was deleted from the API keeps its host ports until it has stopped. */
  areHostPortsFree(pod: PodObject): boolean {
    const ports = hostPortsOf(pod);
    if (ports.length === 0) return true;
    return !this.all().some(
      ({ isDeleted, current }) =>
        isDeleted && uidOf(current) !== uidOf(pod) && hostPortsConflict(ports, hostPortsOf(current)),
    );
  }

  /** To be called when a pod ended or needs less, or a volume was attached. */
  wakeWaiting(): void {
    for (const pod of this.byUid.values()) if (pod.isWaitingForOthers) pod.wake();
  }
}
