import { decodeJson, inBatches, type KubernetesObject } from '#machinery';
import { type KeyValue, type KeyValueStore, type RequestOp } from '#store';

/** The keys and values that a snapshot covers. */
export type Contents = ReadonlyMap<string, KeyValue>;

/** A key whose value differs. A side is undefined if it lacks the key. */
export interface Difference {
  readonly key: string;
  readonly saved: KeyValue | undefined;
  readonly current: KeyValue | undefined;
}

const LEASES = '/registry/coordination.k8s.io/leases/';
/** Objects, and the cluster IPs and node ports that Services have reserved. */
const COVERED = /^\/(registry|nestor\/allocations)\//;
/** Keys by which the API server says that it is alive. */
const OF_THE_SERVER = new RegExp(`^(/registry/masterleases/|${LEASES}kube-system/event-publisher$)`);
const CUSTOM_RESOURCE = /^\/registry\/[^/]+[.][^/]+(?<![.]k8s[.]io)\//;
/** Below the store's limits for a transaction. */
const MAX_OPERATIONS = 128;
const MAX_BYTES = 1_000_000;

/** Reads all that a snapshot covers. Heartbeats are left out: the clock does not go back, so old ones would mean failures. */
export async function readContents(store: KeyValueStore, nodes: readonly string[]): Promise<Contents> {
  const { kvs } = await store.range({ key: '\0', rangeEnd: '\0' });
  const covered = kvs.filter(({ key }) => COVERED.test(key) && !OF_THE_SERVER.test(key));
  const contents = new Map(covered.map((kv) => [kv.key, kv]));
  for (const node of nodes) contents.delete(`${LEASES}kube-node-lease/${node}`);
  return contents;
}

export function differencesOf(saved: Contents, current: Contents): Difference[] {
  const differences: Difference[] = [];
  for (const [key, kv] of saved) {
    if (!hasSameValue(kv, current.get(key))) differences.push({ key, saved: kv, current: current.get(key) });
  }
  for (const [key, kv] of current) if (!saved.has(key)) differences.push({ key, saved: undefined, current: kv });
  return differences;
}

function hasSameValue(a: KeyValue, b: KeyValue | undefined): boolean {
  return b !== undefined && (a.modRevision === b.modRevision || Buffer.compare(a.value, b.value) === 0);
}

/** Whether the key belongs to a resource of the core group. */
export function isOfCore(plural: string, key: string): boolean {
  return key.startsWith(`/registry/core/${plural}/`);
}

/** Undefined if the value is missing, encrypted, or no object. */
export function objectIn(kv: KeyValue | undefined): KubernetesObject | undefined {
  if (kv?.value[0] !== '{'.charCodeAt(0)) return undefined;
  return decodeJson(Buffer.from(kv.value).toString()) as KubernetesObject;
}

/** Writes the saved values as new revisions, so that watches report them like any other change. */
export async function writeSaved(store: KeyValueStore, differences: readonly Difference[]): Promise<void> {
  const leases = new Set([0n, ...(await store.leases())]);
  // An operator that learns of its own resources first does not repair what they owned.
  const ordered = differences.toSorted(
    (a, b) => Number(CUSTOM_RESOURCE.test(b.key)) - Number(CUSTOM_RESOURCE.test(a.key)),
  );
  const writes = ordered.map(({ key, saved }): RequestOp => {
    // An Event that has expired meanwhile stays away.
    if (saved === undefined || !leases.has(saved.lease)) return deletionOf(key);
    return { type: 'put', request: { key, value: saved.value, lease: saved.lease } };
  });
  const removals = ordered.filter(needsNewObject).map(({ key }) => deletionOf(key));
  const transactions = [...inTransactions(removals), ...inTransactions(writes)];
  // All are proposed at once, so that no other write comes between them.
  await Promise.all(transactions.map((success) => store.txn({ compare: [], success })));
}

/** Clients rely on it that an update never changes the UID, cancels a deletion, or moves a pod back in its life. */
function needsNewObject({ key, saved, current }: Difference): boolean {
  if (saved === undefined || current === undefined) return false;
  const [before, after] = [objectIn(saved)?.metadata, objectIn(current)?.metadata];
  return isOfCore('pods', key) || before?.uid !== after?.uid || before?.deletionTimestamp !== after?.deletionTimestamp;
}

function deletionOf(key: string): RequestOp {
  return { type: 'delete', request: { key } };
}

function inTransactions(operations: readonly RequestOp[]): Generator<RequestOp[]> {
  const sizeOf = (operation: RequestOp): number => (operation.type === 'put' ? operation.request.value.length : 0);
  return inBatches(operations, sizeOf, MAX_BYTES, MAX_OPERATIONS);
}
