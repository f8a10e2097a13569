import {
  type ConnectOperatorOptions,
  type ConnectStoreOptions,
  type PeerTransportOptions,
} from './src/connect-options';
import { type KeyValueStore } from './src/key-value-store';
import { type PeerTransport } from './src/replication/peer-transport';
import { type StoreOperator } from './src/store-operator';

/**
 * Connects to a store by etcd v3's gRPC API: Nestor's own server, or etcd 3.4 and later. Resolves without waiting for a
 * connection; requests wait for one until they time out. Rejects if the options are invalid.
 *
 * - Reads are retried until they time out. A write is retried only if it was certainly not carried out. Otherwise it
 *   rejects with `unavailable`, and the message says that the outcome is unknown.
 * - Watches survive a lost connection: each resumes after the last delivered revision, without gaps or duplicates. It
 *   ends when it is cancelled, when the store is closed, or when undelivered revisions have been compacted.
 */
export async function connectStore(options: ConnectStoreOptions): Promise<KeyValueStore> {
  // grpc-js takes long to load, so it is loaded on first use.
  const { RemoteStore } = await import('#store/remote');
  return new RemoteStore(options);
}

/**
 * Connects to one member by etcd v3's gRPC API. Resolves without waiting for the connection. Rejects if the options are
 * invalid.
 */
export async function connectOperator(options: ConnectOperatorOptions): Promise<StoreOperator> {
  const { RemoteOperator } = await import('#store/remote');
  return new RemoteOperator(options);
}

/** A transport between members over HTTP. It starts to listen when `start` is called. */
export async function createPeerTransport(options: PeerTransportOptions): Promise<PeerTransport> {
  // A single-member store never needs this module.
  const { HttpPeerTransport } = await import('#store/peers');
  return new HttpPeerTransport(options);
}
