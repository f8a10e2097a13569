import { setTimeout as wait } from 'node:timers/promises';
import { type KeyValueStore } from '#store';
import { Random } from '#testing';
import { eventually } from '../../tools/eventually';
import { finalDifferences, differencesAt } from './agreement';
import { ChaosCluster } from './chaos-cluster';
import { Compactor } from './compactor';
import { Follower } from './follower';
import { LeaseChecker } from './lease-checker';
import { Ledger, LEDGER } from './ledger';
import { type MemberKind } from './member-kind';
import { type Fault } from './nemesis';
import { Observers } from './observers';
import { checkLedger } from './serializability';
import { revisionOrderViolations } from './timeline';
import { gaps, historyOf, linearizabilityViolations, lostWrites, repeatedWrites } from './verdict';
import { REGISTERS, Workload } from './workload';

export interface ChaosOptions {
  readonly kind: MemberKind;
  readonly size: number;
  readonly clients: number;
  readonly durationMs: number;
  readonly seed: number;
  readonly faults: Readonly<Record<string, Fault>>;
  /** Reports progress. */
  readonly log: (line: string) => void;
}

export interface ChaosReport {
  /** Violated guarantees. */
  readonly violations: readonly string[];
  readonly operations: Workload['counts'];
  readonly acknowledged: number;
  readonly changes: number;
  readonly leases: number;
  /** Transactions of the ledger that succeeded. */
  readonly moves: number;
  /** Watches that continued from a list. */
  readonly followed: number;
  readonly compacted: number;
  /** Snapshots that members installed from others. */
  readonly installs: number;
}

/** Runs clients while faults are injected, repairs all faults, and checks what the clients recorded. */
export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  const { kind, size, clients, durationMs, seed, faults, log } = options;
  const random = new Random(seed);
  const cluster = await ChaosCluster.start(kind, size);
  const parts: { finish(): Promise<void> }[] = [];
  try {
    const now = (): number => performance.now();
    const stores = (): KeyValueStore[] => cluster.members.map(({ store }) => store);
    const observers = new Observers();
    for (const member of cluster.members) observers.join(member, 1);
    const compactor = new Compactor(
      stores,
      random.fork(),
      () => observers.seen,
      async (revision) => {
        if (kind.hashesAnytime) cluster.violations.push(...(await differencesAt(revision, cluster.running)));
      },
    );
    cluster.onJoin = (member) => observers.join(member, compactor.requested + 1);
    cluster.onLeave = (member) => observers.leave(member);

    let lastValue = 0;
    const nextValue = (): number => ++lastValue;
    const workload = new Workload(now, nextValue);
    const ledger = new Ledger(now, nextValue, compactor);
    for (let client = 0; client < clients; client++) {
      if (client % 2 === 0) workload.add(stores, random.fork());
      else ledger.add(stores, random.fork());
    }
    const leaseCheckers = ['a/', 'b/'].map((name) => new LeaseChecker(stores, random.fork(), now, `lease/${name}`));
    const follower = new Follower(() => cluster.members, random.fork(), compactor);
    parts.push(workload, ledger, follower, ...leaseCheckers, compactor);

    await injectFaults(cluster, faults, random, durationMs, log);
    cluster.network.heal();
    for (const part of parts) await part.finish();
    await cluster.waitUntilSettled();
    // When every observer has seen this last write, it has also seen all earlier ones, including writes whose response was lost.
    const { revision } = await eventually(() => stores()[0]!.put({ key: `${REGISTERS}end`, value: Buffer.from('-1') }));
    await observers.finish(revision);
    const differences = await finalDifferences(cluster.members);

    log('checking the recorded history');
    const history = historyOf(observers.all);
    const ledgerBatches = history.batches.filter(({ changes }) => changes[0]!.key.startsWith(LEDGER));
    const { violations: ledgerViolations, responses } = checkLedger(ledger.operations, ledgerBatches);
    return {
      violations: [
        ...cluster.violations,
        ...differences,
        ...history.violations,
        ...follower.violations,
        ...follower.segments.flatMap((segment) => gaps(segment, ledgerBatches)),
        ...compactor.violations,
        ...lostWrites(workload.acknowledged, history.batches),
        ...repeatedWrites(history.batches),
        ...leaseCheckers.flatMap(({ violations }) => violations),
        ...ledger.violations,
        ...ledgerViolations,
        ...revisionOrderViolations([...workload.responses, ...responses]),
        ...linearizabilityViolations(workload.operations),
      ],
      operations: workload.counts,
      acknowledged: workload.acknowledged.length,
      changes: history.batches.length,
      leases: leaseCheckers.reduce((sum, { ended }) => sum + ended, 0),
      moves: ledger.operations.filter(({ input, output }) => input.type === 'move' && output?.succeeded === true)
        .length,
      followed: follower.segments.length,
      compacted: compactor.acknowledged,
      installs: cluster.installedSnapshotCount(),
    };
  } catch (error) {
    return cluster.throwWithLogs(error);
  } finally {
    // After a failure the clients are still running. Their errors no longer matter.
    const finished = Promise.allSettled(parts.map((part) => part.finish()));
    await cluster.stop();
    await finished;
  }
}

/** Injects faults one at a time, and repairs each. */
async function injectFaults(
  cluster: ChaosCluster,
  faults: ChaosOptions['faults'],
  random: Random,
  durationMs: number,
  log: ChaosOptions['log'],
): Promise<void> {
  const end = performance.now() + durationMs;
  const names = Object.keys(faults);
  for (let round = 0; performance.now() < end; round++) {
    // Use each fault once in random order, then shuffle again.
    const order = round % names.length === 0 ? random.shuffled(names) : undefined;
    if (order !== undefined) names.splice(0, names.length, ...order);
    const name = names[round % names.length]!;
    log(`${Math.round((end - performance.now()) / 1000)} s left: ${name}`);
    const heal = await faults[name]!(cluster, random);
    await wait(random.between(1_000, 6_000));
    await heal();
    await wait(random.between(500, 4_000));
    // Wait for a leader, because clients achieve nothing without one.
    if (/all|majority|power failure$/.test(name)) await cluster.waitForLeader();
    // The replacement must have caught up before another member is removed.
    if (/replace|flip/.test(name)) await cluster.waitUntilSettled();
  }
}
