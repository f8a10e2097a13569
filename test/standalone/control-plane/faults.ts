import { type Pod, type Resource, resources } from '#api';
import { type KubernetesObject, systemClock, waitAtMost } from '#machinery';
import { type Random } from '#testing';
import { type Change, type Ledger } from './checks/ledger';
import { type Cluster, type Daemon, type Program } from './cluster';
import { type Host } from './stand-ins/host';
import { sleep } from './world/kernel';
import { type Loss, type Obstacle } from './world/network';

interface Fault {
  readonly target: string;
  readonly leastMs?: number;
  readonly end?: () => void;
}

/**
 * These faults show little once others have stopped the control plane, so consecutive seeds begin with one of them alone. Every fourth seed
 * has no such opening, so that its faults meet a cluster that has just started.
 */
const OPENINGS = [undefined, 'missed history', 'isolated agent', 'late writes'];
const OPENING_MS = 15_000;

/** Starts faults, which may overlap, and ends them. */
export class Faults {
  private readonly active = new Set<() => void>();

  private readonly kinds: Readonly<Record<string, () => Fault>> = {
    kill: () => {
      const daemon = this.pickDaemon();
      daemon.process?.kill();
      return { target: daemon.name, end: () => daemon.start() };
    },
    restart: () => {
      const daemon = this.pickDaemon();
      daemon.terminate();
      return { target: daemon.name };
    },
    pause: () => {
      const { name, process } = this.pickDaemon();
      process?.pause();
      return { target: name, end: () => process?.resume() };
    },
    'power failure': () => this.cutPower(this.random.chance(0.2) ? this.cluster.hosts : [this.pickDaemon().host]),
    partition: () => {
      const side = new Set(
        [this.pickDaemon().host, ...this.random.subset(this.cluster.hosts, 0.2)].map((one) => one.name),
      );
      const isOneWay = this.random.chance(0.3);
      const { machine: users } = this.cluster.kernel.director;
      return this.obstruct(
        `${[...side].join()}${isOneWay ? ' (inbound)' : ''}`,
        ({ machine: from }, { machine: to }) => {
          // Users reach both sides, so that they would see stale data.
          const crosses = from !== users && to !== users && side.has(from.name) !== side.has(to.name);
          return crosses && (!isOneWay || side.has(to.name)) ? Infinity : 0;
        },
      );
    },
    'isolated member': () => this.isolate(this.pickDaemon('store'), '/store'),
    'isolated controllers': () => this.isolate(this.pickDaemon('controllers'), '/nats'),
    'late writes': () => this.delayWrites(this.findLeader('controllers') ?? this.pickDaemon('controllers')),
    // Long enough for the eviction of its pods.
    'isolated agent': () => ({ ...this.isolate(this.pickStatefulAgent(), '/nats'), leastMs: 20_000 }),
    // Its informers must list again: the store has compacted what they have missed, and restarted gateways have no history.
    'missed history': () => {
      const { target, end: reconnect } = this.isolate(this.pickDaemon('controllers'), '/nats');
      const end = (): void => {
        this.compact();
        for (const gateway of this.cluster.daemonsOf('gateway')) gateway.terminate();
        reconnect?.();
      };
      return { target, leastMs: 5_000, end };
    },
    'broken link': () => {
      const peers = this.cluster.daemonsOf(this.random.one(['store', 'nats'] as const));
      const ends = this.random.shuffled(peers.map(({ name }) => name)).slice(0, 2);
      return this.obstruct(ends.join(), (from, to) =>
        ends.includes(from.name) && ends.includes(to.name) ? Infinity : 0,
      );
    },
    'slow network': () => {
      const { name } = this.pickDaemon();
      const ms = this.random.one([30, 300, 1_500]);
      return this.obstruct(`${name} (${ms} ms)`, (_, to) => (to.name === name ? ms * this.random.next() : 0));
    },
    'slow disk': () => {
      const { host } = this.random.one(this.cluster.daemonsOf('store'));
      host.diskLatencyMs = this.random.one([30, 300, 2_000]);
      return { target: host.name, end: () => (host.diskLatencyMs = 2) };
    },
    'reset connections': () => {
      const { name, process } = this.pickDaemon();
      for (const connection of this.cluster.network.connections) if (connection.owner === process) connection.reset();
      return { target: name };
    },
    'clock skew': () => {
      const { host } = this.pickDaemon();
      host.wallOffsetMs = this.random.one([-1, 1]) * this.random.one([700, 20_000, 120_000]);
      return { target: `${host.name} (${host.wallOffsetMs} ms)`, end: () => (host.wallOffsetMs = 0) };
    },
    'drop API responses': () => this.lose('API response'),
    'refuse API writes': () => ({ ...this.lose('API write', [30, 70]), leastMs: 10_000 }),
    'drop store responses': () => this.lose('store response'),
    'drop events': () => this.lose('bus event'),
    'drop Raft messages': () => this.lose('raft message'),
    compaction: () => {
      this.compact();
      return { target: `revision ${this.ledger.revision}` };
    },
  };

  /** @param compact discards the store's whole history */
  constructor(
    private readonly cluster: Cluster,
    private readonly ledger: Ledger,
    private readonly random: Random,
    private readonly compact: () => void,
  ) {}

  /** Resolves when all faults have ended. Each run leaves out some kinds, so that the others meet more often (swarm testing). */
  async injectUntil(endMs: number): Promise<void> {
    const { random } = this;
    const { pods, jobs, services, nodes } = resources;
    const kinds = random.shuffled(Object.keys(this.kinds)).slice(random.below(10));
    const longestGapMs = random.one([2_000, 4_000, 8_000]);
    const isLongRun = endMs - this.cluster.kernel.now > 3 * OPENING_MS;
    if (isLongRun) await this.injectOpening();
    while (this.cluster.kernel.now < endMs) {
      const kind = random.one(kinds);
      if (kind === 'late writes') await this.waitForNewJob();
      else if (random.chance(0.5)) await this.waitForWrite(random.one([pods, pods, jobs, services, nodes]), 2_000);
      this.inject(kind);
      await sleep(random.below(longestGapMs));
    }
    for (const end of this.active) end();
    if (isLongRun && this.cluster.kernel.seed % 2 === 1) await this.refuseWritesOfRecovery();
  }

  /** No later change or election hides a write that fails now and is not retried. */
  private async refuseWritesOfRecovery(): Promise<void> {
    this.inject('refuse API writes');
    while (this.active.size > 0) await sleep(1_000);
  }

  private async injectOpening(): Promise<void> {
    const kind = OPENINGS[this.cluster.kernel.seed % OPENINGS.length];
    if (kind === undefined) return;
    await this.waitForWrite(
      resources.pods,
      10_000,
      ({ object }) => (object as Pod | undefined)?.status?.phase === 'Running',
    );
    if (kind === 'late writes') await this.waitForNewJob();
    this.inject(kind);
    await sleep(OPENING_MS);
  }

  /** The controllers are then about to create its pods. */
  private waitForNewJob(): Promise<void> {
    return this.waitForWrite(resources.jobs, 10_000, ({ previous }) => previous === undefined);
  }

  private inject(kind: string): void {
    const { kernel } = this.cluster;
    const fault = this.kinds[kind]!();
    kernel.count(`fault: ${kind}`);
    kernel.trace(() => `fault ${kind}: ${fault.target}`);
    if (fault.end === undefined) return;
    const end = (): void => {
      if (!this.active.delete(end)) return;
      kernel.trace(() => `fault ended: ${kind}: ${fault.target}`);
      fault.end?.();
    };
    this.active.add(end);
    kernel.director.after((fault.leastMs ?? 0) + this.random.below(this.random.one([2_000, 15_000, 35_000])), end);
  }

  /** The worst moment for a fault is between a write and its response. */
  private async waitForWrite(
    resource: Resource<KubernetesObject>,
    limitMs: number,
    matches = (_: Change): boolean => true,
  ): Promise<void> {
    let stop!: () => void;
    const written = new Promise<void>((resolve) => {
      stop = this.ledger.onChange(
        resource,
        (change) => matches(change) && this.cluster.kernel.director.after(0, resolve),
      );
    });
    await waitAtMost(systemClock, limitMs, written);
    stop();
  }

  private pickDaemon(program = this.random.one<Program>(['store', 'nats', 'gateway', 'controllers', 'agent'])): Daemon {
    // The loss of a standby shows little.
    const leader = this.findLeader(program);
    return leader !== undefined && this.random.chance(0.5) ? leader : this.random.one(this.cluster.daemonsOf(program));
  }

  /** Prefers an agent that runs a pod of a StatefulSet, whose replacement must wait for it. */
  private pickStatefulAgent(): Daemon {
    const nodes = this.ledger
      .list(resources.pods)
      .filter(
        ({ metadata, status }) => metadata.ownerReferences?.[0]?.kind === 'StatefulSet' && status?.phase === 'Running',
      )
      .map(({ spec }) => spec?.nodeName);
    const agents = this.cluster.daemonsOf('agent').filter(({ host }) => nodes.includes(host.name));
    return this.random.pick(agents) ?? this.pickDaemon('agent');
  }

  private findLeader(program: Program): Daemon | undefined {
    const lease = this.ledger.list(resources.leases).find(({ metadata }) => metadata.name === 'job-controller');
    const holder = program === 'store' ? this.ledger.firstWriter : lease?.spec?.holderIdentity;
    return this.cluster.daemonsOf(program).find(({ host }) => holder?.startsWith(host.name));
  }

  /** Lets the requests of controllers wait in their gateway until their Lease has expired. */
  private delayWrites(controllers: Daemon): Fault {
    const { name, process } = this.cluster.daemonsOf('gateway').find(({ host }) => host === controllers.host)!;
    const delayMs = 1_500;
    let obstacle = this.obstruct(name, (from, to) => (to === process && from.name.endsWith('/nats') ? delayMs : 0));
    let hasEnded = false;
    this.cluster.kernel.director.after(delayMs, () => {
      if (hasEnded) return;
      obstacle.end?.();
      obstacle = this.isolate(controllers, '/nats');
      process?.pause();
    });
    const end = (): void => {
      hasEnded = true;
      obstacle.end?.();
      process?.resume();
    };
    return { target: controllers.name, leastMs: 20_000, end };
  }

  private cutPower(hosts: readonly Host[]): Fault {
    const daemons = this.cluster.daemons.filter(({ host }) => hosts.includes(host));
    for (const host of hosts) host.losePower();
    for (const { process } of daemons) process?.kill();
    const end = (): void => {
      for (const host of hosts) host.isOn = true;
      for (const daemon of daemons) daemon.start();
    };
    return { target: hosts.map(({ name }) => name).join(), end };
  }

  /** Cuts a process off from all whose names end with `peers`. */
  private isolate({ name }: Daemon, peers: string): Fault {
    const isCut = (one: string, other: string): boolean => one === name && other.endsWith(peers);
    return this.obstruct(name, (from, to) => (isCut(from.name, to.name) || isCut(to.name, from.name) ? Infinity : 0));
  }

  private obstruct(target: string, obstacle: Obstacle): Fault {
    const { obstacles } = this.cluster.network;
    obstacles.add(obstacle);
    return { target, end: () => obstacles.delete(obstacle) };
  }

  private lose(what: Loss, percentages = [2, 10, 40]): Fault {
    const { losses } = this.cluster.network;
    const percent = this.random.one(percentages);
    losses.set(what, percent / 100);
    return { target: `${percent} %`, end: () => losses.delete(what) };
  }
}
