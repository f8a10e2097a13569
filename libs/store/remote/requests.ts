import { compareResults, compareTargets, etcdserverpb, keyBytes, sortOrders, sortTargets } from '#protocols/etcd';
import {
  type Compare,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
  type WatchRequest,
} from '../src/key-value-store';

/** Converts validated requests to etcd's messages. */

export function toRange(request: RangeRequest): etcdserverpb.RangeRequest {
  const { sort } = request;
  return {
    key: keyBytes(request.key),
    rangeEnd: keyBytes(request.rangeEnd),
    limit: BigInt(request.limit ?? 0),
    revision: BigInt(request.revision ?? 0),
    sortOrder: sortOrders[sort?.order ?? 'none'],
    sortTarget: sortTargets[sort?.target ?? 'key'],
    serializable: request.serializable ?? false,
    keysOnly: request.keysOnly ?? false,
    countOnly: request.countOnly ?? false,
    minModRevision: BigInt(request.minModRevision ?? 0),
    maxModRevision: BigInt(request.maxModRevision ?? 0),
    minCreateRevision: BigInt(request.minCreateRevision ?? 0),
    maxCreateRevision: BigInt(request.maxCreateRevision ?? 0),
  };
}

export function toPut(request: PutRequest): etcdserverpb.PutRequest {
  return {
    key: keyBytes(request.key),
    value: request.value,
    lease: request.lease ?? 0n,
    prevKv: request.prevKv ?? false,
    ignoreValue: request.ignoreValue ?? false,
    ignoreLease: request.ignoreLease ?? false,
  };
}

export function toDeleteRange(request: DeleteRangeRequest): etcdserverpb.DeleteRangeRequest {
  return { key: keyBytes(request.key), rangeEnd: keyBytes(request.rangeEnd), prevKv: request.prevKv ?? false };
}

export function toTxn(request: TxnRequest): etcdserverpb.TxnRequest {
  return {
    compare: request.compare.map(toCompare),
    success: request.success.map(toOperation),
    failure: (request.failure ?? []).map(toOperation),
  };
}

function toOperation(operation: RequestOp): etcdserverpb.RequestOp {
  switch (operation.type) {
    case 'range':
      return { request: { $case: 'requestRange', requestRange: toRange(operation.request) } };
    case 'put':
      return { request: { $case: 'requestPut', requestPut: toPut(operation.request) } };
    case 'delete':
      return { request: { $case: 'requestDeleteRange', requestDeleteRange: toDeleteRange(operation.request) } };
    case 'txn':
      return { request: { $case: 'requestTxn', requestTxn: toTxn(operation.request) } };
  }
}

function toCompare(compare: Compare): etcdserverpb.Compare {
  return {
    key: keyBytes(compare.key),
    rangeEnd: keyBytes(compare.rangeEnd),
    result: compareResults[compare.result],
    target: compareTargets[compare.target],
    targetUnion: toOperand(compare),
  };
}

function toOperand({ target, operand }: Compare): etcdserverpb.Compare['targetUnion'] {
  if (typeof operand === 'object') return { $case: 'value', value: operand };
  const number = BigInt(operand);
  switch (target) {
    case 'version':
      return { $case: 'version', version: number };
    case 'create':
      return { $case: 'createRevision', createRevision: number };
    case 'mod':
      return { $case: 'modRevision', modRevision: number };
    default:
      return { $case: 'lease', lease: number };
  }
}

/** @param startRevision 0: start with the next change */
export function toWatchCreate(request: WatchRequest, startRevision: number): etcdserverpb.WatchRequest {
  const { NOPUT, NODELETE } = etcdserverpb.WatchCreateRequest_FilterType;
  const createRequest: etcdserverpb.WatchCreateRequest = {
    key: keyBytes(request.key),
    rangeEnd: keyBytes(request.rangeEnd),
    startRevision: BigInt(startRevision),
    progressNotify: true,
    filters: (request.filters ?? []).map((filter) => (filter === 'no-put' ? NOPUT : NODELETE)),
    prevKv: request.prevKv ?? false,
    watchId: 0n,
    fragment: true,
  };
  return { requestUnion: { $case: 'createRequest', createRequest } };
}
