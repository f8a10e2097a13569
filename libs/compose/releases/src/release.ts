import { declareCustomResource } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

export const releaseControllerName = 'release-controller';

/** The annotations of a project's workloads that the servers read too. The engine describes them where it writes them. */
export const workloadAnnotations = {
  digest: 'compose.nestor.dev/digest',
  imageFacts: 'compose.nestor.dev/image-facts',
  startedBy: 'compose.nestor.dev/started-by',
  withdrawn: 'compose.nestor.dev/withdrawn',
} as const;

/** The user who created a Release, as the gateway authenticated them. */
interface ReleaseAuthor {
  readonly username: string;
  readonly uid?: string;
  readonly groups: readonly string[];
}

/** The working tree of the Compose files, as the command reports it. */
export interface GitState {
  readonly commit: string;
  readonly subject: string;
  /** Whether the tree had changes that were not committed. */
  readonly isDirty: boolean;
  /** The committer's time. Releases of version 0.4.0 have neither this field nor the next. */
  readonly committedAt?: string;
  /** The name that the repository has in all its clones. */
  readonly repository?: string;
}

/** What `down` or `rm` removes. It has no secret values, so it needs no Secret, which a full quota could refuse. */
export interface Removal {
  /** The services that the user has named. Empty: those of `project`, and those that its files no longer have. */
  readonly named: readonly string[];
  /** The services of the Compose files, and those of the active profiles. Absent if no file was read. */
  readonly project?: { readonly declared: readonly string[]; readonly selected: readonly string[] };
  /** The names and paths of the Compose files. */
  readonly files?: readonly string[];
  readonly paths?: readonly string[];
  readonly removesOrphans: boolean;
  /** For `rm`: one-off containers stay, and the removal fails if a service runs when its turn comes. */
  readonly onlyStopped?: boolean;
  /** The claims of the confirmed plan. No other claim is deleted, also none that has taken one of these names. */
  readonly claims: readonly { readonly name: string; readonly uid: string; readonly wayBack?: string }[];
  /** The grace period of the pods, in seconds. */
  readonly timeout?: number;
}

/** Only `cancel` can change after the creation. */
export interface ReleaseSpec {
  readonly project: string;
  /** `up web`, `rollback 3`, `set web LOG_LEVEL`, `down web` */
  readonly command: string;
  /** The SHA-256 of the content. The content has the values of variables, so it is in a Secret with the Release's name. */
  readonly contentDigest?: string;
  /** A Release has either this or `contentDigest`. */
  readonly down?: Removal;
  /** Equal for two releases that deploy the same, so that a repeated command can follow the first one. */
  readonly fingerprint?: string;
  /** A line for each service, with the digests of its images. */
  readonly images?: string;
  readonly git?: GitState;
  /** Ends the project's earlier releases, instead of waiting for them. */
  readonly replaces?: boolean;
  /** Ends the release. With `return`, the last release that worked runs again; with `keep`, the services stay as they are. `down` is like `keep`, before the project is removed. */
  readonly cancel?: 'return' | 'keep' | 'down';
  /** The gateway sets these two. `submittedAt` has milliseconds, and orders the releases of a project. */
  readonly author?: ReleaseAuthor;
  readonly submittedAt?: string;
}

/**
 * - `Returning`: it has failed or was cancelled, and the last release that worked is being brought back.
 * - `Unchanged`: it has succeeded, and the project was like this already.
 * - `Removed`: its `down` has succeeded.
 * - `Interrupted`: the store went back in time, so its progress is not known, and it is not continued.
 */
export type ReleasePhase =
  | 'Waiting'
  | 'Running'
  | 'Returning'
  | 'Deployed'
  | 'Unchanged'
  | 'Removed'
  | 'Failed'
  | 'Cancelled'
  | 'Replaced'
  | 'Interrupted';

export interface RolloutStep {
  /**
   * In this order: snapshot the volumes; remove what is in the way; write all objects other than workloads, and fill new
   * volumes; start a service; switch the domains, and remove what is no longer needed.
   */
  readonly action: 'snapshot' | 'remove' | 'write' | 'start' | 'finish';
  /** Only for `start`. */
  readonly service?: string;
  /** A service is `Running` from when its workload is written until it is ready. */
  readonly state: 'Waiting' | 'Running' | 'Done' | 'Failed';
}

export interface RolloutProgress {
  readonly startedAt: string;
  /** The services that get new pods. It is decided once, because each step changes the facts for that decision. */
  readonly replaced: readonly string[];
  readonly steps: readonly RolloutStep[];
}

export interface ReleaseStatus {
  readonly phase?: ReleasePhase;
  /** As in `nestor compose releases`. Absent until the release starts, and if it leaves no record, as in the phase `Unchanged`. */
  readonly number?: number;
  /** While it waits, the release and author ahead of it. After a failure, which release serves now. */
  readonly message?: string;
  /** The digest of the project before the first step, with the versions of its configs and secrets. */
  readonly startDigest?: string;
  /** The services that were running as Jobs before the first step, and that no service waits for. The automatic rollback restores them. */
  readonly workers?: readonly string[];
  /** What ran before could not be recorded, and the author has waived the automatic rollback. */
  readonly hasNoWayBack?: boolean;
  readonly rollout?: RolloutProgress;
  /** Why it has failed. */
  readonly failure?: string;
  /** The services that have failed. */
  readonly failedServices?: readonly string[];
  /** The progress of the automatic rollback after a failure. */
  readonly returning?: RolloutProgress;
  /** The number of the release that runs again. */
  readonly returnedTo?: number;
  /** Taken before a migration, or before a volume's service gets another image. `nestor volume rollback` takes `snapshot`. */
  readonly snapshots?: readonly { readonly claim: string; readonly snapshot: string }[];
  /** What the command prints. */
  readonly log?: readonly { readonly text: string; readonly isWarning?: boolean }[];
  readonly finishedAt?: string;
}

export interface Release extends KubernetesObject {
  readonly spec: ReleaseSpec;
  readonly status?: ReleaseStatus;
}

export const releases = declareCustomResource<Release>('compose.nestor.dev/v1alpha1', 'Release', {
  namespaced: true,
  hasStatus: true,
});

/** The name that `nestor user add` was given, or else the whole name. */
export function shortAuthorName(username: string): string {
  return username.replace(/^system:serviceaccount:nestor-users:/, '');
}

/** `release 7 of ann` or `removal 8 of ann`, or with the object's name while it has no number. */
export function describeRelease({ metadata, spec, status }: DeepReadonly<Release>): string {
  return `${spec.down === undefined ? 'release' : 'removal'} ${status?.number ?? metadata?.name} of ${shortAuthorName(spec.author?.username ?? 'an unknown user')}`;
}
