import { declareCustomResource } from '#api';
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
  /** Annotation of a ReplicatedVolume: when its last claim was created. It tells namespaces of the same name apart. */
  claimedAtAnnotation: 'volumes.nestor.dev/claimed-at',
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
  /** Begins the names of the snapshots that belong to VolumeSnapshots. These have one volume, and all others its whole group. */
  apiSnapshotPrefix: 'snapshot-',
  /** For each volume. */
  maxNamedSnapshots: 32,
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
  /** Why the controller has chosen a failover. Absent if a person has asked for it. */
  readonly cause?: 'silence' | 'taint';
  /** For a failover that a person has confirmed: it is called off unless the target has every write before this time. */
  readonly asOf?: string;
  /** A rollback: by volume, the snapshot on the target from which the next generation starts. */
  readonly snapshots?: Readonly<Record<string, string>>;
}

/**
 * A period in which one node writes to a volume. The number alone does not identify it, because after a recovery two clusters count on
 * from the same value.
 */
export interface Generation {
  /** Grows with each change of the primary, and with each rollback. */
  readonly generation: number;
  /** The ID of the move that began it. Empty or absent for the first one, and for those of version 0.2.0. */
  readonly generationId?: string;
  /** The only node that may write. */
  readonly primary: string;
}

/** The end of a generation. */
export interface Handover extends Omit<Generation, 'primary'> {
  readonly from: string;
  /** The last state of this generation that the next one has. */
  readonly snapshot: string;
}

/** The decision to change the primary of a group. It is final once one of the volumes has it, since they cannot be written together. */
export interface Switch extends Omit<Move, 'id'> {
  readonly id?: string;
  /** By volume. */
  readonly handovers: Readonly<Record<string, Handover>>;
}

/** The writes that a primary took in a generation after a time. */
export interface Loss {
  readonly node: string;
  readonly generation: number;
  readonly after: string;
}

export interface VolumeSpec extends Generation {
  /** `namespace/name` */
  readonly claim: string;
  readonly bytes: number;
  readonly policy: VolumePolicy;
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
  /** The last recovery of the cluster that the controller has taken into account for this volume. */
  readonly lineage?: string;
  /** Since that recovery, the primary has not said whether its disk agrees with this spec, which may be from the past. */
  readonly awaitsPrimary?: boolean;
  /** The last recovery before `lineage` after which this spec's history was confirmed. */
  readonly confirmedIn?: string;
  /** Failovers that nobody has confirmed, until a person has dealt with what they lost, or the old primary shows that it was nothing. */
  readonly losses?: readonly Loss[];
  /** No claim is bound to the volume, so commands take its own name. */
  readonly isReleased?: boolean;
  /** Snapshots that a standby has, but cannot read. The primary offers a new one in their place. */
  readonly unreadable?: readonly string[];
  /** Names for a snapshot that the primary is to take now. The controller removes each when the primary reports it in `named`. */
  readonly requests?: readonly string[];
  /** Kept and named snapshots that a person has deleted. The controller removes each when no node reports it. */
  readonly discarded?: readonly string[];
  /** When the claim was deleted. The volume has no PersistentVolume, and its copies stay for `nestor volume undelete`. */
  readonly deletedAt?: string;
  /** All nodes delete their copies and snapshots. */
  readonly isDeleted?: boolean;
}

/** What one node has of a volume, in the generation that it has accepted. */
export interface CopyStatus extends Generation {
  /** The last recovery that the node knows. Entries with another one are from before that recovery. */
  readonly lineage?: string;
  /** The last generation in which the node was the primary. What it had written beyond the next generation is in `kept`. */
  readonly wasPrimaryIn?: number;
  /** How the node's generation came about. Present only while that is later than the spec's. */
  readonly handovers?: readonly Handover[];
  /** The node's generation descends from the spec's, but the cluster has gone on without it after an earlier recovery. */
  readonly isAbandoned?: boolean;
  readonly isWritable?: boolean;
  /** The size that the node knows, if that is larger than the spec's, because the store has lost an expansion. */
  readonly bytes?: number;
  /** On the primary: the size that it enforces, and what the files take, rounded to three digits. */
  readonly limitBytes?: number;
  readonly usedBytes?: number;
  /** On a standby: the last snapshot that it has received completely. On a primary that confirms a rollback: its final one. */
  readonly snapshot?: string;
  /** The standby has every write before this time, by the primary's clock. Absent while `isCurrent`, so that an idle volume writes no status. */
  readonly asOf?: string;
  /** The primary keeps confirming that nothing has changed since `snapshot`. */
  readonly isCurrent?: boolean;
  /** The standby cannot reach the primary. */
  readonly isCutOff?: boolean;
  /** A part of `snapshot` cannot be read. */
  readonly isDamaged?: boolean;
  /** The pool is short of space, and the volume's snapshots need more than it has reserved. */
  readonly isOverdrawn?: boolean;
  readonly readyFor?: string;
  /** Hourly and daily snapshots. */
  readonly history?: readonly string[];
  /** Snapshots with writes that the volume lacks, because a failover or a recovery has left them behind. */
  readonly kept?: readonly string[];
  /** Snapshots that somebody has asked for, by the name that they gave. Standbys copy them, and they stay until they are discarded. */
  readonly named?: Readonly<Record<string, string>>;
  readonly error?: string;
}

/** Has the name of its PersistentVolume. The controller writes the spec, and each node its own entry in the status. */
export interface ReplicatedVolume extends KubernetesObject {
  readonly metadata: ObjectMeta & { readonly name: string };
  readonly spec: VolumeSpec;
  readonly status: { readonly copies: Readonly<Record<string, CopyStatus>> };
}

/** What a disk says about a copy that has no ReplicatedVolume. Copies that version 0.2.0 has left know neither their claim nor their size. */
export interface UnknownCopy extends Generation, Partial<Pick<VolumeSpec, 'claim' | 'bytes' | 'policy' | 'handovers'>> {
  readonly volume: string;
  /** Its latest snapshot. */
  readonly snapshot?: string;
}

/** Has the name of its node. */
export interface VolumePool extends KubernetesObject {
  readonly status: {
    /** What volumes may reserve. */
    readonly allocatableBytes: number;
    /** Volumes in the pool that have no object, for example after the store was restored from a backup. */
    readonly unknownVolumes: readonly string[];
    /** Describes those of `unknownVolumes` that have data. */
    readonly unknownCopies?: readonly UnknownCopy[];
    /** Why a full disk would harm the pool. Unlike one with an `error`, it is used as usual. */
    readonly risk?: string;
    /** The live volumes could not all grow to their sizes, so those of deleted claims yield. */
    readonly isShort?: boolean;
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

const apiVersion = 'volumes.nestor.dev/v1alpha1';
export const replicatedVolumes = declareCustomResource<ReplicatedVolume>(apiVersion, 'ReplicatedVolume', {
  namespaced: false,
});
export const volumePools = declareCustomResource<VolumePool>(apiVersion, 'VolumePool', { namespaced: false });

/** How commands name the volume: by its claim, or by its own name if it has none. */
export function volumeArgument({ metadata, spec }: ReplicatedVolume): string {
  return spec.isReleased ? metadata.name : spec.claim;
}
