/** A read requested by this member's own client (`from` is its id) or by a follower. */
interface Read {
  readonly from: bigint;
  readonly context: bigint;
}

export interface ConfirmedRead extends Read {
  /** The commit index when the read was requested. Everything acknowledged before is at or below it. */
  readonly index: number;
}

/** Limit for all waiting reads together. Additional ones are dropped, and their clients retry. */
const MAX_READS = 10_000;

/**
 * A leader's pending reads (dissertation, 6.4). A read gets its index when it arrives. It is served only after a
 * majority has responded to a heartbeat sent later, which proves that no other leader had committed more by then. Reads
 * that arrive between two heartbeat rounds share the next one. They are dropped when the leader loses leadership.
 */
export class ReadOnly {
  /** Number of the last started round. Heartbeats carry it and their responses return it. */
  round = 0;
  /** Whether reads wait for a round that has not started. */
  isRoundDue = false;
  /**
   * Reads without an index yet: a new leader only knows the commit index after it has committed an entry of its own.
   */
  private readonly early: Read[] = [];
  private readonly pending: (ConfirmedRead & { readonly round: number })[] = [];

  addEarly(read: Read): void {
    if (this.early.length + this.pending.length < MAX_READS) this.early.push(read);
  }

  add(read: Read, commit: number): void {
    if (this.early.length + this.pending.length >= MAX_READS) return;
    this.pending.push({ from: read.from, context: read.context, index: commit, round: this.round + 1 });
    this.isRoundDue = true;
  }

  /** Called when the leader has committed an entry of its own term. */
  admitEarly(commit: number): void {
    for (const read of this.early.splice(0)) this.add(read, commit);
  }

  /** Called when a heartbeat is sent. @returns the round that it must carry */
  beginRound(): number {
    if (this.isRoundDue) this.round++;
    this.isRoundDue = false;
    return this.round;
  }

  /** Returns the reads of `round`, which a majority has confirmed, and of all rounds before. */
  confirm(round: number): readonly ConfirmedRead[] {
    const open = this.pending.findIndex((read) => read.round > round);
    return this.pending.splice(0, open < 0 ? this.pending.length : open);
  }
}
