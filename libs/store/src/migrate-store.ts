import { type Clock, delay, inBatches } from '#machinery';
import { type KeyValue, type KeyValueStore, type RequestOp, StoreError } from './key-value-store';

/** etcd's default limits for a transaction are 128 operations and 1.5 MiB. */
const MAX_OPERATIONS = 100;
const MAX_BYTES = 1024 * 1024;
const PAGE_KEYS = 500;
/** Concurrent writes while the target's revision is advanced. */
const IN_FLIGHT = 256;
/** Compact the target after this many scratch writes, so that it does not fill up. */
const COMPACT_EVERY = 50_000;
const ATTEMPTS = 20;
const PAUSE_MS = 250;
const SCRATCH_KEY = 'nestor/migration/revision';
const everything = { key: '\0', rangeEnd: '\0' };

export interface MigrateOptions {
  readonly from: KeyValueStore;
  /** Nestor's store or etcd. */
  readonly to: KeyValueStore;
  readonly clock: Clock;
  /** Allows a target that has keys: keys that also exist in the source are overwritten, others are kept. */
  readonly mayHaveKeys?: boolean;
  /** Receives progress messages. */
  readonly say?: (line: string) => void;
}

export interface Migration {
  readonly keys: number;
  /** How many of these had a lease. The target stores them without one, so they do not expire. */
  readonly leased: number;
  /** The revision at which the source was copied. */
  readonly fromRevision: number;
  readonly toRevision: number;
}

/**
 * Copies every key of a store that is not being written to, then verifies the copy. The target's revision is first
 * advanced beyond the source's, and its history is compacted. So no key has a revision older than one that a client may
 * have seen in the source, and a watch from one of the source's revisions ends with `compacted`.
 *
 * @throws StoreError `failed-precondition` if the target has keys, if the source was written to meanwhile, or if the
 * copy differs
 */
export async function migrateStore(options: MigrateOptions): Promise<Migration> {
  const { from, to, mayHaveKeys = false, say = () => undefined } = options;
  const { revision: fromRevision, count } = await from.range({ ...everything, countOnly: true });
  const { count: there } = await to.range({ ...everything, countOnly: true });
  if (there > 0 && !mayHaveKeys) throw refused(`the target has ${there} keys already`);
  say(`${count} keys at revision ${fromRevision}`);
  await advanceRevision(options, fromRevision);
  let keys = 0;
  let leased = 0;
  for await (const page of pages(from, fromRevision)) {
    for (const batch of inBatches(page, ({ key, value }) => key.length + value.length, MAX_BYTES, MAX_OPERATIONS))
      await repeat(options.clock, () => write(to, batch));
    keys += page.length;
    leased += page.filter(({ lease }) => lease !== 0n).length;
  }
  say(`copied ${keys} keys; comparing`);
  await verify(options, fromRevision);
  const { revision: now } = await from.range({ ...everything, countOnly: true });
  if (now !== fromRevision) {
    throw refused(
      `the source was written while it was copied (revision ${fromRevision}, now ${now}): stop who writes, and begin again`,
    );
  }
  const { revision: toRevision } = await to.range({ ...everything, countOnly: true });
  return { keys, leased, fromRevision, toRevision };
}

/**
 * Advances the target's revision. Each write adds one revision whatever its size, so this takes as many writes as
 * revisions are missing.
 */
async function advanceRevision({ to, clock, say = () => undefined }: MigrateOptions, revision: number): Promise<void> {
  let { revision: reached } = await to.range({ ...everything, countOnly: true });
  if (reached > revision) return;
  let written = 0;
  while (reached <= revision) {
    const count = Math.min(IN_FLIGHT, revision - reached + 1);
    const put = async (): Promise<number> => (await to.put({ key: SCRATCH_KEY, value: new Uint8Array(0) })).revision;
    const revisions = await Promise.all(Array.from({ length: count }, () => repeat(clock, put)));
    reached = Math.max(reached, ...revisions);
    const before = written;
    written += count;
    if (Math.floor(before / COMPACT_EVERY) === Math.floor(written / COMPACT_EVERY)) continue;
    say(`moved the target's revision to ${reached} of ${revision}`);
    await repeat(clock, () => compact(to, reached));
  }
  const { revision: last } = await repeat(clock, () => to.deleteRange({ key: SCRATCH_KEY }));
  await repeat(clock, () => compact(to, last));
  say(`moved the target's revision to ${last}`);
}

async function compact(store: KeyValueStore, revision: number): Promise<void> {
  try {
    await store.compact(revision);
  } catch (error) {
    // An earlier attempt has already compacted.
    if (!(error instanceof StoreError && error.code === 'compacted')) throw error;
  }
}

async function* pages(store: KeyValueStore, revision: number): AsyncGenerator<readonly KeyValue[]> {
  let key = everything.key;
  for (;;) {
    const { kvs, more } = await store.range({ ...everything, key, revision, limit: PAGE_KEYS });
    if (kvs.length > 0) yield kvs;
    if (!more) return;
    key = `${kvs.at(-1)!.key}\0`;
  }
}

async function write(to: KeyValueStore, batch: readonly KeyValue[]): Promise<void> {
  const success = batch.map(({ key, value }): RequestOp => ({ type: 'put', request: { key, value } }));
  try {
    await to.txn({ compare: [], success });
  } catch (error) {
    if (!(error instanceof StoreError && error.code === 'request-too-large')) throw error;
    const bytes = batch.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    throw refused(
      `the target does not take ${batch[0]!.key}, ${bytes} bytes: raise STORE_MAX_REQUEST_BYTES, or etcd's --max-request-bytes, to 4194304`,
    );
  }
}

async function verify({ from, to, mayHaveKeys }: MigrateOptions, revision: number): Promise<void> {
  let keys = 0;
  for await (const page of pages(from, revision)) {
    keys += page.length;
    // Both stores must have the same keys between these two, unless the target had keys of its own.
    const range = { key: page[0]!.key, rangeEnd: `${page.at(-1)!.key}\0` };
    const { kvs } = await to.range(range);
    const arrived = new Map(kvs.map((kv) => [kv.key, kv.value]));
    for (const { key, value } of page) {
      const copy = arrived.get(key);
      if (copy === undefined || !Buffer.from(copy).equals(value)) {
        throw refused(`${key} is not the same in the target: does somebody else write to it?`);
      }
    }
  }
  const { count } = await to.range({ ...everything, countOnly: true });
  if (count === keys || mayHaveKeys === true) return;
  throw refused(`the target has ${count} keys, the source ${keys}: does somebody else write to it?`);
}

/** Retries while the store is unavailable. The attempt must be idempotent. */
async function repeat<T>(clock: Clock, attempt: () => Promise<T>): Promise<T> {
  for (let left = ATTEMPTS; ; left--) {
    try {
      return await attempt();
    } catch (error) {
      if (left === 0 || !(error instanceof StoreError && error.code === 'unavailable')) throw error;
      await delay(clock, PAUSE_MS);
    }
  }
}

function refused(message: string): StoreError {
  return new StoreError('failed-precondition', message);
}
