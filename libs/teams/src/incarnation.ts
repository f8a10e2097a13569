import { type DeepReadonly, isObject, type KubernetesObject } from '#machinery';

type Namespace = DeepReadonly<KubernetesObject>;

/** On a namespace that was restored from a backup: the Namespace objects that it continues. Only administrators may write it. */
export const restoredFromAnnotation = 'nestor.dev/restored-from';

/** A time in which one Namespace object is known to have held its name. In milliseconds since the epoch, both ends included. */
export interface Lifetime {
  readonly uid: string;
  readonly from: number;
  /** Infinity for the object that exists now. */
  readonly until: number;
}

/**
 * One owner's use of a namespace's name: the Namespace object that exists, and then the objects that it was restored from.
 * A namespace that is deleted and created again is a new incarnation. An empty incarnation owns nothing.
 */
export type Incarnation = readonly Lifetime[];

/** Where a record that outlives its namespace comes from. */
export interface Origin {
  /** The UID of the Namespace when the record was made. Records of earlier versions have none. */
  readonly namespaceUid?: string | null;
  /** When the record was made, in milliseconds since the epoch. It counts only without a UID. */
  readonly time: number;
}

/** A namespace that is restored more often forgets its oldest lifetimes. */
const MAX_EARLIER_LIFETIMES = 20;

/** @param namespace undefined if it does not exist */
export function incarnationOf(namespace: Namespace | undefined): Incarnation {
  const { uid, creationTimestamp = '', annotations } = namespace?.metadata ?? {};
  const from = Date.parse(creationTimestamp);
  if (!uid || Number.isNaN(from)) return [];
  return [{ uid, from, until: Infinity }, ...readEarlierLifetimes(annotations?.[restoredFromAnnotation], uid)];
}

/** Whether a record that is kept under the namespace's name belongs to this incarnation. */
export function belongsTo(incarnation: Incarnation, { namespaceUid, time }: Origin): boolean {
  if (namespaceUid) return incarnation.some(({ uid }) => uid === namespaceUid);
  return incarnation.some(({ from, until }) => time >= from && time <= until);
}

/**
 * The value of `restoredFromAnnotation` with which `restored` continues the incarnation of `saved`, besides its own.
 * @param savedAt the time of the backup. Another team may have held the name at any later time.
 */
export function continueIncarnation(restored: Namespace, saved: Namespace, savedAt: number): string {
  const [current, ...known] = incarnationOf(restored);
  const added = incarnationOf(saved).map((lifetime) => ({ ...lifetime, until: Math.min(lifetime.until, savedAt) }));
  const latestFirst = [...known, ...added].sort((a, b) => b.until - a.until);
  const earlier = latestFirst
    .filter(({ uid }, index) => uid !== current?.uid && latestFirst.findIndex((one) => one.uid === uid) === index)
    .slice(0, MAX_EARLIER_LIFETIMES);
  return JSON.stringify({ uid: current?.uid, earlier });
}

/** The annotation names the UID of its own Namespace, so a copy of the manifest inherits nothing. Nor does an invalid annotation. */
function readEarlierLifetimes(annotation: string | undefined, ownUid: string): Lifetime[] {
  if (annotation === undefined) return [];
  let mark: unknown;
  try {
    mark = JSON.parse(annotation);
  } catch {
    return [];
  }
  if (!isObject(mark) || mark.uid !== ownUid || !Array.isArray(mark.earlier)) return [];
  return (mark.earlier as unknown[]).filter(isLifetime).slice(0, MAX_EARLIER_LIFETIMES);
}

function isLifetime(value: unknown): value is Lifetime {
  if (!isObject(value) || typeof value.uid !== 'string') return false;
  return [value.from, value.until].every((time) => typeof time === 'number' && !Number.isNaN(new Date(time).getTime()));
}
