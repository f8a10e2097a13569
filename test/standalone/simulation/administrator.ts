import { findVolumeProblems, formatProblemLine, type Problem, type Step } from '#diagnosis';
import { findClaimProblems } from '../../../apps/server/src/reports/health/claim-problems';
import { compareRecoveries } from '../../../apps/server/src/cluster/membership/lineage';
import { type Cluster, type Host } from './cluster';
import { CLAIM } from './state';
import { ServerCommands } from './server-commands';
import { type Command } from './steps';
import { VolumeCommands } from './volume-commands';
import { type World } from './world';

type Remedy = () => Generator<void> | void;

/** A line of `nestor status`, with the alternatives that it offers. The first one loses least. */
export interface Advice {
  readonly text: string;
  /** Set for the problems of volumes, which come from the product's own code. */
  readonly problem?: Problem;
  readonly remedies: readonly Remedy[];
  /** Where a remedy runs, if not on the machine that has printed it. */
  readonly host?: Host;
}

/** Runs commands, and does what `nestor status` says. Confirms whatever a command asks. */
export class Administrator {
  readonly servers: ServerCommands;
  private readonly volumes: VolumeCommands;

  constructor(private readonly world: World) {
    this.servers = new ServerCommands(world);
    this.volumes = new VolumeCommands(world);
  }

  run(command: Command, target: Host | undefined, choice: number): void {
    const { world, servers, volumes } = this;
    const usable = world.hosts.filter((host) => host.power === 'on' && host.cluster !== undefined && !host.isWorker);
    const online = usable.filter((host) => host.cluster!.serves(host));
    const host = usable.find((one) => one === target) ?? usable[choice % usable.length];
    // Commands that need the API run where it responds.
    const client = online.find((one) => one === target) ?? online[choice % online.length];
    const cluster = client?.cluster;
    const empty = world.hosts.find((one) => one.cluster === undefined && one.power === 'on');
    if (command === 'restore' && servers.backup) servers.restore(target ?? world.host('host1'), choice % 2 === 1);
    if (host === undefined) return;
    if (command === 'advice') this.follow(client ?? host, choice);
    if (command === 'recover') this.start(host, () => servers.recover(host, false));
    if (command === 'recoverFromBackup') this.start(host, () => servers.recover(host, true));
    if (command === 'repair') this.start(host, () => servers.repair(host));
    if (command === 'leave') this.start(host, () => servers.leave(host, choice % 4 === 3, choice % 3 !== 2));
    if (client === undefined || cluster === undefined) return;
    if (command === 'backup') servers.takeBackup(cluster);
    if (command === 'restoreClaim') servers.restoreClaim(client);
    if (command === 'join' && empty) servers.join(empty, cluster);
    if (command === 'promote') volumes.promote(cluster, CLAIM);
    if (command === 'snapshot') volumes.takeSnapshot(cluster);
    if (command === 'rollback') volumes.rollBack(cluster, CLAIM, choice);
    if (command === 'migrate') this.start(client, () => volumes.migrate(client));
    if (command === 'uncordon') this.uncordon(cluster);
    if (target === undefined) return;
    if (command === 'remove') servers.remove(client, target);
    if (command === 'drain') servers.drain(cluster, target);
    if (command === 'taint') cluster.updateNode(target.name, { isOutOfService: true });
  }

  uncordon(cluster: Cluster): void {
    for (const name of cluster.state.nodes.keys())
      cluster.updateNode(name, { isCordoned: false, isOutOfService: false });
  }

  /** Follows one alternative of one problem. @param remedy the default is any */
  follow(host: Host, choice: number, remedy = choice >> 1): void {
    const all = this.status(host).filter(({ remedies }) => remedies.length > 0);
    const advice = all[choice % all.length];
    if (advice === undefined) return;
    this.world.log(`${host.name} advises: ${advice.text}; alternative ${remedy % advice.remedies.length}`);
    this.start(advice.host ?? host, advice.remedies[remedy % advice.remedies.length]!);
  }

  /** Empty if the status is green. The problems of volumes are the real ones, with their steps. */
  status(host: Host): Advice[] {
    const cluster = host.cluster!;
    if (!cluster.serves(host)) return [this.adviseOutage(host)];
    const ofServers = this.world.hosts.flatMap((other) => this.adviseMachine(host, other) ?? []);
    const pools = cluster.claimFacts().readyNodes.filter((name) => cluster.state.members.includes(name));
    const surroundings = { isReady: cluster.isReady, now: this.world.now(), pools, lineage: undefined };
    const ofVolumes = cluster.liveVolumes().flatMap((volume) => findVolumeProblems(volume, surroundings));
    const ofClaims = findClaimProblems(cluster.claimFacts()).map(({ problem }) => problem);
    const { node } = cluster.state.claim ?? {};
    const isStranded =
      node !== undefined &&
      !(cluster.state.nodes.has(node) && this.world.host(node).files(cluster.state.claim!.volume));
    if (isStranded)
      ofServers.push({
        text: `the local volume on ${node} is gone`,
        remedies: [() => this.servers.restoreClaim(host)],
      });
    return [
      ...ofServers,
      ...[...ofVolumes, ...ofClaims].map((problem) => ({
        text: formatProblemLine(problem),
        problem,
        remedies: [
          ...this.listManualRemedies(host, problem),
          ...problem.steps.flatMap((step) => this.remedyOf(host, step) ?? []),
        ],
      })),
    ];
  }

  /** What the text of a problem advises before its commands: to bring machines back. */
  private listManualRemedies(host: Host, { id, params, evidence }: Problem): Remedy[] {
    const absent = {
      'volume-primary-lost': params['primary'],
      'volume-only-snapshot-left': params['primary'],
      'volume-no-copy-available': params['machines'],
      'volume-writes-lost': params['machine'],
      'claim-superseded': evidence[1]?.text,
    }[id as string];
    const names = String(absent).match(/host\d/g) ?? [];
    return names.map((name) => () => this.addServer(host, this.world.host(name)));
  }

  /** Carries out the command of a step, from its arguments. Undefined for a step that changes nothing. */
  remedyOf(host: Host, { id, command }: Step): Remedy | undefined {
    const { volumes } = this;
    const cluster = host.cluster!;
    const [, , , target = '', second = '', third] = command;
    const remedies: Partial<Record<Step['id'], Remedy>> = {
      'promote-standby': () => volumes.promote(cluster, target),
      'roll-back-volume': () => volumes.rollBack(cluster, target, second),
      'delete-snapshot': () => volumes.deleteSnapshot(cluster, target, second),
      'accept-loss': () => volumes.acceptLoss(cluster, target),
      'adopt-volume': () => volumes.adopt(cluster, target),
      'adopt-volume-as': () => volumes.adopt(cluster, target, third),
      'discard-volume': () => volumes.discard(cluster, target),
      'restore-claim': () => this.servers.restoreClaim(host),
      'print-join-command': () => this.addServer(host),
    };
    return remedies[id];
  }

  private adviseOutage(host: Host): Advice {
    const { servers, world } = this;
    if (!host.isServerRunning) return { text: 'the server is stopped', remedies: [() => host.powerOn()] };
    const repair = () => servers.repair(host);
    const recover = () => servers.recover(host, host.replica === undefined);
    if (host.isSuperseded) return { text: 'it has stood down', remedies: [repair, recover] };
    if (host.cluster!.majority[0]?.side === host.side) return { text: 'it was removed', remedies: [repair] };
    const start = () => servers.knownServers(host).forEach((other) => this.bringBack(other));
    const isAnyDown = world.hosts.some((other) => other.cluster === host.cluster && !host.reaches(other));
    return { text: 'the store has lost its majority', remedies: isAnyDown ? [start, recover, recover] : [recover] };
  }

  private adviseMachine(host: Host, other: Host): Advice | undefined {
    const { servers } = this;
    const cluster = host.cluster!;
    const { name } = other;
    const isMember = cluster.state.members.includes(name);
    const isThere = other.cluster !== undefined && other.power === 'on' && other.side === host.side;
    const forget = () => (isMember ? servers.remove(host, other) : cluster.deleteNode(name));
    if (isThere && !other.isWorker && compareRecoveries(other.recoveries, host.recoveries) === 'diverged')
      return { text: `${name} was recovered separately`, remedies: [() => servers.repair(other, host)], host: other };
    if (!isMember && !cluster.state.nodes.has(name)) return undefined;
    if (other.cluster === undefined)
      return { text: `${name} is empty`, remedies: [isMember ? forget : () => this.rejoin(other, cluster), forget] };
    if (!host.reaches(other)) return { text: `${name} is down`, remedies: [() => this.bringBack(other), forget] };
    if (!other.isWorker && !cluster.majority.includes(other))
      return { text: `${name} needs a repair`, remedies: [() => servers.repair(other)], host: other };
    if (other.isFull) return { text: `the pool of ${name} is full`, remedies: [() => void (other.isFull = false)] };
    return cluster.isReady(name) ? undefined : { text: `${name} is not ready`, remedies: [] };
  }

  private rejoin(host: Host, cluster: Cluster): void {
    this.bringBack(host);
    this.servers.join(host, cluster);
  }

  /** Starts a machine, and joins it unless it is a server. One that still has the files of a former server is repaired instead. */
  private addServer(client: Host, wanted?: Host): void {
    const cluster = client.cluster!;
    const host =
      wanted ?? this.world.hosts.find(({ name, isWorker }) => !isWorker && !cluster.state.members.includes(name));
    if (host === undefined) return;
    this.rejoin(host, cluster);
    if (!cluster.state.members.includes(host.name)) this.start(host, () => this.servers.repair(host, client));
  }

  private bringBack(host: Host): void {
    host.powerOn();
    for (const one of this.world.hosts) one.side = 0;
  }

  /** One command at a time runs on a machine. */
  start(host: Host, remedy: Remedy): void {
    const { world } = this;
    if (world.running.some((running) => running.host === host)) return;
    const progress = remedy();
    if (progress && !progress.next().done) world.running.push({ host, progress });
    world.quietRounds = 0;
    world.elect();
  }
}
