import { type Problem } from '#diagnosis';
import { type Risk } from '#plans';

// Times are in RFC 3339. Servers, dashboards and commands of different versions exchange these messages, so fields may only be added.

/** A problem as sentences, for alerts and for clients of version 0.3.0. */
export interface ProblemText {
  /** Stays the same while the problem lasts, even if its text changes: `nodes/host1/DiskPressure`. */
  readonly id: string;
  readonly summary: string;
  /** What to do, with the commands. */
  readonly nextStep: string;
}

export type DiskUse = 'store' | 'images' | 'containers' | 'volumes' | 'pool' | 'backups' | 'logs';

export interface Disk {
  /** `data` is the file system of the data directory, `pool` has the replicated volumes, and `backups` is a separate disk for backups. */
  readonly name: 'data' | 'pool' | 'backups';
  readonly bytes: number;
  readonly usedBytes: number;
  /** Of a pool: what new and larger volumes cannot get. */
  readonly reservedBytes?: number;
  /** Bytes by what uses them; the rest of `usedBytes` is not Nestor's. Absent until the first count has ended. */
  readonly uses?: Readonly<Partial<Record<DiskUse, number>>>;
  /** Absent until the disk has been watched for an hour. */
  readonly growthBytesPerDay?: number;
  /** At that rate. Absent if that is unknown, or more than a year away. */
  readonly fullAt?: string;
}

export interface Machine {
  readonly name: string;
  readonly address: string;
  readonly role: 'server' | 'worker';
  readonly version?: string;
  /** Why the machine does not respond, or its node is not ready. */
  readonly problem?: string;
  /** The machine does not respond, so the state of its components and disks is unknown. */
  readonly isSilent?: boolean;
  readonly components: readonly { readonly name: string; readonly problem?: string }[];
  readonly disks: readonly Disk[];
}

/** The response to `GET servers`. */
export interface ServerList {
  readonly items: readonly Machine[];
  /** The problems that `nestor status` prints. */
  readonly causes: readonly Problem[];
  /** The same problems as text. */
  readonly problems: readonly ProblemText[];
  /** When the next backup is due. Null without a schedule, and absent if that is unknown. */
  readonly nextBackupAt?: string | null;
  /** The last backup is on the disk of a server's data directory, and would be lost with it. */
  readonly isBackupOnOwnDisk?: boolean;
  /** Whether a server has a URL for alerts. */
  readonly hasAlerts?: boolean;
  /** What `nestor status` says about backups and alerts, such as that they are off, and about replicas that share one machine. */
  readonly notes?: readonly string[];
  /** The first to expire, among the certificates of the servers and the certificates that Nestor has obtained for domains. */
  readonly nextCertificate?: { readonly name: string; readonly expires: string };
}

/** What a backup lacks. */
export interface BackupGaps {
  /** One sentence for each volume whose data is not in the backup. */
  readonly missingVolumes: readonly string[];
  /** The volumes that lack files, or may be inconsistent. Older versions omit this field and the next. */
  readonly partialVolumes?: readonly string[];
  /** What the hooks or files of a namespace have caused. That neither makes a server unhealthy nor stops an upgrade. */
  readonly namespaceProblems?: readonly string[];
  /** What failed on a machine. */
  readonly problems: readonly string[];
}

/** The file `<name>.json` beside a backup. It is written after the backup has been read back, and a restore does not need it. */
export interface BackupSummary extends BackupGaps {
  readonly name: string;
  readonly url: string;
  /** The server that wrote it. */
  readonly server: string;
  readonly createdAt: string;
  readonly bytes: number;
  /** How much of it a restic repository did not have yet. Only in the result of a backup. */
  readonly addedBytes?: number;
  /** The number of volumes that it has. */
  readonly volumes: number;
}

/** The response to `GET backups`, oldest first. For a namespace, an item has only its name, its time and the gaps in that namespace. */
export interface BackupList {
  readonly items: readonly (Partial<BackupSummary> & BackupGaps & Pick<BackupSummary, 'name' | 'createdAt'>)[];
  /** Why the list may be incomplete. */
  readonly warnings: readonly string[];
}

export interface Snapshot {
  readonly name: string;
  readonly kind: 'history' | 'named' | 'kept';
  readonly time: string;
  /** The servers that have it. */
  readonly nodes: readonly string[];
}

export interface Standby {
  readonly node: string;
  /** Null if it has no copy yet. */
  readonly ageSeconds: number | null;
  /** If false, the age is from its last report. Version 0.3.0 omits this field. */
  readonly isReady?: boolean;
}

export interface Volume {
  /** `namespace/name` */
  readonly claim: string;
  readonly volume: string;
  /** A local volume has neither standbys nor snapshots. */
  readonly kind: 'local' | 'replicated';
  readonly bytes: number;
  readonly usedBytes?: number;
  readonly primary: string;
  readonly isPrimaryReady: boolean;
  readonly movingTo?: string;
  readonly standbys: readonly Standby[];
  /** Oldest first. */
  readonly snapshots: readonly Snapshot[];
  /** A failover has left writes behind, and waits for `accept-loss` or a rollback. */
  readonly hasLoss?: boolean;
  /** Its most serious problem, as data and as text. */
  readonly cause?: Problem;
  readonly problem?: string;
}

/** A replicated volume in the JSON output of `nestor volume list` and `nestor status`. */
export interface VolumeSummary extends Omit<Volume, 'kind' | 'snapshots' | 'hasLoss'> {
  /** The claim is gone, or has another volume by now. */
  readonly isReleased?: boolean;
  /** How many snapshots failovers have kept. */
  readonly kept: number;
}

/** Data on a disk that no pod can use. */
export interface UnclaimedData {
  readonly volume: string;
  readonly kind: 'local' | 'replicated';
  /**
   * - `unknown`: a disk has the data, and it has no PersistentVolume.
   * - `superseded`: a claim is bound to it, but that claim is from a store that went back in time.
   * - `deleted`: its claim was deleted, and it is retained for a time.
   * - `released`: its claim is gone, and the reclaim policy `Retain` keeps it.
   * - `adopting`: a command that gives it a claim has not finished.
   */
  readonly state: 'unknown' | 'superseded' | 'deleted' | 'released' | 'adopting';
  /** The claim that it had. Version 0.2.0 has not recorded that. */
  readonly claim?: string;
  readonly nodes: readonly string[];
  readonly size?: string;
  readonly deletedAt?: string;
  /** Of its ReplicatedVolume. */
  readonly createdAt?: string;
  /** A time at which the namespace of `claim` existed, if the volume has a record of that. */
  readonly claimedAt?: string;
  /** It was in use at this time or later, in milliseconds; 0 if that is unknown. */
  readonly usedAt: number;
}

/** The response to `GET volumes`. */
export interface VolumeList {
  readonly items: readonly Volume[];
  readonly unclaimed: readonly UnclaimedData[];
  /** How long the data of a deleted claim is retained. Version 0.3.0 does not send it. */
  readonly retentionMs?: number;
}

/** The response to an action has one of these in each line. Without `done` or `error` at its end, the outcome is unknown. */
export interface Progress {
  /** What the command would print. A message without any field only keeps the connection alive. */
  readonly text?: string;
  readonly warning?: string;
  readonly error?: string;
  /** With `error`: it concerns only a part, and the rest of the plan applies. */
  readonly isPartial?: boolean;
  /** In a dry run: identifies the plan, for the option `planDigest`. Version 0.3.0 sends none. */
  readonly planDigest?: string;
  /** With `planDigest`, if the plan deletes or replaces data: what to ask the user. */
  readonly question?: string;
  /** With `planDigest`: the plan's risks that the option `accept` does not name. The plan's text has them too. Sending the digest accepts them. */
  readonly risks?: readonly Risk[];
  /** With `error`: nothing was changed, because the plan is no longer the one of the option `planDigest`. This is the new one. */
  readonly changedPlan?: { readonly text: string; readonly digest: string };
  readonly done?: true;
  /** With `done`, for a new backup. */
  readonly backup?: BackupSummary;
  /** With `done`, for `volumes/measure`: the size that a replicated claim needs for the files of the local claim. */
  readonly neededBytes?: number;
}
