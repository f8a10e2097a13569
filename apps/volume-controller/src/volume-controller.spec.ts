import { type Node, type PersistentVolume, type PersistentVolumeClaim, resources, type StorageClass } from '#api';
import { compareText } from '#machinery';
import { FakeCluster, pod, type ReconcilerRun, startReconciler } from '#testing';
import { ClaimReconciler } from './claim.reconciler';
import { VolumeReconciler } from './volume.reconciler';

const claim = (change: Partial<PersistentVolumeClaim> = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'default', name: 'data', uid: 'claim-1' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, storageClassName: '' },
  status: { phase: 'Pending' },
  ...change,
});
const volume = (name: string, spec: PersistentVolume['spec'] = {}): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '2Gi' },
    persistentVolumeReclaimPolicy: 'Retain',
    local: { path: '/disk' },
    ...spec,
  },
  status: { phase: 'Pending' },
});
const storageClass = (name: string, change: Partial<StorageClass> = {}): StorageClass => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'example.com/disks',
  volumeBindingMode: 'Immediate',
  ...change,
});
const ofClass = (storageClassName?: string): Partial<PersistentVolumeClaim> => ({
  spec: { ...claim().spec, storageClassName },
});

describe('binding of volumes and claims', () => {
  let cluster: FakeCluster;
  let runs: ReconcilerRun[];
  beforeEach(() => {
    cluster = new FakeCluster();
    runs = [startReconciler(cluster, VolumeReconciler), startReconciler(cluster, ClaimReconciler)];
  });
  afterEach(() => runs.forEach((run) => run.stop()));

  const settled = async (): Promise<void> => {
    // Each reconciler can give the other one work.
    for (let round = 0; round < 4; round++) for (const run of runs) await run.settled();
  };
  const found = (name = 'data') => cluster.get(resources.persistentVolumeClaims, `default/${name}`);
  const disk = (name = 'disk') => cluster.get(resources.persistentVolumes, name);

  it('binds a claim to a volume, and writes nothing more', async () => {
    cluster.add(volume('disk'), claim());
    await settled();
    expect(found()).toMatchObject({
      metadata: {
        annotations: { 'pv.kubernetes.io/bind-completed': 'yes', 'pv.kubernetes.io/bound-by-controller': 'yes' },
      },
      spec: { volumeName: 'disk' },
      status: { phase: 'Bound', capacity: { storage: '2Gi' }, accessModes: ['ReadWriteOnce'] },
    });
    expect(disk()).toMatchObject({
      metadata: { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } },
      spec: { claimRef: { kind: 'PersistentVolumeClaim', namespace: 'default', name: 'data', uid: 'claim-1' } },
      status: { phase: 'Bound' },
    });
    cluster.takeWrites();
    runs.forEach((run) => run.queue.add('default/data'));
    await settled();
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('gives a volume to one claim only', async () => {
    const second = claim({ metadata: { namespace: 'default', name: 'more', uid: 'claim-2' } });
    cluster.add(volume('disk'), claim(), second);
    await settled();
    expect([found()?.status?.phase, found('more')?.status?.phase].sort(compareText)).toEqual(['Bound', 'Pending']);
  });

  it('finishes a binding that was interrupted after its first write', async () => {
    const claimRef = { namespace: 'default', name: 'data', uid: 'claim-1' };
    cluster.add(volume('a-better-one', { capacity: { storage: '1Gi' } }), volume('disk', { claimRef }), claim());
    await settled();
    expect(found()?.spec?.volumeName).toBe('disk');
  });

  it('keeps a released volume, and its data, with the policy Retain', async () => {
    cluster.add(volume('disk'), claim());
    await settled();
    cluster.remove(resources.persistentVolumeClaims, 'default/data');
    await settled();
    expect(disk()?.status?.phase).toBe('Released');
    cluster.add(claim({ metadata: { namespace: 'default', name: 'data', uid: 'claim-2' } }));
    await settled();
    expect([disk()?.status?.phase, found()?.status?.phase]).toEqual(['Released', 'Pending']);
  });

  it('reports volumes that it cannot delete', async () => {
    cluster.add(volume('disk', { persistentVolumeReclaimPolicy: 'Delete' }), claim());
    await settled();
    cluster.remove(resources.persistentVolumeClaims, 'default/data');
    await settled();
    const message = 'error getting deleter volume plugin for volume "disk": no volume plugin matched';
    expect(disk()?.status).toMatchObject({ phase: 'Failed', message });
    expect(cluster.events).toEqual([`Warning VolumeFailedDelete PersistentVolume/disk: ${message}`]);
  });

  it('marks a claim as lost when its volume is gone', async () => {
    cluster.add(volume('disk'), claim());
    await settled();
    cluster.remove(resources.persistentVolumes, 'disk');
    await settled();
    expect(found()?.status).toEqual({ phase: 'Lost' });
    expect(cluster.events).toEqual([
      'Warning ClaimLost PersistentVolumeClaim/data: Bound claim has lost its PersistentVolume. Data on the volume is lost!',
    ]);
  });

  it('explains why a claim cannot have the volume that it names', async () => {
    cluster.add(
      volume('disk', { capacity: { storage: '1Mi' } }),
      claim({ spec: { ...claim().spec, volumeName: 'disk' } }),
    );
    await settled();
    expect(found()?.status?.phase).toBe('Pending');
    expect(cluster.events).toContain(
      'Warning VolumeMismatch PersistentVolumeClaim/data: Cannot bind to requested volume "disk": requested PV is too small',
    );
  });

  it('gives a claim without a class the default class as soon as there is one', async () => {
    cluster.add(claim(ofClass()));
    await settled();
    expect(cluster.events).toEqual([
      'Normal FailedBinding PersistentVolumeClaim/data: no persistent volumes available for this claim and no storage class is set',
    ]);
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
    cluster.add(storageClass('disks', { metadata: { name: 'disks', annotations } }));
    await settled();
    expect(found()).toMatchObject({
      metadata: { annotations: { 'volume.kubernetes.io/storage-provisioner': 'example.com/disks' } },
      spec: { storageClassName: 'disks' },
    });
  });

  it.each([
    ['kubernetes.io/no-provisioner', undefined, 'no volume plugin matched name: kubernetes.io/no-provisioner'],
    ['kubernetes.io/aws-ebs', 'ebs.csi.aws.com', "created either by the external provisioner 'ebs.csi.aws.com'"],
  ])('asks the driver that has replaced a volume plugin: %s', async (provisioner, driver, message) => {
    cluster.add(storageClass('old', { provisioner }), claim(ofClass('old')));
    await settled();
    expect(found()?.metadata?.annotations?.['volume.kubernetes.io/storage-provisioner']).toBe(driver);
    expect(cluster.events[0]).toContain(message);
  });

  it('lets the scheduler choose the volume with WaitForFirstConsumer', async () => {
    const waiting = pod('app').with((object) => {
      object.spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
    });
    cluster.add(storageClass('late', { volumeBindingMode: 'WaitForFirstConsumer' }), waiting);
    cluster.add(volume('disk', { storageClassName: 'late' }), claim(ofClass('late')));
    await settled();
    expect(found()?.status?.phase).toBe('Pending');
    expect(new Set(cluster.events)).toEqual(
      new Set(['Normal WaitForPodScheduled PersistentVolumeClaim/data: waiting for pod app to be scheduled']),
    );
  });

  it('reports which pod a claim waits for, also if the pod was created later', async () => {
    cluster.add(storageClass('late', { volumeBindingMode: 'WaitForFirstConsumer' }), claim(ofClass('late')));
    await settled();
    const user = pod('app').with((object) => {
      object.spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
    });
    cluster.add(user);
    await cluster.clock.advance(15_000);
    await settled();
    expect(cluster.events.at(-1)).toContain('waiting for pod app to be scheduled');
  });

  describe('on a node', () => {
    const selected = { 'volume.kubernetes.io/selected-node': 'n1' };
    const name = 'pvc-claim-1';
    const removal = `remove.local-path.nestor.dev/${name}`;
    const node = (annotations: Record<string, string>): Node => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'n1', labels: { 'kubernetes.io/hostname': 'n1' }, annotations },
    });
    const onNode = (): PersistentVolumeClaim => {
      const wanted = claim(ofClass('local'));
      return { ...wanted, metadata: { ...wanted.metadata, annotations: selected } };
    };
    const local = storageClass('local', {
      provisioner: 'nestor.dev/local-path',
      reclaimPolicy: 'Delete',
      volumeBindingMode: 'WaitForFirstConsumer',
    });

    it('provisions a directory, and deletes the volume after the node has removed it', async () => {
      cluster.add(node({ 'nestor.dev/local-path-directory': '/data' }), local, onNode());
      await settled();
      expect(found()).toMatchObject({ spec: { volumeName: name }, status: { phase: 'Bound' } });
      expect(disk(name)?.spec).toMatchObject({ local: { path: `/data/${name}` }, storageClassName: 'local' });

      cluster.remove(resources.persistentVolumeClaims, 'default/data');
      await settled();
      expect(disk(name)?.status?.phase).toBe('Released');
      const annotations = () => cluster.get(resources.nodes, 'n1')?.metadata?.annotations;
      expect(annotations()?.[removal]).toBe('requested');

      cluster.edit(resources.nodes, 'n1', ({ metadata }) => (metadata!.annotations![removal] = 'done'));
      await settled();
      expect(disk(name)).toBeUndefined();
      expect(annotations()).not.toHaveProperty([removal]);
    });

    it('lets the scheduler choose again if the node has no directory', async () => {
      cluster.add(node({}), local, onNode());
      await settled();
      expect(found()?.metadata?.annotations).toEqual({});
      expect(cluster.events[0]).toBe(
        'Warning ProvisioningFailed PersistentVolumeClaim/data: failed to provision volume with StorageClass "local": node n1 has no directory for volumes',
      );
    });
  });
});
