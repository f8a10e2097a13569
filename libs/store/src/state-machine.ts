import { type Alarm, Alarms } from './alarms';
import { AuthState } from './auth/auth-state';
import { authorize } from './auth/authorize';
import { type Command } from './command';
import { storeErrors } from './errors';
import { type DeleteRangeResponse, type PutResponse, StoreError, type TxnResponse } from './key-value-store';
import { Membership } from './membership/membership';
import { Keyspace } from './mvcc/keyspace';
import { Leases } from './mvcc/leases';
import { Transaction } from './mvcc/transaction';
import { type Version } from './mvcc/version';
import { growthOf } from './quota';

/** The response to each type of command. */
export interface Responses {
  put: PutResponse;
  delete: DeleteRangeResponse;
  txn: TxnResponse;
  compact: void;
  'lease-grant': { id: bigint; ttl: number };
  'lease-revoke': void;
  'lease-checkpoint': void;
  /** The alarms that were raised, or were disarmed. */
  alarm: readonly Alarm[];
  auth: void;
  /** The index of the entry. */
  token: number;
}

export type Response = Responses[keyof Responses];

/**
 * The result of a command: a response or an error, and the changes for watchers. A command that fails changes nothing.
 */
export type Outcome =
  | { readonly response: Response; readonly error?: undefined; readonly changes: readonly Version[] }
  | { readonly error: StoreError; readonly changes: readonly Version[] };

const NO_CHANGES: readonly Version[] = [];

/** Commands that are still allowed while a `corrupt` alarm is raised. */
const ADMINISTRATIVE: ReadonlySet<Command['type']> = new Set(['alarm', 'auth', 'lease-checkpoint', 'token']);

/**
 * The replicated state. Only `apply` changes it. `apply` uses neither clock nor randomness, so the same commands
 * produce the same state on every member and after every restart.
 */
export class StateMachine {
  private keys: Keyspace | undefined = new Keyspace();
  readonly leases = new Leases();
  readonly alarms = new Alarms();
  auth = new AuthState();
  membership = new Membership();
  appliedIndex = 0;
  appliedTerm = 0;

  /** @throws StoreError `unavailable` between `releaseKeyspace` and `replaceWith` */
  get keyspace(): Keyspace {
    if (this.keys === undefined) throw storeErrors.snapshotInstalling();
    return this.keys;
  }

  /** Errors of the command are part of the outcome. @throws only on a bug, after which the state cannot be trusted */
  apply(index: number, term: number, command: Command): Outcome {
    if (index !== this.appliedIndex + 1) throw new Error(`entry ${index} applied after ${this.appliedIndex}`);
    this.appliedIndex = index;
    this.appliedTerm = term;
    const transaction = new Transaction(this.keyspace, this.leases);
    try {
      this.check(command);
      const response = this.execute(command, transaction);
      transaction.end();
      return { response, changes: transaction.changes };
    } catch (error) {
      if (error instanceof StoreError && transaction.changes.length === 0) return { error, changes: NO_CHANGES };
      throw error;
    }
  }

  /** Applies an entry without a command, such as a new leader's first. */
  skip(index: number, term: number): void {
    this.appliedIndex = index;
    this.appliedTerm = term;
  }

  /**
   * Frees the keyspace before a snapshot is loaded. Until `replaceWith` is called, reading keys throws. Everything else
   * stays as it is.
   */
  releaseKeyspace(): void {
    this.keys = undefined;
  }

  /** Replaces the whole state with the state of another member's snapshot. */
  replaceWith(other: StateMachine): void {
    Object.assign(this, other);
  }

  /** @throws StoreError if the author lacks permission or an alarm forbids the command */
  private check(command: Command): void {
    if (command.author !== undefined) authorize(this.auth, this.leases, command.author, command);
    if (this.alarms.isRaised('corrupt') && !ADMINISTRATIVE.has(command.type)) throw storeErrors.corruptCluster();
    if (this.alarms.isRaised('nospace') && growthOf(command) > 0) throw storeErrors.quotaExceeded();
  }

  private execute(command: Command, transaction: Transaction): Response {
    switch (command.type) {
      case 'put':
        return transaction.put(command.request);
      case 'delete':
        return transaction.deleteRange(command.request);
      case 'txn':
        return transaction.txn(command.request);
      case 'compact':
        return this.keyspace.compact(command.revision);
      case 'lease-grant':
        this.leases.grant(command.id, command.ttl);
        return { id: command.id, ttl: command.ttl };
      case 'lease-revoke':
        for (const key of this.leases.revoke(command.id)) transaction.deleteRange({ key });
        return;
      case 'lease-checkpoint':
        for (const { id, remaining } of command.checkpoints) {
          const lease = this.leases.get(id);
          if (lease !== undefined) lease.remaining = remaining;
        }
        return;
      case 'alarm':
        if (command.action === 'disarm') return this.alarms.disarm(command.alarm) ? [command.alarm] : [];
        this.alarms.raise(command.alarm);
        return [command.alarm];
      case 'auth':
        return this.auth.apply(command.change);
      case 'token':
        this.auth.checkBearer(command.token);
        return this.appliedIndex;
    }
  }
}
