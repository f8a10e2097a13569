import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { silentLogger } from '#telemetry';
import { apiError, FakeCluster, node, pod, settle } from '#testing';
import { ObjectReader } from '../node/object-reader';
import { ScriptedRuntime } from '../testing/scripted-runtime';
import { testConfig } from '../testing/stubs';
import { DeletedVolumes } from './local-volumes';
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
  function startAgent(nodeDirectory = root) {
    const { client, clock } = cluster;
    cluster.add(
      {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name: 'pvc-1', annotations: { 'pv.kubernetes.io/provisioned-by': 'nestor.dev/local-path' } },
        spec: { local: { path: host } },
      } as never,
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { namespace: 'default', name: 'data' },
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

  it('does not create a volume of another data directory', async () => {
    await expect(startAgent(path.join(root, 'new'))('a')).rejects.toThrow('of volume pvc-1 is missing');
  });

  it('removes the directories of deleted volumes and reports it, and no other directories', async () => {
    for (const name of ['pvc-1', 'pvc-2']) await fs.mkdir(path.join(directory, name), { recursive: true });
    const { client, clock } = cluster;
    const annotations = { [`${removal}pvc-1`]: 'requested', [`${removal}..`]: 'requested', other: 'requested' };
    cluster.add(node('n1').with(({ metadata }) => (metadata!.annotations = annotations)));
    const deleted = new DeletedVolumes(testConfig({ directory: root }), client, clock, silentLogger());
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
});
