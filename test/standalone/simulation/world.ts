import { Random } from '#testing';
import { lineageOf, newPersistentVolume, newReplicatedVolume, type VolumeSpec } from '#volumes/replicated';
import { compareRecoveries } from '../../../apps/server/src/cluster/membership/lineage';
import { Cluster, type Host } from './cluster';
import { Machine } from './machine';
import { Questions } from './questions';
import { CLAIM, type State } from './state';
import { type Fault, type Role, type Sequence, type Setup, type Step } from './steps';
import { BrokenPromise, empty, missingIn, type Write } from './writes';

/** Automatic failovers happen in the first minute after a fault. */
const minute = [15, 10, 15, 5, 5, 10];
/** The seconds of the rounds into which a pause is divided. Each ends with short rounds, in which the protocol catches up. */
const rounds: Record<Step['seconds'], readonly number[]> = {
  0: [],
  5: [5],
  15: [5, 5, 5],
  50: minute.slice(0, -1),
  90: [...minute, 20, 5, 5],
  400: [...minute, 325, 5, 5, 5],
  7200: [...minute, 3600, 3530, 5, 5],
};

/** A command that runs on a machine. It advances to its next `yield` in each round, and can be killed there. */
export interface RunningCommand {
  readonly host: Host;
  readonly progress: Generator<void>;
}

/** Machines, their network, and time. */
export class World {
  readonly hosts: Host[];
  readonly setup: Setup;
  /** The oldest first. */
  clusters: Cluster[] = [];
  running: RunningCommand[] = [];
  /** How often things have happened, so that a test can tell that it reaches them. */
  readonly counts = new Map<string, number>();
  /** Rounds since a fault, or since a command has changed something. */
  quietRounds = 0;
  isWriting = true;
  readonly questions = new Questions(this);
  private time = Date.UTC(2026, 2, 1);
  private readonly random: Random;

  /** @param log gets a line for each command and refusal */
  constructor(
    { seed, setup }: Sequence,
    readonly log: (line: string) => void,
  ) {
    const { servers, workers, storageClass, hasOtherVolumes } = setup;
    this.setup = setup;
    this.random = new Random(seed);
    // Empty machines can join.
    const count = Math.max(3, servers + 1);
    this.hosts = Array.from(
      { length: count + workers },
      (_, index) => new Machine<Cluster>(`host${index + 1}`, index >= count, this),
    );
    const members = this.hosts.slice(0, servers);
    const state: State = {
      members: members.map(({ name }) => name),
      nodes: new Map(),
      volumes: new Map(),
      pools: new Map(),
      otherVolumes: {},
      localRecords: {},
    };
    const cluster = this.found(state, members);
    for (const host of this.hosts) if (host.isWorker) host.cluster = cluster;
    if (hasOtherVolumes) for (const host of members) host.localVolumes.set(`other-${host.name}`, { data: empty });
    const home = workers > 1 ? this.hosts.at(-1)! : members[seed % servers]!;
    const isLocal = storageClass === 'local-path';
    cluster.bindClaim('pvc-first', isLocal ? home.name : undefined, 'first');
    if (isLocal) home.localVolumes.set('pvc-first', { data: empty });
    else {
      const start = { claim: CLAIM, primary: members[seed % servers]!.name, source: {} };
      cluster.writeVolume(newReplicatedVolume(newPersistentVolume('pvc-first', {}, this.parameters), start));
    }
  }

  /** Of the StorageClass. */
  get parameters(): Record<string, string> {
    const { storageClass, standbys } = this.setup;
    return { standbys: String(standbys), ...(storageClass === 'replicated-failover' && { failoverMaxAge: '1m' }) };
  }

  /** The cluster that was founded last. */
  get latest(): Cluster {
    return this.clusters.at(-1)!;
  }

  /** No two calls return the same time. */
  now(): number {
    return ++this.time;
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  host(name: string): Host {
    return this.hosts[Number(name.at(-1)) - 1]!;
  }

  found(state: State, members: readonly Host[]): Cluster {
    const cluster = new Cluster(BigInt(this.now()), state, this, lineageOf(members[0]!.recoveries.at(-1)));
    for (const host of members) Object.assign(host, { cluster, replica: {}, isSuperseded: false });
    cluster.majority = members;
    this.clusters.push(cluster);
    return cluster;
  }

  select(role: Role): Host[] {
    const { state, volume, majority } = this.latest;
    const used = this.hosts.filter(({ cluster }) => cluster !== undefined);
    const primary = volume?.spec.primary ?? state.claim?.node;
    if (typeof role === 'number') return [this.hosts[role % this.hosts.length]!];
    if (role === 'primary') return used.filter(({ name }) => name === primary);
    if (role === 'standby') return used.filter(({ name }) => name === volume?.spec.standbys[0]);
    if (role === 'others') return used.filter(({ name }) => name !== primary);
    return role === 'serving' ? [...majority] : used;
  }

  async inject(fault: Fault, hosts: readonly Host[], choice: number): Promise<void> {
    const side = this.now();
    if (fault === 'toggleWriter') this.isWriting = !this.isWriting;
    if (fault === 'interrupt') this.running = [];
    if (fault === 'mend') for (const host of this.hosts) host.side = 0;
    for (const host of hosts) {
      if (fault === 'cut') host.side = side;
      if (fault === 'pause' && host.power === 'on') host.power = 'paused';
      if (fault === 'resume' && host.power === 'paused') host.power = 'on';
      if (fault === 'powerOff') host.powerOff();
      if (fault === 'powerOffSoon') host.fuse = choice;
      if (fault === 'powerOn') host.powerOn();
      if (fault === 'killServer') host.isServerRunning = false;
      if (fault === 'damageStore') host.replica = undefined;
      if (fault === 'fill' || fault === 'free') host.isFull = fault === 'fill';
      if (fault === 'checkCopy' && host.isWorking) await host.checkCopies();
      if (fault === 'damageCopy') this.damageCopies(host);
      if (fault === 'losePool' && !host.isWorker) {
        host.powerOff();
        host.erasePool();
      }
    }
    this.quietRounds = 0;
    this.elect();
  }

  /** A person has named this data for deletion. That does not cover the writes which it shares with the data in use. */
  release(data: Write): void {
    const inUse =
      this.latest.volume && this.host(this.latest.volume.spec.primary).files(this.latest.volume.metadata.name);
    for (const write of missingIn(inUse ? [inUse.data] : [], data)) write.isReleased = true;
  }

  /** Promise 2. @param deleted no longer on the disks */
  checkDeletion(deleted: readonly Write[], what: string): void {
    const remaining = this.hosts.flatMap((host) => host.holdings());
    const gone = deleted.flatMap((data) => missingIn(remaining, data)).filter(({ isReleased }) => !isReleased);
    if (gone.length > 0) throw new BrokenPromise(2, `${what}, with the last copy of ${gone.length} writes`);
  }

  /** Records which writes the next generation may lack. @param spec before the switch */
  noteSwitch({ visible, state, volume }: Cluster, { move, policy, primary, generation, lastSwitch }: VolumeSpec): void {
    const { id, to, snapshots, isForced } = move!;
    const confirmedAfter = visible.confirmed.get(id);
    this.quietRounds = 0;
    if (snapshots) this.count('rollbacks');
    else if (isForced) this.count(confirmedAfter === undefined ? 'failovers' : 'promotions');
    else this.count('moves');
    const { name } = volume!.metadata;
    const returnsTo = snapshots && this.host(to).subvolumes.get(name)?.get(snapshots[name]!);
    if (returnsTo) visible.noteRollback(returnsTo.data);
    const isOutOfService = state.nodes.get(primary)?.isOutOfService;
    // A documented limit: a failover undoes a rollback that its target has not received, however old the rollback's data is.
    const hasGeneration = volume!.status.copies[to]?.snapshot?.startsWith(`g${generation}-`);
    const undoesRollback = lastSwitch?.snapshots !== undefined && !hasGeneration;
    const maxAgeSeconds = undoesRollback ? Infinity : policy.failoverMaxAgeSeconds;
    // The switch concerns every cluster: one that a recovery has founded meanwhile may continue from this generation.
    for (const cluster of this.clusters) {
      if (confirmedAfter !== undefined) cluster.visible.excuse(({ time }) => time > confirmedAfter);
      else if (isForced && isOutOfService) cluster.visible.excuse(() => true);
      else if (isForced) cluster.visible.noteFailover(maxAgeSeconds);
    }
  }

  async pass(seconds: Step['seconds']): Promise<void> {
    for (const length of rounds[seconds]) await this.round(length);
  }

  /** Former servers stand down, workers follow the newest cluster, and each store finds its majority. */
  elect(): void {
    if (this.clusters.length > 1) for (const host of this.hosts) this.checkLineage(host);
    for (const cluster of this.clusters) cluster.elect();
  }

  private checkLineage(host: Host): void {
    if (host.cluster === undefined || !host.responds) return;
    if (host.isWorker) {
      host.cluster = this.clusters.findLast(({ majority }) => majority[0]?.side === host.side) ?? host.cluster;
      return;
    }
    for (const other of this.hosts) {
      if (!host.reaches(other) || compareRecoveries(other.recoveries, host.recoveries) !== 'newer') continue;
      host.recoveries = other.recoveries;
      host.isSuperseded = true;
    }
  }

  private damageCopies({ saved, subvolumes }: Host): void {
    for (const [volume, { hasLive }] of Object.entries(saved))
      for (const subvolume of subvolumes.get(volume)?.values() ?? []) subvolume.isDamaged = !hasLive;
  }

  private async round(seconds: number): Promise<void> {
    this.time += seconds * 1000;
    this.quietRounds = this.running.length > 0 ? 0 : this.quietRounds + 1;
    this.running = this.running.filter(
      ({ host, progress }) => host.power === 'paused' || (host.power === 'on' && !progress.next().done),
    );
    this.elect();
    for (const cluster of this.clusters) if (cluster.majority.length > 0) await cluster.control();
    for (const host of this.random.shuffled(this.hosts)) {
      // Right after a change a supervisor may be slow, so that the others act on its old status.
      const isSlow = this.quietRounds === 1 && seconds === 5 && this.random.chance(0.25);
      if (host.isWorking && !host.isWorker && !isSlow) await host.supervise();
      if (host.cluster?.serves(host)) host.cluster.runPod(host);
    }
    if (this.isWriting) for (const host of this.hosts) this.write(host);
    this.elect();
  }

  /** A container whose pod was deleted is fenced. Its writes must stay on a disk, but need not be visible. */
  private write(host: Host): void {
    const data = host.write();
    const { cluster, container } = host;
    if (data !== undefined && cluster?.state.pod?.uid === container!.pod && cluster.visible.last === data.parent)
      cluster.visible.last = data;
  }
}
