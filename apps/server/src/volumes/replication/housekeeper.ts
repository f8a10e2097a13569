import { existsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { formatBytes, systemClock } from '#machinery';
import { tryProgram } from '#host';
import { type Logger } from '#telemetry';
import { essentialSubvolumes, historyOf, reservedBytes } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { type RepeatedTask } from '../../machine/repeated-task';
import { ReplicationBandwidth } from './bandwidth';
import { type OpenPool, PoolService } from './pool.service';
import { BtrfsError, sendSnapshot } from '../pool/btrfs';
import { findImageRisk, refillImage } from '../pool/pool-files';

/** No volume reserves this part of a pool. btrfs needs it for metadata, and for snapshots whose deletion it has not completed. */
export const SPARE_SHARE = 0.1;
const PAUSE_MS = 30_000;
const VERIFY_MS = 7 * 24 * 3_600_000;
const MEASURE_MS = 300_000;

/** The slow work on a pool: it keeps space free, and finds standby copies that can no longer be read. */
@Injectable()
export class PoolHousekeeper implements OnApplicationBootstrap {
  /** The volumes that use more than they have reserved, while the pool is short of space. */
  readonly overdrawn = new Set<string>();
  /** The volumes could not all grow to their sizes. */
  isShort = false;
  /** Why a full disk would harm this pool. */
  risk: string | undefined;
  private tasks: readonly RepeatedTask[] = [];

  constructor(
    private readonly local: LocalServer,
    private readonly pool: PoolService,
    private readonly bandwidth: ReplicationBandwidth,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Why the last run of a task has failed. It goes into the status of the VolumePool. */
  get error(): string | undefined {
    return this.tasks.find(({ failure }) => failure)?.failure?.message;
  }

  onApplicationBootstrap(): void {
    const repeat = (name: string, work: (pool: OpenPool) => Promise<void>): RepeatedTask => {
      const run = async (): Promise<void> => this.pool.open && work(this.pool.open);
      return this.lifetime.repeat({ name, pauseMs: PAUSE_MS, run, isReportedByOwner: true });
    };
    this.tasks = [
      repeat('pool-room', (pool) => this.makeRoom(pool)),
      repeat('pool-verification', (pool) => this.verify(pool)),
    ];
  }

  /**
   * Snapshots may use free space beyond their volume's reservation, as long as all volumes can still grow to their size. After that, each
   * volume above its reservation loses its oldest snapshot. Measuring is slow, so it happens only then.
   */
  async makeRoom({ copies, disk }: OpenPool): Promise<void> {
    const { bavail, blocks, bsize } = await statfs(disk.root);
    const held = [...copies.specs].flatMap(([name, spec]) =>
      copies.records[name] && spec.deletedAt === undefined ? { name, spec, record: copies.records[name] } : [],
    );
    const growth = held.reduce((sum, { name, spec, record }) => {
      const copy = record.hasLive ? disk.quotas.describe(name) : disk.inventory.get(name)?.get(record.current ?? '');
      return sum + Math.max(0, spec.bytes - (copy?.usedBytes ?? 0));
    }, 0);
    const isShort = (bavail - blocks * SPARE_SHARE) * bsize < growth;
    this.isShort = isShort && held.length > 0;
    const greedy: typeof held = [];
    for (const copy of isShort ? held : [])
      if (await this.exceeds(disk, copy.name, reservedBytes(copy.spec))) greedy.push(copy);
    this.overdrawn.clear();
    for (const { name } of greedy) this.overdrawn.add(name);
    for (const { name, spec, record } of greedy) {
      const essential = essentialSubvolumes(record, spec);
      const oldest = historyOf(record, spec, systemClock.now()).find((snapshot) => !essential.includes(snapshot));
      if (oldest === undefined) continue;
      this.logger.warn(
        `the pool is short of space, and ${spec.claim} uses more than twice its size: deleting its snapshot ${oldest}`,
      );
      await copies.update(({ [name]: latest }) => {
        if (latest) latest.snapshots = latest.snapshots.filter((snapshot) => snapshot !== oldest);
      });
    }
    this.risk = await findImageRisk(this.local.directory);
    await refillImage(this.local.directory);
    if (bavail < (blocks * SPARE_SHARE) / 2)
      throw new Error(`the pool of ${formatBytes(blocks * bsize)} is almost full`);
  }

  /**
   * For a standby whose pool has no room for the next snapshot: deletes the older half of the volume's snapshots that nobody has asked for.
   * They stay if the volume leaves half of its reservation for the transfer, because then something else has filled the pool.
   */
  async makeRoomForTransfer({ copies, disk }: OpenPool, name: string): Promise<void> {
    const spec = copies.specs.get(name);
    if (spec === undefined || !(await this.exceeds(disk, name, reservedBytes(spec) / 2))) return;
    await copies.exclusively(async () => {
      const record = copies.records[name];
      if (record === undefined || record.hasLive) return;
      const wanted = [
        ...record.kept,
        ...Object.values(record.named ?? {}),
        copies.specs.get(name)?.move?.snapshots?.[name],
        ...[...copies.specs.values()].map(({ source }) => (source?.volume === name ? source.snapshot : undefined)),
      ];
      const unwanted = record.snapshots.filter((one) => !wanted.includes(one) && existsSync(disk.path(name, one)));
      const older = unwanted.filter((one) => one !== (record.current ?? unwanted.at(-1)));
      const doomed = older.slice(0, Math.ceil(older.length / 2));
      if (doomed.length === 0) return;
      this.logger.warn(`the pool has no room for the copy of ${spec.claim}: deleting ${doomed.join(', ')}`);
      // A full pool cannot save its records. The next pass finds that the snapshots are gone.
      await disk.remove(doomed.map((one) => `${name}/${one}`));
    });
  }

  /** Nothing else reads a standby's data, so only this checks its checksums before a failover needs it. */
  async verify({ copies, disk }: OpenPool): Promise<void> {
    const { signal } = this.lifetime;
    for (const name of Object.keys(copies.records)) {
      const { hasLive, current, verifiedAt = 0 } = copies.records[name] ?? {};
      if (hasLive || current === undefined || systemClock.now() - verifiedAt < VERIFY_MS) continue;
      let isDamaged = false;
      await copies.using([`${name}/${current}`], async () => {
        const chunks = this.bandwidth.limit(sendSnapshot(disk.path(name, current), undefined, signal), signal);
        await pipeline(chunks, new Writable({ write: (_chunk, _encoding, done) => done() })).catch((error: unknown) => {
          if (!(error instanceof BtrfsError)) throw error;
          this.logger.error({ err: error }, `the copy of ${name} is damaged, and will be replaced`);
          isDamaged = true;
        });
      });
      await copies.recordCheck(name, isDamaged);
    }
  }

  /** Quota groups give bounds only, because they do not tell which subvolumes share an extent. */
  private async exceeds(disk: OpenPool['disk'], volume: string, limit: number): Promise<boolean> {
    const subvolumes = [...(disk.inventory.get(volume)?.values() ?? [])];
    if (subvolumes.reduce((sum, { usedBytes }) => sum + usedBytes, 0) <= limit) return false;
    if (subvolumes.reduce((sum, { exclusiveBytes }) => sum + exclusiveBytes, 0) > limit) return true;
    const options = { limitMs: MEASURE_MS, signal: this.lifetime.signal };
    // It fails if a file is deleted meanwhile. A volume that cannot be measured must not be able to fill the pool.
    const { stdout } = await tryProgram('btrfs', ['filesystem', 'du', '-s', '--raw', disk.path(volume)], options);
    const [, exclusive, shared] = /^ *\d+ +(\d+) +(\d+)/m.exec(stdout) ?? [];
    return exclusive === undefined || Number(exclusive) + Number(shared) > limit;
  }
}
