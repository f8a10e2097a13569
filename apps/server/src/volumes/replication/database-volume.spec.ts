import fs, { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resources } from '#api';
import { runProgram } from '#host';
import { FakeCluster } from '#testing';
import { replicated, type ReplicatedVolume, type VolumeSpec } from '#volumes/replicated';
import { cluster as volumeFacts } from '../../cluster/lifecycle/facts.fixture';
import { LogsElsewhereError } from '../../machine/processes/log-service-host';
import { DatabaseVolume } from './database-volume';

jest.mock('#host', () => ({ ...jest.requireActual<object>('#host'), runProgram: jest.fn() }));
jest.mock('#postgres', () => ({ endLocalServer: jest.fn() }));
jest.mock('./mounter', () => ({ isMountPoint: async () => mounted !== undefined }));
jest.mock('../../machine/pool-paths', () => ({ poolPaths: () => ({ databaseMount: folder }) }));

const GiB = 2 ** 30;
let root: string;
let folder: string;
let postgres: string;
/** The volume that is mounted on `folder`. */
let mounted: string | undefined;
let cluster: FakeCluster;
let volumes: ReplicatedVolume[];
let logsSettings: Record<string, string>;
/** Runs what follows a pass on the server a. */
let pass: () => Promise<void>;
const services = { placeDatabase: jest.fn(), request: jest.fn(), storesLogs: jest.fn() };
const logsHost = { claim: jest.fn(), takeOver: jest.fn() };
const place = (): unknown => services.placeDatabase.mock.lastCall?.[0];

function follow(change: Partial<VolumeSpec> = {}, name = 'pv'): Promise<void> {
  const volume = volumeFacts({ claim: replicated.databaseClaim, bytes: 3 * GiB, ...change }).volumes[0]!;
  volumes = [{ ...volume, metadata: { name } }];
  return pass();
}

function addData(directory: string, text: string): void {
  mkdirSync(join(directory, 'data'), { recursive: true });
  writeFileSync(join(directory, 'data', 'rows'), text);
}

beforeEach(() => {
  jest.resetAllMocks();
  root = mkdtempSync(join(tmpdir(), 'nestor-database-volume-'));
  folder = join(root, 'mount');
  postgres = join(root, 'postgres');
  mkdirSync(folder);
  mounted = undefined;
  cluster = new FakeCluster();
  volumes = [];
  logsSettings = {};
  jest.mocked(runProgram).mockImplementation(async (_cp, [, from, to]) => {
    fs.cpSync(from!, to!, { recursive: true });
    return '';
  });
  const open = { disk: { sync: jest.fn() } };
  const passes = { each: (_: AbortSignal, work: () => Promise<void>) => (pass = work) };
  new DatabaseVolume(
    {
      directory: { postgres },
      self: { name: 'a' },
      config: { options: {}, environmentOf: () => logsSettings },
    } as never,
    { client: cluster.client, list: () => volumes } as never,
    { open, require: () => open, passes, requests: { tick: jest.fn() } } as never,
    { mount: async (name: string) => (mounted = name), unmount: async () => (mounted = undefined) } as never,
    services as never,
    logsHost as never,
    { signal: new AbortController().signal, track: jest.fn(), pause: jest.fn() } as never,
  ).onApplicationBootstrap();
});

afterEach(() => {
  jest.restoreAllMocks();
  rmSync(root, { recursive: true });
});

it.each([
  ['a tenth of the pool', 100, {}, '10240Mi'],
  ['at least 1Gi', 2, {}, '1024Mi'],
  ['at most 30Gi of a large pool', 1000, {}, '30720Mi'],
  ['three times the configured space for logs', 100, { LOGS_SPACE: '20000' }, '60000Mi'],
])('claims %s', async (_, poolGiB, settings, storage) => {
  jest.spyOn(fs.promises, 'statfs').mockResolvedValue({ blocks: poolGiB, bsize: GiB } as fs.StatsFs);
  services.storesLogs.mockReturnValue(true);
  logsSettings = settings;
  await pass();
  const claim = cluster.get(resources.persistentVolumeClaims, replicated.databaseClaim);
  expect(claim?.spec?.resources?.requests).toEqual({ storage });
});

it('claims nothing on a server that stores no logs', async () => {
  jest.spyOn(fs.promises, 'statfs').mockResolvedValue({ blocks: 100, bsize: GiB } as fs.StatsFs);
  await pass();
  expect(cluster.takeWrites()).toEqual([]);
});

it('uses the local database until the volume has been created, and then moves its data', async () => {
  addData(postgres, 'local rows');
  await follow({ source: {} });
  expect([place(), mounted]).toEqual([{ directory: postgres }, undefined]);
  await follow();
  expect([place(), mounted]).toEqual([{ directory: folder, logsSpace: 1024 }, 'pv']);
  expect([readFileSync(join(folder, 'data/rows'), 'utf8'), existsSync(postgres)]).toEqual(['local rows', false]);
});

it('keeps the local data, and starts no database, if the copy fails', async () => {
  addData(postgres, 'local rows');
  jest.mocked(runProgram).mockRejectedValue(new Error('Disk quota exceeded'));
  await follow();
  expect(place()).toEqual(new Error('Disk quota exceeded'));
  expect([existsSync(join(postgres, 'data/rows')), existsSync(join(folder, 'data'))]).toEqual([true, false]);
});

it("does not replace the volume's data by local data", async () => {
  addData(postgres, 'local rows');
  addData(folder, 'replicated rows');
  await follow();
  expect(place()).toMatchObject({ directory: folder });
  expect(readFileSync(join(folder, 'data/rows'), 'utf8')).toBe('replicated rows');
});

it('starts no empty database while another server still has the logs', async () => {
  logsHost.claim.mockRejectedValue(new Error('b has the logs'));
  await follow();
  expect(place()).toEqual(new Error('b has the logs'));
});

it.each([
  ['starts to move', { move: { id: 'first', to: 'b' } }],
  ['has failed over', { primary: 'b' }],
])('unmounts a volume that %s, and names the new server', async (_, change) => {
  await follow();
  await follow(change);
  expect(mounted).toBeUndefined();
  expect(place()).toBeInstanceOf(LogsElsewhereError);
  expect((place() as Error).message).toContain('it runs only on b');
});

it('changes to the volume that the claim has adopted', async () => {
  await follow();
  await follow({}, 'adopted');
  expect([place(), mounted]).toEqual([undefined, undefined]);
  await pass();
  expect(mounted).toBe('adopted');
});

it('starts the dashboard after a failover if the former primary had one', async () => {
  writeFileSync(join(folder, 'dashboard-of-b'), '');
  await follow();
  expect(services.request.mock.calls).toEqual([['logs'], ['dashboard']]);
});
