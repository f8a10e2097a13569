import fs from 'node:fs';
import { Readable } from 'node:stream';
import { tryProgram } from '#host';
import { systemClock } from '#machinery';
import { silentLogger } from '#telemetry';
import { type PoolRecords, snapshotName, VolumeCopies, type VolumeSpec } from '#volumes/replicated';
import { cluster, record } from '../../cluster/lifecycle/facts.fixture';
import { Lifetime } from '../../machine/lifetime';
import { type LocalServer } from '../../machine/local-server';
import { PoolHousekeeper } from './housekeeper';
import { type OpenPool, type PoolService } from './pool.service';
import { BtrfsError, sendSnapshot } from '../pool/btrfs';
import { type BtrfsDisk } from '../pool/btrfs-disk';

jest.mock('#host', () => ({ ...jest.requireActual<object>('#host'), tryProgram: jest.fn() }));
jest.mock('../pool/btrfs', () => ({ ...jest.requireActual<object>('../pool/btrfs'), sendSnapshot: jest.fn() }));
jest.mock('../pool/pool-files', () => ({ findImageRisk: jest.fn(), refillImage: jest.fn() }));

const NOW = Date.UTC(2026, 0, 20, 12);
const HOUR_MS = 3_600_000;
/** One for each of the past six hours, the oldest first. */
const snapshots = [6, 5, 4, 3, 2, 1].map((hours) => snapshotName(1, NOW - hours * HOUR_MS));
let housekeeper: PoolHousekeeper;
let removed: string[];

interface Situation {
  /** Of a pool of 1000 bytes, of which 100 are spare. */
  readonly freeBytes?: number;
  /** What each snapshot has for itself. */
  readonly exclusiveBytes?: number;
  readonly copy?: Partial<PoolRecords[string]>;
  readonly spec?: Partial<VolumeSpec>;
}

/** The standby of the volume pv, which has a size of 100 bytes, uses 60 of them, and reserves 200. */
function standby({ freeBytes = 500, exclusiveBytes = 40, copy, spec }: Situation = {}): OpenPool {
  jest.spyOn(fs.promises, 'statfs').mockResolvedValue({ bavail: freeBytes, blocks: 1000, bsize: 1 } as fs.StatsFs);
  const disk = {
    inventory: new Map([['pv', new Map(snapshots.map((name) => [name, { usedBytes: 60, exclusiveBytes }]))]]),
    path: (...parts: string[]) => ['/pool', ...parts].join('/'),
    remove: async (paths: string[]) => void removed.push(...paths.map((path) => path.replace('pv/', ''))),
    save: async () => undefined,
  } as unknown as BtrfsDisk;
  const records = { pv: record({ hasLive: false, snapshots, current: snapshots.at(-1), ...copy }) };
  const copies = new VolumeCopies('b', records, disk, systemClock);
  const policy = { standbys: 1, hourlySnapshots: 24, dailySnapshots: 0 };
  copies.specs = new Map([['pv', cluster({ policy, ...spec }).volumes[0]!.spec]]);
  return { disk, copies };
}

beforeEach(() => {
  removed = [];
  jest.spyOn(systemClock, 'now').mockReturnValue(NOW);
  const bandwidth = { limit: (chunks: unknown) => chunks } as never;
  const logger = silentLogger();
  housekeeper = new PoolHousekeeper({} as LocalServer, {} as PoolService, bandwidth, new Lifetime(logger), logger);
});
afterEach(() => jest.restoreAllMocks());

describe('making room', () => {
  /** Resolves with the snapshots that the volume loses. */
  async function makeRoom(situation: Situation): Promise<string[]> {
    const pool = standby(situation);
    await housekeeper.makeRoom(pool);
    return snapshots.filter((name) => !pool.copies.records['pv']!.snapshots.includes(name));
  }

  it('deletes the oldest snapshot of a volume above its reservation only while the volumes cannot grow to their size', async () => {
    expect(await makeRoom({ freeBytes: 139 })).toEqual([snapshots[0]]);
    expect([housekeeper.isShort, ...housekeeper.overdrawn]).toEqual([true, 'pv']);
    expect(await makeRoom({ freeBytes: 140 })).toEqual([]);
    expect([housekeeper.isShort, ...housekeeper.overdrawn]).toEqual([false]);
  });

  it('spares the snapshots that a person has kept or named', async () => {
    const copy = { kept: [snapshots[0]!], named: { release: snapshots[1]! } };
    expect(await makeRoom({ freeBytes: 139, copy })).toEqual([snapshots[2]]);
  });

  it('keeps no room for the growth of a deleted claim', async () => {
    expect(await makeRoom({ freeBytes: 139, spec: { deletedAt: '2026-01-20T00:00:00Z' } })).toEqual([]);
  });

  it.each([
    [
      'keeps the snapshots if their shared blocks fit the reservation',
      'Total Exclusive Set shared\n 360 60 140 /pool/pv',
      0,
    ],
    [
      'deletes a snapshot if their shared blocks exceed the reservation',
      'Total Exclusive Set shared\n 360 60 141 /pool/pv',
      1,
    ],
    ['deletes a snapshot of a volume that cannot be measured', '', 1],
  ])('%s', async (_, stdout, count) => {
    jest.mocked(tryProgram).mockResolvedValue({ stdout } as never);
    expect(await makeRoom({ freeBytes: 139, exclusiveBytes: 10 })).toHaveLength(count);
  });

  it('reports a pool that has less than half of its spare space', async () => {
    await makeRoom({ freeBytes: 50 });
    await expect(makeRoom({ freeBytes: 49 })).rejects.toThrow('is almost full');
  });
});

describe('making room for a transfer', () => {
  async function makeRoom(situation: Situation): Promise<string[]> {
    const { existsSync } = fs;
    jest.spyOn(fs, 'existsSync').mockImplementation((path) => String(path).startsWith('/pool/') || existsSync(path));
    await housekeeper.makeRoomForTransfer(standby(situation), 'pv');
    return removed;
  }

  it('deletes the older half of the snapshots', async () => {
    expect(await makeRoom({})).toEqual(snapshots.slice(0, 3));
  });

  it('spares kept and named snapshots, the target of a rollback, and the source of a clone', async () => {
    const copy = { kept: [snapshots[0]!], named: { release: snapshots[1]! } };
    const move = { id: 'rollback', to: 'b', snapshots: { pv: snapshots[2]! } };
    const source = { volume: 'pv', snapshot: snapshots[3] };
    expect(await makeRoom({ copy, spec: { move, source } })).toEqual([snapshots[4]]);
  });

  it('never deletes the current copy', async () => {
    expect(await makeRoom({ copy: { snapshots: snapshots.slice(-1) } })).toEqual([]);
  });

  it('deletes nothing if something else has filled the pool', async () => {
    expect(await makeRoom({ spec: { bytes: 360 } })).toEqual([]);
  });

  it('deletes nothing on a server that has become the primary', async () => {
    expect(await makeRoom({ copy: { hasLive: true } })).toEqual([]);
  });
});

describe('verifying copies', () => {
  async function verify(copy: Situation['copy'], error?: Error): Promise<PoolRecords[string]> {
    jest.mocked(sendSnapshot).mockImplementation(async function* () {
      yield* Readable.from([Buffer.from('data')]);
      if (error !== undefined) throw error;
    });
    const pool = standby({ copy });
    await housekeeper.verify(pool);
    return pool.copies.records['pv']!;
  }

  it("reads a standby's copy once a week, and never the primary's", async () => {
    const weekAgo = NOW - 7 * 24 * HOUR_MS;
    expect((await verify({ verifiedAt: weekAgo })).verifiedAt).toBe(NOW);
    expect((await verify({ verifiedAt: weekAgo + 1 })).verifiedAt).toBe(weekAgo + 1);
    expect((await verify({ hasLive: true })).verifiedAt).toBeUndefined();
  });

  it('marks a copy as damaged only if btrfs cannot read it', async () => {
    expect((await verify({})).isDamaged).toBeUndefined();
    expect((await verify({}, new BtrfsError('Input/output error'))).isDamaged).toBe(true);
    await expect(verify({}, new Error('btrfs send was killed'))).rejects.toThrow('was killed');
  });
});
