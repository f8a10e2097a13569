import { allVerbs, type Resource } from '#api';
import { type KubernetesObject, type ObjectMeta } from '#machinery';

export const replicated = {
  /** The CSI driver, and the provisioner of the StorageClasses. */
  driver: 'replicated.nestor.dev',
  /** Prefix of a label of the Nodes on which pods of a volume may be scheduled. The volume's name follows. */
  nodeLabel: 'schedule.volumes.nestor.dev/',
  /** Label of a Node that may still write to a volume that it has lost. Other nodes route nothing to its pods. */
  fencedLabel: 'volumes.nestor.dev/fenced',
  /** Annotation of a claim with a `dataSource`: the snapshot of that claim to start from. */
  snapshotAnnotation: 'volumes.nestor.dev/snapshot',
  /** Condition of a claim whose volume has a problem. Tenants cannot read the volume itself. */
  claimCondition: 'volumes.nestor.dev/Problem',
  /** Separates the problem from the advice in the message of that condition. */
  nextStepMark: '. Next: ',
  finalizer: 'volumes.nestor.dev/protection',
  /** The claim that has the database of the log service and the dashboard. */
  databaseClaim: 'kube-system/nestor-database',
  /** Time between two snapshots of a volume that changes. */
  intervalMs: 5_000,
  /** For each pool. Every copy costs time in each pass, however small it is. */
  maxCopies: 250,
} as const;

/** The parameters of the StorageClass at the time of provisioning. */
export interface VolumePolicy {
  readonly standbys: number;
  readonly hourlySnapshots: number;
  readonly dailySnapshots: number;
  /** Absent: a person decides about a failover. */
  readonly failoverMaxAgeSeconds?: number;
}

/** The first phase of a change of the primary. The second begins when the target reports the ID in `readyFor`. */
export interface Move {
  /** Never used twice for a volume. */
  readonly id: string;
  readonly to: string;
  /** A failover: the target starts from the copy that it has, without the primary's last writes. */
  readonly isForced?: boolean;
}

/** The end of a generation. */
interface Handover {
  readonly generation: number;
  readonly from: string;
  /** The next generation starts from this snapshot. */
  readonly snapshot: string;
}

/** The decision to change the primary of a group. It is final once one of the volumes has it, since they cannot be written together. */
export interface Switch extends Omit<Move, 'id'> {
  /** By volume. */
  readonly handovers: Readonly<Record<string, Handover>>;
}

export interface VolumeSpec {
  /** `namespace/name` */
  readonly claim: string;
  readonly bytes: number;
  readonly policy: VolumePolicy;
  /** The only node that may write. */
  readonly primary: string;
  /** Grows with each change of the primary. */
  readonly generation: number;
  readonly standbys: readonly string[];
  /** Nodes whose copy is no longer needed. No node deletes a copy merely because it is not listed. */
  readonly retired: readonly string[];
  /** Former primaries that have not confirmed a failover. */
  readonly fenced: readonly string[];
  /** The volumes that pods use together with this one, and this one, sorted. */
  readonly group: readonly string[];
  readonly move?: Move;
  readonly lastSwitch?: Switch;
  /** The latest ones, the oldest first. */
  readonly handovers: readonly Handover[];
  /**
   * Present until the primary has created the volume: empty, or as a copy of another replicated volume or of one of `local-path`.
   * Without it, a primary that lacks the data never starts with an empty volume.
   */
  readonly source?: { readonly volume?: string; readonly snapshot?: string; readonly localVolume?: string };
  /** Kept snapshots that a person has deleted. */
  readonly discarded?: readonly string[];
  /** All nodes delete their copies and snapshots. */
  readonly isDeleted?: boolean;
}

/** What one node has of a volume. */
export interface CopyStatus {
  /** The generation and the primary that the node has accepted. */
  readonly generation: number;
  readonly primary: string;
  readonly isWritable?: boolean;
  /** On the primary. The usage is rounded to three digits. */
  readonly limitBytes?: number;
  readonly usedBytes?: number;
  /** On a standby: the last snapshot that it has received completely. */
  readonly snapshot?: string;
  /** The standby has every write before this time, by the primary's clock. Absent while `isCurrent`, so that an idle volume writes no status. */
  readonly asOf?: string;
  /** The primary keeps confirming that nothing has changed since `snapshot`. */
  readonly isCurrent?: boolean;
  /** The standby cannot reach the primary. */
  readonly isCutOff?: boolean;
  readonly readyFor?: string;
  /** Hourly and daily snapshots. */
  readonly history?: readonly string[];
  /** Snapshots with writes that a failover has left behind. */
  readonly kept?: readonly string[];
  readonly error?: string;
}

/** Has the name of its PersistentVolume. The controller writes the spec, and each node its own entry in the status. */
export interface ReplicatedVolume extends KubernetesObject {
  readonly metadata: ObjectMeta & { readonly name: string };
  readonly spec: VolumeSpec;
  readonly status: { readonly copies: Readonly<Record<string, CopyStatus>> };
}

/** Has the name of its node. */
export interface VolumePool extends KubernetesObject {
  readonly status: {
    /** What volumes may reserve. */
    readonly allocatableBytes: number;
    /** Volumes in the pool that have no object, for example after the store was restored from a backup. */
    readonly unknownVolumes: readonly string[];
    readonly error?: string;
  };
}

/** The switch that another volume of the group has made, and that this one has still to make. */
export function pendingSwitch(
  name: string,
  { generation }: VolumeSpec,
  group: readonly VolumeSpec[],
): Switch | undefined {
  return group.find(({ lastSwitch }) => lastSwitch?.handovers[name]?.generation === generation)?.lastSwitch;
}

export const replicatedVolumes = customResource<ReplicatedVolume>('ReplicatedVolume');
export const volumePools = customResource<VolumePool>('VolumePool');

function customResource<T extends KubernetesObject>(kind: string): Resource<T> {
  const singular = kind.toLowerCase();
  const names = { kind, listKind: `${kind}List`, singular, plural: `${singular}s`, shortNames: [], categories: [] };
  return {
    ...names,
    group: 'volumes.nestor.dev',
    version: 'v1alpha1',
    namespaced: false,
    verbs: allVerbs,
    subresources: [],
  };
}
