import { type Node, type PersistentVolume } from '#api';
import { type ReplicatedVolume } from '#volumes/replicated';
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';
import { type Role, type Setup } from '../../standalone/simulation/steps';
import { CLAIM, DatabaseWithWriter } from './database';
import { Ledger } from './ledger';
import { Machines } from './machines';

const FAILOVER_MAX_AGE_MS = 60_000;

type Listed = { kind: string } & (Node | PersistentVolume | ReplicatedVolume);

/** Real servers with PostgreSQL, and what the last `survey` has found out about them. */
export class RealCluster {
  readonly database: DatabaseWithWriter;
  readonly ledger = new Ledger();
  /** The real machines in the order of the model's, so that the first primary and its standby have the same numbers. */
  hosts: readonly string[];
  /** The machines that reach an API. */
  online: readonly string[] = [];
  /** The machines that reach the API of the latest recovery. */
  serving: readonly string[] = [];
  /** These three keep their values while that API does not respond. */
  nodes: readonly Node[] = [];
  volumes: readonly ReplicatedVolume[] = [];
  primary?: string;
  /** When each machine last reached that API. */
  readonly servedAt = new Map<string, number>();
  private latestRecovery = '';
  private surveyedAt = 0;
  private readonly knownSwitches = new Set<string>();

  private constructor(
    readonly machines: Machines,
    readonly setup: Setup,
  ) {
    this.database = new DatabaseWithWriter(machines);
    this.hosts = machines.lab.hosts;
  }

  /** Resolves with empty machines, as many as the model has. */
  static async create(setup: Setup): Promise<RealCluster> {
    return new RealCluster(await Machines.create(Math.max(3, setup.servers + 1)), setup);
  }

  get lab(): ServersLab {
    return this.machines.lab;
  }

  get volume(): ReplicatedVolume | undefined {
    return this.volumes.find(({ spec }) => spec.claim === CLAIM && !spec.isReleased && spec.deletedAt === undefined);
  }

  /** The machines that are on, and have the files of a server. */
  get usable(): string[] {
    return this.hosts.filter((host) => this.machines.isOn(host) && this.machines.identity(host) !== undefined);
  }

  /** Resolves when the writer writes. */
  async start(): Promise<void> {
    const { lab, database } = this;
    const [first = '', ...others] = lab.hosts.slice(0, this.setup.servers);
    const init = `nestor server init --address ${ServersLab.ipOf(first)} --runtime native --replicated-volumes 2Gi`;
    const [token] = /nestor1:\S+/.exec(await lab.sh(first, init))!;
    await Promise.all(others.map((host) => lab.sh(host, `nestor server join ${token}`)));
    await database.install(first, this.setup);
    await eventually(() => expect(database.acknowledged()).not.toEqual([]), START_MS);
  }

  /** @param ranked the model's primary, its standby, and its other machines */
  matchModel(ranked: readonly string[]): void {
    const members = this.nodes.map(({ metadata }) => metadata!.name!);
    const real = [...new Set([this.primary!, ...(this.volume?.spec.standbys ?? []), ...members, ...this.lab.hosts])];
    this.hosts = ranked.toSorted().map((name) => real[ranked.indexOf(name)]!);
    this.serving = this.hosts.filter((host) => this.serving.includes(host));
    this.online = this.serving;
  }

  /** As `World.select`. A machine that is off counts as used, because its files cannot be read. */
  select(role: Role): string[] {
    const { hosts, machines, primary } = this;
    if (typeof role === 'number') return [hosts[role % hosts.length]!];
    const used = hosts.filter((host) =>
      machines.isOn(host) ? machines.identity(host) !== undefined : this.servedAt.has(host),
    );
    if (role === 'primary') return used.filter((host) => host === primary);
    // The simulation picks its first standby. `spec.standbys` is sorted by the real host names, so search `hosts`, which is in the simulation's order.
    const firstStandby = hosts.find((host) => this.volume?.spec.standbys.includes(host));
    if (role === 'standby') return used.filter((host) => host === firstStandby);
    if (role === 'others') return used.filter((host) => host !== primary);
    return role === 'serving' ? [...this.serving] : used;
  }

  /** Asks the API on each server. */
  async survey(): Promise<void> {
    const { machines, usable } = this;
    const startedAt = Date.now();
    const recoveryOf = (host: string): string => machines.identity(host)?.recoveries?.at(-1)?.time ?? '';
    const list = 'timeout 5 kubectl get nodes,persistentvolumes,replicatedvolumes -o json';
    const results = await Promise.all(usable.map((host) => machines.attempt(host, list)));
    this.latestRecovery = [this.latestRecovery, ...usable.map(recoveryOf)].sort().at(-1)!;
    this.online = usable.filter((_, index) => results[index]!.isSuccess);
    this.serving = this.online.filter((host) => recoveryOf(host) === this.latestRecovery);
    for (const host of this.serving) this.servedAt.set(host, startedAt);
    if (this.serving.length === 0) return;
    const { items } = JSON.parse(results[usable.indexOf(this.serving[0]!)]!.output) as { items: Listed[] };
    const ofKind = <T>(wanted: string) => items.filter(({ kind }) => kind === wanted) as T[];
    this.nodes = ofKind<Node>('Node');
    this.volumes = ofKind<ReplicatedVolume>('ReplicatedVolume');
    const local = ofKind<PersistentVolume>('PersistentVolume').find(({ status }) => status?.phase === 'Bound');
    this.primary = this.volume?.spec.primary ?? /host\d/.exec(JSON.stringify(local?.spec?.nodeAffinity ?? ''))?.[0];
    this.noteFailover();
    this.surveyedAt = startedAt;
  }

  /** A failover has happened after the previous survey, so the rows that it may lose are counted back from then. */
  private noteFailover(): void {
    const { id = '', cause, to } = this.volume?.spec.lastSwitch ?? {};
    if (cause === undefined || this.knownSwitches.has(id)) return;
    this.knownSwitches.add(id);
    const last = this.database.acknowledged().findLast(({ host, time }) => host !== to && time < this.surveyedAt);
    if (cause === 'taint') this.ledger.acceptLoss(0, Date.now());
    else if (this.setup.storageClass === 'replicated-failover')
      this.ledger.allowLoss((last?.time ?? 0) - FAILOVER_MAX_AGE_MS, Date.now());
  }
}
