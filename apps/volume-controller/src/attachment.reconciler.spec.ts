import { type PersistentVolume, resources, type VolumeAttachment } from '#api';
import { FakeCluster, node, pod, type PodBuilder, type ReconcilerRun, startReconciler } from '#testing';
import { AttachmentReconciler } from './attachment.reconciler';

const driver = 'disks.example.com';

describe('attachments of CSI volumes', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;
  const user = (name: string, nodeName: string): PodBuilder =>
    pod(name)
      .uid(name)
      .on(nodeName)
      .with(({ spec }) => (spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]));
  const volume = (accessModes: string[]): PersistentVolume => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'pv' },
    spec: {
      accessModes,
      csi: { driver, volumeHandle: 'disk-1' },
      claimRef: { namespace: 'default', name: 'data', uid: 'claim' },
    },
  });
  beforeEach(() => {
    cluster = new FakeCluster().add(node('n1').ready(), node('n2').ready(), volume(['ReadWriteOnce']), {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'default', name: 'data', uid: 'claim' },
      spec: { volumeName: 'pv' },
    } as never);
    const config = { clientAs: () => cluster.client };
    run = startReconciler(cluster, AttachmentReconciler, { config });
  });
  afterEach(() => run.stop());

  const setStatus = (status: VolumeAttachment['status']): void => {
    const [{ metadata } = {}] = cluster.list(resources.volumeAttachments);
    cluster.edit(resources.volumeAttachments, metadata?.name ?? '', (attachment) => (attachment.status = status));
  };
  const attachedTo = (name: string) => cluster.get(resources.nodes, name)?.status?.volumesAttached ?? [];
  const nodesWithVolume = async (): Promise<string[]> => {
    await run.settled();
    return cluster.list(resources.volumeAttachments).map(({ spec }) => spec.nodeName);
  };

  it('attach a volume to the node of its pod, and detach it when the node has unmounted it', async () => {
    cluster.add(user('a', 'n1'));
    expect(await nodesWithVolume()).toEqual(['n1']);
    const inUse = [`kubernetes.io/csi/${driver}^disk-1`];
    cluster.edit(resources.nodes, 'n1', ({ status }) => (status!.volumesInUse = inUse));
    cluster.remove(resources.pods, 'default/a');
    expect(await nodesWithVolume()).toEqual(['n1']);
    cluster.edit(resources.nodes, 'n1', ({ status }) => (status!.volumesInUse = []));
    expect(await nodesWithVolume()).toEqual([]);
  });

  it('attach no volume for a later claim of the same name', async () => {
    cluster.edit(resources.persistentVolumes, 'pv', ({ spec }) => (spec!.claimRef!.uid = 'earlier'));
    cluster.add(user('a', 'n1'));
    expect(await nodesWithVolume()).toEqual([]);
  });

  it('tell the node and its pods when the volume is attached', async () => {
    cluster.add(user('a', 'n1'));
    await run.settled();
    await cluster.clock.advance(2 * 60_000);
    await run.settled();
    setStatus({ attached: false, attachError: { message: 'no such disk' } });
    await run.settled();
    expect(attachedTo('n1')).toEqual([]);
    setStatus({ attached: true });
    await run.settled();
    expect(attachedTo('n1')).toEqual([{ name: `kubernetes.io/csi/${driver}^disk-1`, devicePath: '' }]);
    expect(cluster.events).toEqual([
      `Warning FailedAttachVolume Pod/a: AttachVolume.Attach failed for volume "pv" : timed out waiting for external-attacher of ${driver} CSI driver to attach volume disk-1`,
      'Warning FailedAttachVolume Pod/a: AttachVolume.Attach failed for volume "pv" : no such disk',
      'Normal SuccessfulAttachVolume Pod/a: AttachVolume.Attach succeeded for volume "pv" ',
    ]);
  });

  it('stay if the node has just begun to use the volume for another pod', async () => {
    cluster.add(user('a', 'n1'));
    await run.settled();
    setStatus({ attached: true });
    await run.settled();
    cluster.remove(resources.pods, 'default/a');
    cluster.hold();
    cluster.edit(
      resources.nodes,
      'n1',
      ({ status }) => (status!.volumesInUse = [`kubernetes.io/csi/${driver}^disk-1`]),
    );
    expect(await nodesWithVolume()).toEqual(['n1']);
    expect(attachedTo('n1')).toHaveLength(1);
    cluster.release();
    cluster.edit(resources.nodes, 'n1', ({ status }) => (status!.volumesInUse = []));
    expect(await nodesWithVolume()).toEqual([]);
    expect(attachedTo('n1')).toEqual([]);
  });

  it('take the volume from a dead node after six minutes', async () => {
    cluster.add(user('a', 'n1'));
    await run.settled();
    cluster.edit(resources.nodes, 'n1', ({ status }) => {
      status!.volumesInUse = [`kubernetes.io/csi/${driver}^disk-1`];
      status!.conditions = [{ type: 'Ready', status: 'Unknown' }];
    });
    cluster.remove(resources.pods, 'default/a');
    await run.settled();
    await cluster.clock.advance(5 * 60_000);
    expect(await nodesWithVolume()).toEqual(['n1']);
    await cluster.clock.advance(60_000);
    expect(await nodesWithVolume()).toEqual([]);
  });

  it('allow several nodes only if the access mode does', async () => {
    cluster.add(user('a', 'n1'));
    await run.settled();
    cluster.add(user('b', 'n2'));
    expect(await nodesWithVolume()).toEqual(['n1']);
    expect(cluster.events).toEqual([]);
    setStatus({ attached: true });
    expect(await nodesWithVolume()).toEqual(['n1']);
    expect(cluster.events).toContain(
      'Warning FailedAttachVolume Pod/b: Multi-Attach error for volume "pv" Volume is already used by pod(s) a',
    );
    cluster.add(volume(['ReadWriteMany']));
    expect((await nodesWithVolume()).sort()).toEqual(['n1', 'n2']);
  });

  it('stay if somebody else has created them', async () => {
    const spec = { attacher: driver, nodeName: 'n1', source: { persistentVolumeName: 'absent' } };
    cluster.add({ apiVersion: 'storage.k8s.io/v1', kind: 'VolumeAttachment', metadata: { name: 'va' }, spec } as never);
    expect(await nodesWithVolume()).toEqual(['n1']);
  });

  it('do not exist if the driver needs none', async () => {
    const spec = { attachRequired: false };
    cluster.add(user('a', 'n1'), {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: driver },
      spec,
    } as never);
    expect(await nodesWithVolume()).toEqual([]);
  });
});
