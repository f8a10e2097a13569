import { Injectable } from '@nestjs/common';
import { type PersistentVolume, resources } from '#api';
import {
  type EventRecorder,
  InjectClock,
  InjectConfig,
  InjectLister,
  InjectLogger,
  InjectRecorder,
  type Lister,
} from '#controller';
import { type Clock, formatTime, type Stored } from '#machinery';
import { type Logger } from '#telemetry';
import { volumeAnnotations } from '#volumes';
import {
  chooseYielding,
  disposableVolumes,
  findDependent,
  holdersOf,
  replicated,
  type ReplicatedVolume,
  reservedBytes,
} from '#volumes/replicated';
import { type VolumeControllerConfig } from '../config';
import { VolumeCache } from './volume-cache';

/** btrfs frees the space of deleted subvolumes in the background, and a node measures it twice a minute. */
const FULL_POOL_PAUSE_MS = 60_000;

/** Keeps the replicated volumes of deleted claims until they expire, or until a live volume needs their space. */
@Injectable()
export class VolumeRetention {
  private yieldedToFullPoolAt = -Infinity;

  constructor(
    private readonly cache: VolumeCache,
    @InjectConfig() private readonly config: VolumeControllerConfig,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectRecorder(replicated.driver) private readonly recorder: EventRecorder,
    @InjectLister(resources.persistentVolumes) private readonly persistentVolumes: Lister<PersistentVolume>,
  ) {}

  /** For a volume whose PersistentVolume is being deleted under the reclaim policy `Delete`. */
  async begin(volume: ReplicatedVolume, { metadata }: Stored<PersistentVolume>): Promise<void> {
    if (volume.spec.isDeleted || volume.spec.deletedAt !== undefined) return;
    const isWorthKeeping = volume.spec.source === undefined && !metadata.annotations?.[volumeAnnotations.ephemeral];
    const isKept = (isWorthKeeping && this.config.retentionMs) || findDependent(volume, this.cache.list());
    await this.cache.write(volume, isKept ? { deletedAt: formatTime(this.clock.now()) } : { isDeleted: true });
  }

  /** Nodes delete nothing for a spec from before the last recovery, and `nestor volume discard` creates objects without a lineage. */
  async confirmDeletion(volume: ReplicatedVolume): Promise<void> {
    const { lineage } = this.config;
    if (volume.spec.isDeleted && volume.spec.lineage !== lineage) await this.cache.write(volume, { lineage });
  }

  async expire(): Promise<void> {
    const limit = this.clock.now() - (this.config.retentionMs ?? 0);
    for (const volume of disposableVolumes(this.cache.list()))
      if (Date.parse(volume.spec.deletedAt!) <= limit) await this.discard(volume, 'its retention has ended');
  }

  /**
   * Deletes retained volumes, but only if `needed` bytes then fit on each of the nodes.
   * @returns whether they fit, once the nodes have deleted those copies
   */
  async makeRoom(nodes: readonly string[], needed: number, purpose: string): Promise<boolean> {
    const pools = this.cache.listPools().filter(({ metadata }) => nodes.includes(metadata.name));
    if (!pools.every((pool) => chooseYielding(pool, needed, this.cache.list()))) return false;
    for (const pool of pools)
      for (const volume of chooseYielding(pool, needed, this.cache.list()) ?? [])
        await this.discard(volume, `${purpose} needs its space on ${pool.metadata.name}`, 'Warning');
    return true;
  }

  /** Makes room on one of the nodes. It prefers the one on which the fewest volumes must go. */
  async makeRoomOnAny(nodes: readonly string[], needed: number, purpose: string): Promise<boolean> {
    const all = this.cache.list();
    const [best] = this.cache
      .listPools()
      .filter(({ metadata }) => nodes.includes(metadata.name))
      .map((pool) => ({ node: pool.metadata.name, count: chooseYielding(pool, needed, all)?.length ?? Infinity }))
      .filter(({ count }) => count < Infinity)
      .sort((a, b) => a.count - b.count || a.node.localeCompare(b.node));
    return best !== undefined && this.makeRoom([best.node], needed, purpose);
  }

  /** Yields to missing standbys, to volumes that a command has placed in a pool, and to a pool that is short of space. */
  async relieve(): Promise<void> {
    if (disposableVolumes(this.cache.list()).length === 0) return;
    for (const group of this.cache.groups()) await this.makeRoomForStandby(group);
    for (const { metadata, status } of this.cache.listPools()) {
      await this.makeRoom([metadata.name], 0, 'a restored or migrated volume');
      if (!status.isShort || this.clock.monotonic() - this.yieldedToFullPoolAt < FULL_POOL_PAUSE_MS) continue;
      const oldest = disposableVolumes(this.cache.list()).find((volume) => holdersOf(volume).includes(metadata.name));
      if (oldest === undefined || !this.cache.isReady(metadata.name)) continue;
      await this.discard(oldest, `the pool on ${metadata.name} is short of space`, 'Warning');
      this.yieldedToFullPoolAt = this.clock.monotonic();
    }
  }

  private async makeRoomForStandby(group: readonly ReplicatedVolume[]): Promise<void> {
    const machines = this.cache.machines();
    const short = group.filter(({ spec }) => {
      const working = spec.standbys.filter((node) => machines.get(node)?.isGivenUp === false);
      return spec.deletedAt === undefined && this.cache.isReady(spec.primary) && working.length < spec.policy.standbys;
    });
    if (short[0] === undefined) return;
    const { primary, standbys, claim } = short[0].spec;
    const nodes = [...machines]
      .filter(([node, { isReady, isGivenUp }]) => isReady && !isGivenUp && ![primary, ...standbys].includes(node))
      .map(([node]) => node);
    if (nodes.some((node) => short.every((volume) => holdersOf(volume).includes(node)))) return;
    const needed = short.reduce((sum, { spec }) => sum + reservedBytes(spec), 0);
    await this.makeRoomOnAny(nodes, needed, `a standby of ${claim}`);
  }

  private async discard(volume: ReplicatedVolume, cause: string, type: 'Normal' | 'Warning' = 'Normal'): Promise<void> {
    // After a recovery this spec may be outdated: somebody may have undeleted the volume since.
    if (volume.spec.lineage !== this.config.lineage) return;
    // `nestor volume undelete` creates the PersistentVolume first.
    if (this.persistentVolumes.get('', volume.metadata.name) !== undefined) return;
    await this.cache.write(volume, { isDeleted: true });
    const text = `Deleting the data of the deleted claim ${volume.spec.claim}, because ${cause}`;
    this.logger[type === 'Warning' ? 'warn' : 'info']({ volume: volume.metadata.name }, text);
    this.recorder.event(volume, type, 'DeletedVolumeDiscarded', text);
  }
}
