import fs from 'node:fs';
import { systemClock } from '#machinery';
import { silentLogger } from '#telemetry';
import { FakeCluster, settle } from '#testing';
import { type CopyStatus, replicatedVolumes, VolumeCopies, volumePools } from '#volumes/replicated';
import { cluster as volumeFacts, record } from '../../cluster/lifecycle/facts.fixture';
import { Lifetime } from '../../machine/lifetime';
import { VolumeEventCounter } from './event-counter';
import { type BtrfsDisk } from '../pool/btrfs-disk';
import { VolumeStatusWriter } from './status-writer';

let cluster: FakeCluster;
let lifetime: Lifetime;
let changes: VolumeEventCounter;
let copies: VolumeCopies;
let pool: { open?: object; error?: string; passes: { count: number } };
let usedBytes: number;

const reportOf = (host: string) => cluster.get(replicatedVolumes, 'pv')?.status.copies[host];

/** Resolves with the writes that follow a change. */
async function report(): Promise<string[]> {
  changes.tick();
  await settle();
  return cluster.takeWrites();
}

// The server a is the primary of pv. Its pool also has the data of a volume without an object.
beforeEach(async () => {
  jest.spyOn(fs.promises, 'statfs').mockResolvedValue({ blocks: 1000, bsize: 4096 } as fs.StatsFs);
  const volume = volumeFacts().volumes[0]!;
  cluster = new FakeCluster();
  await cluster.client.create(replicatedVolumes, volume);
  cluster.edit(replicatedVolumes, 'pv', (stored) => Object.assign(stored, { status: volume.status }));
  cluster.takeWrites();
  usedBytes = 12_341;
  const inventory = new Map(['pv', 'orphan', 'malformed'].map((name) => [name, new Map()]));
  const disk = { inventory, quotas: { describe: () => ({ usedBytes }) } } as unknown as BtrfsDisk;
  copies = new VolumeCopies('a', { pv: record(), orphan: record(), malformed: record() }, disk, systemClock);
  copies.specs = new Map([['pv', volume.spec]]);
  pool = { open: { disk, copies }, passes: { count: 0 } };
  changes = new VolumeEventCounter();
  lifetime = new Lifetime(silentLogger());
  const { client } = cluster;
  new VolumeStatusWriter(
    { self: { name: 'a' } } as never,
    { client, list: () => cluster.list(replicatedVolumes), names: () => new Set(['pv', 'malformed']) } as never,
    pool as never,
    { changes, describe: (_: string, status: CopyStatus) => status } as never,
    { errorOf: () => undefined } as never,
    { errors: {}, overdrawn: new Set() } as never,
    lifetime,
    silentLogger(),
  ).onApplicationBootstrap();
  await settle();
  pool.passes.count = 1;
});

afterEach(async () => {
  await lifetime.onModuleDestroy();
  jest.restoreAllMocks();
});

it('writes nothing before the first pass', () => {
  expect(cluster.takeWrites()).toEqual([]);
});

it('offers nine tenths of the pool, and calls only data without any object unknown', async () => {
  await report();
  expect(cluster.get(volumePools, 'a')?.status).toMatchObject({
    allocatableBytes: 900 * 4096,
    unknownVolumes: ['orphan'],
    unknownCopies: [{ volume: 'orphan' }],
  });
});

it('writes again only when the usage changes in its first three digits', async () => {
  await report();
  expect(reportOf('a')).toMatchObject({ isWritable: true, usedBytes: 12_300 });
  usedBytes = 12_349;
  expect(await report()).toEqual([]);
  usedBytes = 12_400;
  expect(await report()).toHaveLength(1);
});

it('withdraws the report of its copy when the pool cannot be opened, and says why', async () => {
  Object.assign(pool, { open: undefined, error: 'cannot mount' });
  await report();
  expect(reportOf('a')).toEqual({ generation: 1, primary: 'a', error: 'cannot mount' });
  expect(cluster.get(volumePools, 'a')?.status).toMatchObject({ allocatableBytes: 0, error: 'cannot mount' });
});

it('keeps its report of a volume that no pass has seen yet', async () => {
  copies.specs = new Map();
  await report();
  expect(reportOf('a')).toEqual({ generation: 1, primary: 'a', isWritable: true });
});

it('removes only its own report when it has given up its copy', async () => {
  copies.records = {};
  copies.specs = new Map([['pv', volumeFacts({ primary: 'c' }).volumes[0]!.spec]]);
  await report();
  expect(reportOf('a')).toBeUndefined();
  expect(reportOf('b')).toBeDefined();
});

it('creates a deleted VolumePool again within five minutes', async () => {
  await report();
  cluster.remove(volumePools, 'a');
  jest.spyOn(systemClock, 'monotonic').mockReturnValue(performance.now() + 300_001);
  await report();
  expect(cluster.get(volumePools, 'a')).toBeDefined();
});
