import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { type Volume } from '#api';
import { silentLogger } from '#telemetry';
import { FakeCluster, pod } from '#testing';
import { ObjectReader } from '../node/object-reader';
import { ScriptedRuntime } from '../testing/scripted-runtime';
import { MemoryBacking } from './memory-backing';
import { removeTree } from './mounts';
import { VolumeManager } from './volume-manager';

const isRoot = process.getuid?.() === 0;

/** Changing owners and mounting requires root. */
(isRoot ? describe : describe.skip)('volume permissions', () => {
  let root: string;
  const cluster = new FakeCluster().add(
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'default', name: 'c' }, data: { a: '1' } } as never,
    { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'default', name: 's' }, data: { a: 'MQ==' } } as never,
  );
  const { client, clock } = cluster;
  beforeEach(async () => {
    root = await fs.realpath(await fs.mkdtemp(path.join(os.tmpdir(), 'volumes-')));
  });
  afterEach(() => removeTree(root));

  const setUp = async (source: Partial<Volume>, fsGroup?: number): Promise<string> => {
    const volumes = new VolumeManager(root, {
      client,
      clock,
      objects: new ObjectReader(client, clock),
      allocatable: () => ({}),
      podLogs: root,
      memory: new MemoryBacking(silentLogger()),
      runtime: new ScriptedRuntime(clock),
    });
    const owner = pod('web')
      .uid('uid')
      .with(({ spec }) => {
        spec!.volumes = [{ name: 'v', ...source }];
        if (fsGroup !== undefined) spec!.securityContext = { fsGroup };
      })
      .build();
    const mounted = await volumes.setUp(owner, { hostIp: '192.0.2.1' }, (error) => {
      throw error;
    });
    return mounted.get('v')!.hostPath;
  };
  const modeOf = async (file: string): Promise<string> => ((await fs.stat(file)).mode & 0o7777).toString(8);

  it.each<[string, Partial<Volume>, string, string]>([
    ['emptyDir', { emptyDir: {} }, '777', '2777'],
    ['emptyDir in memory', { emptyDir: { medium: 'Memory' } }, '1777', '3777'],
    ['configMap', { configMap: { name: 'c' } }, '777', '2777'],
    ['secret', { secret: { secretName: 's' } }, '1777', '3777'],
    ['projected', { projected: { sources: [{ secret: { name: 's' } }] } }, '1777', '3777'],
    [
      'downwardAPI',
      { downwardAPI: { items: [{ path: 'a', fieldRef: { fieldPath: 'metadata.name' } }] } },
      '1777',
      '3777',
    ],
  ])('are the same as with the kubelet for %s, without and with fsGroup', async (_, source, plain, owned) => {
    expect(await modeOf(await setUp(source))).toBe(plain);
    await removeTree(path.join(root, 'uid'));
    const directory = await setUp(source, 4000);
    expect([await modeOf(directory), (await fs.stat(directory)).gid]).toEqual([owned, 4000]);
  });

  it('let the group read files from the API', async () => {
    const file = path.join(await setUp({ secret: { secretName: 's', defaultMode: 0o400 } }, 4000), 'a');
    expect([await modeOf(file), (await fs.stat(file)).gid]).toEqual(['440', 4000]);
  });

  it('of an emptyDir that a container has changed survive a restart of the agent', async () => {
    const directory = await setUp({ emptyDir: {} }, 4000);
    await fs.chmod(directory, 0o700);
    expect(await modeOf(await setUp({ emptyDir: {} }, 4000))).toBe('700');
  });
});
