import fs from 'node:fs/promises';
import path from 'node:path';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, formatTime, hasReason, Semaphore, type Timer } from '#machinery';
import { exists, ignoreCodes } from '#host';
import { type Logger } from '#telemetry';
import {
  type ClaimIdentity,
  localPath,
  type LocalRecord,
  type LocalRequest,
  maxReportedRecords,
  type RemovalState,
  requestAnnotation,
  withFormerClaim,
} from '#volumes';
import { type NodeConfig } from '../config';
import { LocalNode } from '../node/local-node';
import { volumesFolder } from '../node/volumes-directory';
import { CLIENT, CLOCK, CONFIG, LOGGER } from '../tokens';
import { isDiskShort, retainedHeadroom } from './disk-headroom';
import { isVolumeName, namesIn, readRecord, readRecords, recordsFolder, updateRecord } from './local-volumes';
import { removeTree } from './mounts';

const periodMs = 10_000;
const deletedFolder = 'deleted-volumes';

/**
 * Retains and removes the directories of deleted volumes, as annotations of the Node request. It reports the records of all local volumes
 * in another annotation. Each request can be repeated, because the cached Node may still have it after the response.
 */
@Injectable()
export class DeletedVolumes implements OnModuleDestroy {
  private readonly lock = new Semaphore(1);
  private node: DeepReadonly<Node> | undefined;
  private timer?: Timer;
  private isStopped = false;
  private hasRetained = false;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(LocalNode) private readonly events: Pick<LocalNode, 'event'>,
  ) {}

  /** To be called with each version of this agent's Node. */
  follow(node: DeepReadonly<Node>): void {
    this.node = node;
    void this.lock.run(() => this.sync());
  }

  /** Deletes retained data, the oldest first, while its disk is short of space. Call it before eviction measures the disk. */
  async makeRoom(): Promise<void> {
    if (this.hasRetained) await this.lock.run(() => this.yieldSpace());
  }

  async onModuleDestroy(): Promise<void> {
    this.isStopped = true;
    await this.lock.run(() => Promise.resolve(this.timer?.cancel()));
  }

  private async sync(): Promise<void> {
    if (this.isStopped) return;
    const { nodeName, usesHostFilesystem } = this.config;
    const present = this.node?.metadata?.annotations ?? {};
    let isDueAgain = usesHostFilesystem;
    try {
      const annotations = await this.respond(present);
      if (usesHostFilesystem) {
        await this.yieldSpace();
        const report = await this.report();
        if (report !== (present[localPath.records] ?? '{}')) annotations[localPath.records] = report;
      }
      if (Object.keys(annotations).length > 0)
        await this.client.patch(resources.nodes, { namespace: '', name: nodeName }, 'merge', {
          metadata: { annotations },
        });
    } catch (error) {
      if (hasReason(error, 'NotFound')) return;
      this.logger.warn({ err: error }, 'cannot update the local volumes');
      isDueAgain = true;
    }
    this.timer?.cancel();
    if (isDueAgain) this.timer = this.clock.setTimer(periodMs, () => void this.lock.run(() => this.sync()));
  }

  /** A request that fails holds up no other. @returns the changes to the annotations */
  private async respond(present: Readonly<Record<string, string>>): Promise<Record<string, string | null>> {
    const responses: Record<string, string | null> = {};
    const handle = async (prefix: string, work: (name: string, value: string) => Promise<void>): Promise<void> => {
      const isRemoval = prefix === localPath.removal;
      for (const [annotation, value] of Object.entries(present)) {
        const name = annotation.slice(prefix.length);
        if (!annotation.startsWith(prefix) || !isVolumeName(name) || (isRemoval && value !== 'requested')) continue;
        try {
          if (this.config.usesHostFilesystem) await work(name, value);
          responses[annotation] = isRemoval ? ('done' satisfies RemovalState) : null;
          if (isRemoval) responses[requestAnnotation('retain', name)] = null;
        } catch (error) {
          this.logger.warn({ err: error, request: annotation }, 'cannot change a local volume');
        }
      }
    };
    const prefixOf = (request: LocalRequest): string => requestAnnotation(request, '');
    await handle(prefixOf('release'), (name, claim) => this.release(name, claim));
    await handle(localPath.removal, (name) => {
      const claim = present[requestAnnotation('retain', name)];
      return claim === undefined ? this.remove(name) : this.retain(name, claim);
    });
    await handle(prefixOf('restore'), (name) => this.restore(name));
    await handle(prefixOf('expire'), (name, deletedAt) => this.expire(name, deletedAt));
    await handle(prefixOf('discard'), (name) => this.remove(name));
    return responses;
  }

  private pathOf(folder: string, name = ''): string {
    return path.join(this.config.directory, folder, name);
  }

  private async locate(name: string): Promise<string | undefined> {
    for (const folder of [volumesFolder, deletedFolder])
      if (await exists(this.pathOf(folder, name))) return this.pathOf(folder, name);
    return undefined;
  }

  private async release(name: string, claim: string): Promise<void> {
    const { directory } = this.config;
    if ((await readRecord(directory, name)) === undefined) return;
    await updateRecord(directory, name, (record) => withFormerClaim(record, JSON.parse(claim) as ClaimIdentity));
  }

  private async retain(name: string, claim: string): Promise<void> {
    if ((await this.locate(name)) === undefined) return this.remove(name);
    try {
      await updateRecord(this.config.directory, name, (record) => ({
        ...withFormerClaim(record, JSON.parse(claim) as ClaimIdentity),
        deletedAt: record.deletedAt ?? formatTime(this.clock.now()),
      }));
      await fs.mkdir(this.pathOf(deletedFolder), { recursive: true, mode: 0o700 });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      return this.yieldVolume(name, {});
    }
    // On a disk of its own, the data stays where it is. Its record alone says that it is deleted.
    await fs
      .rename(this.pathOf(volumesFolder, name), this.pathOf(deletedFolder, name))
      .catch(ignoreCodes('EXDEV', 'EBUSY', 'ENOENT'));
  }

  private async restore(name: string): Promise<void> {
    const found = await this.locate(name);
    if (found === undefined) return;
    if (found !== this.pathOf(volumesFolder, name)) await fs.rename(found, this.pathOf(volumesFolder, name));
    await updateRecord(this.config.directory, name, (record) => ({ ...record, deletedAt: undefined }));
  }

  /** The request may rest on the report in a store from the past, so it names the deletion that it means. */
  private async expire(name: string, deletedAt: string): Promise<void> {
    const record = await readRecord(this.config.directory, name);
    if (record !== undefined && record.deletedAt !== deletedAt) return;
    this.logger.info({ volume: name, claim: record?.claim?.name }, 'the retention of a deleted volume has ended');
    await this.remove(name);
  }

  /** The record goes first, so that data which is half deleted is never offered as that of a claim. */
  private async remove(name: string): Promise<void> {
    await fs.rm(this.pathOf(recordsFolder, name), { force: true });
    for (const folder of [volumesFolder, deletedFolder]) await removeTree(this.pathOf(folder, name));
  }

  private async yieldSpace(): Promise<void> {
    const retained = Object.entries(await readRecords(this.config.directory))
      .filter(([, { deletedAt }]) => deletedAt !== undefined)
      .sort(([, a], [, b]) => a.deletedAt!.localeCompare(b.deletedAt!));
    this.hasRetained = retained.length > 0;
    for (const [name, record] of retained) {
      const directory = await this.locate(name);
      if (directory !== undefined && (await isDiskShort(this.config, directory, retainedHeadroom)))
        await this.yieldVolume(name, record);
    }
  }

  private async yieldVolume(name: string, { claim }: LocalRecord): Promise<void> {
    const text = `Deleting the data of the deleted claim ${claim?.name ?? `of ${name}`}, because its disk is short of space`;
    this.logger.warn({ volume: name }, text);
    this.events.event('Warning', 'DeletedVolumeDiscarded', text);
    await this.remove(name);
  }

  /** The records of the volumes that have data, as JSON. Deleted volumes come last, so that they never displace a live one. */
  private async report(): Promise<string> {
    await this.recordStrays();
    const entries: [string, LocalRecord][] = [];
    for (const [name, record] of Object.entries(await readRecords(this.config.directory))) {
      const { claim, size, formerClaims, deletedAt } = record;
      if ((await this.locate(name)) !== undefined) entries.push([name, { claim, size, formerClaims, deletedAt }]);
    }
    const time = ({ deletedAt = '9' }: LocalRecord): string => deletedAt;
    entries.sort(([, a], [, b]) => time(b).localeCompare(time(a)));
    return JSON.stringify(Object.fromEntries(entries.slice(0, maxReportedRecords)));
  }

  /** A restore from a backup replaces the record of a retained volume. Its data then gets another name, so that it still expires. */
  private async recordStrays(): Promise<void> {
    const { directory } = this.config;
    for (const name of await namesIn(this.pathOf(deletedFolder))) {
      if ((await readRecord(directory, name))?.deletedAt !== undefined) continue;
      const other = `deleted-${this.clock.now()}-${name.slice(-12)}`;
      await updateRecord(directory, other, () => ({ deletedAt: formatTime(this.clock.now()) }));
      await fs.rename(this.pathOf(deletedFolder, name), this.pathOf(deletedFolder, other));
    }
  }
}
