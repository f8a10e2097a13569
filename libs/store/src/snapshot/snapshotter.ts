import { type Logger } from '#telemetry';
import { type FileSystem } from '../files';
import { type Identity } from '../file-header';
import { type StateMachine } from '../state-machine';
import { type SnapshotMark } from '../wal/records';
import { listSnapshots } from './snapshot-file';
import { captureState } from './snapshot-sections';
import { writeSnapshot } from './write-snapshot';

export interface SnapshotterOptions {
  readonly files: FileSystem;
  readonly directory: string;
  readonly identity: Identity;
  readonly machine: StateMachine;
  /** Bytes of log between snapshots. The log must also have grown to half the size of the last snapshot. */
  readonly everyBytes: number;
  /** See `WriteSnapshotOptions`. */
  readonly repacksValues?: boolean;
  readonly logger?: Logger;
}

/**
 * Decides when a snapshot is due and writes it while the store keeps running. After a failure it tries again when the
 * log has grown by the same amount.
 */
export class Snapshotter {
  private bytesSince: number;
  private lastBytes: number;
  private work: Promise<void> | undefined;
  private isStopped = false;

  /**
   * @param hold pauses compaction while the captured state is in use; returns the function that resumes it
   * @param onDurable called when the log may drop the entries that the snapshot includes
   */
  constructor(
    private readonly options: SnapshotterOptions,
    start: { readonly logBytes: number; readonly snapshotBytes: number },
    private readonly hold: () => () => void,
    private readonly onDurable: (mark: SnapshotMark) => Promise<void>,
  ) {
    this.bytesSince = start.logBytes;
    this.lastBytes = start.snapshotBytes;
  }

  /** Called when this many bytes of log have been applied. */
  grew(bytes: number): void {
    this.bytesSince += bytes;
    const isDue = this.bytesSince >= Math.max(this.options.everyBytes, this.lastBytes / 2);
    if (isDue && this.work === undefined) void this.snapshot();
  }

  /** Another member's snapshot has become the state. Removes the log and the snapshots that it replaces. */
  adopted(
    snapshot: { readonly index: number; readonly bytes: number },
    release: (index: number) => Promise<void>,
  ): void {
    this.bytesSince = 0;
    this.lastBytes = snapshot.bytes;
    const clean = async (): Promise<void> => {
      await release(snapshot.index);
      await this.removeBefore(snapshot.index);
    };
    const before = this.work ?? Promise.resolve();
    void this.track(
      before
        .then(clean)
        .catch((err: unknown) =>
          this.options.logger?.warn({ err }, 'the log and snapshots replaced by a snapshot were not removed'),
        ),
    );
  }

  /** Takes a snapshot now, or joins the one in progress. Never rejects. */
  snapshot(): Promise<void> {
    if (this.isStopped) return Promise.resolve();
    return this.work ?? this.track(this.run());
  }

  /** Cancels a snapshot in progress. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await this.work;
  }

  /** Remembers the latest work, so that `stop` waits for it and only one snapshot runs at a time. */
  private track(work: Promise<void>): Promise<void> {
    const tracked = work.finally(() => {
      if (this.work === tracked) this.work = undefined;
    });
    return (this.work = tracked);
  }

  private async run(): Promise<void> {
    const { files, directory, identity, machine, repacksValues, logger } = this.options;
    const release = this.hold();
    try {
      const captured = captureState(machine);
      this.bytesSince = 0;
      const bytes = await writeSnapshot(files, directory, identity, captured, {
        isCancelled: () => this.isStopped,
        repacksValues,
      });
      if (bytes === undefined) return;
      await this.onDurable({ index: captured.index, term: captured.term });
      this.lastBytes = bytes;
      await this.removeBefore(captured.index);
      logger?.debug({ index: captured.index, bytes }, 'snapshot taken');
    } catch (err) {
      logger?.warn({ err, directory }, 'snapshot failed: the log is kept until one succeeds');
    } finally {
      release();
    }
  }

  private async removeBefore(newest: number): Promise<void> {
    const { files, directory } = this.options;
    for (const { index, file } of await listSnapshots(files, directory)) if (index < newest) await files.remove(file);
  }
}
