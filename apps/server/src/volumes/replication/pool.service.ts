import { realpathSync } from 'node:fs';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { errorMessage, systemClock, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { replicated, reservedBytes, VolumeCopies } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { BtrfsDisk } from '../pool/btrfs-disk';
import { poolPaths } from '../../machine/pool-paths';
import { checkWritable, openPool, readRecords } from '../pool/pool-files';
import { VolumeEventCounter } from './event-counter';
import { VolumeApi } from './volume-api';

export interface OpenPool {
  readonly disk: BtrfsDisk;
  readonly copies: VolumeCopies;
}

const QUOTA_CHECK_MS = 200;

/** Opens this server's pool, and runs a pass of the protocol at each interval and after each change. */
@Injectable()
export class PoolService implements OnApplicationBootstrap {
  /** Undefined until the pool is mounted. */
  open: OpenPool | undefined;
  /** Why the pool is not open, or the last pass has failed. */
  error: string | undefined;
  /** Ticks after each pass. */
  readonly passes = new VolumeEventCounter();
  /** A tick starts a pass. */
  readonly requests = new VolumeEventCounter();
  /** The count of `requests` at the start of the last pass. */
  private seenRequests = 0;
  /** When the next periodic pass is due, in monotonic time. */
  private dueAt = 0;

  constructor(
    private readonly local: LocalServer,
    private readonly api: VolumeApi,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const { lifetime } = this;
    this.api.follow(() => this.requests.tick());
    lifetime.repeat({
      name: 'pool-pass',
      pauseMs: () => this.dueAt - systemClock.monotonic(),
      pause: (ms) => this.requests.after(this.seenRequests, ms, lifetime.signal),
      run: () => this.run(),
    });
    // A pod can use up the headroom of a small volume long before the next pass.
    lifetime.repeat({ name: 'volume-quotas', pauseMs: QUOTA_CHECK_MS, run: () => this.adaptQuotas() });
  }

  /** @throws UserError */
  require(): OpenPool {
    if (this.open !== undefined) return this.open;
    throw new UserError(`the pool of ${this.local.self.name} is not open: ${this.error ?? 'the server is starting'}`);
  }

  /** Keeps its error, which goes into the status of the VolumePool. */
  private async run(): Promise<void> {
    this.seenRequests = this.requests.count;
    const now = systemClock.monotonic();
    // Timers may fire a little early.
    const isDue = now + 10 >= this.dueAt;
    if (isDue) this.dueAt = now + replicated.intervalMs;
    this.error = await this.pass(isDue)
      .finally(() => checkWritable(this.local.directory))
      .then(() => undefined, errorMessage);
    this.passes.tick();
  }

  /** Does not wait for the measurements, so that a slow volume delays no other. */
  private adaptQuotas(): Promise<void> {
    this.open?.disk.quotas.adapt().catch((err: unknown) => this.logger.warn({ err }, 'cannot measure a volume'));
    return Promise.resolve();
  }

  private async pass(isDue: boolean): Promise<void> {
    this.open ??= await this.mount();
    const pool = this.open;
    const volumes = this.api.list?.();
    if (volumes === undefined) return;
    await pool.copies.pass(new Map(volumes.map(({ metadata, spec }) => [metadata.name, spec])), isDue);
    await pool.copies.exclusively(() => applyLimits(pool));
  }

  private async mount(): Promise<OpenPool> {
    const { directory, config, cluster, self } = this.local;
    await openPool(directory, config.options.replicatedVolumes!, `nestor-${cluster.name}-${self.name}`);
    const disk = new BtrfsDisk(realpathSync(poolPaths(directory).data));
    return {
      disk,
      copies: new VolumeCopies(self.name, await readRecords(directory), disk, systemClock, self.recoveries),
    };
  }
}

/**
 * A pod that still runs on a former primary has no quota left, so its writes fail. On a standby, the next snapshot inherits the limit of its
 * base, which may be any snapshot. That limit is wider, because an increment may add files before it deletes others.
 */
export async function applyLimits({ disk, copies }: OpenPool): Promise<void> {
  const mounted = await disk.mounted();
  for (const [volume, spec] of copies.specs) {
    const { hasLive, generation = 0, owner } = copies.records[volume] ?? {};
    const isFenced = generation < spec.generation && mounted.has(volume);
    if (spec.isDeleted) continue;
    if (hasLive)
      await disk.quotas.enforce(volume, isFenced ? 0 : Math.max(spec.bytes, owner?.bytes ?? 0), mounted.has(volume));
    for (const name of hasLive ? [] : copies.basesOf(volume)) {
      const subvolume = disk.inventory.get(volume)?.get(name);
      if (subvolume !== undefined && subvolume.limitBytes !== reservedBytes(spec))
        await disk.limit(volume, name, reservedBytes(spec));
    }
  }
}
