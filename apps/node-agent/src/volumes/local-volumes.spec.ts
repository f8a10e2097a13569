import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { silentLogger } from '#telemetry';
import { apiError, FakeCluster, node, pod, settle } from '#testing';
import { type LocalRequest, reportedRecords, requestAnnotation } from '#volumes';
import { type NodeConfig } from '../config';
import { ObjectReader } from '../node/object-reader';
import { ScriptedRuntime } from '../testing/scripted-runtime';
import { testConfig } from '../testing/stubs';
import { DeletedVolumes } from './deleted-volumes';
import { readRecords } from './local-volumes';
import { VolumeManager } from './volume-manager';

const removal = 'remove.local-path.nestor.dev/';

describe('volumes of the class local-path', () => {
  let root: string;
  let directory: string;
  let host: string;
  let cluster: FakeCluster;
  beforeEach(async () => {
    root = await fs.realpath(await fs.mkdtemp(path.join(os.tmpdir(), 'volumes-')));
    directory = path.join(root, 'local-volumes');
    host = path.join(directory, 'pvc-1');
    cluster = new FakeCluster();
  });
  afterEach(() => fs.rm(root, { recursive: true }));

  /** Sets up the pod `uid` with the volume `pvc-1`, whose path is in `directory`, on a node whose files are in `nodeDirectory`. */
  function startAgent(nodeDirectory = root, claimUid = 'u1', annotations = {}) {
    const { client, clock } = cluster;
    cluster.add(
      {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: {
          name: 'pvc-1',
          annotations: { 'pv.kubernetes.io/provisioned-by': 'nestor.dev/local-path', ...annotations },
        },
        spec: { local: { path: host }, claimRef: { namespace: 'default', name: 'data', uid: claimUid } },
      } as never,
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { namespace: 'default', name: 'data', uid: claimUid },
        spec: { volumeName: 'pvc-1' },
        status: { phase: 'Bound' },
      } as never,
    );
    const volumes = new VolumeManager(path.join(nodeDirectory, 'pods'), {
      client,
      clock,
      objects: new ObjectReader(client, clock),
      allocatable: () => ({}),
      podLogs: root,
      runtime: new ScriptedRuntime(clock),
    });
    return async (uid: string): Promise<string | undefined> => {
      const user = pod(uid)
        .uid(uid)
        .with(({ spec }) => (spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]))
        .build();
      return (await volumes.setUp(user, { hostIp: '192.0.2.1' }, () => undefined)).get('v')?.hostPath;
    };
  }

  it('creates the directory for the first pod, writable for all users, and keeps it for the next', async () => {
    const setUp = startAgent();
    expect(await setUp('a')).toBe(host);
    expect((await fs.stat(host)).mode & 0o777).toBe(0o777);
    expect((await fs.stat(directory)).mode & 0o007).toBe(0);
    await fs.writeFile(path.join(host, 'row'), '1');
    await fs.chmod(host, 0o700);
    await setUp('b');
    expect(await fs.readFile(path.join(host, 'row'), 'utf8')).toBe('1');
    expect((await fs.stat(host)).mode & 0o777).toBe(0o700);
  });

  it('starts no container, of a new or a running pod, while the directory of a used volume is missing', async () => {
    const setUp = startAgent();
    await setUp('a');
    await fs.rename(directory, `${directory}.away`);
    await expect(setUp('a')).rejects.toThrow(`${host} is not a directory`);
    await expect(startAgent()('b')).rejects.toThrow(`the directory ${host} of volume pvc-1 is missing`);
    await fs.rename(`${directory}.away`, directory);
    expect(await setUp('b')).toBe(host);
  });

  it.each([
    ['moved', true],
    ['copied', false],
  ])('follows a data directory that was %s', async (_, isMoved) => {
    await startAgent()('a');
    const names = await fs.readdir(root);
    for (const name of names) await fs.cp(path.join(root, name), path.join(root, 'new', name), { recursive: true });
    if (isMoved) await fs.rm(directory, { recursive: true });
    expect(await startAgent(path.join(root, 'new'))('b')).toBe(path.join(root, 'new/local-volumes/pvc-1'));
  });

  it('does not create a used volume on a machine that was reinstalled', async () => {
    const setUp = startAgent(root, 'u1', { 'nestor.dev/local-path-used': 'true' });
    await expect(setUp('a')).rejects.toThrow('of volume pvc-1 is missing');
    await fs.mkdir(host, { recursive: true });
    expect(await setUp('b')).toBe(host);
  });

  it('does not create a volume of another data directory', async () => {
    await expect(startAgent(path.join(root, 'new'))('a')).rejects.toThrow('of volume pvc-1 is missing');
  });

  it('removes the directories of deleted volumes and reports it, and no other directories', async () => {
    for (const name of ['pvc-1', 'pvc-2']) await fs.mkdir(path.join(directory, name), { recursive: true });
    const { client, clock } = cluster;
    const annotations = { [`${removal}pvc-1`]: 'requested', [`${removal}..`]: 'requested', other: 'requested' };
    cluster.add(node('n1').with(({ metadata }) => (metadata!.annotations = annotations)));
    const deleted = new DeletedVolumes(testConfig({ directory: root }), client, clock, silentLogger(), {
      event: jest.fn(),
    });
    cluster.failNext('patch', resources.nodes, apiError(500, 'InternalError'));
    deleted.follow(cluster.get(resources.nodes, 'n1')!);
    while (clock.pending === 0) await settle();
    await clock.advance(10_000);
    await deleted.onModuleDestroy();
    expect(await fs.readdir(directory)).toEqual(['pvc-2']);
    expect(cluster.get(resources.nodes, 'n1')?.metadata?.annotations).toEqual({
      ...annotations,
      [`${removal}pvc-1`]: 'done',
    });
  });

  describe('whose claim is gone', () => {
    const claim = JSON.stringify({ name: 'default/data', uid: 'u1' });
    const event = jest.fn();
    const rows = (folder: string) => fs.readFile(path.join(root, folder, 'pvc-1/rows'), 'utf8');

    /** Starts an agent, which responds to the request. @returns the records that it reports */
    async function ask(request: LocalRequest, value = '', config: Partial<NodeConfig> = {}) {
      const { client, clock } = cluster;
      const annotations = {
        [requestAnnotation(request, 'pvc-1')]: value,
        [`${removal}pvc-1`]: request === 'retain' ? 'requested' : null,
      };
      const asked = await client.patch(resources.nodes, { namespace: '', name: 'n1' }, 'merge', {
        metadata: { annotations },
      });
      const deleted = new DeletedVolumes(testConfig({ ...config, directory: root }), client, clock, silentLogger(), {
        event,
      });
      deleted.follow(asked);
      while (clock.pending === 0) await settle();
      await deleted.onModuleDestroy();
      const responded = cluster.get(resources.nodes, 'n1')!;
      expect(responded.metadata?.annotations?.[requestAnnotation(request, 'pvc-1')]).toBeUndefined();
      return reportedRecords(responded);
    }

    beforeEach(async () => {
      cluster.add(node('n1'));
      await startAgent()('a');
      await fs.writeFile(path.join(host, 'rows'), 'kept');
    });
    afterEach(() => jest.restoreAllMocks());

    it('starts no pod through that claim again, but through a new one', async () => {
      await ask('release', claim);
      await expect(startAgent()('b')).rejects.toThrow('went back in time');
      expect(await startAgent(root, 'u2')('c')).toBe(host);
    });

    it('retains the data, and restores it', async () => {
      expect(await ask('retain', claim)).toMatchObject({ 'pvc-1': { deletedAt: expect.any(String) } });
      expect(await rows('deleted-volumes')).toBe('kept');
      await expect(startAgent(root, 'u2')('b')).rejects.toThrow('was deleted at');
      await ask('restore');
      expect(await startAgent(root, 'u2')('b')).toBe(host);
      expect(await rows('local-volumes')).toBe('kept');
    });

    it('retains the data in place on a disk of its own', async () => {
      const { rename } = fs;
      const crossesDisks = Object.assign(new Error('cross-device link'), { code: 'EXDEV' });
      jest
        .spyOn(fs, 'rename')
        .mockImplementation((from, to) => (from === host ? Promise.reject(crossesDisks) : rename(from, to)));
      const { deletedAt } = (await ask('retain', claim))['pvc-1']!;
      expect(await rows('local-volumes')).toBe('kept');
      expect(await ask('expire', deletedAt)).toEqual({});
      expect(await fs.readdir(directory)).toEqual([]);
    });

    it('ignores the expiry of a deletion that was undone', async () => {
      const { deletedAt } = (await ask('retain', claim))['pvc-1']!;
      await ask('restore');
      await ask('expire', deletedAt);
      expect(await rows('local-volumes')).toBe('kept');
    });

    it('deletes retained data before an eviction threshold is met, and says so', async () => {
      const thresholds = [{ signal: 'nodefs.available', amount: { percent: 51 }, gracePeriodMs: 0 }] as const;
      const eviction = { thresholds, maxPodGraceSeconds: 0, transitionMs: 0 };
      expect(await ask('release', claim, { eviction })).toHaveProperty('pvc-1');
      expect(await ask('retain', claim, { eviction })).toEqual({});
      expect(await readRecords(root)).toEqual({});
      expect(event).toHaveBeenCalledWith('Warning', 'DeletedVolumeDiscarded', expect.stringContaining('default/data'));
    });
  });
});
