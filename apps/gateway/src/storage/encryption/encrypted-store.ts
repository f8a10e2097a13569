import { errorMessage } from '#machinery';
import {
  type KeyValue,
  type KeyValueStore,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from '#store';
import { type StoredValue } from '../../core/cache/stored-value';
import { type Encryption } from './encryption';
import { type Provider } from './providers';

/** Changes of an object are logged here, in its transaction (ADR 32). */
const changes = '/nestor/changes/';

/** A store whose objects are encrypted. Callers read and write plain values. */
export function encryptStore(store: KeyValueStore, encryption: Encryption): KeyValueStore {
  const open = (kv: KeyValue): StoredValue => {
    try {
      return { ...kv, ...encryption.decrypt(kv.key, kv.value) };
    } catch (error) {
      return { ...kv, problem: errorMessage(error) };
    }
  };

  const seal = (operation: RequestOp, ofObject: readonly Provider[] | undefined): RequestOp => {
    if (operation.type === 'txn') return { type: 'txn', request: sealAll(operation.request) };
    if (operation.type !== 'put') return operation;
    const { key, value } = operation.request;
    const providers = key.startsWith(changes) ? ofObject : encryption.providersFor(key);
    return { type: 'put', request: { ...operation.request, value: encryption.encrypt(key, value, providers) } };
  };
  const sealAll = ({ compare, success, failure }: TxnRequest): TxnRequest => {
    const object = success.find(
      ({ type, request }) =>
        (type === 'put' || type === 'delete') && encryption.providersFor(request.key) !== undefined,
    );
    const providers =
      object === undefined || object.type === 'txn' ? undefined : encryption.providersFor(object.request.key);
    return {
      compare,
      success: success.map((operation) => seal(operation, providers)),
      ...(failure && { failure: failure.map((operation) => seal(operation, providers)) }),
    };
  };

  const openAll = (response: TxnResponse): TxnResponse => ({
    ...response,
    responses: response.responses.map((one): ResponseOp => {
      if (one.type === 'range') return { ...one, response: { ...one.response, kvs: one.response.kvs.map(open) } };
      return one.type === 'txn' ? { ...one, response: openAll(one.response) } : one;
    }),
  });

  return {
    async range(request) {
      const response = await store.range(request);
      return { ...response, kvs: response.kvs.map(open) };
    },
    put: (request) => store.put({ ...request, value: encryption.encrypt(request.key, request.value) }),
    deleteRange: (request) => store.deleteRange(request),
    txn: async (request) => openAll(await store.txn(sealAll(request))),
    compact: (revision) => store.compact(revision),
    watch: (request, handler) =>
      store.watch(request, {
        onBatch: (batch) =>
          handler.onBatch({
            ...batch,
            events: batch.events.map(({ type, kv, prevKv }) => ({
              type,
              kv: type === 'put' ? open(kv) : kv,
              ...(prevKv !== undefined && { prevKv: open(prevKv) }),
            })),
          }),
        onEnd: (error) => handler.onEnd(error),
      }),
    leaseGrant: (ttl, id) => store.leaseGrant(ttl, id),
    leaseRevoke: (id) => store.leaseRevoke(id),
    leaseKeepAlive: (id) => store.leaseKeepAlive(id),
    leaseStatus: (id) => store.leaseStatus(id),
    leases: () => store.leases(),
    status: () => store.status(),
    close: () => store.close(),
  };
}
