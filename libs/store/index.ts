/** The cluster's state: etcd v3's data model on a log of our own. See README.md. */
export {
  type Compare,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type Key,
  type KeyRange,
  type KeyValue,
  type KeyValueStore,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  StoreError,
  type StoreErrorCode,
  type StoreEvent,
  type StoreStatus,
  type TxnRequest,
  type TxnResponse,
  type Watch,
  type WatchBatch,
  type WatchHandler,
  WatchHandlerError,
  type WatchRequest,
} from './src/key-value-store';
export { type AuthRequest, type LocalStore, type MemberState, type StoreAdministration } from './src/administration';
export { type Alarm, type AlarmType } from './src/alarms';
export { type Author, type Permission } from './src/auth/auth-change';
export { authErrors } from './src/auth/auth-errors';
export { type ConnectStoreOptions, type ConnectTls, type PeerTransportOptions } from './src/connect-options';
export { connectOperator, connectStore, createPeerTransport } from './connect';
export { type MemberStatus, type StoreOperator } from './src/store-operator';
export { migrateStore } from './src/migrate-store';
export { type RestoreOptions, restoreSnapshot } from './src/replication/restore-snapshot';
export { inspectMember, type MemberSummary, salvageMember } from './src/replication/salvage-member';
export { snapshotStatus } from './src/snapshot/snapshot-status';
export { createMemoryStore } from './src/memory-store';
export { type DiskStore, type DiskStoreOptions } from './src/disk-store';
export { damageFile, openStore } from './src/open-store';
export { type ClusterOptions } from './src/replication/bootstrap';
export { parseInitialCluster } from './src/replication/initial-cluster';
export { type ClusterAdministration } from './src/replication/cluster-administration';
export { type Member as StoreMember } from './src/membership/membership';
export { type PeerHandler, type PeerTransport, type SnapshotMessage } from './src/replication/peer-transport';
