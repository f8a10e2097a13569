import { type Entry, type HardState } from '#raft';
import { type ByteReader } from '../byte-reader';
import { type ByteWriter } from '../byte-writer';
import { encodeRequestId, NO_REQUEST } from './entry-data';

/** Types of frames in the log; the numbers are part of the format. */
export const RecordType = { hardState: 1, entry: 2, snapshotMark: 3 } as const;

/** Encoding of an entry's data; the numbers are part of the format. */
const EntryKind = { bareCommand: 0, confChange: 1, request: 2 } as const;

/** A snapshot up to and including this entry is durable; entries up to it may be missing. */
export interface SnapshotMark {
  readonly index: number;
  readonly term: number;
}

export function writeHardState(writer: ByteWriter, { term, vote, commit }: HardState): void {
  writer.varint(term);
  writer.u64(vote);
  writer.varint(commit);
}

export function readHardState(body: ByteReader): HardState {
  return { term: body.varint(), vote: body.u64(), commit: body.varint() };
}

export function writeEntry(writer: ByteWriter, { term, index, type, data }: Entry): void {
  writer.varint(term);
  writer.varint(index);
  writer.u8(type === 'conf-change' ? EntryKind.confChange : EntryKind.request);
  writer.raw(data);
}

/**
 * The data is a view, which keeps the whole segment in memory until a snapshot includes it.
 * @throws RangeError if the kind of entry is unknown
 */
export function readEntry(body: ByteReader): Entry {
  const term = body.varint();
  const index = body.varint();
  const kind = body.u8();
  switch (kind) {
    case EntryKind.request:
      return { term, index, type: 'normal', data: body.rest() };
    case EntryKind.confChange:
      return { term, index, type: 'conf-change', data: body.rest() };
    case EntryKind.bareCommand:
      // Single-member stores used to write commands without a request id.
      return { term, index, type: 'normal', data: Buffer.concat([encodeRequestId(NO_REQUEST), body.rest()]) };
    default:
      throw new RangeError(`unknown kind of entry ${kind}`);
  }
}

export function writeSnapshotMark(writer: ByteWriter, { index, term }: SnapshotMark): void {
  writer.varint(index);
  writer.varint(term);
}

export function readSnapshotMark(body: ByteReader): SnapshotMark {
  return { index: body.varint(), term: body.varint() };
}
