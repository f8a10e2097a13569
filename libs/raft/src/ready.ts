import { type Entry, type HardState, type SnapshotMetadata } from './entry';
import { type Message } from './message';

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Volatile state that need not be persisted. */
export interface SoftState {
  /** 0n if unknown. */
  readonly leader: bigint;
  readonly role: Role;
}

/** The read requested with `readIndex(context)` is linearizable once the state machine has applied `index`. */
export interface ReadState {
  readonly context: bigint;
  readonly index: number;
}

/**
 * Work for the driver, in this order: send `messages`; make `snapshot`, then `entries` and `hardState` durable; send
 * `messagesAfterPersist`; install `snapshot`; apply `committedEntries`; serve `readStates`; call `advance()`.
 */
export interface Ready {
  /** Present if it changed. */
  readonly softState?: SoftState;
  /** Present if it changed. */
  readonly hardState?: HardState;
  /** Replace everything in the log from the index of the first one on. */
  readonly entries: readonly Entry[];
  /**
   * Replaces the log and the state machine's state. The driver received its data before it passed the message to
   * `step`.
   */
  readonly snapshot?: SnapshotMetadata;
  /**
   * Can be sent before anything is durable: the leader writes its log in parallel with its followers (dissertation,
   * 10.2.1).
   */
  readonly messages: readonly Message[];
  /** Depend on state that must be durable first: votes, vote requests and acknowledgements. */
  readonly messagesAfterPersist: readonly Message[];
  readonly committedEntries: readonly Entry[];
  readonly readStates: readonly ReadState[];
  /**
   * Whether everything written so far must be synced to disk. False if only `commit` has changed, unless
   * `committedEntries` contains a membership change.
   */
  readonly mustSync: boolean;
}
