import { type Alarm, type AlarmType } from './alarms';
import { type AuthChange, type Author, type Permission } from './auth/auth-change';
import { type Access } from './auth/permissions';
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyRange,
  type KeyValueStore,
  type PutRequest,
  type PutResponse,
  type TxnRequest,
  type TxnResponse,
} from './key-value-store';
import { type SnapshotDownload } from './snapshot/download';

/** Users and roles as this member has applied them. */
export interface AuthView {
  readonly isEnabled: boolean;
  readonly revision: number;
  user(name: string): { readonly roles: readonly string[] } | undefined;
  users(): readonly { readonly name: string }[];
  role(name: string): readonly Permission[] | undefined;
  roles(): readonly string[];
  hasRole(user: string, role: string): boolean;
  /**
   * @throws StoreError if the author lacks the permission, has no user, or was authenticated at an older auth revision
   */
  check(author: Author, access: Access, range: KeyRange): void;
  /** @throws StoreError unless the author has a user */
  checkUser(author: Author): void;
  /** @throws StoreError unless the author has the root role */
  checkAdmin(author: Author): void;
}

/** This member's state in its cluster, as far as it knows. */
export interface MemberState {
  readonly hasLeader: boolean;
  readonly isLearner: boolean;
}

/** A requested change of users and roles. Passwords are plain text here; they are hashed before they are proposed. */
export type AuthRequest = AuthChange;

export interface KeysHash {
  readonly hash: number;
  /** The store's revision when the hash was calculated. */
  readonly revision: number;
  /** The hash covers versions up to this revision. */
  readonly hashRevision: number;
  /** -1: never compacted. */
  readonly compactRevision: number;
}

/**
 * Operations on a store other than reading and writing keys. Changes are replicated, durable and ordered like writes.
 * Every promise rejects with `StoreError`.
 */
export interface StoreAdministration {
  /**
   * The store with this author's permissions. Writes are authorized when they are applied, reads both when they are
   * requested and when they complete.
   */
  authorized(author: Author): KeyValueStore;

  readonly memberState: MemberState;

  readonly auth: AuthView;
  changeAuth(request: AuthRequest, author?: Author): Promise<void>;
  /** Rejects if the name or the password is wrong. @returns a token that is valid on every member */
  authenticate(name: string, password: string): Promise<string>;
  /** The user of a token; using a token extends it by five minutes. Undefined: the token is invalid or expired. */
  userOf(token: string): string | undefined;
  /**
   * Undefined: this member has applied the token's log entry, or the token names none. Otherwise resolves when the
   * entry is applied.
   */
  settleToken(token: string): Promise<void> | undefined;
  /**
   * Resolves when this member has applied every change of users, roles and alarms that was acknowledged before the
   * call.
   */
  settle(): Promise<void>;

  /** Total size of keys and values at which a `nospace` alarm is raised. */
  readonly quotaBytes: number;
  alarms(type?: AlarmType): readonly Alarm[];
  /** @returns the alarms that changed or were already raised */
  changeAlarm(action: 'raise' | 'disarm', alarm: Alarm, author?: Author): Promise<readonly Alarm[]>;

  /** Hash of keys, leases, users, roles and alarms. Equal on all members at the same applied index. */
  hash(): Promise<{ readonly hash: number; readonly revision: number }>;
  /** @param revision 0: the latest */
  hashKeys(revision: number): Promise<KeysHash>;
  snapshot(): Promise<SnapshotDownload>;
  /** Resolves when all compacted versions have been released. */
  defragment(): Promise<void>;
}

/**
 * A store whose writes carry an author to authorize. Writes without an author come from the cluster itself and are not
 * checked.
 */
export interface AuthoredStore extends KeyValueStore {
  put(request: PutRequest, author?: Author): Promise<PutResponse>;
  deleteRange(request: DeleteRangeRequest, author?: Author): Promise<DeleteRangeResponse>;
  txn(request: TxnRequest, author?: Author): Promise<TxnResponse>;
  compact(revision: number, author?: Author): Promise<void>;
  leaseGrant(ttl: number, id?: bigint, author?: Author): Promise<{ id: bigint; ttl: number }>;
  leaseRevoke(id: bigint, author?: Author): Promise<void>;
}

/** A store in this process. */
export interface LocalStore extends KeyValueStore {
  readonly administration: StoreAdministration;
}
