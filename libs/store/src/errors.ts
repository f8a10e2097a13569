import { StoreError } from './key-value-store';

/** Every error of the data model, with etcd's exact messages (`api/v3rpc/rpctypes`), because clients match on them. */
export const storeErrors = {
  compacted: (compactRevision: number) =>
    new StoreError('compacted', 'etcdserver: mvcc: required revision has been compacted', compactRevision),
  futureRevision: () => new StoreError('future-revision', 'etcdserver: mvcc: required revision is a future revision'),
  leaseNotFound: () => new StoreError('lease-not-found', 'etcdserver: requested lease not found'),
  leaseExists: () => new StoreError('lease-exists', 'etcdserver: lease already exists'),
  leaseTtlTooLarge: () => new StoreError('invalid-argument', 'etcdserver: too large lease TTL'),
  keyNotFound: () => new StoreError('key-not-found', 'etcdserver: key not found'),
  duplicateKey: () => new StoreError('duplicate-key', 'etcdserver: duplicate key given in txn request'),
  tooManyOperations: () => new StoreError('too-many-operations', 'etcdserver: too many operations in txn request'),
  requestTooLarge: () => new StoreError('request-too-large', 'etcdserver: request is too large'),
  emptyKey: () => new StoreError('empty-key', 'etcdserver: key is not provided'),
  valueProvided: () => new StoreError('invalid-argument', 'etcdserver: value is provided'),
  leaseProvided: () => new StoreError('invalid-argument', 'etcdserver: lease is provided'),
  /** Not an etcd error: etcd's keys are always bytes. */
  keyNotBytes: () => new StoreError('invalid-argument', 'key is not a byte string: it has a code unit above 255'),
  noSpace: (detail: string) => new StoreError('no-space', `etcdserver: mvcc: database space exceeded: ${detail}`),
  /** Keys and values have reached the quota; the disk may still have free space. */
  quotaExceeded: () => new StoreError('no-space', 'etcdserver: mvcc: database space exceeded'),
  corruptCluster: () => new StoreError('corrupt', 'etcdserver: corrupt cluster'),
  tooManyRequests: () => new StoreError('unavailable', 'etcdserver: too many requests'),
  /** Not an etcd error: this store has no room to keep its old state while it installs a snapshot. */
  snapshotInstalling: () => new StoreError('unavailable', "etcdserver: another member's snapshot is being read"),
  stopped: () => new StoreError('closed', 'etcdserver: server stopped'),
  invalid: (message: string) => new StoreError('invalid-argument', message),
  unreachable: (endpoints: readonly string[]) =>
    new StoreError('unavailable', `no connection to the store: ${endpoints.join(', ')}`),
  unknownOutcome: (reason: string) =>
    new StoreError('unavailable', `the outcome of the write is unknown, it may have been carried out: ${reason}`),
  timedOut: () => new StoreError('unavailable', 'the store did not respond in time'),
  otherCluster: (endpoint: string) => new StoreError('unavailable', `${endpoint} belongs to another cluster`),
  /** A request to another member of the cluster failed. */
  peer: (reason: string) => new StoreError('unavailable', `no response from a member of the store: ${reason}`),
  clientClosed: () => new StoreError('closed', 'the connection to the store was closed'),
  /** Not an etcd error: protobuf integers are always whole. */
  notWhole: (name: string) => new StoreError('invalid-argument', `${name} is not a whole number, or is out of range`),
  notJoined: (reasons: readonly string[]) => new StoreError('unavailable', `no cluster to join: ${reasons.join('; ')}`),
  /** The log can no longer be trusted, so every request is rejected until a restart reads back what is on disk. */
  failed: (reason: string) => new StoreError('closed', `etcdserver: server stopped: ${reason}`),
  lostLog: (directory: string, member: string) =>
    new StoreError('corrupt', `${directory} has no log, but the member ${member} has run before and must be replaced`),
  /** `file` and `offset` tell an operator where to look. */
  corrupt: (file: string, offset: number, reason: string) =>
    new StoreError('corrupt', `${file} is corrupt at offset ${offset}: ${reason}`),
};
