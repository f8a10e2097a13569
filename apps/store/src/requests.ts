import { compareResults, compareTargets, type etcdserverpb, keyOf, sortOrders, sortTargets } from '#protocols/etcd';
import {
  type Compare,
  type DeleteRangeRequest,
  type Key,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  StoreError,
  type TxnRequest,
} from '#store';

/** Converts etcd's request messages to requests of the store. What etcd rejects is rejected. */

/** Clamps numbers beyond 2^53, which no revision reaches. */
function toNumber(value: bigint): number {
  return value > Number.MAX_SAFE_INTEGER ? Number.MAX_SAFE_INTEGER : Number(value);
}

/** As `toNumber`, for fields where etcd treats negative numbers as 0. */
function toCount(value: bigint): number {
  return value < 0n ? 0 : toNumber(value);
}

function rangeEndOf({ rangeEnd }: { rangeEnd: Uint8Array }): { rangeEnd?: Key } {
  return rangeEnd.length === 0 ? {} : { rangeEnd: keyOf(rangeEnd) };
}

const sortTargetNames = namesByNumber(sortTargets);

const sortOrderNames = namesByNumber(sortOrders);

export function fromRange(request: etcdserverpb.RangeRequest): RangeRequest {
  return {
    key: keyOf(request.key),
    ...rangeEndOf(request),
    limit: toCount(request.limit),
    revision: toCount(request.revision),
    serializable: request.serializable,
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
    minModRevision: toCount(request.minModRevision),
    maxModRevision: toNumber(request.maxModRevision),
    minCreateRevision: toCount(request.minCreateRevision),
    maxCreateRevision: toNumber(request.maxCreateRevision),
    ...sortOf(request),
  };
}

function sortOf({ sortOrder, sortTarget }: etcdserverpb.RangeRequest): Pick<RangeRequest, 'sort'> {
  const target = sortTargetNames[sortTarget];
  const order = sortOrderNames[sortOrder];
  if (target === undefined || order === undefined) {
    throw new StoreError('invalid-argument', 'etcdserver: invalid sort option');
  }
  // Ranges are in ascending key order by default.
  return target === 'key' && order !== 'descend' ? {} : { sort: { target, order } };
}

export function fromPut(request: etcdserverpb.PutRequest): PutRequest {
  const { value, lease, prevKv, ignoreValue, ignoreLease } = request;
  return { key: keyOf(request.key), value, lease, prevKv, ignoreValue, ignoreLease };
}

export function fromDeleteRange(request: etcdserverpb.DeleteRangeRequest): DeleteRangeRequest {
  return { key: keyOf(request.key), ...rangeEndOf(request), prevKv: request.prevKv };
}

export function fromTxn(request: etcdserverpb.TxnRequest): TxnRequest {
  return {
    compare: request.compare.map(fromCompare),
    success: request.success.map(fromOperation),
    failure: request.failure.map(fromOperation),
  };
}

function fromOperation({ request }: etcdserverpb.RequestOp): RequestOp {
  switch (request?.$case) {
    case 'requestRange':
      return { type: 'range', request: fromRange(request.requestRange) };
    case 'requestPut':
      return { type: 'put', request: fromPut(request.requestPut) };
    case 'requestDeleteRange':
      return { type: 'delete', request: fromDeleteRange(request.requestDeleteRange) };
    case 'requestTxn':
      return { type: 'txn', request: fromTxn(request.requestTxn) };
    case undefined:
      // etcd's error for an empty operation.
      throw new StoreError('key-not-found', 'etcdserver: key not found');
  }
}

const compareResultNames = namesByNumber(compareResults);

const compareTargetNames = namesByNumber(compareTargets);

function fromCompare(compare: etcdserverpb.Compare): Compare {
  const target = compareTargetNames[compare.target];
  const result = compareResultNames[compare.result];
  if (target === undefined || result === undefined) throw new StoreError('invalid-argument', 'unknown comparison');
  return { key: keyOf(compare.key), ...rangeEndOf(compare), target, result, operand: operandOf(target, compare) };
}

/** As in etcd, an operand of another type than the target's counts as the zero value. */
function operandOf(target: Compare['target'], { targetUnion }: etcdserverpb.Compare): bigint | Uint8Array {
  switch (target) {
    case 'version':
      return targetUnion?.$case === 'version' ? targetUnion.version : 0n;
    case 'create':
      return targetUnion?.$case === 'createRevision' ? targetUnion.createRevision : 0n;
    case 'mod':
      return targetUnion?.$case === 'modRevision' ? targetUnion.modRevision : 0n;
    case 'lease':
      return targetUnion?.$case === 'lease' ? targetUnion.lease : 0n;
    case 'value':
      return targetUnion?.$case === 'value' ? targetUnion.value : new Uint8Array();
  }
}

/** @throws StoreError `compacted` for a negative revision, as in etcd */
export function fromCompaction({ revision }: etcdserverpb.CompactionRequest): number {
  if (revision < 0n) throw new StoreError('compacted', 'etcdserver: mvcc: required revision has been compacted');
  return toNumber(revision);
}

/** @returns seconds. The store rejects a TTL that is too large. */
export function fromLeaseTtl(ttl: bigint): number {
  return toCount(ttl);
}

/** @returns 0: start with the next change */
export function fromStartRevision(revision: bigint): number {
  // etcd treats a negative revision as a compacted one.
  return revision < 0n ? 1 : toNumber(revision);
}

function namesByNumber<Name extends string>(numbers: Readonly<Record<Name, number>>): Partial<Record<number, Name>> {
  return Object.fromEntries(Object.entries<number>(numbers).map(([name, number]) => [number, name as Name]));
}
