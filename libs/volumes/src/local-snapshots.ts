// Snapshots of the volumes of `local-path` are copies on the volume's own disk, which the node agent makes.
// A user asks for one in an annotation of a claim. The volume controller passes that on in an annotation of the Node, and copies the result back.
import { type Node, type PersistentVolumeClaim } from '#api';
import { type DeepReadonly, isDns1123Label, isDns1123Subdomain, tryParseJson } from '#machinery';

export const localSnapshots = {
  /** Annotation of a claim: a `ClaimSnapshotRequest`, as JSON. */
  claimRequest: 'nestor.dev/local-path-snapshot',
  /** Prefix of an annotation of a Node. The name of the request's first volume follows, and the value is a `NodeSnapshotRequest`, as JSON. */
  nodeRequest: 'snapshot.local-path.nestor.dev/',
  /** Annotation of a Node: its `LocalSnapshots`, as JSON. A node without it takes no snapshots. */
  report: 'nestor.dev/local-path-snapshots',
  /** The longest time for one request. The first snapshot of a volume copies all of it. */
  limitMs: 30 * 60_000,
  /** The snapshots of releases that a volume keeps, and the most that it has while releases keep failing. */
  count: { usual: 3, most: 8 },
  /** The most states of one volume that rollbacks have replaced. */
  maxKept: 5,
  /** Begins the name of a state that a rollback has replaced. */
  keptPrefix: 'before-rollback-',
} as const;

export interface LocalSnapshot {
  readonly name: string;
  /** With milliseconds. The snapshots of one request have the same name and time. */
  readonly time: string;
}

/** By the name of the volume, the oldest first. */
export type LocalSnapshots = Readonly<Record<string, readonly LocalSnapshot[]>>;

export interface SnapshotOptions {
  readonly name: string;
  /** Keeps the volume's oldest snapshots, because the release before has failed, and may have changed the data. */
  readonly isRetry?: boolean;
  /** Takes no snapshot if the volumes are too large to be copied in each deploy. */
  readonly onlyIfSmall?: boolean;
}

export interface SnapshotResult {
  readonly error?: string;
  /** No snapshot was taken, because no pod has used the volumes yet, or because of `onlyIfSmall`. */
  readonly isSkipped?: boolean;
}

export interface ClaimSnapshotRequest extends SnapshotOptions {
  /** The other claims of the namespace that must be from the same moment. */
  readonly others: readonly string[];
  /** Set by the controller when it has passed the request on. */
  readonly isAccepted?: boolean;
  readonly result?: SnapshotResult;
}

/**
 * - `take` copies the volumes as they are at one moment.
 * - `stage` copies the snapshot `name` for a rollback, and then keeps new pods from mounting the volumes for `holdMs`.
 * - `swap` puts that copy in place, and keeps the volumes' present state as the snapshot `name`. No pod may use the volumes.
 * - `unstage` calls the rollback off.
 * - `delete` deletes the snapshot.
 */
type SnapshotAction = 'take' | 'stage' | 'swap' | 'unstage' | 'delete';

export interface NodeSnapshotRequest extends SnapshotOptions {
  readonly id: string;
  readonly action: SnapshotAction;
  readonly volumes: readonly string[];
  readonly holdMs?: number;
  /** The agent then removes the annotation, also one that has come back with a restored store. */
  readonly expiresAt: string;
  /** Set by the agent. Whoever has made the request then removes it. */
  readonly result?: SnapshotResult;
}

const MAX_VOLUMES = 32;

export function isKeptSnapshot({ name }: Pick<LocalSnapshot, 'name'>): boolean {
  return name.startsWith(localSnapshots.keptPrefix);
}

/** Undefined if the claim has no request, or a malformed one. Users write this annotation. */
export function readClaimRequest(claim: DeepReadonly<PersistentVolumeClaim>): ClaimSnapshotRequest | undefined {
  const request = parseObject<ClaimSnapshotRequest>(claim.metadata?.annotations?.[localSnapshots.claimRequest]);
  return isSnapshotName(request.name) && areNames(request.others) ? (request as ClaimSnapshotRequest) : undefined;
}

/** By the name of the annotation. Leaves out malformed requests, because the names in a request become paths. */
export function readNodeRequests({ metadata }: DeepReadonly<Node>): Map<string, NodeSnapshotRequest> {
  const requests = new Map<string, NodeSnapshotRequest>();
  for (const [annotation, text] of Object.entries(metadata?.annotations ?? {})) {
    if (!annotation.startsWith(localSnapshots.nodeRequest)) continue;
    const request = parseObject<NodeSnapshotRequest>(text);
    if (isSnapshotName(request.name) && areNames(request.volumes))
      requests.set(annotation, request as NodeSnapshotRequest);
  }
  return requests;
}

/** Undefined if the node takes no snapshots. Names from the report appear in advice, so malformed entries are left out. */
export function reportedSnapshots({ metadata }: DeepReadonly<Node>): LocalSnapshots | undefined {
  const text = metadata?.annotations?.[localSnapshots.report];
  if (text === undefined) return undefined;
  const isValid = (one?: Partial<LocalSnapshot>): boolean =>
    isSnapshotName(one?.name) && /^[\d:.TZ-]+$/.test(String(one?.time));
  const entries = Object.entries(parseObject<LocalSnapshots>(text));
  return Object.fromEntries(entries.map(([volume, all]) => [volume, Array.isArray(all) ? all.filter(isValid) : []]));
}

/** The host mutex of whoever pauses the containers of a volume, so that a snapshot and a backup do not resume each other's containers. */
export function pauseMutexOf(volume: string): string {
  return `pausing the users of ${volume}`;
}

function parseObject<T>(text = '{}'): Partial<T> {
  return { ...(tryParseJson(text) as object | undefined) };
}

function isSnapshotName(name: unknown): boolean {
  return typeof name === 'string' && isDns1123Label(name).length === 0;
}

function areNames(names: unknown): boolean {
  const isName = (name: unknown): boolean => typeof name === 'string' && isDns1123Subdomain(name).length === 0;
  return Array.isArray(names) && names.length <= MAX_VOLUMES && names.every(isName);
}
