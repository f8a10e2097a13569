import { type Resource, resources } from '#api';
import { type Message, unbase32 } from '#bus';
import { type ObjectClient, type RawCall } from '#client';
import { ApiError, type KubernetesObject } from '#machinery';
import { users } from '#process';
import { type DiskStore, StoreError } from '#store';
import { type Reply } from '../../../libs/client/src/transport';
import { InformerCaches } from './checks/caches';
import { describeChange, Ledger } from './checks/ledger';
import { isHeartbeat, isHeartbeatPath, listUnfinishedWork } from './checks/liveness';
import { CheckedReads } from './checks/reads';
import { checkFence, watchAddresses, watchContainers, watchJobs } from './checks/safety';
import { Cluster } from './cluster';
import { Faults } from './faults';
import { connectApi } from './stand-ins/https';
import { attachStandIns, installStandIns } from './stand-ins/install';
import { type Action, Workload } from './workload';
import { Kernel, type Process, runningProcess, sleep, type Violation } from './world/kernel';
import { Network } from './world/network';

const START_LIMIT_MS = 60_000;
/** The search for a linearization is exponential in the number of concurrent requests. */
const USERS_PER_GATEWAY = 5;
/** Longer than the five minutes of a container's longest back-off, and of a quota's resync. */
const RECOVERY_LIMIT_MS = 7 * 60_000;
/** Within the second time after all work is done, the cluster must have been quiet for the first. */
const [QUIET_MS, QUIET_LIMIT_MS] = [30_000, 4 * 60_000];

export interface Outcome {
  readonly violation: Violation | undefined;
  readonly digest: string;
  readonly writes: number;
  readonly simulatedMs: number;
  readonly counts: ReadonlyMap<string, number>;
}

installStandIns();

/** Runs one seed. Calls must not overlap. @param trace gets a line for each fault, request, write and log entry */
export async function simulate(seed: number, faultsMs: number, trace?: (line: string) => void): Promise<Outcome> {
  const kernel = new Kernel(seed, trace);
  const ledger = new Ledger(kernel);
  await kernel.run(() => new Scenario(kernel, ledger, faultsMs).run());
  const { violation, now: simulatedMs, counts } = kernel;
  return { violation, digest: ledger.digest(), writes: ledger.revision - 1, simulatedMs, counts };
}

/** Starts a cluster, uses it under faults, and waits until it has recovered. */
class Scenario {
  private readonly cluster: Cluster;
  private readonly informers: InformerCaches;
  private readonly reads: CheckedReads;
  /** One for each gateway. */
  private readonly clients: ObjectClient[];
  private readonly stores = new Map<Process, DiskStore>();
  /** The last few writes, or attempts to write, that an idle cluster would not make. */
  private activities: (() => string)[] = [];
  private activeAtMs = 0;

  constructor(
    private readonly kernel: Kernel,
    private readonly ledger: Ledger,
    private readonly faultsMs: number,
  ) {
    const network = new Network(kernel, kernel.random.one([0.3, 2, 15]));
    this.cluster = new Cluster(network);
    this.informers = new InformerCaches(kernel, ledger);
    this.reads = new CheckedReads(kernel, ledger);
    this.clients = this.cluster.gateways.map((address) => connectApi(network, address, users.addons));
    attachStandIns(network, {
      storeOpened: (store) => this.addStore(store),
      informerStarted: (...args) => this.informers.add(...args),
      informerStopped: (informer) => this.informers.remove(informer),
      requestServed: (request, reply) => this.observeRequest(request, reply as Reply),
    });
    watchAddresses(kernel, ledger);
    watchContainers(kernel, this.cluster.hosts);
    watchJobs(kernel, ledger);
    ledger.onAnyChange((change) => isHeartbeat(change) || this.noteActivity(() => describeChange(change)));
    ledger.onChange(resources.leases, ({ object, previous }) => {
      if (previous && previous.spec?.leaseTransitions !== object?.spec?.leaseTransitions) kernel.count('new leader');
    });
    ledger.onChange(resources.pods, () => this.readFromMembers());
    setInterval(() => this.informers.check(), 2_000);
  }

  async run(): Promise<void> {
    await this.start();
    await this.useUnderFaults();
    await this.waitForRecovery();
    this.reads.checkHistory();
  }

  private async start(): Promise<void> {
    const { kernel, ledger } = this;
    // Workers join during the faults, at nearly the same time.
    const joinMs = kernel.random.below(this.faultsMs);
    for (const daemon of this.cluster.daemons)
      setTimeout(() => daemon.start(), kernel.random.below(500) + (daemon.name.startsWith('worker') ? joinMs : 0));
    while (!ledger.list(resources.serviceAccounts).some(({ metadata }) => metadata.namespace === 'default')) {
      if (kernel.now > START_LIMIT_MS) kernel.fail('converges', 'the cluster does not start');
      await sleep(500);
    }
    while (!ledger.list(resources.configMaps).some(({ metadata }) => metadata.name === 'register'))
      await this.reads.createRegister(kernel.random.one(this.clients)).catch(ignoreApiError);
  }

  private async useUnderFaults(): Promise<void> {
    const { kernel, ledger, reads } = this;
    const { random } = kernel;
    const endMs = kernel.now + this.faultsMs;
    const listed: Resource<KubernetesObject>[] = [resources.jobs, resources.services, resources.configMaps];
    const probes: Action[] = [
      (client) => reads.read(client),
      (client) => reads.write(client),
      (client) => reads.compareAndSwap(client),
      (client) => reads.list(client, random.one(listed)),
      (client) => reads.listCached(client, random.one(listed)),
    ];
    const workload = new Workload(random.fork(), ledger);
    await workload.begin(random.one(this.clients)).catch(ignoreApiError);
    const changes = random.shuffled(workload.actions).slice(random.below(6));
    await Promise.all([
      this.actUntil(endMs, probes, 1_000),
      this.actUntil(endMs, changes, 3_000),
      new Faults(this.cluster, ledger, random.fork(), () => this.compact()).injectUntil(endMs),
    ]);
    this.noteActivity(() => 'the end of the faults');
  }

  /** Users do not wait for each other, and sometimes do the same thing at both gateways at once. */
  private async actUntil(endMs: number, actions: readonly Action[], longestGapMs: number): Promise<void> {
    const random = this.kernel.random.fork();
    const pending = new Map<Promise<unknown>, ObjectClient>();
    while (this.kernel.now < endMs) {
      const action = random.one(actions);
      const clients = random.chance(0.25) ? this.clients : [random.one(this.clients)];
      for (const client of clients) {
        if ([...pending.values()].filter((one) => one === client).length >= USERS_PER_GATEWAY) continue;
        const done: Promise<unknown> = action(client)
          .catch(ignoreApiError)
          .finally(() => pending.delete(done));
        pending.set(done, client);
      }
      await sleep(random.below(longestGapMs));
    }
    await Promise.all(pending.keys());
  }

  private async waitForRecovery(): Promise<void> {
    const { kernel, ledger } = this;
    const deadline = kernel.now + RECOVERY_LIMIT_MS;
    let doneSince = kernel.now;
    for (;;) {
      await sleep(2_000);
      const work = await listUnfinishedWork(ledger, this.cluster.hosts, this.cluster.gateways);
      if (work.length === 0 && kernel.now - this.activeAtMs >= QUIET_MS) break;
      if (work.length > 0) doneSince = kernel.now;
      if (work.length > 0 && kernel.now > deadline) kernel.fail('converges', work.join('\n'));
      if (kernel.now - doneSince > QUIET_LIMIT_MS)
        kernel.fail(
          'falls-quiet',
          `all work is done, but writes go on:\n${this.activities.map((describe) => describe()).join('\n')}`,
        );
    }
    const { revision } = ledger;
    await sleep(3_000);
    await this.checkAllHaveReached(revision);
  }

  private async checkAllHaveReached(revision: number): Promise<void> {
    const { kernel, reads } = this;
    this.informers.check(revision);
    for (const { name, process } of this.cluster.daemonsOf('store')) {
      const reached = (await this.stores.get(process!)?.status())?.revision ?? 0;
      if (reached < revision) kernel.fail('members-agree', `${name} stays at revision ${reached} of ${revision}`);
    }
    for (const client of this.clients) {
      await reads.read(client);
      await Promise.all([...this.informers.resources].map((resource) => reads.listCached(client, resource, revision)));
    }
  }

  private addStore(store: DiskStore): void {
    const process = runningProcess();
    this.stores.set(process, store);
    process.cleanUps.add(() => this.stores.delete(process));
    void this.ledger.follow(store);
  }

  /** A follower is most likely to be behind right after another member has applied a write. */
  private readFromMembers(): void {
    for (const [process, store] of this.stores)
      process.after(0, async () => {
        const committed = this.ledger.revision;
        const { revision = Infinity } = (await store.range({ key: 'probe' }).catch(ignoreStoreError)) ?? {};
        if (revision < committed)
          this.kernel.fail(
            'linearizable',
            `${process.name} has read at revision ${revision} after ${committed} was committed`,
          );
      });
  }

  private compact(): void {
    const [process, store] = this.kernel.random.pick([...this.stores]) ?? [];
    process?.after(0, () => void store?.compact(this.ledger.revision).catch(ignoreStoreError));
  }

  private observeRequest({ subject, payload }: Message, reply: Reply): void {
    const call = payload as RawCall;
    const describe = (): string => {
      const reason = reply.status < 400 ? '' : ` ${(reply.body as { message?: string }).message}`;
      return `${call.method} ${call.path} by ${unbase32(subject.split('.')[3]!)}: ${reply.status}${reason}`;
    };
    this.kernel.trace(() => `request ${describe()}`);
    if (reply.status === 410) this.kernel.count('history expired');
    if (call.method === 'GET') return;
    checkFence(this.kernel, this.ledger, call, reply);
    if (!isHeartbeatPath(call.path)) this.noteActivity(describe);
  }

  private noteActivity(describe: () => string): void {
    this.activities = [...this.activities.slice(-4), describe];
    this.activeAtMs = this.kernel.now;
  }
}

function ignoreStoreError(error: unknown): undefined {
  if (!(error instanceof StoreError)) throw error;
}

function ignoreApiError(error: unknown): void {
  if (!(error instanceof ApiError)) throw error;
}
