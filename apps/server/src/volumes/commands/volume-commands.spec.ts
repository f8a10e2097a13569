import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resources } from '#api';
import { type ClusterAccess, type ObjectClient } from '#client';
import { asAdministrator, readCredentials, serverDirectory } from '#cluster';
import { genericServerResponse, systemClock } from '#machinery';
import { PlanChangedError } from '#plans';
import { ServersClient } from '#servers-api/client';
import { FakeCluster, node } from '#testing';
import {
  newPersistentVolume,
  newReplicatedVolume,
  type ReplicatedVolume,
  replicatedVolumes,
} from '#volumes/replicated';
import { VolumeCommands } from './volume-commands';
import { snapshotOfAge } from './volume-move.fixture';

jest.mock('#cluster', () => ({
  ...jest.requireActual<object>('#cluster'),
  asAdministrator: jest.fn(),
  readCredentials: jest.fn(),
}));

const loss = { node: 'b', generation: 1, after: '2026-01-01T00:00:00Z' };
let cluster: FakeCluster;
let client: ObjectClient;
let isAdministrator: boolean;
let onServer: jest.SpyInstance;

const edit = (change: (volume: ReplicatedVolume) => unknown): unknown => cluster.edit(replicatedVolumes, 'pv', change);
const editSpec = (change: object): unknown => edit(({ spec }) => Object.assign(spec, change));
const readSpec = () => cluster.get(replicatedVolumes, 'pv')!.spec;

function saveSnapshot(ageSeconds: number): void {
  const copy = { generation: 1, primary: 'a', named: { saved: snapshotOfAge(ageSeconds) } };
  edit((volume) => Object.assign(volume, { status: { copies: { a: copy } } }));
}

/** The commands on a terminal, with a context for the namespace shop. `meanwhile` happens while the question is open. */
function commands(meanwhile: () => unknown = () => undefined): VolumeCommands {
  const confirm = async (): Promise<boolean> => {
    meanwhile();
    return true;
  };
  return new VolumeCommands(
    { say: jest.fn(), note: jest.fn(), confirm, isInteractive: true },
    { dataDir: '', context: 'prod' },
  );
}

/** Lets a rival write just before this command's first patch. */
function beforeFirstPatch(rival: () => unknown): void {
  jest.spyOn(client, 'patch').mockImplementationOnce((...request) => {
    rival();
    return cluster.client.patch(...request);
  });
}

beforeEach(async () => {
  const claim = { namespace: 'shop', name: 'data', uid: '1' };
  const persistent = newPersistentVolume('pv', { claimRef: claim }, {});
  const bound = { status: { phase: 'Bound' } };
  cluster = new FakeCluster().add(
    node('a').ready(),
    { apiVersion: 'v1', kind: 'PersistentVolume', ...persistent, ...bound },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: claim, ...{ spec: { volumeName: 'pv' }, ...bound } },
  );
  await cluster.client.create(replicatedVolumes, newReplicatedVolume(persistent, { claim: 'shop/data', primary: 'a' }));
  saveSnapshot(60);
  editSpec({ losses: [loss] });
  cluster.takeWrites();
  isAdministrator = true;
  client = {
    ...cluster.client,
    create: async (resource, object, options) =>
      resource.kind === 'SelfSubjectAccessReview'
        ? ({ status: { allowed: isAdministrator } } as never)
        : cluster.client.create(resource, object, options),
  };
  jest.mocked(asAdministrator).mockImplementation((_, use) => use({ ...client, close: async () => undefined }));
  jest.mocked(readCredentials).mockResolvedValue({ server: '', context: 'prod', namespace: 'shop' } as ClusterAccess);
  onServer = jest.spyOn(ServersClient.prototype, 'run').mockClear().mockResolvedValue();
  let now = 0;
  jest.spyOn(systemClock, 'monotonic').mockImplementation(() => now);
  jest.spyOn(systemClock, 'setTimer').mockImplementation((ms, callback) => {
    now += ms;
    queueMicrotask(callback);
    return { cancel: () => undefined };
  });
});

describe('a name without a namespace', () => {
  it("means the context's namespace for a member", async () => {
    isAdministrator = false;
    await commands().act('volumes/rollback', 'data', { snapshot: 'saved' });
    expect(onServer.mock.calls).toMatchObject([[{}, { namespace: 'shop', name: 'data' }, {}]]);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['rollback', () => commands().act('volumes/rollback', 'data', { snapshot: 'saved', yes: true })],
    ['snapshots', () => commands().listSnapshots('data')],
    ['migrate', () => commands().migrate('data', { dataDir: '', class: 'replicated' })],
    ['adopt --as', () => commands().adopt('old', { as: 'data' })],
  ])('makes %s name both meanings to an administrator, for whom it meant default', async (_, run) => {
    await expect(run()).rejects.toThrow(/shop\/data.*default\/data.*Nothing was changed/);
    expect(cluster.takeWrites()).toEqual([]);
  });
});

it("does not repeat an action on a server after a quota's 403", async () => {
  const { create } = client;
  const exceeded = genericServerResponse(403);
  client = {
    ...client,
    create: (resource, ...rest) =>
      resource.kind === 'PersistentVolumeClaim' ? Promise.reject(exceeded) : create(resource, ...rest),
  };
  await expect(commands().act('volumes/restore', 'shop/data', { snapshot: 'saved', as: 'copy' })).rejects.toBe(
    exceeded,
  );
  expect(onServer).not.toHaveBeenCalled();
});

it.each([
  ['volumes/delete-snapshot', 'a later snapshot has taken the name', () => saveSnapshot(1)],
  ['volumes/rollback', 'a later snapshot has taken the name', () => saveSnapshot(1)],
  [
    'volumes/accept-loss',
    'another failover has lost writes',
    () => editSpec({ losses: [loss, { ...loss, node: 'c' }] }),
  ],
] as const)('%s changes nothing if %s during the question', async (type, _, meanwhile) => {
  await expect(commands(meanwhile).act(type, 'shop/data', { snapshot: 'saved' })).rejects.toThrow(PlanChangedError);
  expect(cluster.takeWrites()).toEqual([]);
});

describe('of two commands at once', () => {
  it.each([
    ['volumes/rollback', { move: { id: 'rival', to: 'b', isForced: true } }],
    ['volumes/delete-snapshot', { discarded: ['saved'] }],
    ['volumes/accept-loss', { losses: [] }],
  ] as const)('the loser of %s changes nothing, and says so', async (type, rival) => {
    beforeFirstPatch(() => editSpec(rival));
    await expect(commands().act(type, 'shop/data', { snapshot: 'saved' })).rejects.toThrow(
      /meanwhile.*Nothing was changed/,
    );
    expect(readSpec()).toMatchObject(rival);
  });

  it('a discard spares a volume that an undelete has just taken', async () => {
    cluster.remove(resources.persistentVolumeClaims, 'shop/data');
    cluster.remove(resources.persistentVolumes, 'pv');
    editSpec({ deletedAt: loss.after });
    beforeFirstPatch(() => {
      cluster.add({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' } });
      editSpec({ deletedAt: undefined });
    });
    await expect(commands().discard('pv', {})).rejects.toThrow('Nothing was changed');
    expect(readSpec().isDeleted).toBeUndefined();
  });

  it("a machine's report is no rival", async () => {
    beforeFirstPatch(() => saveSnapshot(30));
    await commands().act('volumes/accept-loss', 'shop/data', {});
    expect(readSpec().losses).toBeUndefined();
  });
});

describe('the list of volumes on a laptop', () => {
  it('asks no server while all primaries are ready', async () => {
    const listOnServer = jest.spyOn(ServersClient.prototype, 'list');
    await commands().list();
    expect(listOnServer).not.toHaveBeenCalled();
  });

  it("takes a server's diagnosis of an unavailable volume, because a recovery may have outdated its object", async () => {
    editSpec({ primary: 'gone' });
    const cause = { id: 'volume-being-compared' };
    jest.spyOn(ServersClient.prototype, 'list').mockResolvedValue({ items: [{ volume: 'pv', cause }] });
    expect((await commands().list()).volumes).toMatchObject([{ cause }]);
  });

  it('warns if no server confirms that a volume is unavailable', async () => {
    editSpec({ primary: 'gone' });
    jest.spyOn(ServersClient.prototype, 'list').mockRejectedValue(new Error('timed out'));
    const note = jest.fn();
    const { volumes } = await new VolumeCommands({ note } as never, { dataDir: '', context: 'prod' }).list();
    expect(volumes).toMatchObject([{ isPrimaryReady: false }]);
    expect(note.mock.calls).toEqual([[expect.stringMatching(/timed out.*Check nestor status/)]]);
  });
});

it("advises no command on a server while a volume's object is from before the last recovery", async () => {
  editSpec({ primary: 'gone' });
  using dataDir = mkdtempDisposableSync(join(tmpdir(), 'nestor-'));
  const { server, serverFile } = serverDirectory(dataDir.path);
  mkdirSync(server);
  writeFileSync(serverFile, JSON.stringify({ recoveries: [{ id: 'r', version: '0.4.0' }] }));
  const { volumes } = await new VolumeCommands({} as never, { dataDir: dataDir.path }).list();
  expect(volumes).toMatchObject([{ cause: { id: 'volume-being-compared', steps: [] } }]);
});
