// This file is long because its passes, snapshots and transfers all change the same records under one lock.
import { type Clock, errorMessage, Semaphore, UserError } from '#machinery';
import { confirmationOf, handoversSince, isSameGeneration, lineageOf } from '../generations';
import { type CopyStatus, pendingSwitch, replicated, type UnknownCopy, type VolumeSpec } from '../objects';
import { isLaterSnapshot, parseSnapshot, snapshotName } from '../snapshot-names';
import {
  acceptSnapshot,
  addOwnSnapshot,
  becomeWritable,
  copyState,
  dropMissing,
  enterGeneration,
  hasOwnSnapshot,
  isAbandoned,
  isUnknownToPrimary,
  nameSnapshot,
  type OfferedVolume,
  retire,
} from './copy-states';
import { hasChanged, hasGroupChanged, type Pass } from './pass';
import {
  type CopyRecord,
  type Disk,
  essentialSubvolumes,
  historyOf,
  LIVE,
  newRecord,
  type PoolRecords,
} from './records';

/** The snapshots of a group of volumes, from one moment. */
export interface Offer {
  /** They have every write before this time. */
  readonly asOf: number;
  readonly volumes: readonly OfferedVolume[];
}

/** By volume. */
export type SnapshotLists = Readonly<Record<string, readonly string[]>>;

/** Snapshots that are taken at the same time share a transaction. */
const PARALLEL_SNAPSHOTS = 8;

/** One node's part of the replication protocol, as primary and as standby. It has no timer and no socket. */
export class VolumeCopies {
  /** The specs of the last pass, by volume. */
  specs: ReadonlyMap<string, VolumeSpec> = new Map();
  /** For the groups whose primary this node is. */
  offers: readonly Offer[] = [];
  /** Subvolumes (`volume/name`) that are being written or read outside a pass. */
  private readonly inUse: string[] = [];
  private errors = new Map<string, string>();
  /** By volume: the last offer that this standby has completely. */
  private readonly accepted = new Map<string, Offer>();
  /** The records as this process has found them. */
  private readonly recordsAtStart: PoolRecords;
  private readonly lock = new Semaphore(1);

  constructor(
    readonly node: string,
    /** Always as they are on the disk, except for newer pins. */
    public records: PoolRecords,
    private readonly disk: Disk,
    private readonly clock: Pick<Clock, 'now'>,
    /** The recoveries of the cluster, the oldest first. */
    private readonly recoveries: readonly NonNullable<Parameters<typeof lineageOf>[0]>[] = [],
  ) {
    this.recordsAtStart = records;
  }

  get lineage(): string | undefined {
    return lineageOf(this.recoveries.at(-1));
  }

  /**
   * Follows changes of the primary, takes snapshots, and deletes those that are no longer needed.
   * @param specs never older than in an earlier call, also one before a restart
   * @param isDue false: take only the snapshots that a move or a new generation waits for
   */
  pass(specs: ReadonlyMap<string, VolumeSpec>, isDue: boolean): Promise<void> {
    return this.lock.run(async () => {
      this.specs = specs;
      const [startedAt, mounted] = [this.clock.now(), await this.disk.mounted()];
      const pass: Pass = {
        startedAt,
        mounted,
        inventory: await this.disk.list(),
        records: structuredClone(this.records),
      };
      const errors = new Map<string, string>();
      const blame = (names: readonly string[]) => (error: unknown) =>
        names.forEach((name) => errors.set(name, errorMessage(error)));
      for (const name of Object.keys(pass.records)) await this.settle(name, pass).catch(blame([name]));
      const writable = Object.keys(pass.records).filter((name) => this.isWritable(name, pass.records));
      const slots = new Semaphore(PARALLEL_SNAPSHOTS);
      const offers = await Promise.all(
        [...Map.groupBy(writable, (name) => specs.get(name)!.group.join()).values()]
          .filter((names) => this.isWholeGroup(names) && !names.some((name) => errors.has(name)))
          .map((names) => slots.run(() => this.capture(names, pass, isDue)).catch(blame(names))),
      );
      this.errors = errors;
      try {
        await this.save(pass.records);
        this.offers = offers.flatMap((offer) => offer ?? []);
      } finally {
        // Also on a pool that is too full for the records.
        await this.disk.remove(this.findGarbage(pass));
      }
    });
  }

  isWritable(name: string, records = this.records): boolean {
    const [record, spec] = [records[name], this.specs.get(name)];
    return record?.hasLive === true && spec?.primary === this.node && isSameGeneration(record, spec) && !spec.isDeleted;
  }

  /** Why pods must not get the volume now. */
  whyNotMountable(name: string): string | undefined {
    const spec = this.specs.get(name);
    if (spec === undefined) return `${this.node} has not read the ReplicatedVolume ${name} from the API`;
    if (spec.move?.snapshots !== undefined) return 'the volume is being rolled back';
    if (spec.move !== undefined) return `the volume is moving from ${spec.primary} to ${spec.move.to}`;
    if (spec.primary !== this.node) return `the volume is on ${spec.primary}, and moves only when no pod uses it there`;
    if (!this.isWritable(name) || this.records[name]!.current === undefined || spec.source !== undefined)
      return `the data of the volume is not on ${this.node}; see nestor volume list`;
    if (!this.isConfirmed(spec))
      return 'since the recovery, it is not certain that this is the latest data of the claim; see nestor status';
    const timeOf = (snapshot?: string): number => (snapshot === undefined ? 0 : parseSnapshot(snapshot).time);
    const successor = this.unknownCopies().find(
      ({ claim, snapshot }) => claim === spec.claim && timeOf(snapshot) > timeOf(this.records[name]!.current),
    );
    return successor && `the claim has later data in the volume ${successor.volume}; see nestor status`;
  }

  /** The copies whose volumes the last pass did not know. */
  unknownCopies(): UnknownCopy[] {
    return Object.entries(this.records)
      .filter(([volume, { hasLive, snapshots }]) => !this.specs.has(volume) && (hasLive || snapshots.length > 0))
      .map(([volume, { generation, generationId, primary, handovers, owner, current: snapshot }]) => {
        return { volume, generation, generationId, primary, handovers, snapshot, ...owner };
      });
  }

  /** No pass runs during `work`. A volume may be mounted only here. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    return this.lock.run(work);
  }

  /** No pass deletes the subvolumes (`volume/name`) during `work`. */
  async using<T>(paths: readonly string[], work: () => Promise<T>): Promise<T> {
    await this.lock.run(() => Promise.resolve(this.inUse.push(...paths)));
    return work().finally(() => paths.forEach((path) => this.inUse.splice(this.inUse.indexOf(path), 1)));
  }

  /** Whether this node is the primary, and has nothing of the volume. */
  needsData(name: string): boolean {
    const spec = this.specs.get(name);
    return (
      spec?.primary === this.node &&
      !spec.isDeleted &&
      // The request for a new volume may be from the past, and done elsewhere.
      (spec.source === undefined || this.isConfirmed(spec)) &&
      (this.records[name]?.snapshots.length ?? 0) === 0 &&
      !this.records[name]?.hasLive
    );
  }

  /** Gives the volume a record, so that a subvolume which stays incomplete is deleted. */
  register(name: string): Promise<void> {
    return this.update((records) => {
      const spec = this.specs.get(name)!;
      records[name] ??= newRecord(spec);
      this.noteOwner(records[name], spec);
    });
  }

  update(change: (records: PoolRecords) => void): Promise<void> {
    return this.lock.run(async () => {
      const records = structuredClone(this.records);
      change(records);
      await this.save(records);
    });
  }

  /** On a standby that has read its whole copy. Later increments share its blocks, and so its damage. */
  recordCheck(name: string, isDamaged: boolean): Promise<void> {
    return this.update(({ [name]: record }) => {
      if (record === undefined) return;
      record.verifiedAt = this.clock.now();
      if (isDamaged && copyState(record) === 'Standby') record.isDamaged = true;
    });
  }

  /** The snapshots that an increment can be based on, the oldest first. The record may also list some that the last pass has deleted. */
  basesOf(name: string): string[] {
    const [record, spec] = [this.records[name], this.specs.get(name)];
    if (record === undefined || spec === undefined || record.isDamaged) return [];
    const retained = [...essentialSubvolumes(record, spec), ...historyOf(record, spec, this.clock.now())];
    return record.snapshots.filter((snapshot) => retained.includes(snapshot));
  }

  /**
   * On the primary: keeps what a standby needs for the offer.
   * @param has the standby's snapshots, by volume
   * @returns the latest snapshot that both have, by volume
   */
  pin(standby: string, offer: Offer, has: SnapshotLists): Promise<Map<string, string | undefined>> {
    return this.lock.run(() => {
      const bases = offer.volumes.map(({ name, snapshot }) => {
        const record = this.records[name];
        if (!this.isWritable(name) || !record?.snapshots.includes(snapshot))
          throw new UserError(`${this.node} no longer offers the snapshot ${snapshot}`);
        const base = this.basesOf(name).findLast((one) => has[name]?.includes(one));
        record.pins[standby] = [base ?? [], snapshot].flat();
        return [name, base] as const;
      });
      return Promise.resolve(new Map(bases));
    });
  }

  /** Whether this node is a standby of the whole offer, in the offer's generation. During a failover no standby follows. */
  follows(primary: string, offer: Offer): boolean {
    return offer.volumes.every(({ name, snapshot }) => {
      const [spec, record] = [this.specs.get(name), this.records[name]];
      if (spec?.primary !== primary || spec.generation !== parseSnapshot(snapshot).generation) return false;
      const isWanted = spec.standbys.includes(this.node) && !spec.move?.isForced && !spec.isDeleted;
      return isWanted && (record === undefined || isSameGeneration(record, spec));
    });
  }

  /**
   * On a standby that has received all snapshots of the offer: makes them its copies, all or none.
   * @param has as given to `pin`
   */
  accept(primary: string, offer: Offer, has: SnapshotLists): Promise<void> {
    return this.lock.run(async () => {
      const isBasedOnDamage = offer.volumes.some(({ name }) => this.records[name]?.isDamaged && has[name]!.length > 0);
      if (!this.follows(primary, offer) || isBasedOnDamage) return;
      const changes = offer.volumes.filter(({ name, snapshot }) => this.records[name]!.current !== snapshot);
      const isOutdated = changes.some((offered) => {
        const record = this.records[offered.name]!;
        const isEarlier = record.current !== undefined && isLaterSnapshot(record.current, offered.snapshot);
        return isEarlier && !isUnknownToPrimary(record, offered, offer.asOf);
      });
      if (isOutdated) return;
      const records = { ...this.records };
      for (const offered of changes) {
        records[offered.name] = structuredClone(records[offered.name]!);
        acceptSnapshot(records[offered.name]!, offered, offer.asOf);
      }
      if (changes.length > 0) await this.save(records);
      for (const { name } of offer.volumes) this.accepted.set(name, offer);
    });
  }

  /**
   * On a retired node: gives up its copies of the offered volumes. The spec alone is not enough, because the controller learns of a
   * failure only seconds later.
   * @param offers what the primary has responded just now
   */
  async retireCopies(primary: string, offers: readonly Offer[]): Promise<void> {
    for (const { volumes, asOf } of offers) {
      for (const offered of volumes) {
        const isSpare = (): boolean => {
          const [record, spec] = [this.records[offered.name], this.specs.get(offered.name)];
          if (spec?.primary !== primary || !spec.retired.includes(this.node) || !this.isConfirmed(spec)) return false;
          return record !== undefined && isSameGeneration(record, spec) && record.snapshots.length > record.kept.length;
        };
        if (isSpare()) await this.update((records) => isSpare() && retire(records[offered.name]!, offered, asOf));
      }
    }
  }

  /**
   * On a standby that has accepted the offer: copies the named snapshots that it lacks, and drops the deleted ones.
   * @param receive fetches the only snapshot of its offer
   */
  async copyNamed(
    primary: string,
    offer: Offer,
    receive: (single: Offer, has: SnapshotLists) => Promise<void>,
  ): Promise<void> {
    for (const { name, named = {}, discarded = [] } of offer.volumes) {
      // The controller removes a name from `spec.discarded` when no node reports it, which can be before this node has copied it.
      for (const [label, snapshot] of discarded)
        if (this.records[name]?.named?.[label] === snapshot && this.follows(primary, offer))
          await this.update((records) => delete records[name]?.named?.[label]);
      for (const [label, snapshot] of Object.entries(named)) {
        const isWanted = (): boolean =>
          this.follows(primary, offer) &&
          copyState(this.records[name]!) === 'Standby' &&
          this.records[name]!.named?.[label] === undefined &&
          !this.specs.get(name)!.discarded?.includes(label);
        if (!isWanted()) continue;
        const has = { [name]: [this.records[name]!.current!] };
        await this.using([`${name}/${snapshot}`, `${name}/${has[name]![0]}`], async () => {
          if (!this.basesOf(name).includes(snapshot)) await receive({ ...offer, volumes: [{ name, snapshot }] }, has);
          await this.update((records) => isWanted() && nameSnapshot(records[name]!, label, snapshot));
        });
      }
    }
  }

  /** Undefined if this node has nothing to do with the volume. */
  statusOf(name: string): CopyStatus | undefined {
    const spec = this.specs.get(name);
    if (spec === undefined) return undefined;
    const isAsked = !spec.isDeleted && [spec.primary, ...spec.standbys, ...spec.fenced].includes(this.node);
    const record = this.records[name] ?? (isAsked ? newRecord(spec) : undefined);
    if (record === undefined) return undefined;
    const { generation, generationId, primary, current, kept, named, wasPrimaryIn } = record;
    const state = copyState(record);
    const readyFor = this.isReadyToTakeOver(name, record, spec) ? confirmationOf(spec.move!) : undefined;
    const common = {
      lineage: this.lineage,
      generation,
      generationId,
      primary,
      handovers: generation > spec.generation ? record.handovers : undefined,
      isAbandoned: this.hasAbandonedCopy(record, spec) || undefined,
      bytes: (record.owner?.bytes ?? 0) > spec.bytes ? record.owner!.bytes : undefined,
      wasPrimaryIn,
      kept,
      named,
      history: historyOf(record, spec, this.clock.now()),
      error: this.errors.get(name),
      readyFor,
    };
    if (state === 'Empty') return { ...common, isWritable: false };
    if (state === 'Writable')
      return { ...common, isWritable: this.isWritable(name) && current !== undefined, snapshot: readyFor && current };
    const offer = this.acceptedOffer(name);
    const asOf = new Date(offer?.asOf ?? parseSnapshot(current!).time).toISOString();
    return { ...common, snapshot: current, asOf, isDamaged: state === 'Damaged' };
  }

  /** The offer that this standby's copy is from, if it was made since this process has started. */
  private acceptedOffer(name: string): Offer | undefined {
    const offer = this.accepted.get(name);
    return offeredIn([offer ?? []].flat(), name)?.snapshot === this.records[name]?.current ? offer : undefined;
  }

  private isReadyToTakeOver(name: string, record: CopyRecord, spec: VolumeSpec): boolean {
    const { move } = spec;
    if (move?.to !== this.node || !isSameGeneration(record, spec)) return false;
    const start = move.snapshots?.[name] ?? record.current;
    if (start === undefined || !record.snapshots.includes(start)) return false;
    if (move.isForced) return !record.hasLive || move.snapshots !== undefined;
    const offered = offeredIn(record.hasLive ? this.offers : [this.acceptedOffer(name) ?? []].flat(), name);
    const isCopied = (label: string): boolean =>
      record.named?.[label] !== undefined || spec.discarded?.includes(label) === true;
    return offered?.finalFor === move.id && !record.isDamaged && Object.keys(offered.named ?? {}).every(isCopied);
  }

  /** Whether the spec says what is to happen now, and not what was to happen before a recovery. */
  private isConfirmed(spec: VolumeSpec): boolean {
    return spec.lineage === this.lineage && !spec.awaitsPrimary;
  }

  private noteOwner(record: CopyRecord, spec: VolumeSpec): void {
    const { claim, bytes, policy, handovers, generationId = '' } = spec;
    record.owner = { claim, bytes: Math.max(bytes, record.owner?.bytes ?? 0), policy };
    if (!isSameGeneration(record, spec)) return;
    record.generationId ??= generationId;
    if (handovers.length > 0) record.handovers = handovers;
    if (this.isConfirmed(spec)) record.recovery = this.recoveries.at(-1)?.id;
  }

  private async save(records: PoolRecords): Promise<void> {
    if (JSON.stringify(records) !== JSON.stringify(this.records)) await this.disk.save(records);
    this.records = records;
  }

  private async settle(name: string, pass: Pass): Promise<void> {
    const [record, spec, present] = [pass.records[name]!, this.specs.get(name), pass.inventory.get(name)];
    const isUnwanted = spec === undefined || spec.isDeleted || spec.retired.includes(this.node);
    if (present === undefined && isUnwanted && !this.inUse.some((path) => path.startsWith(`${name}/`))) {
      delete pass.records[name];
      return void this.accepted.delete(name);
    }
    dropMissing(record, (snapshot) => present?.has(snapshot) === true, spec);
    if (spec === undefined || spec.isDeleted || spec.lineage !== this.lineage) return;
    if (!isSameGeneration(record, spec)) {
      if (pass.mounted.has(name) || !this.mayEnterGeneration(record, spec)) return;
      if (record.hasLive && present?.has(LIVE) && hasGroupChanged(name, spec, pass))
        await this.takeSnapshots([name], pass);
      // The old primary may have confirmed this copy as current after the new one had begun to write.
      this.accepted.delete(name);
      enterGeneration(record, spec, this.node);
    }
    this.noteOwner(record, spec);
    // The next pass goes on, so that the old writable subvolume is not replaced before its record is saved.
    if (this.records[name]!.hasLive && !record.hasLive) return;
    if (spec.primary !== this.node || (record.hasLive && present?.has(LIVE))) return;
    if (!record.hasLive && record.snapshots.length === 0) return;
    const start = spec.lastSwitch?.snapshots?.[name] ?? record.current;
    if (record.hasLive || start === undefined || !present?.has(start))
      throw new Error('the data of the volume is missing');
    if (present.has(LIVE)) await this.disk.remove([`${name}/${LIVE}`]);
    await this.disk.snapshot(name, start, LIVE);
    becomeWritable(record, spec, start);
  }

  /** A copy from another branch of the history waits until the controller has chosen the branch, since it may choose this one. */
  private mayEnterGeneration(record: CopyRecord, spec: VolumeSpec): boolean {
    if (handoversSince(record, spec.handovers).length > 0 || this.hasAbandonedCopy(record, spec)) return true;
    // Without a recovery in between, a spec that is older than the record is only late.
    return (
      !spec.awaitsPrimary && (record.generation <= spec.generation || record.recovery !== this.recoveries.at(-1)?.id)
    );
  }

  /** The controller always follows the primary's own disk. */
  private hasAbandonedCopy(record: CopyRecord, spec: VolumeSpec): boolean {
    return spec.primary !== this.node && isAbandoned(record, spec, this.recoveries);
  }

  /** While a group switches, a standby must not get a later state of only some of its volumes. */
  private isWholeGroup(writable: readonly string[]): boolean {
    const { group } = this.specs.get(writable[0]!)!;
    const members = [...this.specs].filter(([name, { isDeleted }]) => group.includes(name) && !isDeleted);
    return members.every(
      ([name, spec]) =>
        !pendingSwitch(
          name,
          spec,
          members.map(([, other]) => other),
        ) &&
        (writable.includes(name) || spec.primary !== this.node || spec.source !== undefined),
    );
  }

  private async capture(names: readonly string[], pass: Pass, isDue: boolean): Promise<Offer | undefined> {
    const { records, mounted, startedAt } = pass;
    const moveOf = (name: string): VolumeSpec['move'] => this.specs.get(name)!.move;
    const isFinal = names.every((name) => moveOf(name) !== undefined && !mounted.has(name));
    const requestsOf = (name: string): string[] => {
      const { requests = [], discarded } = this.specs.get(name)!;
      const ofGroup = names
        .flatMap((one) => this.specs.get(one)!.requests ?? [])
        .filter((label) => !label.startsWith(replicated.apiSnapshotPrefix));
      return [...requests, ...ofGroup].filter(
        (label) => records[name]!.named?.[label] === undefined && !discarded?.includes(label),
      );
    };
    const isNew = names.some(
      (name) => !hasOwnSnapshot(records[name]!) || this.specs.get(name)!.unreadable?.includes(records[name]!.current!),
    );
    if (isNew || names.some((name) => hasChanged(name, pass))) {
      const isWanted = isNew || isFinal || isDue || names.some((name) => requestsOf(name).length > 0);
      const isTaken = isWanted && (await this.takeSnapshots(names, pass));
      if (!isTaken) return this.offers.find(({ volumes }) => volumes.map(({ name }) => name).join() === names.join());
    }
    const volumes = names.map((name): OfferedVolume => {
      const record = records[name]!;
      const snapshot = record.current!;
      for (const label of requestsOf(name)) nameSnapshot(record, label, snapshot);
      return {
        name,
        snapshot,
        finalFor: isFinal ? moveOf(name)!.id : undefined,
        named: record.named,
        discarded: record.discarded,
        gaps: record.gaps,
      };
    });
    return { asOf: startedAt, volumes };
  }

  /**
   * btrfs cannot snapshot several subvolumes at once, so their writers pause.
   * @returns whether it has taken them
   */
  private async takeSnapshots(names: readonly string[], { records, startedAt }: Pass): Promise<boolean> {
    const planned = names.map((name) => {
      const record = records[name]!;
      // The clock may have been set back.
      const earliest = hasOwnSnapshot(record) ? parseSnapshot(record.current!).time + 1 : 0;
      return { name, record, snapshot: snapshotName(record.generation, Math.max(startedAt, earliest)) };
    });
    const take = async (): Promise<void> => {
      const results = await Promise.allSettled(
        planned.map(({ name, snapshot }) => this.disk.snapshot(name, LIVE, snapshot)),
      );
      for (const result of results) if (result.status === 'rejected') throw result.reason;
    };
    if (names.length === 1) await take();
    else if (!(await this.disk.whilePaused(names, take))) return false;
    for (const { name, record, snapshot } of planned)
      addOwnSnapshot(record, snapshot, record.current === this.recordsAtStart[name]?.current);
    return true;
  }

  private findGarbage({ inventory, mounted, startedAt }: Pass): string[] {
    const sources = [...this.specs.values()].flatMap(({ source }) =>
      source?.snapshot ? `${source.volume}/${source.snapshot}` : [],
    );
    return [...inventory].flatMap(([name, present]) => {
      const [record, spec] = [this.records[name], this.specs.get(name)];
      if (record === undefined || spec === undefined || spec.lineage !== this.lineage) return [];
      const wanted =
        spec.isDeleted && !mounted.has(name)
          ? []
          : [...essentialSubvolumes(record, spec), ...historyOf(record, spec, startedAt)];
      const paths = [...present.keys()].filter((one) => !wanted.includes(one)).map((one) => `${name}/${one}`);
      return paths.filter((path) => !this.inUse.includes(path) && !sources.includes(path));
    });
  }
}

function offeredIn(offers: readonly Offer[], name: string): OfferedVolume | undefined {
  return offers.flatMap(({ volumes }) => volumes).find((one) => one.name === name);
}
