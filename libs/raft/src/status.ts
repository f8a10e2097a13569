import { type ConfState, type HardState } from './entry';
import { type ProgressState } from './progress';
import { type Role } from './ready';

/** A snapshot of a member's state, for operators and drivers. */
export interface RaftStatus extends HardState {
  readonly id: bigint;
  readonly applied: number;
  readonly lastIndex: number;
  /** 0n if unknown. */
  readonly leader: bigint;
  readonly role: Role;
  readonly confState: ConfState;
  /** The member that leadership is being transferred to, or 0n. */
  readonly transferee: bigint;
  /** On a leader: all members including itself. Otherwise empty. */
  readonly progress: ReadonlyMap<bigint, ProgressStatus>;
}

export interface ProgressStatus {
  readonly match: number;
  readonly next: number;
  readonly state: ProgressState;
  /** Whether the member has responded in the current or the previous election timeout. */
  readonly isActive: boolean;
  readonly isLearner: boolean;
  /** Index of the snapshot being sent, or 0. */
  readonly pendingSnapshot: number;
}
