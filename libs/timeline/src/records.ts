import type { ControllerRevision, CoreEvent, DaemonSet, Deployment, Pod, ReplicaSet, StatefulSet } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Moment } from '#timeline/texts';

export type Workload =
  | (DeepReadonly<Deployment> & { readonly kind: 'Deployment' })
  | (DeepReadonly<StatefulSet> & { readonly kind: 'StatefulSet' })
  | (DeepReadonly<DaemonSet> & { readonly kind: 'DaemonSet' });
export type RevisionRecord = DeepReadonly<ReplicaSet> | DeepReadonly<ControllerRevision>;
export type PodRecord = DeepReadonly<Pod>;
export type EventRecord = DeepReadonly<CoreEvent>;

/** What a cluster has recorded about a workload. The objects need their `managedFields`. The lists may include objects of other workloads. */
export interface Records {
  readonly workload: Workload;
  readonly revisions: readonly RevisionRecord[];
  readonly pods: readonly PodRecord[];
  readonly events: readonly EventRecord[];
  /** Why events could not be read. */
  readonly eventsError?: string;
  readonly areEventsTruncated?: boolean;
  readonly now: Moment;
}
