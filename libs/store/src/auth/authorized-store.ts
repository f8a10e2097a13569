import { type AuthoredStore } from '../administration';
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyValueStore,
  type LeaseStatus,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type StoreStatus,
  type TxnRequest,
  type TxnResponse,
  type Watch,
  type WatchHandler,
  type WatchRequest,
} from '../key-value-store';
import { type StateMachine } from '../state-machine';
import { isReadOnly } from '../validate';
import { type Author } from './auth-change';
import { authErrors } from './auth-errors';
import { authorizeTxn } from './authorize';
import { type Access } from './permissions';

/** The store with the permissions of one author. */
export class AuthorizedStore implements KeyValueStore {
  constructor(
    private readonly store: AuthoredStore,
    private readonly machine: Pick<StateMachine, 'auth' | 'leases'>,
    private readonly author: Author,
  ) {}

  range(request: RangeRequest): Promise<RangeResponse> {
    return this.read(
      () => this.machine.auth.check(this.author, 'read', request),
      () => this.store.range(request),
    );
  }

  put(request: PutRequest): Promise<PutResponse> {
    return this.store.put(request, this.author);
  }

  deleteRange(request: DeleteRangeRequest): Promise<DeleteRangeResponse> {
    return this.store.deleteRange(request, this.author);
  }

  txn(request: TxnRequest): Promise<TxnResponse> {
    if (!isReadOnly(request)) return this.store.txn(request, this.author);
    return this.read(
      () => authorizeTxn(this.machine.auth, this.machine.leases, this.author, request),
      () => this.store.txn(request),
    );
  }

  compact(revision: number): Promise<void> {
    return this.store.compact(revision, this.author);
  }

  watch(request: WatchRequest, handler: WatchHandler): Watch {
    this.machine.auth.check(this.author, 'read', request);
    return this.store.watch(request, handler);
  }

  leaseGrant(ttl: number, id?: bigint): Promise<{ id: bigint; ttl: number }> {
    return this.store.leaseGrant(ttl, id, this.author);
  }

  leaseRevoke(id: bigint): Promise<void> {
    return this.store.leaseRevoke(id, this.author);
  }

  /** Rejects if the author may not write all keys of the lease, because renewing the lease keeps them alive. */
  leaseKeepAlive(id: bigint): Promise<number> {
    return this.read(
      () => {
        this.machine.auth.checkUser(this.author);
        this.checkKeys(id, 'write');
      },
      () => this.store.leaseKeepAlive(id),
    );
  }

  /** Rejects if the author may not read all keys of the lease. */
  leaseStatus(id: bigint): Promise<LeaseStatus> {
    return this.read(
      () => {
        this.machine.auth.checkUser(this.author);
        this.checkKeys(id, 'read');
      },
      () => this.store.leaseStatus(id),
    );
  }

  /** Rejects if any lease has a key that the author may not read. */
  leases(): Promise<readonly bigint[]> {
    return this.read(
      () => {
        this.machine.auth.checkUser(this.author);
        for (const { id } of this.machine.leases.all()) this.checkKeys(id, 'read');
      },
      () => this.store.leases(),
    );
  }

  status(): Promise<StoreStatus> {
    return this.store.status();
  }

  /** Does not close the underlying store. */
  async close(): Promise<void> {
    // The caller owns the underlying store.
  }

  private checkKeys(lease: bigint, access: Access): void {
    const { auth, leases } = this.machine;
    if (!auth.isEnabled) return;
    for (const key of leases.get(lease)?.keys ?? []) auth.check(this.author, access, { key });
  }

  /** Rejects if permissions have changed while the request was running. */
  private async read<T>(check: () => void, respond: () => Promise<T>): Promise<T> {
    check();
    const { auth } = this.machine;
    const { revision } = auth;
    const result = await respond();
    if (auth.isEnabled && this.machine.auth.revision !== revision) throw authErrors.oldRevision();
    return result;
  }
}
