import { type Entry, type HardState } from '#raft';
import { storeErrors } from '../errors';
import { type Frame } from '../frame';
import { readEntry, readHardState, readSnapshotMark, RecordType, type SnapshotMark } from './records';

/** File and offset of a record, for error messages. */
export interface Place {
  readonly file: string;
  readonly offset: number;
}

/** Called once for each entry, in order, as soon as the log shows that it is committed. */
export type OnCommitted = (entry: Entry, place: Place) => void;

/**
 * Reconstructs the log from its records. An entry replaces an earlier one with the same index and all entries after it,
 * because a leader of a later term overwrote them. This is valid for uncommitted entries only; anything else is
 * corruption.
 */
export class LogReader {
  hardState: HardState = { term: 0, vote: 0n, commit: 0 };
  /** The newest snapshot mark. */
  mark: SnapshotMark | undefined;
  lastIndex: number;
  /** Entries not known to be committed; consecutive, up to `lastIndex`. */
  private pending: { readonly entry: Entry; readonly place: Place }[] = [];
  /** Term of the last entry in the snapshot, if the log has that entry. */
  private termAtStart: number | undefined;
  private committed = 0;
  /** The last entry passed to `onCommitted`. */
  private handedOver: { readonly index: number; readonly term: number } = { index: 0, term: 0 };

  /**
   * @param start index of the last entry in the snapshot; entries up to there are not passed on
   * @param firstIndex index of the first entry, according to the first segment's name
   */
  constructor(
    private readonly start: number,
    firstIndex: number,
    private readonly onCommitted: OnCommitted,
  ) {
    this.lastIndex = firstIndex - 1;
  }

  get tail(): readonly Entry[] {
    return this.pending.map(({ entry }) => entry);
  }

  /** @throws StoreError `corrupt` */
  read(frame: Frame, place: Place): void {
    try {
      if (frame.type === RecordType.hardState) this.takeHardState(readHardState(frame.body));
      else if (frame.type === RecordType.entry) this.takeEntry(readEntry(frame.body), place);
      else if (frame.type === RecordType.snapshotMark) this.takeMark(readSnapshotMark(frame.body));
      else throw new RangeError(`unknown record type ${frame.type}`);
    } catch (error) {
      if (error instanceof RangeError) throw storeErrors.corrupt(place.file, place.offset, error.message);
      throw error;
    }
  }

  private takeHardState(hardState: HardState): void {
    if (hardState.term < this.hardState.term) throw new RangeError(`term ${hardState.term} follows a later one`);
    this.hardState = hardState;
    this.commit(hardState.commit);
  }

  private takeEntry(entry: Entry, place: Place): void {
    const { index, term } = entry;
    if (index > this.lastIndex + 1) throw new RangeError(`entry ${index} follows entry ${this.lastIndex}`);
    if (index <= this.committed) throw new RangeError(`entry ${index} is written again, but it was committed`);
    const replaced = this.termOf(index);
    if (replaced !== undefined && replaced >= term) {
      throw new RangeError(`entry ${index} of term ${replaced} is written again in term ${term}`);
    }
    if (index <= this.start) this.termAtStart = undefined;
    const first = this.pending[0]?.entry.index ?? index;
    this.pending.length = Math.max(0, Math.min(this.pending.length, index - first));
    const before = this.termOf(index - 1);
    if (before !== undefined && term < before)
      throw new RangeError(`entry ${index} is of an earlier term than the last`);
    this.lastIndex = index;
    if (index === this.start) this.termAtStart = term;
    if (index > this.start) this.pending.push({ entry, place });
  }

  private takeMark(mark: SnapshotMark): void {
    // The mark of an own snapshot may follow the mark of a newer one from another member.
    if (mark.index > (this.mark?.index ?? 0)) this.mark = mark;
    // A snapshot from another member that this log does not lead to: it replaces all entries before.
    const isForeign = mark.index > this.lastIndex || (this.termOf(mark.index) ?? mark.term) !== mark.term;
    if (isForeign) {
      this.pending = [];
      this.lastIndex = mark.index;
    }
    this.commit(mark.index);
  }

  private commit(index: number): void {
    this.committed = Math.max(this.committed, index);
    let count = 0;
    while (count < this.pending.length && this.pending[count]!.entry.index <= index) count++;
    for (const { entry, place } of this.pending.splice(0, count)) {
      this.handedOver = entry;
      this.onCommitted(entry, place);
    }
  }

  /** Undefined if the term is not known any more. */
  private termOf(index: number): number | undefined {
    if (index === this.handedOver.index) return this.handedOver.term;
    if (index === this.start) return this.termAtStart;
    const first = this.pending[0]?.entry.index;
    return first === undefined ? undefined : this.pending[index - first]?.entry.term;
  }
}
