import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { maintenanceService } from '#protocols/etcd';
import { snapshotStatus, StoreError } from '#store';
import { eventually } from '../../tools/eventually';
import { type ChaosCluster, type ChaosMember } from './chaos-cluster';
import { ask, hashOf } from './raw';
import { type Random } from '#testing';
import { WallClock } from './wall-clock';

/** Injects a fault into the cluster. Resolves with the function that repairs it. */
export type Fault = (cluster: ChaosCluster, random: Random) => Promise<() => Promise<void>>;

/** A random minority, of at least one member. */
function minority(cluster: ChaosCluster, random: Random): ChaosMember[] {
  return random.shuffled(cluster.running).slice(0, Math.max(1, Math.floor((cluster.members.length - 1) / 2)));
}

function majority(cluster: ChaosCluster, random: Random): ChaosMember[] {
  return random.shuffled(cluster.running).slice(0, Math.floor(cluster.members.length / 2) + 1);
}

async function leaderOrAny(cluster: ChaosCluster, random: Random): Promise<ChaosMember> {
  return (await cluster.leader()) ?? random.one(cluster.running);
}

async function kill(members: readonly ChaosMember[]): Promise<() => Promise<void>> {
  await Promise.all(members.map(({ process }) => process.kill()));
  return async () => members.forEach(({ process }) => process.start());
}

async function pause(members: readonly ChaosMember[]): Promise<() => Promise<void>> {
  members.forEach(({ process }) => process.pause());
  return async () => members.forEach(({ process }) => process.cont());
}

/** Drops traffic between some members and the others, in one or both directions. */
function disconnect(
  { members, network }: ChaosCluster,
  some: readonly ChaosMember[],
  ways: 'both' | 'out' | 'in',
): void {
  const others = members.filter((member) => !some.includes(member));
  for (const one of some) {
    for (const other of others) {
      if (ways !== 'in') network.cut(one.name, other.name);
      if (ways !== 'out') network.cut(other.name, one.name);
    }
  }
}

function healNetwork(cluster: ChaosCluster): () => Promise<void> {
  return async () => cluster.network.heal();
}

/** The newest WAL segment, of this project's store or of etcd. */
function newestLog(directory: string): string {
  const files = fs
    .readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.wal'))
    .map((entry) => path.join(entry.parentPath, entry.name))
    .sort();
  return files.at(-1)!;
}

export const faults: Readonly<Record<string, Fault>> = {
  'kill one': async (cluster, random) => kill([random.one(cluster.running)]),
  'kill the leader': async (cluster, random) => kill([await leaderOrAny(cluster, random)]),
  'kill a majority': async (cluster, random) => kill(majority(cluster, random)),
  'kill all': async (cluster) => kill(cluster.running),
  'pause one': async (cluster, random) => pause([random.one(cluster.running)]),
  'pause the leader': async (cluster, random) => pause([await leaderOrAny(cluster, random)]),
  'pause a majority': async (cluster, random) => pause(majority(cluster, random)),

  'isolate a minority': async (cluster, random) => {
    disconnect(cluster, minority(cluster, random), 'both');
    return healNetwork(cluster);
  },
  'isolate the leader': async (cluster, random) => {
    disconnect(cluster, [await leaderOrAny(cluster, random)], 'both');
    return healNetwork(cluster);
  },
  'drop packets from the leader': async (cluster, random) => {
    disconnect(cluster, [await leaderOrAny(cluster, random)], 'out');
    return healNetwork(cluster);
  },
  'drop packets to the leader': async (cluster, random) => {
    disconnect(cluster, [await leaderOrAny(cluster, random)], 'in');
    return healNetwork(cluster);
  },
  'isolate every member': async (cluster) => {
    for (const member of cluster.members) disconnect(cluster, [member], 'in');
    return healNetwork(cluster);
  },
  /** Each member still sees a majority, but no two see the same one. */
  'disconnect two members': async (cluster, random) => {
    const [a, b] = random.shuffled(cluster.members);
    cluster.network.cut(a!.name, b!.name);
    cluster.network.cut(b!.name, a!.name);
    return healNetwork(cluster);
  },
  'lose packets': async (cluster) => {
    for (const { name } of cluster.members) {
      for (const other of cluster.members) if (other.name !== name) cluster.network.lose(name, other.name, 20);
    }
    return healNetwork(cluster);
  },

  'fill a disk': async (cluster, random) => {
    const { directory, process } = random.one(cluster.running);
    const ballast = path.join(directory, 'ballast');
    fillUp(ballast);
    return async () => {
      fs.rmSync(ballast);
      // A member may exit when its disk is full.
      if (!process.isRunning) process.start();
    };
  },
  'replace a member': async (cluster, random) => {
    const member = random.one(cluster.running);
    await cluster.removeMember(member);
    return async () => {
      await cluster.addMember(random.chance(0.5));
    };
  },
  /** Kills a member repeatedly while it receives missing entries or a snapshot. */
  'kill a member that catches up': async (cluster, random) => {
    const member = random.one(cluster.running);
    disconnect(cluster, [member], 'both');
    await wait(random.between(2_000, 4_000));
    cluster.network.heal();
    for (let times = random.between(1, 3); times > 0; times--) {
      await wait(random.between(10, 500));
      await member.process.kill();
      member.process.start();
    }
    return async () => undefined;
  },
  'move the leader': async (cluster, random) => {
    for (let times = random.between(1, 4); times > 0; times--) {
      await ignoreUnavailable(async () => {
        const leader = await leaderOrAny(cluster, random);
        const candidates = cluster.running.filter((member) => member !== leader);
        const { memberId } = await random.one(candidates).operator.status();
        await leader.operator.moveLeader(memberId);
      });
    }
    return async () => undefined;
  },
};

/** Ignores that members may be unavailable for requests of the nemesis. */
async function ignoreUnavailable(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof StoreError) || !['unavailable', 'failed-precondition'].includes(error.code)) throw error;
  }
}

/** Kills members during slow writes, and undoes writes that were not durable. */
async function failPower(members: readonly ChaosMember[], random: Random): Promise<() => Promise<void>> {
  for (const { disk } of members) disk.slow(random.between(100, 1_500));
  await wait(random.between(1_000, 2_500));
  const restart = await kill(members);
  for (const { disk, directory } of members) {
    disk.heal();
    disk.losePower(directory, random);
  }
  return restart;
}

/** Maximum offset of a wall clock, in either direction. */
const MAX_CLOCK_OFFSET_S = 20 * 3_600;

/** The first batch of a new cluster's log is longer than this, and is followed by others. */
const FIRST_BATCH_BYTES = 150;

/**
 * Faults for this project's members only. etcd 3.4 does not start with torn writes or flipped bytes, and as a Go program it loads
 * neither libfaketime nor the simulated disk.
 */
export const nestorFaults: Readonly<Record<string, Fault>> = {
  'tear the last write': async (cluster, random) => {
    const member = random.one(cluster.running);
    const restart = await kill([member]);
    tear(newestLog(member.directory), random);
    return restart;
  },
  'power failure': async (cluster, random) => failPower(cluster.running, random),
  'power failure of one': async (cluster, random) => failPower([random.one(cluster.running)], random),
  'slow a disk': async (cluster, random) => {
    const { disk } = random.chance(0.5) ? await leaderOrAny(cluster, random) : random.one(cluster.running);
    disk.slow(random.between(50, 400));
    return async () => disk.heal();
  },
  /**
   * A member must exit when it cannot know which writes are durable. After the restart it must sync them, which a power failure
   * then tests.
   */
  'break a disk': async (cluster, random) => {
    const { disk, directory, process, name } = random.one(cluster.running);
    disk.break();
    const hasEnded = await eventually(() => {
      if (process.isRunning) throw new Error('the member is still running');
    }, 60_000).then(
      () => true,
      () => false,
    );
    if (!hasEnded) cluster.violations.push(`${name} keeps running although its disk is broken`);
    await process.kill();
    disk.heal();
    process.start();
    return async () => {
      await process.kill();
      disk.losePower(directory, random);
      process.start();
    };
  },
  'save a snapshot': async (cluster, random) => {
    const member = random.one(cluster.running);
    await ignoreUnavailable(() => saveSnapshot(cluster, member));
    await ask(member.raw, maintenanceService.defragment, {}).catch(() => undefined);
    return async () => undefined;
  },
  /** Sets a different offset for each running member. Guarantees must not depend on wall clocks. */
  'change the wall clocks': async ({ members }, random) => {
    const clocks = members.map(({ configDirectory }) => new WallClock(configDirectory));
    for (const clock of clocks) clock.set(random.between(-MAX_CLOCK_OFFSET_S, MAX_CLOCK_OFFSET_S));
    return async () => clocks.forEach((clock) => clock.set(0));
  },
  /** A member must not start if acknowledged data is corrupt. It is replaced. */
  'flip a byte': async (cluster, random) => {
    const member = random.one(cluster.running);
    await kill([member]);
    flip(member.directory, random);
    member.process.start();
    await eventually(() => {
      const { isRunning, log } = member.process;
      if (isRunning || !/corrupt/.test(log))
        throw new Error(`the member started with corrupt data:\n${log.slice(-2_000)}`);
    }, 60_000);
    await cluster.removeMember(member);
    return async () => {
      await cluster.addMember();
    };
  },
};

function fillUp(file: string): void {
  const descriptor = fs.openSync(file, 'w');
  const chunk = Buffer.alloc(1024 * 1024, 1);
  try {
    for (;;) fs.writeSync(descriptor, chunk);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  } finally {
    fs.closeSync(descriptor);
  }
}

/** Appends part of an unacknowledged write after all synced data, as a power failure may leave it. */
function tear(file: string, random: Random): void {
  const end = contentOf(file).length;
  const garbage = Buffer.from(Array.from({ length: random.between(1, 200) }, () => random.between(1, 255)));
  const descriptor = fs.openSync(file, 'r+');
  fs.writeSync(descriptor, garbage, 0, garbage.length, end);
  fs.closeSync(descriptor);
}

/**
 * Flips a bit where it cannot be mistaken for a torn write: in the newest snapshot, in a WAL segment that is not the last, or
 * else at the start of the log. Older snapshots are never read.
 */
function flip(directory: string, random: Random): void {
  const inside = (folder: string, ending: string): string[] =>
    fs
      .readdirSync(path.join(directory, 'store', folder))
      .filter((name) => name.endsWith(ending))
      .map((name) => path.join(directory, 'store', folder, name));
  const candidates = [...inside('wal', '.wal').sort().slice(0, -1), ...inside('snapshot', '.snap').sort().slice(-1)];
  const file = random.pick(candidates) ?? newestLog(directory);
  const { length } = contentOf(file);
  const at = random.between(
    64,
    Math.max(64, Math.min(length - 1, candidates.length === 0 ? FIRST_BATCH_BYTES : length)),
  );
  const descriptor = fs.openSync(file, 'r+');
  const before = Buffer.alloc(1);
  fs.readSync(descriptor, before, 0, 1, at);
  fs.writeSync(descriptor, Buffer.of(before[0]! ^ (1 << random.between(0, 7))), 0, 1, at);
  fs.closeSync(descriptor);
}

function contentOf(file: string): Buffer {
  const content = fs.readFileSync(file);
  let end = content.length;
  while (end > 0 && content[end - 1] === 0) end--;
  return content.subarray(0, end);
}

/** Checks that a saved snapshot is complete and has the same hash as the member. */
async function saveSnapshot({ violations }: ChaosCluster, member: ChaosMember): Promise<void> {
  const file = path.join(member.configDirectory, 'saved');
  fs.rmSync(file, { force: true });
  for await (const chunk of member.operator.snapshot()) fs.appendFileSync(file, chunk);
  const { hash, revision, compactRevision } = await snapshotStatus(file);
  const now = await hashOf(member.raw, revision).catch(() => undefined);
  if (now?.compactRevision === compactRevision && now.hash !== hash)
    violations.push(
      `${member.name} saved a snapshot of revision ${revision} with hash ${hash}, but has hash ${now.hash}`,
    );
}
