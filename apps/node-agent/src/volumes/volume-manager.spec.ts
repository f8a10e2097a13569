import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { type Volume } from '#api';
import { FakeCluster, pod } from '#testing';
import { ObjectReader } from '../node/object-reader';
import { ScriptedRuntime } from '../testing/scripted-runtime';
import { VolumeManager } from './volume-manager';

describe('VolumeManager', () => {
  let root: string;
  let volumes: VolumeManager;
  beforeEach(async () => {
    root = await fs.mkdtemp(path.join(os.tmpdir(), 'volumes-'));
    const { client, clock } = new FakeCluster().add(
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'default', name: 'c' } },
      { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'default', name: 's' } },
    );
    volumes = new VolumeManager(root, {
      client,
      clock,
      objects: new ObjectReader(client, clock),
      allocatable: () => ({}),
      podLogs: root,
      runtime: new ScriptedRuntime(clock),
    });
  });
  afterEach(() => fs.rm(root, { recursive: true }));

  /** Sets up a volume of the pod `web` and resolves to its directory. */
  const setUp = async (source: Partial<Volume>): Promise<string> => {
    const web = pod('web')
      .uid('uid')
      .with(({ spec }) => (spec!.volumes = [{ name: 'v', ...source }]))
      .build();
    const mounted = await volumes.setUp(web, { hostIp: '192.0.2.1' }, (error) => {
      throw error;
    });
    return mounted.get('v')!.hostPath;
  };

  it('sets up a volume once if an update coincides with the start of the pod', async () => {
    const names = ['a', 'b', 'c', 'd', 'e'];
    const items = names.map((name) => ({ path: name, fieldRef: { fieldPath: 'metadata.name' } }));
    const [directory] = await Promise.all([setUp({ downwardAPI: { items } }), setUp({ downwardAPI: { items } })]);
    const contents = await Promise.all(names.map((name) => fs.readFile(path.join(directory, name), 'utf8')));
    expect(contents).toEqual(names.map(() => 'web'));
  });

  const items = [{ key: 'k', path: 'k' }];
  it.each<[string, Partial<Volume>]>([
    ['configmap "x" not found', { configMap: { name: 'x' } }],
    ['secret "x" not found', { secret: { secretName: 'x' } }],
    ['configmap references non-existent config key: k', { configMap: { name: 'c', items } }],
    ['references non-existent secret key: k', { secret: { secretName: 's', items } }],
  ])('reports: %s', async (message, source) => {
    await expect(setUp(source)).rejects.toMatchObject({ message, volume: 'v' });
  });
});
