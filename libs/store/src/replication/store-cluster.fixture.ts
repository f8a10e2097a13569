import { FakeClock } from '#testing';
import { type DiskStore } from '../disk-store';
import { openStore } from '../open-store';
import { SimulatedFiles } from '../simulated-files.fixture';
import { MemoryNetwork } from './memory-network.fixture';

export interface ClusterMember {
  readonly name: string;
  readonly url: string;
  files: SimulatedFiles;
  store: DiskStore | undefined;
}

const TICK_MS = 100;
let clusters = 0;

/** Complete stores on simulated disks in one process, with a clock that the test controls. */
export class StoreCluster {
  readonly network = new MemoryNetwork();
  readonly clock = new FakeClock();
  readonly members: ClusterMember[] = [];
  private readonly number = clusters++;
  private lives = 0;
  private readonly initialCluster: { name: string; peerUrl: string }[];

  constructor(
    count: number,
    private readonly random: () => number = Math.random,
    private readonly options: {
      readonly snapshotEveryBytes?: number;
      readonly segmentBytes?: number;
      readonly catchUpBytes?: number;
    } = {},
  ) {
    for (let n = 0; n < count; n++) this.add(`m${n}`);
    this.initialCluster = this.members.map(({ name, url }) => ({ name, peerUrl: url }));
  }

  /** Adds a member without starting it. */
  add(name: string): ClusterMember {
    const url = `http://${name}:2380`;
    const member: ClusterMember = { name, url, files: new SimulatedFiles(), store: undefined };
    this.members.push(member);
    return member;
  }

  /** Starts all founders and waits for a leader. */
  async start(): Promise<this> {
    await Promise.all(this.members.map((member) => this.open(member)));
    await this.leader();
    await this.until(async () => {
      const lists = await Promise.all(this.members.map(({ store }) => store!.cluster.memberList(false)));
      return lists.flat().every(({ name }) => name !== '');
    });
    return this;
  }

  async open(member: ClusterMember, state: 'new' | 'existing' = 'new'): Promise<DiskStore> {
    const { name, url } = member;
    // Use a new directory name for each start, because crashed stores never release theirs.
    const directory = `/${this.number}-${name}-${this.lives++}`;
    const store = await openStore({
      directory,
      clock: this.clock,
      files: member.files.under(directory, '/store'),
      random: this.random,
      segmentBytes: this.options.segmentBytes ?? 64 * 1024,
      snapshotEveryBytes: this.options.snapshotEveryBytes,
      cluster: {
        name,
        peerUrls: [url],
        clientUrls: [`http://${name}:2379`],
        initialCluster:
          state === 'new' ? this.initialCluster : this.members.map((each) => ({ name: each.name, peerUrl: each.url })),
        token: 'test',
        state,
        transport: this.network.transport(url),
        tickMs: TICK_MS,
        electionTicks: 10,
        catchUpBytes: this.options.catchUpBytes,
      },
    });
    member.store = store;
    return store;
  }

  /** Cuts a member's power: writes that were not synced may be lost. */
  crash(member: ClusterMember): void {
    const { files, store } = member;
    this.network.kill(member.url);
    files.operationsLeft = 0;
    member.files = files.afterPowerFailure(this.random);
    member.store = undefined;
    // The crashed store is disconnected; close it so that it leaves no timers on the test's clock.
    store?.close().catch(() => undefined);
  }

  /** Stops a member gracefully; it can be opened again. */
  async stop(member: ClusterMember): Promise<void> {
    const { store } = member;
    member.store = undefined;
    await this.during(store!.close());
  }

  async close(): Promise<void> {
    await this.during(Promise.all(this.members.map(async ({ store }) => store?.close())));
  }

  /** Advances the clock until `promise` settles. */
  async during<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = (): void => void (isSettled = true);
    promise.then(done, done);
    for (let ticks = 0; !isSettled; ticks++) {
      if (ticks > 20_000) throw new Error('the promise did not settle');
      // Let promises settle that need no time.
      for (let turn = 0; turn < 20 && !isSettled; turn++) await new Promise((resolve) => setImmediate(resolve));
      if (!isSettled) await this.clock.advance(TICK_MS);
    }
    return promise;
  }

  /** Advances the clock until the condition holds. */
  async until(isSo: () => boolean | Promise<boolean>): Promise<void> {
    for (let ticks = 0; !(await isSo()); ticks++) {
      if (ticks > 2_000) throw new Error('the condition did not become true');
      for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
      await this.clock.advance(TICK_MS);
    }
  }

  /** Waits for a leader that a majority of all members follow. @param among the members to consider */
  async leader(among: readonly ClusterMember[] = this.members): Promise<ClusterMember> {
    let found: ClusterMember | undefined;
    await this.until(async () => {
      const running = among.filter(({ store }) => store !== undefined);
      const votes = new Map<bigint, number>();
      for (const { store } of running) {
        const { leader = 0n } = await store!.status();
        votes.set(leader, (votes.get(leader) ?? 0) + 1);
      }
      for (const member of running) {
        const { memberId, leader } = await member.store!.status();
        if (leader === memberId && (votes.get(memberId) ?? 0) > this.members.length / 2) found = member;
      }
      return found !== undefined;
    });
    return found!;
  }

  async followers(): Promise<ClusterMember[]> {
    const leader = await this.leader();
    return this.members.filter((member) => member !== leader && member.store !== undefined);
  }
}
