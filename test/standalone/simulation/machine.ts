import { type Recovery } from '#cluster';
import { type LocalRecords, withFormerClaim } from '#volumes';
import {
  type CopyStatus,
  type Disk,
  LIVE,
  migratedPrefix,
  type Offer,
  type PoolRecords,
  type ReplicatedVolume,
  type SnapshotLists,
  type Subvolume,
  VolumeCopies,
  type VolumePool,
} from '#volumes/replicated';
import { type Replica, type State } from './state';
import { empty, type Write } from './writes';

class DiskFault extends Error {}

/** What a machine needs of its cluster. */
interface Api {
  readonly state: State;
  serves(machine: Machine<this>): boolean;
  writeStatus(volume: string, node: string, status: CopyStatus | undefined): void;
  writePool(node: string, status: VolumePool['status']): void;
}

/** What a machine needs of the world. */
interface Surroundings<C extends Api> {
  now(): number;
  host(name: string): Machine<C>;
  checkDeletion(deleted: readonly Write[], what: string): void;
}

interface StoredSubvolume extends Subvolume {
  data: Write;
  changedIn: number;
  isDamaged?: boolean;
  /** A saved record has named it. Until then it is an incomplete copy. */
  isRecorded?: boolean;
}

interface LocalVolume {
  data: Write;
}

/** A machine: its disk, its supervisor with the real volume protocol, and the container of the pod. */
export class Machine<C extends Api> implements Disk {
  readonly address: string;
  power: 'on' | 'paused' | 'off' = 'on';
  isServerRunning = true;
  /** Machines reach each other if they are on the same side. */
  side = 0;
  isFull = false;
  /** The number of operations on the pool until the power fails. */
  fuse = Infinity;

  /** Undefined on an empty machine. */
  cluster?: C;
  /** Undefined on a worker, or if the store is damaged. */
  replica?: Replica;
  recoveries: readonly Recovery[] = [];
  isSuperseded = false;

  subvolumes = new Map<string, Map<string, StoredSubvolume>>();
  saved: PoolRecords = {};
  localVolumes = new Map<string, LocalVolume>();
  localRecords: LocalRecords = {};
  copies!: VolumeCopies;
  /** The supervisor's last view of the API. */
  view?: readonly ReplicatedVolume[];
  container?: { readonly pod: number; readonly volume: string };
  private readonly heardAt = new Map<string, number>();

  constructor(
    readonly name: string,
    readonly isWorker: boolean,
    private readonly world: Surroundings<C>,
  ) {
    this.address = `10.0.0.1${name.at(-1)}`;
    this.startServer();
  }

  /** The node agent runs, and on a server the supervisor with all its modules. */
  get isWorking(): boolean {
    return this.responds && this.cluster !== undefined && !this.isSuperseded;
  }

  get responds(): boolean {
    return this.power === 'on' && this.isServerRunning;
  }

  reaches(other: Machine<C>): boolean {
    return other.responds && other.side === this.side;
  }

  startServer(): void {
    this.copies = new VolumeCopies(
      this.name,
      structuredClone(this.saved),
      this,
      { now: () => this.world.now() },
      this.recoveries,
    );
    this.isServerRunning = true;
    this.view = undefined;
    this.heardAt.clear();
  }

  powerOff(): void {
    this.power = 'off';
    this.container = undefined;
    this.fuse = Infinity;
  }

  powerOn(): void {
    if (this.power === 'off' || !this.isServerRunning) this.startServer();
    this.power = 'on';
  }

  erasePool(): void {
    this.subvolumes = new Map();
    this.saved = {};
  }

  deleteLocalVolumes(names: readonly string[] = [...this.localVolumes.keys()]): void {
    for (const name of names) this.localVolumes.delete(name);
    this.localRecords = Object.fromEntries(Object.entries(this.localRecords).filter(([name]) => !names.includes(name)));
  }

  /** The files that a container of this volume has. */
  files(volume: string): LocalVolume | undefined {
    return this.subvolumes.get(volume)?.get(LIVE) ?? this.localVolumes.get(volume);
  }

  /** Every complete copy of data on this machine. */
  holdings(): Write[] {
    const all = [...this.subvolumes.values()].flatMap((named) => [...named.values()].filter((one) => one.isRecorded));
    return [...all, ...this.localVolumes.values()].map(({ data }) => data);
  }

  write(): Write | undefined {
    if (this.container === undefined || this.power !== 'on' || this.isFull) return undefined;
    const { volume } = this.container;
    const generation = this.saved[volume]?.generation ?? 0;
    // A former primary has no quota left once it knows.
    if (generation < (this.copies.specs.get(volume)?.generation ?? 0)) return undefined;
    const files = this.files(volume)!;
    const time = this.world.now();
    // A machine that is cut off may still write to a volume that a person has discarded.
    const isReleased = this.cluster?.state.volumes.get(volume)?.spec.isDeleted;
    const data = { parent: files.data, depth: files.data.depth + 1, time, volume, generation, isReleased };
    Object.assign(files, { data, changedIn: time });
    return data;
  }

  /** One interval of the supervisor: a pass, new volumes, transfers from primaries, and the status. */
  async supervise(): Promise<void> {
    const api = this.cluster?.serves(this) ? this.cluster : undefined;
    if (api !== undefined) this.view = [...api.state.volumes.values()];
    if (this.view === undefined) return;
    const errors = new Map<string, string>();
    const attempt = (key: string, work: Promise<void>) =>
      work.catch((error: unknown) => {
        if (!(error instanceof DiskFault)) throw error;
        errors.set(key, error.message);
      });
    await attempt('', this.copies.pass(new Map(this.view.map(({ metadata, spec }) => [metadata.name, spec])), true));
    for (const [name, { standbys, retired }] of this.copies.specs) {
      if (this.copies.needsData(name)) await attempt(name, this.seed(name));
      if (standbys.includes(this.name)) await attempt(name, this.follow(name));
      const primary = retired.includes(this.name) ? this.primaryOf(name) : undefined;
      if (primary) await attempt(name, this.copies.retireCopies(primary.name, primary.copies.offers));
    }
    if (this.power !== 'on' || api === undefined) return;
    for (const name of this.copies.specs.keys())
      api.writeStatus(name, this.name, this.describe(name, errors.get('') ?? errors.get(name)));
    api.writePool(this.name, {
      allocatableBytes: 2 ** 40,
      unknownVolumes: [...this.subvolumes.keys()].filter((name) => !this.copies.specs.has(name)),
      unknownCopies: this.copies.unknownCopies(),
      error: this.isFull ? 'the pool is almost full' : undefined,
    });
  }

  /** The weekly read of a standby. */
  async checkCopies(): Promise<void> {
    for (const [name, { hasLive, current }] of Object.entries(this.copies.records)) {
      if (hasLive || current === undefined || this.isFull || this.fuse < Infinity) continue;
      await this.copies.recordCheck(name, this.subvolumes.get(name)?.get(current)?.isDamaged === true);
    }
  }

  list() {
    const copy = (named: Map<string, StoredSubvolume>) => new Map([...named].map(([name, one]) => [name, { ...one }]));
    return Promise.resolve(new Map([...this.subvolumes].map(([volume, named]) => [volume, copy(named)])));
  }

  mounted() {
    return Promise.resolve(new Set(this.container ? [this.container.volume] : []));
  }

  async snapshot(volume: string, from: string, to: string) {
    // A person who promotes a damaged copy repairs its files.
    this.put(volume, to, this.subvolumes.get(volume)!.get(from)!.data);
  }

  async remove(paths: readonly string[]) {
    for (const [volume = '', name = ''] of paths.map((path) => path.split('/'))) {
      this.burnFuse();
      const named = this.subvolumes.get(volume);
      const removed = named?.get(name);
      named?.delete(name);
      if (named?.size === 0) this.subvolumes.delete(volume);
      if (removed?.isRecorded) this.world.checkDeletion([removed.data], `${this.name} has deleted ${volume}/${name}`);
    }
  }

  async save(records: PoolRecords) {
    this.needSpace();
    this.saved = JSON.parse(JSON.stringify(records)) as PoolRecords;
    for (const [volume, { snapshots, hasLive }] of Object.entries(records)) {
      for (const [name, subvolume] of this.subvolumes.get(volume) ?? [])
        subvolume.isRecorded ||= name === LIVE ? hasLive : snapshots.includes(name);
    }
  }

  whilePaused(_: readonly string[], work: () => Promise<void>) {
    return work().then(() => true);
  }

  private burnFuse(): void {
    if (--this.fuse < 0) this.powerOff();
    if (this.power === 'off') throw new DiskFault('the power has failed');
  }

  private needSpace(): void {
    this.burnFuse();
    if (this.isFull) throw new DiskFault('No space left on device');
  }

  private put(volume: string, name: string, data: Write, isDamaged = false): void {
    this.needSpace();
    const [time, named] = [this.world.now(), this.subvolumes.get(volume) ?? new Map<string, StoredSubvolume>()];
    const replaced = named.get(name);
    this.subvolumes.set(volume, named.set(name, { data, createdIn: time, changedIn: time, isDamaged }));
    if (replaced?.isRecorded) this.world.checkDeletion([replaced.data], `${this.name} has replaced ${volume}/${name}`);
  }

  /** A restore delivers the files as a local volume with the name of the replicated one. */
  private async seed(name: string): Promise<void> {
    const { source } = this.copies.specs.get(name)!;
    const local = source === undefined ? name : source.localVolume;
    const data = local === undefined ? empty : this.localVolumes.get(local)?.data;
    if (data === undefined) throw new DiskFault('the data of the volume is missing');
    if (source?.localVolume !== undefined) {
      const claim = { name: '', uid: name.slice(migratedPrefix.length) };
      this.localRecords = { ...this.localRecords, [local!]: withFormerClaim(this.localRecords[local!] ?? {}, claim) };
    }
    await this.copies.register(name);
    this.put(name, LIVE, data);
    await this.copies.update((records) => void (records[name]!.hasLive = true));
    this.localVolumes.delete(name);
  }

  private primaryOf(name: string): Machine<C> | undefined {
    const primary = this.world.host(this.copies.specs.get(name)!.primary);
    const isListed = primary.cluster === this.cluster && this.cluster!.state.members.includes(primary.name);
    return isListed && primary.isWorking && this.reaches(primary) ? primary : undefined;
  }

  private async follow(name: string): Promise<void> {
    const primary = this.primaryOf(name);
    if (primary !== undefined || !this.heardAt.has(name)) this.heardAt.set(name, this.world.now());
    const offer = primary?.copies.offers.find(({ volumes }) => volumes[0]!.name === name);
    if (primary === undefined || offer === undefined || !this.copies.follows(primary.name, offer)) return;
    const receive = async (single: Offer, has: SnapshotLists): Promise<void> => {
      const { snapshot } = single.volumes[0]!;
      const bases = await primary.copies.pin(this.name, single, has).catch((error: Error) => {
        throw new DiskFault(error.message);
      });
      const [base, sent] = [
        this.subvolumes.get(name)?.get(bases.get(name) ?? ''),
        primary.subvolumes.get(name)?.get(snapshot),
      ];
      if (sent === undefined) throw new DiskFault(`${primary.name} cannot send ${snapshot}`);
      this.put(name, snapshot, sent.data, base?.isDamaged);
    };
    const has = { [name]: this.copies.basesOf(name) };
    if (this.copies.records[name] === undefined) await this.copies.register(name);
    if (this.copies.records[name]!.current !== offer.volumes[0]!.snapshot) await receive(offer, has);
    await this.copies.accept(primary.name, offer, has);
    await this.copies.copyNamed(primary.name, offer, receive);
  }

  private describe(name: string, error: string | undefined): CopyStatus | undefined {
    const status = this.copies.statusOf(name);
    if (status === undefined) return undefined;
    const isStandby = this.copies.specs.get(name)!.standbys.includes(this.name);
    const isCutOff = isStandby && this.world.now() - (this.heardAt.get(name) ?? Infinity) >= 10_000;
    return { ...status, error: error ?? status.error, isCutOff };
  }
}
