import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type AuthoredStore, type LocalStore } from './administration';
import { type Author } from './auth/auth-change';
import { type Command } from './command';
import { storeErrors } from './errors';
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type LeaseStatus,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type StoreError,
  type StoreStatus,
  type TxnRequest,
  type TxnResponse,
  type Watch,
  type WatchHandler,
  type WatchRequest,
} from './key-value-store';
import { Lessor } from './lessor';
import { LocalAdministration } from './local-administration';
import { type MemberMetrics } from './member-metrics';
import { type Keyspace } from './mvcc/keyspace';
import { MIN_LEASE_TTL } from './mvcc/leases';
import { Transaction } from './mvcc/transaction';
import { type LeaderRequests } from './replication/leader-requests';
import { LeaseRequests, type LeaseRequest } from './lease-requests';
import { handOver } from './replication/hand-over';
import { type Replicator } from './replication/replicator';
import { type ReplicatorHooks } from './replication/replicator-options';
import { DEFAULT_QUOTA_BYTES, growthOf } from './quota';
import { type Responses, type StateMachine } from './state-machine';
import { checkKeyRange, checkLeaseTtl, checkPut, checkRange, checkTxn, checkWhole, isReadOnly } from './validate';
import { WatchHub } from './watch-hub';

/** Keys that a range read scans before it yields to the event loop; takes less than 2 ms. */
const SCAN_SLICE = 4_000;

export interface ReplicatedStoreOptions {
  readonly clock: Clock;
  readonly replicator: Replicator;
  readonly requests: LeaderRequests;
  /** This is a single-member store that others cannot join. */
  readonly isAlone: boolean;
  readonly machine: StateMachine;
  readonly identity: { readonly clusterId: bigint; readonly memberId: bigint };
  /** Must never return 0 or an id used before: 63 random bits. */
  readonly newLeaseId: () => bigint;
  readonly logger?: Logger;
  readonly metrics: MemberMetrics;
  /**
   * Total size of keys and values at which writes that add data are rejected, like etcd's `--quota-backend-bytes`.
   * Default 2 GiB.
   */
  readonly quotaBytes?: number;
  /** Called after each applied batch with its size in the log. */
  readonly onBatch?: (bytes: number) => void;
  readonly onMembers?: () => void;
  /** Called when the store stops on its own. */
  readonly onFailure?: (error: StoreError) => void;
  /** Called at the end of `close`. */
  readonly onClose?: () => Promise<void>;
}

/** While another member's snapshot replaces the keyspace there are no keys to read. */
interface Installation {
  readonly before: Pick<Keyspace, 'revision' | 'compactRevision' | 'size'>;
  readonly over: Promise<void>;
  end(): void;
}

/** `KeyValueStore` over a replicated log and a state machine. */
export class ReplicatedStore implements AuthoredStore, LocalStore {
  readonly administration: LocalAdministration;
  private readonly machine: StateMachine;
  private readonly replicator: Replicator;
  private readonly watches: WatchHub;
  private readonly lessor: Lessor;
  private readonly leaseRequests: LeaseRequests;
  private ended: StoreError | undefined;
  private closing: Promise<void> | undefined;
  private isReleasing = false;
  private isRaising = false;
  private compactionHolds = 0;
  private installation: Installation | undefined;

  constructor(private readonly options: ReplicatedStoreOptions) {
    const { clock, machine, replicator, requests } = options;
    this.machine = machine;
    this.replicator = replicator;
    const onHandlerError = (err: unknown): void => options.logger?.error({ err }, 'a watch handler failed');
    this.watches = new WatchHub(() => machine.keyspace, onHandlerError);
    this.lessor = new Lessor(
      clock,
      () => machine.leases,
      {
        revoke: async (id) => {
          await replicator.proposeAsLeader({ type: 'lease-revoke', id });
          options.metrics.leasesExpired.inc();
        },
        checkpoint: (checkpoints) => replicator.proposeAsLeader({ type: 'lease-checkpoint', checkpoints }),
      },
      (err) => options.logger?.warn({ err }, 'lease proposal failed'),
    );
    this.leaseRequests = new LeaseRequests({
      replicator,
      requests,
      lessor: this.lessor,
      leases: () => machine.leases,
      linearize: () => this.linearize(),
      checkOpen: () => this.checkOpen(),
      metrics: options.metrics,
    });
    this.administration = new LocalAdministration({
      store: this,
      machine: this.machine,
      identity: options.identity,
      clock,
      quotaBytes: options.quotaBytes ?? DEFAULT_QUOTA_BYTES,
      propose: (command) => this.replicator.propose(command),
      hasLeader: () => this.replicator.leader !== 0n,
      linearize: () => this.linearize(),
      hold: () => this.holdCompaction(),
      whenReadable: () => this.whenReadable(),
      releaseSlice: () => this.releaseSlice(),
    });
    replicator.attach(this.hooks());
  }

  /** Resolves when the store can be used: at once in a cluster, after its own election in a single-member store. */
  start(): Promise<void> {
    return this.replicator.start();
  }

  async range(request: RangeRequest): Promise<RangeResponse> {
    this.checkOpen();
    checkRange(request);
    const wait = request.serializable ? this.whenReadable() : this.linearize();
    if (wait !== undefined) await wait;
    this.options.metrics.ranges.inc();
    const { keyspace } = this.machine;
    const scan = keyspace.scan(request);
    while (!scan.step(SCAN_SLICE)) {
      await nextTurn();
      this.checkOpen();
      // Compaction may have released older versions meanwhile; the newest are safe in the scan's clone.
      if (request.revision) keyspace.checkRevision(request.revision);
    }
    return scan.result();
  }

  async put(request: PutRequest, author?: Author): Promise<PutResponse> {
    checkPut(request);
    return this.propose({ type: 'put', request, author });
  }

  async deleteRange(request: DeleteRangeRequest, author?: Author): Promise<DeleteRangeResponse> {
    checkKeyRange(request);
    return this.propose({ type: 'delete', request, author });
  }

  async txn(request: TxnRequest, author?: Author): Promise<TxnResponse> {
    checkTxn(request);
    if (!isReadOnly(request)) return this.propose({ type: 'txn', request, author });
    this.checkOpen();
    // Like a range: a linearizable read has its place in the order of writes without a log entry.
    const wait = isSerializable(request) ? this.whenReadable() : this.linearize();
    if (wait !== undefined) await wait;
    const response = new Transaction(this.machine.keyspace, this.machine.leases).txn(request);
    this.options.metrics.transacted(response);
    return response;
  }

  async compact(revision: number, author?: Author): Promise<void> {
    checkWhole('revision', revision);
    await this.propose({ type: 'compact', revision, author });
  }

  watch(request: WatchRequest, handler: WatchHandler): Watch {
    checkKeyRange(request);
    return this.watches.watch(request, handler);
  }

  async leaseGrant(ttl: number, id = 0n, author?: Author): Promise<{ id: bigint; ttl: number }> {
    const wanted = checkLeaseTtl(ttl);
    let chosen = id;
    while (chosen === 0n || (id === 0n && this.machine.leases.get(chosen))) chosen = this.options.newLeaseId();
    const granted = Math.max(MIN_LEASE_TTL, wanted);
    return this.propose({ type: 'lease-grant', id: chosen, ttl: granted, author });
  }

  leaseRevoke(id: bigint, author?: Author): Promise<void> {
    return this.propose({ type: 'lease-revoke', id, author });
  }

  async leaseKeepAlive(id: bigint): Promise<number> {
    this.checkOpen();
    return this.leaseRequests.keepAlive(id);
  }

  async leaseStatus(id: bigint): Promise<LeaseStatus> {
    this.checkOpen();
    return this.leaseRequests.status(id);
  }

  /** Handles a request forwarded by another member that takes this one for the leader. */
  handleLease(request: LeaseRequest): Promise<Buffer> {
    return this.leaseRequests.handle(request);
  }

  async leases(): Promise<readonly bigint[]> {
    this.checkOpen();
    return Array.from(this.machine.leases.all(), ({ id }) => id);
  }

  async status(): Promise<StoreStatus> {
    this.checkOpen();
    const { appliedIndex } = this.machine;
    const { revision, compactRevision, size } = this.extent;
    const { term, commit } = this.replicator.status();
    return {
      revision,
      compactRevision: Math.max(0, compactRevision),
      term,
      appliedIndex,
      size,
      ...this.options.identity,
      leader: this.replicator.leader,
      raftIndex: commit,
      isLearner: this.administration.memberState.isLearner,
      errors: this.replicator.errors,
    };
  }

  close(): Promise<void> {
    this.closing ??= this.shutDown();
    return this.closing;
  }

  /** While held, versions keep their links to older versions, so that a clone of the tree keeps its history. */
  holdCompaction(): () => void {
    this.compactionHolds++;
    return () => {
      this.compactionHolds--;
      this.releaseCompacted();
    };
  }

  private hooks(): ReplicatorHooks {
    const { machine, lessor } = this;
    return {
      onApplied: (command, outcome) => {
        const { error, changes } = outcome;
        this.options.metrics.applied(command, outcome);
        if (error === undefined && command.type === 'lease-grant') lessor.granted(command.id);
        if (error === undefined && command.type === 'lease-revoke') lessor.revoked(command.id);
        if (error === undefined && command.type === 'compact') this.releaseCompacted();
        if (error === undefined) this.administration.onApplied(command, outcome.response);
        if (growthOf(command) > 0) this.raiseIfFull();
        this.watches.publish(machine.keyspace.revision, changes);
      },
      onBatch: (bytes) => this.options.onBatch?.(bytes),
      onLeadership: (isLeader) => {
        if (!isLeader) lessor.demote();
        // The previous leader may have renewed leases until it noticed that it was deposed. A single-member store has
        // no previous leader.
        else lessor.promote(this.options.isAlone ? 0 : this.replicator.electionMs);
      },
      onMembers: () => this.options.onMembers?.(),
      onInstalling: () => this.beginInstallation(),
      onInstalled: () => {
        this.installation?.end();
        this.watches.resume();
        this.releaseCompacted();
      },
      onFailure: (error) => this.fail(error),
    };
  }

  /** Undefined: there is nothing to wait for, so callers need not even yield a microtask. */
  private linearize(): Promise<void> | undefined {
    return this.replicator.linearize()?.then(() => this.checkOpen());
  }

  /** Undefined: the state can be read. Otherwise resolves once the snapshot is installed. */
  private whenReadable(): Promise<void> | undefined {
    return this.installation?.over.then(() => this.checkOpen());
  }

  private beginInstallation(): void {
    const { revision, compactRevision, size } = this.machine.keyspace;
    let resolve: () => void = () => undefined;
    const over = new Promise<void>((done) => {
      resolve = done;
    });
    const end = (): void => {
      this.installation = undefined;
      resolve();
    };
    this.installation = { before: { revision, compactRevision, size }, over, end };
    this.watches.pause();
  }

  private get extent(): Installation['before'] {
    return this.installation?.before ?? this.machine.keyspace;
  }

  private propose<C extends Command>(command: C): Promise<Responses[C['type']]> {
    const growth = growthOf(command);
    const isTooMuch = growth > 0 && this.extent.size + growth > this.administration.quotaBytes;
    return isTooMuch ? this.refuseForSpace() : this.replicator.propose(command);
  }

  private async refuseForSpace(): Promise<never> {
    await this.raiseNoSpace();
    throw storeErrors.quotaExceeded();
  }

  /** Concurrent writes can exceed the quota together, and another member may have a larger quota. */
  private raiseIfFull(): void {
    if (this.isRaising || this.machine.keyspace.size <= this.administration.quotaBytes) return;
    this.isRaising = true;
    this.raiseNoSpace()
      .catch((err: unknown) => this.options.logger?.warn({ err }, 'failed to raise a nospace alarm'))
      .finally(() => (this.isRaising = false));
  }

  private async raiseNoSpace(): Promise<void> {
    if (this.machine.alarms.isRaised('nospace')) return;
    const { quotaBytes } = this.administration;
    this.options.logger?.error({ quotaBytes }, 'the store has reached its quota');
    const { memberId } = this.options.identity;
    await this.administration.changeAlarm('raise', { type: 'nospace', memberId });
  }

  private async shutDown(): Promise<void> {
    await handOver(this.replicator, this.options.clock);
    this.lessor.demote();
    await this.replicator.stop(storeErrors.stopped());
    this.ended ??= storeErrors.stopped();
    this.watches.endAll(this.ended);
    this.installation?.end();
    await this.options.onClose?.();
  }

  private fail(error: StoreError): void {
    this.ended ??= error;
    this.lessor.demote();
    this.options.logger?.fatal({ err: error }, 'the store has stopped');
    this.watches.endAll(error);
    this.installation?.end();
    this.options.onFailure?.(error);
  }

  private checkOpen(): void {
    if (this.ended !== undefined) throw this.ended;
  }

  /** @returns true if nothing is left, or if nothing may be released now */
  private releaseSlice(): boolean {
    const mayNot = this.compactionHolds > 0 || this.ended !== undefined || this.installation !== undefined;
    return mayNot || this.machine.keyspace.releaseSlice();
  }

  private releaseCompacted(): void {
    if (this.isReleasing) return;
    this.isReleasing = true;
    const step = (): void => {
      this.isReleasing = false;
      if (this.releaseSlice()) return;
      this.isReleasing = true;
      setImmediate(step);
    };
    setImmediate(step);
  }
}

function isSerializable(request: TxnRequest): boolean {
  return [...request.success, ...(request.failure ?? [])].every(
    (operation) =>
      (operation.type === 'range' && operation.request.serializable === true) ||
      (operation.type === 'txn' && isSerializable(operation.request)),
  );
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
