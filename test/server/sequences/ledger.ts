import { type Row } from './database';

/** A row has the time of its insert, and its commit may be so much later. */
const COMMIT_MS = 2_000;

interface Excuse {
  /** It does not cover a row that was visible afterwards. */
  readonly at: number;
  covers: (row: Row) => boolean;
  /** Of a failover that no person has confirmed. */
  isUnnoticed?: boolean;
}

/** Which acknowledged rows may be missing, and why. All times are in milliseconds since 1970. */
export class Ledger {
  private readonly excuses: Excuse[] = [];
  private readonly seenAt = new Map<string, number>();
  private readonly released = new Set<string>();

  /** A person has accepted that the pods so far lose what they have written after a time, also while they are fenced. */
  acceptLoss(after: number, at: number): void {
    this.excuses.push({ at, covers: (row) => row.podStart < at && row.time > after - COMMIT_MS });
  }

  /** As `acceptLoss`, for an automatic failover. */
  allowLoss(after: number, at: number): void {
    this.acceptLoss(after, at);
    this.excuses.at(-1)!.isUnnoticed = true;
  }

  /** A person knows what the failovers so far have lost. */
  noticeLosses(): void {
    for (const excuse of this.excuses) excuse.isUnnoticed = false;
  }

  /**
   * A person has accepted the loss of what other servers did without the survivor. No earlier excuse covers the survivor's next rows.
   * @param isForeign whether a row is from a pod that the recovered cluster does not know
   */
  acceptRecovery(survivor: string, at: number, isForeign: (row: Row) => boolean): void {
    for (const excuse of this.excuses) {
      const { covers } = excuse;
      excuse.covers = (row) => covers(row) && !(row.host === survivor && row.time > at);
    }
    this.excuses.push({ at, covers: (row) => row.host !== survivor && isForeign(row) });
  }

  /** A command has named these rows for deletion, or a fault has destroyed them. */
  release(ids: Iterable<string>): void {
    for (const id of ids) this.released.add(id);
  }

  isReleased({ id }: Row): boolean {
    return this.released.has(id);
  }

  noteVisible(ids: Iterable<string>, at: number): void {
    for (const id of ids) this.seenAt.set(id, at);
  }

  mayBeMissing(row: Row): boolean {
    return this.excusesOf(row).length > 0;
  }

  /** Whether only a failover explains that the row is missing, and no person knows. */
  isUnnoticed(row: Row): boolean {
    return !this.isReleased(row) && this.excusesOf(row).every(({ isUnnoticed }) => isUnnoticed);
  }

  private excusesOf(row: Row): Excuse[] {
    return this.excuses.filter(({ at, covers }) => at > (this.seenAt.get(row.id) ?? 0) && covers(row));
  }
}
