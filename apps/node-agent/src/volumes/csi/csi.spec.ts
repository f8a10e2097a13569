import { randomBytes } from 'node:crypto';
import fs from 'node:fs/promises';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { status } from '@grpc/grpc-js';
import { type CSIDriver as DriverObject, type PersistentVolume, resources } from '#api';
import { silentLogger } from '#telemetry';
import { FakeCluster, node, pod, settle } from '#testing';
import { attachmentName } from '#volumes';
import { ObjectReader } from '../../node/object-reader';
import { CsiDriver } from '../../testing/csi-driver';
import { ScriptedRuntime } from '../../testing/scripted-runtime';
import { testConfig } from '../../testing/stubs';
import { VolumeManager } from '../volume-manager';
import { CsiVolumes } from './csi-volumes';
import { CsiDrivers } from './drivers';

const name = 'disks.example.com';

describe('CSI', () => {
  let root: string;
  let cluster: FakeCluster;
  let driver: CsiDriver;
  let drivers: CsiDrivers;
  let volumes: VolumeManager;

  const driverObject = (spec: DriverObject['spec']): DriverObject => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name },
    spec,
  });
  const volume: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'pv' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      claimRef: { namespace: 'default', name: 'data', uid: 'claim' },
      csi: { driver: name, volumeHandle: 'disk-1', volumeAttributes: { size: 'big' } },
    },
  };

  beforeEach(async () => {
    // Short, because the path of a socket has at most 107 characters.
    root = path.join(await fs.realpath(os.tmpdir()), `csi-${randomBytes(4).toString('hex')}`);
    await fs.mkdir(path.join(root, 'plugins_registry'), { recursive: true });
    cluster = new FakeCluster().add(node('n1').uid('node-uid'), volume, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'default', name: 'data', uid: 'claim' },
      spec: { volumeName: 'pv' },
      status: { phase: 'Bound' },
    } as never);
    const { client, clock } = cluster;
    driver = new CsiDriver({ name, registry: path.join(root, 'plugins_registry') });
    await driver.start();
    const objects = new ObjectReader(client, clock);
    const config = testConfig({ directory: root, kubeletDirectory: `${root}-link` });
    drivers = new CsiDrivers(config, client, clock, silentLogger());
    await drivers.start();
    volumes = new VolumeManager(path.join(root, 'pods'), {
      client,
      clock,
      objects,
      allocatable: () => ({}),
      podLogs: root,
      runtime: new ScriptedRuntime(clock),
      csi: new CsiVolumes(config, client, clock, objects, drivers),
      recorder: cluster.recorder(),
    });
  });
  afterEach(async () => {
    await drivers.onModuleDestroy();
    driver.stop();
    await fs.rm(root, { recursive: true });
    await fs.rm(`${root}-link`, { force: true, recursive: true });
  });

  const setUp = (podName: string) => {
    const user = pod(podName)
      .uid(podName)
      .on('n1')
      .with(({ spec }) => (spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]))
      .build();
    return volumes.setUp(user, { hostIp: '192.0.2.1' }, () => undefined);
  };
  const mounts = (): string[] => {
    const methods = driver.calls.map(({ method }) => method).filter((method) => method.endsWith('Volume'));
    driver.calls.length = 0;
    return methods;
  };

  it('registers a driver in the Node and its CSINode', () => {
    expect(cluster.get(resources.nodes, 'n1')?.metadata).toMatchObject({
      annotations: { 'csi.volume.kubernetes.io/nodeid': `{"${name}":"machine-1"}` },
      labels: { 'topology.example.com/rack': 'r1' },
    });
    expect(cluster.get(resources.csiNodes, 'n1')).toMatchObject({
      metadata: { ownerReferences: [{ kind: 'Node', name: 'n1', uid: 'node-uid' }] },
      spec: {
        drivers: [
          { name, nodeID: 'machine-1', topologyKeys: ['topology.example.com/rack'], allocatable: { count: 8 } },
        ],
      },
    });
    expect(driver.calls.at(-1)).toEqual({
      method: 'notifyRegistrationStatus',
      request: { pluginRegistered: true, error: '' },
    });
  });

  it('withdraws a driver whose socket is gone', async () => {
    driver.stop();
    while (cluster.get(resources.csiNodes, 'n1')?.spec.drivers.length !== 0) await settle();
    expect(cluster.get(resources.nodes, 'n1')?.metadata?.annotations).toEqual({});
  });

  it('registers the driver again when it is back', async () => {
    driver.stop();
    while (cluster.get(resources.csiNodes, 'n1')?.spec.drivers.length !== 0) await settle();
    // As the API returns it.
    cluster.edit(resources.csiNodes, 'n1', ({ spec }) => (spec.drivers = null as never));
    driver = new CsiDriver({ name, registry: path.join(root, 'plugins_registry') });
    await driver.start();
    while (cluster.get(resources.csiNodes, 'n1')?.spec.drivers === null) await settle();
    expect(cluster.get(resources.csiNodes, 'n1')?.spec.drivers).toMatchObject([{ name }]);
  });

  it('registers drivers again when the Node was created anew', async () => {
    drivers.follow(cluster.get(resources.nodes, 'n1')!);
    cluster.remove(resources.csiNodes, 'n1');
    cluster.add(node('n1').uid('new-uid'));
    drivers.follow(cluster.get(resources.nodes, 'n1')!);
    while (cluster.get(resources.csiNodes, 'n1') === undefined) await settle();
    expect(cluster.get(resources.csiNodes, 'n1')?.metadata?.ownerReferences?.[0]?.uid).toBe('new-uid');
  });

  it('registers drivers although another one does not respond', async () => {
    const registry = path.join(root, 'plugins_registry');
    const connections: net.Socket[] = [];
    const silent = net.createServer((socket) => connections.push(socket));
    silent.listen(path.join(registry, 'a-silent-driver.sock'));
    const other = new CsiDriver({ name: 'other.example.com', registry });
    await other.start();
    const names = () => cluster.get(resources.csiNodes, 'n1')?.spec.drivers.map((known) => known.name);
    while (names()?.length !== 2) await settle();
    expect(names()).toContain('other.example.com');
    other.stop();
    silent.close();
    for (const connection of connections) connection.destroy();
  });

  it('stages a volume once and publishes it for each pod', async () => {
    cluster.add(driverObject({ attachRequired: false, podInfoOnMount: true }));
    const mounted = await setUp('a');
    const targetPath = path.join(root, 'pods/a/volumes/kubernetes.io~csi/pv/mount');
    expect(mounted.get('v')).toMatchObject({ hostPath: targetPath, isReadOnly: false });
    expect(driver.calls.at(-1)?.request).toMatchObject({
      volumeId: 'disk-1',
      targetPath,
      volumeContext: { size: 'big', 'csi.storage.k8s.io/pod.name': 'a' },
    });
    await setUp('b');
    mounts();
    await volumes.tearDown('a');
    expect(mounts()).toEqual(['nodeUnpublishVolume']);
    await volumes.tearDown('b');
    expect(mounts()).toEqual(['nodeUnpublishVolume', 'nodeUnstageVolume']);
    expect(await fs.readdir(path.join(root, 'plugins/kubernetes.io/csi', name))).toEqual([]);
  });

  it('releases a volume that the driver does not know', async () => {
    cluster.add(driverObject({ attachRequired: false }));
    const missing = { code: status.NOT_FOUND, details: 'no such disk' };
    for (const method of ['nodeStageVolume', 'nodeUnpublishVolume']) driver.failures.set(method, missing);
    driver.failures.set('nodeUnstageVolume', { code: status.INVALID_ARGUMENT, details: 'not staged' });
    await expect(setUp('a')).rejects.toMatchObject({
      volume: 'pv',
      operation: 'MountDevice',
      message: 'rpc error: code = NotFound desc = no such disk',
    });
    await volumes.tearDown('a');
    expect(await volumes.podsOnDisk()).toEqual([]);
  });

  it('keeps a volume that the driver fails to unmount', async () => {
    cluster.add(driverObject({ attachRequired: false }));
    await setUp('a');
    driver.failures.set('nodeUnstageVolume', { code: status.INTERNAL, details: 'device is busy' });
    await expect(volumes.tearDown('a')).rejects.toThrow('device is busy');
    driver.failures.clear();
    mounts();
    await volumes.tearDown('a');
    expect(mounts()).toEqual(['nodeUnpublishVolume', 'nodeUnstageVolume']);
  });

  it("gives drivers the kubelet's paths if these lead to the node's directory", async () => {
    cluster.add(driverObject({ attachRequired: false }));
    await fs.symlink(root, `${root}-link`);
    const mounted = await setUp('a');
    const inPod = 'pods/a/volumes/kubernetes.io~csi/pv/mount';
    expect(mounted.get('v')?.hostPath).toBe(path.join(root, inPod));
    expect(driver.calls.at(-1)?.request).toMatchObject({
      stagingTargetPath: expect.stringContaining(`${root}-link/plugins/kubernetes.io/csi/`) as string,
      targetPath: path.join(`${root}-link`, inPod),
    });
  });

  it("finds a socket below the kubelet's path in the node's directory, and gives that driver the kubelet's paths", async () => {
    driver.stop();
    while (cluster.get(resources.csiNodes, 'n1')?.spec.drivers.length !== 0) await settle();
    // Only Linux can reach a socket whose path is this long.
    const folder = path.join('plugins', 'x'.repeat(process.platform === 'linux' ? 120 : 1));
    const registry = path.join(root, 'plugins_registry');
    await fs.symlink(registry, path.join(root, folder));
    driver = new CsiDriver({ name, registry, endpoint: path.join(`${root}-link`, folder, `${name}-reg.sock`) });
    await driver.start();
    cluster.add(driverObject({ attachRequired: false }));
    while (!(await drivers.pathsFor(name).then(Boolean, () => false))) await settle();
    await setUp('a');
    expect(driver.calls.at(-1)?.request['targetPath']).toBe(`${root}-link/pods/a/volumes/kubernetes.io~csi/pv/mount`);
  });

  it('expands the file system of a volume that has grown, while the pod runs', async () => {
    cluster.add(driverObject({ attachRequired: false }));
    await setUp('a');
    mounts();
    await setUp('a');
    expect(mounts()).toEqual([]);
    cluster.edit(resources.persistentVolumes, 'pv', ({ spec }) => (spec!.capacity = { storage: '2Gi' }));
    cluster.edit(resources.persistentVolumeClaims, 'default/data', ({ status }) => {
      status!.conditions = [{ type: 'FileSystemResizePending', status: 'True' }];
    });
    await cluster.clock.advance(60_000);
    await setUp('a');
    expect(driver.calls.at(-1)?.request).toMatchObject({ capacityRange: { requiredBytes: 2n ** 31n } });
    expect(mounts()).toEqual(['nodeExpandVolume']);
    expect(cluster.get(resources.persistentVolumeClaims, 'default/data')?.status).toEqual({
      phase: 'Bound',
      capacity: { storage: '2Gi' },
      conditions: [],
    });
    const said = 'MountVolume.NodeExpandVolume succeeded for volume "pv" n1';
    expect(cluster.events).toEqual(
      ['Pod/a', 'PersistentVolumeClaim/data'].map((about) => `Normal FileSystemResizeSuccessful ${about}: ${said}`),
    );
  });

  it('publishes a volume repeatedly if the driver wants that', async () => {
    cluster.add(driverObject({ attachRequired: false, requiresRepublish: true }));
    await setUp('a');
    mounts();
    await setUp('a');
    expect(mounts()).toEqual([]);
    await cluster.clock.advance(60_000);
    await setUp('a');
    expect(mounts()).toEqual(['nodePublishVolume']);
  });

  it('waits until the volume is attached, and reports its use until it is unmounted', async () => {
    await expect(setUp('a')).rejects.toThrow('volume pv is not attached to the node yet');
    expect(mounts()).toEqual([]);
    cluster.add({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'VolumeAttachment',
      metadata: { name: attachmentName({ driver: name, volumeHandle: 'disk-1' }, 'n1') },
      spec: { attacher: name, nodeName: 'n1', source: { persistentVolumeName: 'pv' } },
      status: { attached: true, attachmentMetadata: { device: '/dev/x' } },
    } as never);
    cluster.edit(resources.nodes, 'n1', (self) => {
      self.status = { ...self.status, volumesAttached: [{ name: `kubernetes.io/csi/${name}^disk-1`, devicePath: '' }] };
    });
    const inUse = () => cluster.get(resources.nodes, 'n1')?.status?.volumesInUse;
    await setUp('a');
    expect(driver.calls.at(-1)?.request).toMatchObject({ publishContext: { device: '/dev/x' } });
    expect(inUse()).toEqual([`kubernetes.io/csi/${name}^disk-1`]);
    await volumes.release('a');
    expect(inUse()).toEqual([]);
  });
});
