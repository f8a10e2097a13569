import { type Clock, errorMessage, groupBy, Semaphore } from '#machinery';
import { UserError } from '#terminal';
import { type CopyStatus, pendingSwitch, type VolumeSpec } from '../objects';
import { parseSnapshot, snapshotName } from '../snapshot-names';
import {
  type CopyRecord,
  type Disk,
  essentialSubvolumes,
  hasDiverged,
  historyOf,
  type Inventory,
  isSameGeneration,
  LIVE,
  newRecord,
  RECENT_SNAPSHOTS,
  type Records,
} from './records';

/** The snapshots of a group of volumes, from one moment. */
export interface Offer {
  /** They have every write before this time. */
  readonly asOf: number;
  readonly volumes: readonly {
    readonly name: string;
    readonly snapshot: string;
    /** The ID of a planned move, if no write can follow this snapshot. */
    readonly finalFor?: string;
  }[];
}

/** By volume. */
export type SnapshotLists = Readonly<Record<string, readonly string[]>>;

/** What one pass works on. `records` is a copy, which counts once it is saved. */
interface Pass {
  readonly records: Records;
  readonly inventory: Inventory;
  readonly mounted: ReadonlySet<string>;
  readonly startedAt: number;
}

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
  private readonly lock = new Semaphore(1);

  constructor(
    readonly node: string,
    /** Always as they are on the disk, except for newer pins. */
    public records: Records,
    private readonly disk: Disk,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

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
        [...groupBy(writable, (name) => specs.get(name)!.group.join()).values()]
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
    if (spec.move !== undefined) return `the volume is moving from ${spec.primary} to ${spec.move.to}`;
    if (spec.primary !== this.node) return `the volume is on ${spec.primary}, and moves only when no pod uses it there`;
    return this.isWritable(name) && spec.source === undefined
      ? undefined
      : `the data of the volume is not on ${this.node}; see nestor volume list`;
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
      (this.records[name]?.snapshots.length ?? 0) === 0 &&
      !this.records[name]?.hasLive
    );
  }

  /** Gives the volume a record, so that a subvolume which stays incomplete is deleted. */
  register(name: string): Promise<void> {
    return this.update((records) => void (records[name] ??= newRecord(this.specs.get(name)!)));
  }

  update(change: (records: Records) => void): Promise<void> {
    return this.lock.run(async () => {
      const records = structuredClone(this.records);
      change(records);
      await this.save(records);
    });
  }

  /** On a standby that has read its whole copy. */
  recordCheck(name: string, isDamaged: boolean): Promise<void> {
    return this.update(({ [name]: record }) => {
      if (record) record.verifiedAt = this.clock.now();
      if (record && isDamaged && !record.hasLive)
        Object.assign(record, {
          isDamaged,
          current: undefined,
          snapshots: record.snapshots.filter((one) => one !== record.current),
        });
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

  /** On a standby that has received all snapshots of the offer: makes them its copies, all or none. @param has as given to `pin` */
  accept(primary: string, offer: Offer, has: SnapshotLists): Promise<void> {
    return this.lock.run(async () => {
      const isBasedOnDamage = offer.volumes.some(({ name }) => this.records[name]?.isDamaged && has[name]!.length > 0);
      if (!this.follows(primary, offer) || isBasedOnDamage) return;
      const changes = offer.volumes
        .filter(({ name, snapshot }) => this.records[name]!.current !== snapshot)
        .map(({ name, snapshot }): [string, CopyRecord] => {
          const record = this.records[name]!;
          return [
            name,
            {
              ...record,
              current: snapshot,
              snapshots: [...new Set([...record.snapshots, snapshot])],
              pins: {},
              isDamaged: false,
            },
          ];
        });
      if (changes.length > 0) await this.save({ ...this.records, ...Object.fromEntries(changes) });
      for (const { name } of offer.volumes) this.accepted.set(name, offer);
    });
  }

  /** Undefined if this node has nothing to do with the volume. */
  statusOf(name: string): CopyStatus | undefined {
    const spec = this.specs.get(name);
    if (spec === undefined) return undefined;
    const isAsked = !spec.isDeleted && [spec.primary, ...spec.standbys, ...spec.fenced].includes(this.node);
    const record = this.records[name] ?? (isAsked ? newRecord(spec) : undefined);
    if (record === undefined) return undefined;
    const { generation, primary, current, kept } = record;
    const common = {
      generation,
      primary,
      kept,
      history: historyOf(record, spec, this.clock.now()),
      error: this.errors.get(name),
    };
    if (record.hasLive || current === undefined)
      return { ...common, isWritable: this.isWritable(name) && current !== undefined };
    const offer = this.accepted.get(name);
    const offered = offer?.volumes.find((one) => one.name === name && one.snapshot === current);
    const { id, to, isForced } = spec.move ?? {};
    const isReady = to === this.node && isSameGeneration(record, spec) && (isForced || offered?.finalFor === id);
    const asOf = new Date(offered ? offer!.asOf : parseSnapshot(current).time).toISOString();
    return { ...common, snapshot: current, asOf, readyFor: isReady ? id : undefined };
  }

  private async save(records: Records): Promise<void> {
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
    record.snapshots = record.snapshots.filter((snapshot) => present?.has(snapshot));
    record.kept = record.kept.filter((snapshot) => present?.has(snapshot));
    if (!present?.has(record.current ?? '')) delete record.current;
    // If the spec is older than the record, the store has been restored from a backup, and the controller will correct it.
    if (spec === undefined || spec.isDeleted || spec.generation < record.generation) return;
    if (!isSameGeneration(record, spec)) {
      if (pass.mounted.has(name)) return;
      await this.leaveGeneration(name, spec, pass);
      // The next pass goes on, so that the old writable subvolume is not replaced before its record is saved.
      if (this.records[name]!.hasLive) return;
    }
    if (spec.retired.includes(this.node) && !record.hasLive)
      Object.assign(record, { current: undefined, snapshots: [...record.kept], pins: {} });
    if (spec.primary !== this.node || this.needsData(name) || (record.hasLive && present?.has(LIVE))) return;
    if (record.hasLive || record.current === undefined) throw new Error('the data of the volume is missing');
    if (present?.has(LIVE)) await this.disk.remove([`${name}/${LIVE}`]);
    await this.disk.snapshot(name, record.current, LIVE);
    record.hasLive = true;
    record.pins = Object.fromEntries(spec.standbys.map((node) => [node, record.snapshots.slice(-RECENT_SNAPSHOTS)]));
  }

  private async leaveGeneration(name: string, spec: VolumeSpec, pass: Pass): Promise<void> {
    const record = pass.records[name]!;
    if (record.hasLive && pass.inventory.get(name)?.has(LIVE) && hasChanged(name, pass))
      await this.takeSnapshots([name], pass);
    // The old primary may have confirmed this copy as current after the new one had begun to write.
    this.accepted.delete(name);
    if (hasDiverged(record, spec)) {
      record.kept.push(record.current!);
      delete record.current;
    }
    Object.assign(record, { generation: spec.generation, primary: spec.primary, hasLive: false });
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
    const isNew = names.some((name) => !hasOwnSnapshot(records[name]!));
    if (isNew || names.some((name) => hasChanged(name, pass))) {
      const isTaken = (isNew || isFinal || isDue) && (await this.takeSnapshots(names, pass));
      if (!isTaken) return this.offers.find(({ volumes }) => volumes.map(({ name }) => name).join() === names.join());
    }
    const volumes = names.map((name) => ({
      name,
      snapshot: records[name]!.current!,
      finalFor: isFinal ? moveOf(name)!.id : undefined,
    }));
    return { asOf: startedAt, volumes };
  }

  /** btrfs cannot snapshot several subvolumes at once, so their writers pause. @returns whether it has taken them */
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
    for (const { record, snapshot } of planned) record.snapshots.push((record.current = snapshot));
    return true;
  }

  private findGarbage({ inventory, mounted, startedAt }: Pass): string[] {
    const sources = [...this.specs.values()].flatMap(({ source }) =>
      source?.snapshot ? `${source.volume}/${source.snapshot}` : [],
    );
    return [...inventory].flatMap(([name, present]) => {
      const [record, spec] = [this.records[name], this.specs.get(name)];
      if (record === undefined || spec === undefined) return [];
      const wanted =
        spec.isDeleted && !mounted.has(name)
          ? []
          : [...essentialSubvolumes(record, spec), ...historyOf(record, spec, startedAt)];
      const paths = [...present.keys()].filter((one) => !wanted.includes(one)).map((one) => `${name}/${one}`);
      return paths.filter((path) => !this.inUse.includes(path) && !sources.includes(path));
    });
  }
}

function hasOwnSnapshot({ current, generation }: CopyRecord): boolean {
  return current !== undefined && parseSnapshot(current).generation === generation;
}

/** Whether the writable subvolume has changed since its last snapshot. */
function hasChanged(name: string, { inventory, records }: Pass): boolean {
  const [live, last] = [LIVE, records[name]!.current ?? ''].map((one) => inventory.get(name)?.get(one));
  return live === undefined || last === undefined || live.changedIn > last.createdIn;
}
