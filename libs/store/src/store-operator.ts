import { type StoreStatus } from './key-value-store';
import { type Member } from './membership/membership';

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
export interface StoreOperator {
  readonly endpoint: string;
  status(): Promise<MemberStatus>;
  memberList(): Promise<readonly Member[]>;
  memberAdd(peerUrls: readonly string[], isLearner: boolean): Promise<Member>;
  memberRemove(id: bigint): Promise<void>;
  memberUpdate(id: bigint, peerUrls: readonly string[]): Promise<void>;
  memberPromote(id: bigint): Promise<void>;
  /** Only the leader accepts this request. */
  moveLeader(to: bigint): Promise<void>;
  /** The bytes of a saved snapshot, as `snapshotStatus` and `restoreSnapshot` read them. */
  snapshot(): AsyncIterable<Uint8Array>;
  close(): void;
}
