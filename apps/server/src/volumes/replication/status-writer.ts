import { statfs } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { formatGroupVersion } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, objectKey, systemClock } from '#machinery';
import { type Logger } from '#telemetry';
import { type CopyStatus, type ReplicatedVolume, replicatedVolumes, volumePools } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { PoolHousekeeper, SPARE_SHARE } from './housekeeper';
import { PoolService } from './pool.service';
import { VolumeSeeder } from './seeder';
import { StandbyService } from './standby.service';
import { VolumeApi } from './volume-api';

/** Recreates a VolumePool that somebody has deleted. */
const POOL_REFRESH_MS = 300_000;
const MAX_ERROR_LENGTH = 300;

/** Writes this server's VolumePool, and its entry in the status of each ReplicatedVolume, when they change. */
@Injectable()
export class VolumeStatusWriter implements OnApplicationBootstrap {
  private written = { status: {}, at: 0 };

  constructor(
    private readonly local: LocalServer,
    private readonly api: VolumeApi,
    private readonly pool: PoolService,
    private readonly standby: StandbyService,
    private readonly seeder: VolumeSeeder,
    private readonly housekeeper: PoolHousekeeper,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const write = (): Promise<void> =>
      this.write().catch(async (error: unknown) => {
        if (!this.lifetime.signal.aborted)
          this.logger.warn({ err: error }, 'cannot write the status of replicated volumes');
        await this.lifetime.pause(1_000);
      });
    this.lifetime.track(this.standby.changes.each(this.lifetime.signal, write));
  }

  private async write(): Promise<void> {
    const { client, list } = this.api;
    const { name } = this.local.self;
    if (client === undefined || list === undefined || this.pool.passes.count === 0) return;
    await this.writePool(client);
    for (const volume of list()) {
      const value = this.describe(volume);
      if (isDeepStrictEqual(value, volume.status.copies[name])) continue;
      // Adding first makes a repeated removal succeed.
      const path = `/status/copies/${name}`;
      const patch = [{ op: 'add', path, value: value ?? {} }, ...(value === undefined ? [{ op: 'remove', path }] : [])];
      await ignoring(client.patch(replicatedVolumes, objectKey(volume), 'json', patch), 'NotFound');
    }
  }

  private async writePool(client: ObjectClient): Promise<void> {
    const { open, error = this.housekeeper.error } = this.pool;
    const { blocks = 0, bsize = 0 } = open === undefined ? {} : await statfs(open.disk.root);
    const known = this.api.names();
    const unknownVolumes = [...(open?.disk.inventory.keys() ?? [])].filter((name) => !known.has(name));
    const status = {
      allocatableBytes: Math.floor(blocks * (1 - SPARE_SHARE)) * bsize,
      unknownVolumes,
      isShort: this.housekeeper.isShort || undefined,
      risk: this.housekeeper.risk,
      unknownCopies: open?.copies.unknownCopies().filter(({ volume }) => !known.has(volume)),
      error: error?.slice(0, MAX_ERROR_LENGTH),
    };
    if (isDeepStrictEqual(status, this.written.status) && systemClock.monotonic() - this.written.at < POOL_REFRESH_MS)
      return;
    const pool = {
      apiVersion: formatGroupVersion(volumePools.group, volumePools.version),
      kind: volumePools.kind,
      metadata: { name: this.local.self.name },
      status,
    };
    await client.patch(volumePools, objectKey(pool), 'apply', pool, { fieldManager: 'nestor', force: true });
    this.written = { status, at: systemClock.monotonic() };
  }

  private describe({ metadata: { name }, spec, status }: ReplicatedVolume): CopyStatus | undefined {
    const { open, error: poolError } = this.pool;
    const previous = status.copies[this.local.self.name];
    const { generation, primary, lineage } = spec;
    const isConcerned = previous !== undefined || primary === this.local.self.name;
    if (open === undefined)
      return isConcerned ? withoutEmptyFields({ generation, primary, lineage, error: poolError }) : undefined;
    if (!open.copies.specs.has(name)) return previous;
    const copy = open.copies.statusOf(name);
    if (copy === undefined) return undefined;
    const live = copy.isWritable ? open.disk.quotas.describe(name) : undefined;
    const described = this.standby.describe(name, copy);
    return withoutEmptyFields({
      ...described,
      isOverdrawn: this.housekeeper.overdrawn.has(name),
      limitBytes: live?.limitBytes,
      usedBytes: live?.usedBytes && Number(live.usedBytes.toPrecision(3)),
      error: (poolError ?? described.error ?? this.seeder.errorOf(name))?.slice(0, MAX_ERROR_LENGTH),
    });
  }
}

/** As the API returns it, so that an unchanged status is not written again. */
function withoutEmptyFields(status: CopyStatus): CopyStatus {
  const fields = Object.entries(status).filter(([, value]) => value !== undefined && value !== false);
  return Object.fromEntries(fields) as unknown as CopyStatus;
}
