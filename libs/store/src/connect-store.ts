import { type KeyValueStore } from './key-value-store';
import { type ConnectStoreOptions } from './connect-options';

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
