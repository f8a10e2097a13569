import fs from 'node:fs/promises';
import path from 'node:path';
import {
  type DirectorySize,
  exists,
  measureDirectory,
  removeDirectory,
  runProgram,
  syncFileSystem,
  syncPaths,
} from '#host';
import { type Clock, formatBytes } from '#machinery';
import { isKeptSnapshot, type LocalSnapshot, type NodeSnapshotRequest, type SnapshotResult } from '#volumes';
import { type NodeConfig } from '../../config';
import { type DiskLimits, isDiskShort, retainedHeadroom } from '../disk-headroom';
import { readRecord, readRecords, updateRecord, type UsedVolume } from '../local-volumes';
import { canClone, copyConsistently, fits, measureUpTo, SMALL_VOLUME, type Transfer } from './consistent-copy';
import { SnapshotFiles } from './snapshot-files';
import { selectReplaced } from './snapshot-retention';

/** A copy leaves this multiple of an eviction threshold free. */
const COPY_HEADROOM = 1.4;

/** Does what a request asks for. Each operation can be repeated. The caller runs only one at a time for a volume. */
export class SnapshotOperations {
  readonly files: SnapshotFiles;
  /** What the running copies will add to the disk. */
  private readonly reservations = new Map<NodeSnapshotRequest, DirectorySize>();

  constructor(
    private readonly config: Pick<NodeConfig, 'directory'> & DiskLimits,
    private readonly clock: Clock,
  ) {
    this.files = new SnapshotFiles(config.directory);
  }

  /** What a failed request leaves stays until `tidy`. */
  async run(request: NodeSnapshotRequest, signal: AbortSignal): Promise<SnapshotResult> {
    const { action, volumes, name } = request;
    try {
      if (action === 'take') return await this.take(request, signal);
      if (action === 'stage') await this.stage(request, signal);
      else if (action === 'swap') await this.swap(request);
      else if (action === 'unstage') for (const volume of volumes) await this.unstage(volume);
      else if (action === 'delete') for (const volume of volumes) await this.files.remove({ volume, name });
      else throw new Error('this version of Nestor does not know the request; upgrade the machine');
      return {};
    } finally {
      this.reservations.delete(request);
    }
  }

  /** Completes an interrupted rollback, and removes the snapshots of a claim that is gone and whatever is incomplete. */
  async tidy(volume: string): Promise<void> {
    const record = await readRecord(this.config.directory, volume);
    const { rollback, formerClaims = [] } = record ?? {};
    if (rollback?.kept !== undefined) await this.finishSwap(volume, rollback.kept);
    else if (rollback !== undefined && rollback.heldUntil > this.clock.now()) return;
    else if (rollback !== undefined) await this.setRollback(volume, undefined);
    const isGone = record === undefined || record.deletedAt !== undefined;
    for (const snapshot of await this.files.list(volume))
      if (isGone || formerClaims.includes(snapshot.claimUid ?? '')) await this.files.remove(snapshot);
    await this.files.removeIncomplete(volume);
  }

  private async take(request: NodeSnapshotRequest, signal: AbortSignal): Promise<SnapshotResult> {
    const { files, clock } = this;
    const { name, isRetry = false } = request;
    const transfers = await this.listTransfers(request);
    if (transfers.length === 0) return { isSkipped: true };
    const taken = await Promise.all(transfers.map(({ volume }) => files.has(volume, name)));
    if (taken.every(Boolean)) return {};
    if (request.onlyIfSmall === true) {
      const sources = transfers.map(({ source }) => source);
      const size = await measureUpTo(sources, SMALL_VOLUME.inodesUsed, signal);
      if (size === undefined || !fits(size, SMALL_VOLUME)) return { isSkipped: true };
    }
    for (const { volume } of transfers) {
      await files.remove({ volume, name });
      await files.begin(volume, name);
    }
    const reserve = (growth: DirectorySize): Promise<void> => this.reserve(request, growth);
    const { time, mark } = await copyConsistently(transfers, { clock, signal, reserve });
    for (const { volume } of transfers)
      await files.complete({ volume, name, time: new Date(time).toISOString(), mark });
    for (const { volume } of transfers)
      for (const replaced of selectReplaced(await files.list(volume), isRetry)) await files.remove(replaced);
    return {};
  }

  private async listTransfers({ volumes, name }: NodeSnapshotRequest): Promise<Transfer[]> {
    const { files } = this;
    const transfers: Transfer[] = [];
    for (const volume of volumes) {
      const source = await files.findVolume(volume);
      if (source === undefined) continue;
      const last = (await files.list(volume)).findLast((one) => one.name !== name && !isKeptSnapshot(one));
      const base =
        last?.mark === undefined ? undefined : { directory: files.dataOf(volume, last.name), mark: last.mark };
      transfers.push({ volume, source, target: files.dataOf(volume, name), scratch: files.scratchOf(volume), base });
    }
    return transfers;
  }

  /** The snapshot itself cannot become the volume, because it shares files with other snapshots. */
  private async stage(request: NodeSnapshotRequest, signal: AbortSignal): Promise<void> {
    const { files } = this;
    const { volumes, name, holdMs = 0 } = request;
    const growth = { usedBytes: 0, inodesUsed: 0 };
    for (const volume of volumes) {
      if (!(await files.has(volume, name))) throw new Error(`the snapshot ${name} has been deleted`);
      const { rollback } = (await readRecord(this.config.directory, volume)) ?? {};
      if (rollback !== undefined) throw new Error('another rollback of it is under way; try again in a few minutes');
      const directory = await files.locateVolume(volume);
      const [ofVolume, ofSnapshots] = await Promise.all([fs.stat(directory), fs.stat(files.root)]);
      if (ofVolume.dev !== ofSnapshots.dev)
        throw new Error(`${directory} is on another disk than the snapshot; copy ${files.dataOf(volume, name)} there`);
      const size = await measureDirectory(files.dataOf(volume, name));
      if (!(await canClone(files.scratchOf(volume)))) growth.usedBytes += size?.usedBytes ?? 0;
      growth.inodesUsed += size?.inodesUsed ?? 0;
    }
    await this.reserve(request, growth);
    for (const volume of volumes) {
      await removeDirectory(files.stagedOf(volume));
      await runProgram('cp', ['-a', '--reflink=auto', '--', files.dataOf(volume, name), files.stagedOf(volume)], {
        signal,
      });
    }
    await syncFileSystem(files.root, signal);
    for (const volume of volumes) await this.setRollback(volume, { heldUntil: this.clock.now() + holdMs });
  }

  private async unstage(volume: string): Promise<void> {
    const record = await readRecord(this.config.directory, volume);
    if (record?.rollback?.kept === undefined) await this.setRollback(volume, undefined);
  }

  /** The decision is in the records of all volumes before a folder moves, so `tidy` completes the swap after a crash. */
  private async swap({ volumes, name }: NodeSnapshotRequest): Promise<void> {
    const pending: string[] = [];
    for (const volume of volumes) {
      if (await this.files.has(volume, name)) continue;
      const { rollback } = (await readRecord(this.config.directory, volume)) ?? {};
      if (rollback === undefined || rollback.heldUntil <= this.clock.now())
        throw new Error('its pods have taken too long to end; try again');
      pending.push(volume);
    }
    const kept = { name, time: new Date(this.clock.now()).toISOString() };
    for (const volume of pending) await this.setRollback(volume, { heldUntil: 0, kept });
    for (const volume of pending) await this.finishSwap(volume, kept);
  }

  private async finishSwap(volume: string, kept: LocalSnapshot): Promise<void> {
    const { files } = this;
    const directory = await files.locateVolume(volume);
    if (await exists(files.stagedOf(volume))) {
      await files.begin(volume, kept.name);
      if (await exists(directory))
        await fs.rename(directory, files.dataOf(volume, kept.name)).catch(async (error: unknown) => {
          // The volume is unchanged, so its pods may have it back.
          await this.setRollback(volume, undefined);
          throw error;
        });
      await fs.rename(files.stagedOf(volume), directory);
    }
    await syncPaths(path.dirname(directory));
    await files.complete({ volume, ...kept });
    await this.setRollback(volume, undefined);
  }

  private setRollback(volume: string, rollback: UsedVolume['rollback']): Promise<void> {
    return updateRecord(this.config.directory, volume, (record) => ({ ...record, rollback }));
  }

  /** Rejects if the copy would bring pods close to their eviction, or cost the data that is retained for a deleted claim. */
  private async reserve(request: NodeSnapshotRequest, growth: DirectorySize): Promise<void> {
    this.reservations.set(request, growth);
    const total = { usedBytes: 0, inodesUsed: 0 };
    for (const { usedBytes, inodesUsed } of this.reservations.values()) {
      total.usedBytes += usedBytes;
      total.inodesUsed += inodesUsed;
    }
    const records = Object.values(await readRecords(this.config.directory));
    const hasRetained = records.some(({ deletedAt }) => deletedAt !== undefined);
    if (!(await isDiskShort(this.config, this.files.root, hasRetained ? retainedHeadroom : COPY_HEADROOM, total)))
      return;
    const remedy = hasRetained ? 'nestor volume delete-snapshot or discard' : 'nestor volume delete-snapshot';
    throw new Error(
      `its disk has no room for a copy of ${formatBytes(growth.usedBytes)}; free some space, as with ${remedy}`,
    );
  }
}
