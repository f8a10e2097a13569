import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { type Client } from '@grpc/grpc-js';
import { systemClock } from '#machinery';
import { connectOperator, connectStore, type KeyValueStore, type StoreMember, type StoreOperator } from '#store';
import { silentLogger } from '#telemetry';
import { eventually } from '../../tools/eventually';
import { type ManagedProcess } from '../../tools/managed-process';
import { ProcessGroup } from '../../tools/process-group';
import { Disk } from './disk';
import { type MemberKind, type MemberPlace } from './member-kind';
import { ChaosNetwork } from './network';
import { rawClient } from './raw';
import { WallClock } from './wall-clock';

/** Size of a member's disk: enough for a run, and small enough to fill quickly. */
const DISK_SIZE = '512m';
/** Processes start slowly on a busy machine. */
const START_MS = 240_000;
/** How long a removed member may take to exit. */
const EXIT_MS = 60_000;
/** How long a learner may take to catch up. */
const CATCH_UP_MS = 120_000;

export interface ChaosMember extends MemberPlace {
  readonly process: ManagedProcess;
  /** Connected to this member only. */
  readonly store: KeyValueStore;
  readonly operator: StoreOperator;
  readonly raw: Client;
  /** Simulated, for members of this project only. */
  readonly disk: Disk;
}

/** The members of a store, each with its own network namespace and tmpfs. */
export class ChaosCluster extends ProcessGroup {
  readonly members: ChaosMember[] = [];
  /** Violations found while members were added, removed or inspected. */
  readonly violations: string[] = [];
  onJoin: (member: ChaosMember) => void = () => undefined;
  onLeave: (member: ChaosMember) => void = () => undefined;
  private memberCount = 0;
  private installedSnapshots = 0;

  private constructor(
    private readonly kind: MemberKind,
    readonly network: ChaosNetwork,
  ) {
    super();
  }

  /** Resolves when all members agree on a leader. */
  static async start(kind: MemberKind, size: number): Promise<ChaosCluster> {
    const cluster = new ChaosCluster(kind, await ChaosNetwork.create());
    return cluster.setUp(async () => {
      const places = [];
      for (let count = 0; count < size; count++) places.push(await cluster.createPlace());
      for (const place of places) await cluster.launch(place, places, 'new');
      await cluster.waitUntilSettled(START_MS);
    });
  }

  get running(): readonly ChaosMember[] {
    return this.members.filter(({ process }) => process.isRunning);
  }

  /** @returns undefined if no running member reports that it is the leader */
  async leader(): Promise<ChaosMember | undefined> {
    const statuses = await Promise.all(
      this.running.map(async (member) => ({ member, status: await member.operator.status().catch(() => undefined) })),
    );
    return statuses.find(({ status }) => status !== undefined && status.leader === status.memberId)?.member;
  }

  /** Resolves when there is a leader. */
  async waitForLeader(): Promise<void> {
    await eventually(async () => {
      if ((await this.leader()) === undefined) throw new Error('there is no leader');
    }, 60_000);
  }

  /** Resolves when all members run, agree on a leader, and have the same revision. Rejects with the state of each member. */
  async waitUntilSettled(timeoutMs = 120_000): Promise<void> {
    const isSettled = await eventually(() => this.agree(), timeoutMs);
    if (!isSettled) throw new Error('a member has exited');
  }

  /** Rejects while the members disagree, to be retried. @returns false if a member has exited */
  private async agree(): Promise<boolean> {
    if (this.running.length < this.members.length) return false;
    const results = await Promise.allSettled(this.members.map(({ operator }) => operator.status()));
    const states = results.map((each) => {
      if (each.status === 'rejected') return String(each.reason);
      return each.value.leader === 0n ? 'no leader' : `leader ${each.value.leader}, revision ${each.value.revision}`;
    });
    if (new Set(states).size === 1 && states[0]!.startsWith('leader')) return true;
    throw new Error(this.members.map(({ name }, index) => `${name}: ${states[index]}`).join('\n'));
  }

  /** Adds a member with an empty disk. A learner is promoted when it has caught up. */
  async addMember(asLearner = false): Promise<ChaosMember> {
    const place = await this.createPlace();
    const url = this.kind.peerUrl(place);
    await this.anyOperator(async (operator) => {
      // The response to an earlier attempt may have been lost, so check whether the member exists.
      if ((await find(operator, url)) === undefined) await operator.memberAdd([url], asLearner);
    });
    const member = await this.launch(place, [...this.members, place], 'existing');
    this.onJoin(member);
    if (asLearner) await this.promote(url);
    return member;
  }

  /**
   * Removes a member, which may be stopped, and deletes its data. A running member must exit, and exit again if it is restarted.
   */
  async removeMember(member: ChaosMember): Promise<void> {
    const url = this.kind.peerUrl(member);
    this.onLeave(member);
    await this.anyOperator(async (operator) => {
      const found = await find(operator, url);
      if (found !== undefined) await operator.memberRemove(found.id);
    }, member);
    this.members.splice(this.members.indexOf(member), 1);
    if (member.process.isRunning) {
      const { name, process } = member;
      if (!(await this.hasEnded(member))) this.violations.push(`${name} was removed, but keeps running`);
      else {
        process.start();
        if (!(await this.hasEnded(member))) this.violations.push(`${name} was removed, but starts again`);
      }
    }
    await this.close(member);
  }

  /** How many snapshots members have installed from other members. */
  installedSnapshotCount(): number {
    return this.members.reduce((sum, { process }) => sum + countInstalledSnapshots(process), this.installedSnapshots);
  }

  override async stop(): Promise<void> {
    for (const member of this.members.splice(0)) await this.close(member);
    await this.network.remove();
    for (const disk of fs.readdirSync(this.directory)) {
      if (disk.endsWith('-disk')) execFileSync('umount', [path.join(this.directory, disk)]);
    }
    await super.stop();
    WallClock.removeAbandonedMemory();
  }

  private async promote(url: string): Promise<void> {
    await this.anyOperator(
      async (operator) => {
        const found = await find(operator, url);
        if (found?.isLearner === true) await operator.memberPromote(found.id);
      },
      undefined,
      CATCH_UP_MS,
    );
  }

  private async hasEnded({ process }: ChaosMember): Promise<boolean> {
    const ending = eventually(() => {
      if (process.isRunning) throw new Error('it runs');
    }, EXIT_MS);
    return ending.then(
      () => true,
      () => false,
    );
  }

  private async close({ process, store, operator, raw }: ChaosMember): Promise<void> {
    await process.kill();
    this.processes.delete(process.name);
    this.installedSnapshots += countInstalledSnapshots(process);
    operator.close();
    raw.close();
    await store.close();
  }

  private async createPlace(): Promise<MemberPlace> {
    const name = `m${++this.memberCount}`;
    this.network.add(name);
    const directory = path.join(this.directory, `${name}-disk`);
    const configDirectory = path.join(this.directory, name);
    fs.mkdirSync(directory, { mode: 0o700 });
    fs.mkdirSync(configDirectory, { mode: 0o700 });
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK_SIZE}`, 'tmpfs', directory]);
    const place = { name, address: this.network.address(name), directory, configDirectory };
    await this.kind.prepare(place);
    return place;
  }

  private async launch(
    place: MemberPlace,
    members: readonly MemberPlace[],
    state: 'new' | 'existing',
  ): Promise<ChaosMember> {
    const { command, env } = this.kind.launch(place, { members, state });
    const process = this.add({ name: place.name, command: this.network.command(place.name, command), env });
    process.start();
    const url = this.kind.clientUrl(place);
    const { tls } = this.kind;
    const store = await connectStore({
      endpoints: [url],
      ...(tls === undefined ? {} : { tls }),
      clock: systemClock,
      random: Math.random,
      logger: silentLogger(),
      requestTimeoutMs: 4_000,
      keepAliveMs: 5_000,
    });
    const operator = await connectOperator({
      endpoint: url,
      ...(tls === undefined ? {} : { tls }),
      clock: systemClock,
    });
    const member = {
      ...place,
      process,
      store,
      operator,
      raw: rawClient(url, tls),
      disk: new Disk(place.configDirectory),
    };
    this.members.push(member);
    return member;
  }

  /** Tries the request at each running member until one succeeds. */
  private async anyOperator<T>(
    ask: (operator: StoreOperator) => Promise<T>,
    except?: ChaosMember,
    timeoutMs = 30_000,
  ): Promise<T> {
    return eventually(async () => {
      let failure: unknown = new Error('no member runs');
      for (const member of this.running) {
        if (member === except) continue;
        try {
          return await ask(member.operator);
        } catch (error) {
          failure = error;
        }
      }
      throw failure;
    }, timeoutMs);
  }
}

function countInstalledSnapshots({ log }: ManagedProcess): number {
  return log.split("installed another member's snapshot").length - 1;
}

async function find(operator: StoreOperator, peerUrl: string): Promise<StoreMember | undefined> {
  return (await operator.memberList()).find(({ peerUrls }) => peerUrls.includes(peerUrl));
}
