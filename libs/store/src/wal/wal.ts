import path from 'node:path';
import { errorMessage } from '#machinery';
import { type HardState } from '#raft';
import { type Logger } from '#telemetry';
import { ByteWriter } from '../byte-writer';
import { crc32c } from '../checksums';
import { storeErrors } from '../errors';
import { type FileSystem, isNoSpace, type StoreFile } from '../files';
import { encodeHeader, HEADER_BYTES, headerCrc, type Identity } from '../file-header';
import { appendFrame, FRAME_OVERHEAD_BYTES } from '../frame';
import { type StoreError } from '../key-value-store';
import { type Journal, type JournalBatch } from './journal';
import { RecordType, type SnapshotMark, writeEntry, writeHardState, writeSnapshotMark } from './records';
import { type RecoveredLog } from './recover';
import { type SegmentName, segmentName } from './segment';
import { SpareSegment } from './spare-segment';

export interface WalOptions {
  readonly files: FileSystem;
  readonly directory: string;
  readonly identity: Identity;
  /** The log starts a new segment when the current one would exceed this size. */
  readonly segmentBytes: number;
  readonly logger?: Logger;
}

/** Upper limit for what a record adds to its data. */
const RECORD_OVERHEAD_BYTES = FRAME_OVERHEAD_BYTES + 24;
/**
 * Step by which a segment grows that was not preallocated. Writing to existing blocks avoids the file system's journal.
 */
const GROWTH_BYTES = 256 * 1024;

/**
 * The log on disk. Each batch is one write, durable when it returns; calls run one after the other. If the disk is
 * full, the batch is truncated again and the log stays usable. After any other error the content on disk is unknown,
 * because a failed `fdatasync` may have dropped the pages ("Can applications recover from fsync failures?", Rebello et
 * al., ATC 2020), so the log rejects everything from then on.
 */
export class Wal implements Journal {
  private readonly writer = new ByteWriter(4 * 1024 * 1024);
  private readonly spare: SpareSegment;
  private segments: SegmentName[];
  private file: StoreFile | undefined;
  private position = 0;
  /** Size of the file. Everything after the last batch is zero. */
  private allocated = 0;
  private crc = 0;
  private salt = 0;
  /** The operation in progress; undefined: none. */
  private turn: Promise<void> | undefined;
  private failure: StoreError | undefined;

  private hardState: HardState;
  private lastIndex: number;

  private constructor(
    private readonly options: WalOptions,
    recovered: RecoveredLog,
    names: readonly string[],
  ) {
    this.segments = [...recovered.segments];
    this.hardState = recovered.hardState;
    this.lastIndex = recovered.lastIndex;
    this.spare = new SpareSegment(options.files, options.directory, options.segmentBytes, names, options.logger);
  }

  /**
   * Continues the recovered log and truncates a torn write at its end. When this resolves, everything that was read is
   * durable, even if the process that wrote it was killed.
   */
  static async open(options: WalOptions, recovered: RecoveredLog): Promise<Wal> {
    const { files, directory } = options;
    const names = await files.list(directory);
    for (const name of names) if (name.endsWith('.tmp')) await files.remove(path.join(directory, name));
    const wal = new Wal(options, recovered, names);
    try {
      if (recovered.last === undefined) await wal.startSegment(0);
      else await wal.continueSegment(recovered);
    } catch (error) {
      await wal.file?.close();
      throw error;
    }
    return wal;
  }

  nextBatch(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }

  save({ snapshot, entries, hardState = this.hardState }: JournalBatch): Promise<void> {
    return this.exclusively(async () => {
      let bytes = 3 * RECORD_OVERHEAD_BYTES;
      for (const { data } of entries) bytes += data.length + RECORD_OVERHEAD_BYTES;
      await this.writeBatch(bytes, (add) => {
        if (snapshot !== undefined) add(RecordType.snapshotMark, (writer) => writeSnapshotMark(writer, snapshot));
        for (const entry of entries) add(RecordType.entry, (writer) => writeEntry(writer, entry));
        // Must come last, because it may mark these entries as committed.
        add(RecordType.hardState, (writer) => writeHardState(writer, hardState));
      });
      this.hardState = hardState;
      this.lastIndex = entries.at(-1)?.index ?? snapshot?.index ?? this.lastIndex;
    });
  }

  /**
   * Records that everything before is durable, so that the next start does not mistake damage for an interrupted write.
   */
  seal(commit = 0): Promise<void> {
    const { hardState } = this;
    return this.save({ entries: [], hardState: { ...hardState, commit: Math.max(hardState.commit, commit) } });
  }

  /** Records a durable snapshot, then releases the segments that it replaces. */
  async mark(mark: SnapshotMark): Promise<void> {
    await this.exclusively(async () => {
      await this.writeBatch(RECORD_OVERHEAD_BYTES, (add) => {
        add(RecordType.snapshotMark, (writer) => writeSnapshotMark(writer, mark));
      });
    });
    return this.release(mark.index);
  }

  /** Releases the segments without entries after `index`. */
  release(index: number): Promise<void> {
    return this.exclusively(async () => {
      while (this.segments.length > 1 && this.segments[1]!.firstIndex <= index + 1) {
        await this.spare.recycle(path.join(this.options.directory, this.segments[0]!.name));
        this.segments.shift();
      }
    });
  }

  /** @param commit the latest known commit index */
  async close(commit?: number): Promise<void> {
    try {
      if (this.failure === undefined) await this.seal(commit);
    } finally {
      await this.turn;
      await this.spare.settled();
      await this.file?.close();
      this.file = undefined;
      this.failure ??= storeErrors.stopped();
    }
  }

  private async continueSegment({ segments, last }: RecoveredLog): Promise<void> {
    const { files, directory, logger } = this.options;
    const name = path.join(directory, segments.at(-1)!.name);
    this.file = await files.open(name, 'write', true);
    if (last!.tornBytes > 0) {
      logger?.warn({ file: name, offset: last!.end, bytes: last!.tornBytes }, 'truncated an interrupted write');
      await this.file.truncate(last!.end);
    }
    // Make durable what a killed process may have written without a sync, before new records claim that it is.
    await this.file.datasync();
    this.allocated = await this.file.size();
    this.position = last!.end;
    this.crc = last!.crc;
    this.salt = last!.salt;
  }

  private async writeBatch(
    estimate: number,
    build: (add: (type: number, body: (writer: ByteWriter) => void) => void) => void,
  ): Promise<void> {
    const { segmentBytes } = this.options;
    if (this.position > HEADER_BYTES && this.position + estimate > segmentBytes) await this.startSegment(this.crc);
    this.writer.reset();
    let crc = this.crc;
    const add = (type: number, body: (writer: ByteWriter) => void): void => {
      const after = { crc, salt: this.salt, checksum: crc32c };
      crc = appendFrame(this.writer, { type, isFirstOfBatch: this.writer.length === 0, after }, body);
    };
    // Each segment starts with the current hard state, because older segments may be removed at any time.
    if (this.position === HEADER_BYTES) add(RecordType.hardState, (writer) => writeHardState(writer, this.hardState));
    build(add);
    const end = this.position + this.writer.length;
    const isOutgrown = end > this.allocated && end < segmentBytes;
    const zeros = isOutgrown ? Math.min(GROWTH_BYTES, segmentBytes - end) : 0;
    // The zeros preallocate the file. Appending them to a copy of the batch would cause frequent full garbage collections.
    this.writer.zeros(zeros);
    await this.writeDurably(this.writer.view(), zeros);
    this.position = end;
    this.crc = crc;
    if (this.position > segmentBytes / 2) this.spare.prepare();
  }

  /** @param zeros number of zeros at the end of the batch, which are left out if there is no space for them */
  private async writeDurably(batch: Buffer, zeros: number): Promise<void> {
    const file = this.file!;
    try {
      await file.write(batch, this.position);
    } catch (error) {
      if (!isNoSpace(error)) throw this.fail('writing', error);
      await this.takeBack(file);
      if (zeros > 0) return this.writeDurably(batch.subarray(0, -zeros), 0);
      throw storeErrors.noSpace(`no space for the log in ${this.options.directory}`);
    }
    this.allocated = Math.max(this.allocated, this.position + batch.length);
  }

  /** Truncates a rejected batch, so that it does not reappear after a restart. */
  private async takeBack(file: StoreFile): Promise<void> {
    try {
      await file.truncate(this.position);
      await file.datasync();
    } catch (error) {
      throw this.fail('truncating', error);
    }
    this.allocated = this.position;
  }

  /** Makes the header and name of the next segment durable before the first record is written to it. */
  private async startSegment(previousCrc: number): Promise<void> {
    const { files, directory, identity } = this.options;
    const next = segmentName((this.segments.at(-1)?.sequence ?? 0) + 1, this.lastIndex + 1);
    const header = encodeHeader('log', {
      clusterId: identity.clusterId,
      memberId: identity.memberId,
      position: BigInt(next.sequence),
      detail: BigInt(next.firstIndex),
      previousCrc,
    });
    const spare = this.spare.take();
    const source = spare ?? path.join(directory, 'next.tmp');
    let file: StoreFile | undefined;
    try {
      file = await files.open(source, spare === undefined ? 'create' : 'write', true);
      await file.write(header, 0);
      this.allocated = await file.size();
      await files.rename(source, path.join(directory, next.name));
      await files.syncDirectory(directory);
    } catch (error) {
      await file?.close();
      // The next attempt overwrites a leftover `next.tmp` or spare file.
      if (isNoSpace(error)) throw storeErrors.noSpace(`no space for another log segment in ${directory}`);
      throw this.fail('starting a segment in', error);
    }
    await this.file?.close();
    this.file = file;
    this.segments.push(next);
    this.position = HEADER_BYTES;
    this.crc = headerCrc(header);
    this.salt = this.crc;
  }

  private fail(what: string, error: unknown): StoreError {
    const name = this.segments.at(-1)?.name;
    const where = name === undefined ? this.options.directory : path.join(this.options.directory, name);
    const reason = errorMessage(error);
    this.failure = storeErrors.failed(`${what} ${where} failed: ${reason}`);
    return this.failure;
  }

  /** Starts synchronously if nothing is in progress, so that the disk works while the caller continues. */
  private exclusively<T>(work: () => Promise<T>): Promise<T> {
    const begin = async (): Promise<T> => {
      if (this.failure !== undefined) throw this.failure;
      return work();
    };
    const result = this.turn === undefined ? begin() : this.turn.then(begin);
    const settled = (): void => {
      if (this.turn === turn) this.turn = undefined;
    };
    const turn = result.then(settled, settled);
    this.turn = turn;
    return result;
  }
}
