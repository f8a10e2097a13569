import { version } from '#cluster';
import { formatTime } from '#machinery';
import { newPersistentVolume, newReplicatedVolume } from '#volumes/replicated';
import {
  findDrainObstacle,
  findMissingStandby,
  type LeaveFacts,
  mayDeletePool,
  planLeave,
} from '../../../apps/server/src/cluster/lifecycle/leave/plan';
import { type DataItem } from '../../../apps/server/src/cluster/lifecycle/data-item';
import { planRecover } from '../../../apps/server/src/cluster/lifecycle/recover/plan';
import { planRemove } from '../../../apps/server/src/cluster/lifecycle/remove/plan';
import { chooseSource, planRepair } from '../../../apps/server/src/cluster/lifecycle/repair/plan';
import { planRestore } from '../../../apps/server/src/cluster/lifecycle/restore/plan';
import { type MemberFacts, type OwnStore, type Peer } from '../../../apps/server/src/cluster/lifecycle/store-facts';
import { changeOfVolume, describeTakeOver } from '../../../apps/server/src/cluster/lifecycle/take-over/plan';
import { type VolumeFacts } from '../../../apps/server/src/cluster/lifecycle/volume-facts';
import { type Cluster, type Host } from './cluster';
import { requireNamed } from './questions';
import { CLAIM, copyState, type State } from './state';
import { type World } from './world';
import { BrokenPromise, contains, type Write } from './writes';

export interface Backup {
  readonly state: State;
  readonly data: Write;
  readonly time: string;
}

const noObjects = {
  nodes: [],
  pods: [],
  persistentVolumes: [],
  replicatedVolumes: [],
  workloads: [],
  terminatingClaims: [],
  runningJobs: [],
};
const idOf = (name: string): bigint => BigInt(name.at(-1)!);

/** `nestor server …`: collects the facts from the model, calls the real plan, and applies it to the model. */
export class ServerCommands {
  backup?: Backup;
  private readonly restoredVolumes = new Set<string>();

  constructor(private readonly world: World) {}

  takeBackup({ state, volume }: Cluster): void {
    const { claim, migration } = state;
    const host = claim && this.world.host(volume?.spec.primary ?? claim.node ?? 'host1');
    const data = host?.isWorking ? host.files(claim!.volume)?.data : undefined;
    if (data !== undefined && migration === undefined)
      this.backup = { state: copyState(state), data, time: formatTime(this.world.now()) };
  }

  *recover(host: Host, isFromBackup: boolean): Generator<void> {
    const { world } = this;
    const self = this.identify(host);
    let others: Host[] = [];
    let peers: Peer[] = [];
    const { plan } =
      (yield* world.questions.wait(() => {
        others = this.knownServers(host);
        peers = others.map((other) => {
          const peer = this.ask(host, other);
          return { ...peer, records: peer.lineage && other.saved };
        });
        return planRecover({
          self: this.identify(host),
          isFromBackup,
          savedAt: isFromBackup ? this.backup?.time : undefined,
          store: this.readStore(host),
          peers,
          records: host.saved,
        });
      })) ?? {};
    if (plan === undefined) return;
    if (plan.kind === 'already-recovered') return host.powerOn();
    const old = host.cluster!;
    const committed = ({ replica }: Host): number => (replica ? (replica.behind?.committed ?? old.index) : -1);
    const isAhead = (other: Host) => other.cluster === old && other.isWorking && committed(other) > committed(host);
    // A removed server cannot run `recover`, so its newer log may be lost. The command warns of that before the user confirms.
    const isRemoved = ({ name }: Host) => peers.some((peer) => peer.name === name && peer.store?.isVoter === false);
    if (others.some((other) => host.reaches(other) && isAhead(other) && !isRemoved(other)))
      throw new BrokenPromise(1, `${host.name} was recovered, although another survivor has more committed entries`);
    const state = copyState(isFromBackup ? this.backup!.state : (host.replica!.behind?.state ?? old.state));
    host.isServerRunning = false;
    yield;
    const recovery = {
      id: `r${world.now()}`,
      time: formatTime(world.now()),
      survivor: self,
      dropped: plan.dropped,
      version,
    };
    host.recoveries = [...host.recoveries, recovery];
    const cluster = world.found({ ...state, members: [host.name] }, [host]);
    // The person accepts the loss of what the other servers did without this one.
    const own = host.holdings();
    const knownGeneration = state.volumes.get(state.claim?.volume ?? '')?.spec.generation ?? 0;
    // A rollback can bring back writes of early generations.
    const { generation: latest = 0, lastSwitch } = old.volume?.spec ?? {};
    const hasMissedRollback = latest > knownGeneration && lastSwitch?.snapshots !== undefined;
    // The plan warns that the backup does not know which history an earlier recovery has chosen.
    const hasMissedChoice = old.volume !== undefined && plan.unknown.some((doubt) => doubt.includes('backup is older'));
    const isKnown = ({ volume, generation }: Write): boolean =>
      volume === state.claim?.volume && generation <= knownGeneration && !hasMissedRollback && !hasMissedChoice;
    cluster.visible = old.visible.copy();
    cluster.visible.excuse((write) => !isKnown(write) && !own.some((data) => contains(data, write)));
    // A documented limit: if the backup predates the restore of a local-path claim, the pod returns to the claim's old volume.
    // Replicated volumes detect this and wait for the user, so their writes must still be visible.
    if (isFromBackup && !state.volumes.has(state.claim?.volume ?? ''))
      cluster.visible.excuse(({ volume }) => this.restoredVolumes.has(volume));
    world.count(isFromBackup ? 'recoveries from a backup' : 'recoveries');
    yield;
    host.startServer();
  }

  *repair(host: Host, from?: Host): Generator<void> {
    const { world } = this;
    const { plan } =
      (yield* world.questions.wait(() => {
        const known = this.knownServers(host);
        const peers = (from ? [from] : known).map((other) => this.ask(host, other));
        const facts = { self: this.identify(host), hasFrom: from !== undefined, peers };
        const source = chooseSource(facts);
        const members = source && this.listMembers(world.host(source.name).cluster!);
        return planRepair({ ...facts, known, store: this.readStore(host), members, records: host.saved });
      })) ?? {};
    if (plan === undefined) return;
    if (plan.kind === 'keep-store') return host.powerOn();
    const { cluster } = world.host(plan.source.name);
    const { state } = cluster!;
    state.members = state.members.filter((name) => name !== host.name);
    yield;
    Object.assign(host, { isServerRunning: false, replica: undefined });
    yield;
    if (!host.reaches(cluster!.majority[0] ?? host) || cluster!.majority.length === 0) return;
    state.members = [...new Set([...state.members, host.name])];
    Object.assign(host, { cluster, replica: {}, recoveries: plan.recoveries, isSuperseded: false });
    host.startServer();
    world.count('repairs');
  }

  /** @param followsAdvice after a refusal that names data, the person repeats the command with `--delete-volumes` */
  *leave(host: Host, force: boolean, followsAdvice: boolean): Generator<void> {
    const { world } = this;
    let deleteVolumes = false;
    const collect = (): LeaveFacts => {
      const cluster = host.cluster!;
      const hasMajority = cluster.majority[0]?.side === host.side;
      return {
        self: this.identify(host),
        force,
        deleteVolumes,
        isLast: this.knownServers(host).length === 0,
        isRunning: host.isServerRunning,
        localVolumes: [...host.localVolumes.keys()],
        records: host.saved,
        members: hasMajority ? this.listMembers(cluster) : 'no majority',
        cluster: hasMajority ? this.readVolumes(cluster) : 'no API',
      };
    };
    const first = planLeave(collect());
    deleteVolumes = followsAdvice && first.kind === 'refusal' && first.atStake !== undefined;
    const confirmed = yield* world.questions.wait(() => planLeave(collect()));
    if (confirmed === undefined) return;
    const { plan, shown } = confirmed;
    requireNamed('the data of a leaving server', plan.data, shown.data);
    const cluster = host.cluster!;
    if (plan.departure === 'drain') {
      this.drain(cluster, host);
      for (let round = 0; cluster.state.pod?.node === host.name || findDrainObstacle(plan, collect()); round++) {
        if (round === 8 && cluster.serves(host)) cluster.updateNode(host.name, { isCordoned: false });
        if (round === 8) return world.log(findDrainObstacle(plan, collect()) ?? 'the pod stays');
        yield;
      }
    }
    if (plan.departure !== 'none' && cluster.serves(host)) this.dropMember(cluster, host);
    else if (plan.departure !== 'none') return;
    host.container = undefined;
    for (let round = 0; findMissingStandby(plan, collect()); round++) {
      if (round === 8) return world.log(findMissingStandby(plan, collect())!);
      yield;
    }
    host.isServerRunning = false;
    yield;
    this.clean(host, shown.data, plan.data, mayDeletePool(plan, collect()));
    world.count('departures');
  }

  remove(host: Host, target: Host): void {
    const cluster = host.cluster!;
    const planner = () => {
      if (!cluster.serves(host)) return undefined;
      const { claim } = cluster.state;
      return planRemove({
        self: this.identify(host),
        target: target.name,
        members: this.listMembers(cluster),
        localVolumes: claim?.node ? [{ name: claim.volume, node: claim.node, claim: CLAIM }] : [],
        cluster: this.readVolumes(cluster),
      });
    };
    this.world.questions.ask(planner, ({ plan, shown }) => {
      requireNamed('the data that only a removed server has', plan.strands, shown.strands);
      this.dropMember(cluster, target);
      this.world.count('removals');
    });
  }

  join(host: Host, cluster: Cluster): void {
    const { state, majority } = cluster;
    if (host.cluster !== undefined || state.members.includes(host.name) || majority[0]?.side !== host.side) return;
    state.members = [...state.members, host.name];
    Object.assign(host, { cluster, replica: {}, recoveries: majority[0].recoveries, isSuperseded: false });
    host.startServer();
  }

  /** After the loss of all machines. The others join under their old names, unless the first takes over. */
  restore(target: Host, isAlone: boolean): void {
    const { world } = this;
    const { state, data } = this.backup!;
    const backup = { version, servers: state.members, volumes: [] };
    const machine = { name: target.name, isNameGiven: false, localVolumes: [], version };
    const plan = planRestore({
      ...machine,
      backup,
      savedAt: '',
      address: target.address,
      author: state.members[0]!,
      gaps: [],
      isAlone,
      objects: noObjects,
      users: [],
      sizes: new Map(),
      missingBytes: 0,
      addresses: {},
    });
    if (plan.kind === 'refusal') return world.log(plan.message);
    const first = world.host(plan.name);
    for (const host of world.hosts) {
      host.powerOff();
      this.erase(host);
      host.erasePool();
      host.deleteLocalVolumes();
      Object.assign(host, { side: 0, isFull: false }).powerOn();
    }
    const survivor = this.identify(first);
    first.recoveries = [{ id: `r${world.now()}`, time: formatTime(world.now()), survivor, dropped: [], version }];
    first.startServer();
    Object.assign(world, { clusters: [], running: [] });
    const cluster = world.found({ ...copyState(state), members: [first.name] }, [first]);
    cluster.visible.last = data;
    for (const host of world.hosts) if (host.isWorker) host.cluster = cluster;
    const { volume, node = state.volumes.get(volume)!.spec.primary } = state.claim!;
    world.host(node).localVolumes.set(volume, { data });
    world.count('restores');
    if (isAlone) this.takeOver(first, world.host(node));
  }

  /** @param home the machine for which the backup has the data of the claim */
  private takeOver(self: Host, home: Host): void {
    const cluster = self.cluster!;
    const { state } = cluster;
    const claim = state.claim!;
    const lost = this.world.hosts.filter((host) => host !== self).map(({ name }) => name);
    const persistentVolumes = [{ metadata: { name: claim.volume } }];
    const objects = { ...noObjects, persistentVolumes, replicatedVolumes: cluster.liveVolumes() };
    const plan = describeTakeOver({ self: self.name, lost, objects, sizes: new Map([[claim.volume, 1]]) });
    const files = home.localVolumes.get(claim.volume)!;
    home.deleteLocalVolumes();
    self.localVolumes.set(claim.volume, files);
    if (claim.node !== undefined) state.claim = { ...claim, node: self.name };
    for (const volume of cluster.liveVolumes()) cluster.writeVolume(volume, changeOfVolume(volume, self.name, plan));
    for (const name of lost) {
      for (const volume of state.volumes.keys()) cluster.writeStatus(volume, name, undefined);
      state.pools.delete(name);
      cluster.deleteNode(name);
    }
    this.world.count('take-overs');
  }

  /** `backup restore --claim … --overwrite`. The previous volume is retained. */
  restoreClaim(host: Host): void {
    // The real command refuses a full pool.
    if (host.isFull) return;
    const cluster = host.cluster!;
    const { state } = cluster;
    const { data, state: saved } = this.backup!;
    const volume = `pvc-${this.world.now()}`;
    // As in the real command, a local volume is restored as a local one: on its previous node if that is up, and otherwise on `host`.
    const isLocal = saved.claim?.node !== undefined;
    const former = this.world.hosts.find((one) => one.name === state.claim?.node && cluster.serves(one));
    const home = isLocal ? (former ?? host) : host;
    cluster.releaseClaim();
    cluster.bindClaim(volume, isLocal ? home.name : undefined);
    this.restoredVolumes.add(volume);
    Object.assign(state, { migration: undefined, isScaledDown: false });
    home.localVolumes.set(volume, { data });
    if (!isLocal) {
      const persistent = newPersistentVolume(volume, {}, this.world.parameters);
      cluster.writeVolume(newReplicatedVolume(persistent, { claim: CLAIM, primary: host.name }));
    }
    cluster.visible.excuse(() => true);
    cluster.visible.acceptLosses();
  }

  drain(cluster: Cluster, { name }: Host): void {
    const { state } = cluster;
    cluster.updateNode(name, { isCordoned: true });
    if (state.pod?.node === name) state.pod = { ...state.pod, isTerminating: true };
  }

  /** The servers in this machine's own list. */
  knownServers(host: Host): Host[] {
    const { members } = host.replica?.behind?.state ?? host.cluster!.state;
    const survivor = host.isSuperseded ? [host.recoveries.at(-1)!.survivor.name] : [];
    return [...new Set([...survivor, ...members])]
      .filter((name) => name !== host.name)
      .map((name) => this.world.host(name));
  }

  private clean(host: Host, named: readonly DataItem[], deletes: readonly DataItem[], deletesPool: boolean): void {
    const isNamed = (volume: string, name?: string): boolean =>
      named.some((item) => item.volume === volume && (item.snapshot ?? name) === name);
    const all = [
      ...[...host.localVolumes].map(([volume, { data }]) => ({ data, isNamed: isNamed(volume) })),
      ...[...host.subvolumes].flatMap(([volume, subvolumes]) =>
        [...subvolumes].flatMap(([name, { data, isRecorded }]) =>
          isRecorded ? { data, isNamed: isNamed(volume, name) } : [],
        ),
      ),
    ];
    host.deleteLocalVolumes(deletes.flatMap(({ kind, volume }) => (kind === 'local-volume' ? volume : [])));
    if (deletesPool) host.erasePool();
    this.erase(host);
    const [spoken, unnamed] = [all.filter((one) => one.isNamed), all.filter((one) => !one.isNamed)];
    const isCovered = ({ data }: { data: Write }) => spoken.some((one) => contains(one.data, data));
    const deleted = unnamed.filter((one) => !isCovered(one)).map(({ data }) => data);
    for (const { data } of spoken) this.world.release(data);
    this.world.checkDeletion(deleted, `${host.name} has left`);
  }

  private erase(host: Host): void {
    Object.assign(host, { cluster: undefined, replica: undefined, recoveries: [], isSuperseded: false });
  }

  private dropMember(cluster: Cluster, { name }: Host): void {
    cluster.state.members = cluster.state.members.filter((member) => member !== name);
    cluster.deleteNode(name);
  }

  private identify({ name, address, recoveries, isSuperseded }: Host) {
    return { name, address, recoveries, isSuperseded };
  }

  private readStore({ name, cluster, replica }: Host): OwnStore | string {
    if (replica === undefined) return 'its log has a wrong checksum';
    const { state, lastIndex, term } = replica.behind ?? {
      state: cluster!.state,
      lastIndex: cluster!.index,
      term: cluster!.term,
    };
    const members = state.members.map((member) => ({ id: idOf(member), name: member, isLearner: false }));
    return {
      clusterId: cluster!.id,
      memberId: idOf(name),
      members,
      lastIndex,
      lastTerm: term,
      isVoter: state.members.includes(name),
      revision: 0,
      undecidedEntries: 0,
    };
  }

  private ask(host: Host, other: Host): Peer {
    const { name, address, recoveries, cluster } = other;
    if (!host.reaches(other) || cluster === undefined) return { name, address, isServing: false, state: 'no response' };
    const store = other.isSuperseded ? 'stood down' : this.readStore(other);
    if (typeof store === 'string')
      return { name, address, lineage: { recoveries, needsRepair: true }, isServing: false, state: store };
    return {
      name,
      address,
      lineage: { recoveries },
      store,
      isServing: cluster.majority.includes(other),
      state: 'it runs',
    };
  }

  private listMembers({ state, majority }: Cluster): MemberFacts[] {
    return state.members.map((name) => {
      const host = this.world.host(name);
      return { name, address: host.address, id: idOf(name), isLearner: false, isUp: majority.includes(host) };
    });
  }

  private readVolumes({ state, isReady }: Cluster): VolumeFacts {
    const nodes = [...state.nodes];
    return {
      volumes: [...state.volumes.values()],
      pools: [...state.pools.values()],
      readyNodes: nodes.map(([name]) => name).filter(isReady),
      now: this.world.now(),
    };
  }
}
