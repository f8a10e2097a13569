import { type StoreStatus } from './key-value-store';
import { type Member } from './membership/membership';
import { type ClusterAdministration } from './replication/cluster-administration';

/** Status of one member, as it reports itself. */
export interface MemberStatus extends StoreStatus {
  /** Version of etcd's API. */
  readonly version: string;
  readonly leader: bigint;
  readonly raftIndex: number;
  readonly isLearner: boolean;
  readonly errors: readonly string[];
}

/** Maintenance operations on one member. Promises reject with `StoreError` and the member's own message. */
export interface StoreOperator extends Omit<ClusterAdministration, 'memberList'> {
  readonly endpoint: string;
  status(): Promise<MemberStatus>;
  memberList(): Promise<readonly Member[]>;
  /** The bytes of a saved snapshot, as `snapshotStatus` and `restoreSnapshot` read them. */
  snapshot(): AsyncIterable<Uint8Array>;
  close(): void;
}
