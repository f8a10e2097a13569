import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { type PersistentVolume, type PersistentVolumeClaim, type Volume } from '#api';
import { FakeCluster, pod } from '#testing';
import { ObjectReader } from '../node/object-reader';
import { ScriptedRuntime } from '../testing/scripted-runtime';
import { VolumeManager } from './volume-manager';

describe('volumes of claims', () => {
  let root: string;
  let volumes: VolumeManager;
  let cluster: FakeCluster;
  const mounts: unknown[] = [];
  beforeEach(async () => {
    root = await fs.realpath(await fs.mkdtemp(path.join(os.tmpdir(), 'volumes-')));
    cluster = new FakeCluster();
    const { client, clock } = cluster;
    volumes = new VolumeManager(path.join(root, 'pods'), {
      client,
      clock,
      objects: new ObjectReader(client, clock),
      allocatable: () => ({}),
      runtime: new ScriptedRuntime(clock),
      podLogs: root,
      mount: (...call) => Promise.resolve(void mounts.push(call)),
    });
  });
  afterEach(() => fs.rm(root, { recursive: true }));

  /** A claim `data` that is bound to a volume. */
  const addVolume = (spec: PersistentVolume['spec'], claim: PersistentVolumeClaim = {}): void => {
    const claimRef = { namespace: 'default', name: claim.metadata?.name ?? 'data', uid: 'claim' };
    cluster.add(
      { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'disk' }, spec: { claimRef, ...spec } } as never,
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { ...claimRef, ...claim.metadata },
        spec: { volumeName: 'disk', volumeMode: spec?.volumeMode },
        status: { phase: 'Bound' },
      } as never,
    );
  };
  const setUp = async (
    name: string,
    source: Partial<Volume> = { persistentVolumeClaim: { claimName: 'data' } },
    builder = pod(name),
  ) => {
    const user = builder
      .uid(name)
      .with(({ spec }) => {
        spec!.volumes = [{ name: 'v', ...source }];
        spec!.containers[0]!.volumeMounts = [{ name: 'v', mountPath: '/v' }];
      })
      .build();
    return (await volumes.setUp(user, { hostIp: '192.0.2.1' }, () => undefined)).get('v');
  };

  it('gives a volume with ReadWriteOncePod to the next pod when the first one has ended', async () => {
    addVolume({ hostPath: { path: root }, accessModes: ['ReadWriteOncePod'] });
    await setUp('a');
    const refusal = 'volume uses the ReadWriteOncePod access mode and is already in use by another pod';
    await expect(setUp('b')).rejects.toThrow(refusal);
    await volumes.release('a');
    expect(await setUp('b')).toEqual({ hostPath: root, isReadOnly: false, isStatic: true });
  });

  it("refuses a volume that names another claim, although the claim's phase is still Bound", async () => {
    addVolume({ hostPath: { path: root }, claimRef: { namespace: 'default', name: 'data', uid: 'other' } });
    await expect(setUp('a')).rejects.toThrow('PV disk is not bound to PVC default/data');
  });

  it('removes the emptyDir of a pod that has ended', async () => {
    const { hostPath = '' } = (await setUp('a', { emptyDir: {} })) ?? {};
    await fs.writeFile(path.join(hostPath, 'file'), '');
    await volumes.release('a');
    await expect(fs.stat(hostPath)).rejects.toThrow('ENOENT');
  });

  (process.getuid?.() === 0 ? it : it.skip)('applies fsGroup to a local volume whose path is a link', async () => {
    const [inside, outside] = [Buffer.from(`${root}/disk/\xff`, 'latin1'), path.join(root, 'outside')];
    await fs.mkdir(path.join(root, 'disk'));
    for (const file of [inside, outside]) await fs.writeFile(file, '', { mode: 0o600 });
    await fs.symlink(outside, path.join(root, 'disk/out'));
    await fs.symlink(path.join(root, 'disk'), path.join(root, 'link'));
    addVolume({ local: { path: path.join(root, 'link') } });
    const member = pod('a').with(({ spec }) => (spec!.securityContext = { fsGroup: 2000 }));
    await setUp('a', undefined, member);
    expect(await fs.stat(inside)).toMatchObject({ gid: 2000, mode: 0o100660 });
    expect(await fs.stat(outside)).toMatchObject({ gid: 0, mode: 0o100600 });
  });

  (process.getuid?.() === 0 ? it : it.skip).each([
    { outcome: 'applies fsGroup for a new pod', containerID: undefined, group: 2000, mode: 0o660 },
    { outcome: 'keeps the modes that a started pod has set', containerID: 'fake://a', group: 2000, mode: 0o600 },
    {
      outcome: 'applies fsGroup if the volume of a started pod lacks it',
      containerID: 'fake://a',
      group: 0,
      mode: 0o660,
    },
  ])('$outcome', async ({ containerID, group, mode }) => {
    const [disk, key] = [path.join(root, 'disk'), path.join(root, 'disk/key')];
    await fs.mkdir(disk);
    await fs.chown(disk, 0, group);
    await fs.chmod(disk, 0o2770);
    await fs.writeFile(key, '', { mode: 0o600 });
    addVolume({ local: { path: disk } });
    const member = pod('a').with((object) => {
      object.spec!.securityContext = { fsGroup: 2000 };
      object.status = { containerStatuses: [{ containerID } as never] };
    });
    await setUp('a', undefined, member);
    expect(await fs.stat(key)).toMatchObject({ gid: 2000, mode: fs.constants.S_IFREG | mode });
  });

  it('mounts a directory of an NFS server', async () => {
    const nfs = { server: '2001:db8::1', path: '/exports', readOnly: true };
    addVolume({ nfs, mountOptions: ['nfsvers=4.2'] });
    const hostPath = path.join(root, 'pods/a/volumes/kubernetes.io~nfs/disk');
    expect(await setUp('a')).toEqual({ hostPath, isReadOnly: true });
    expect(mounts).toEqual([['[2001:db8::1]:/exports', hostPath, { type: 'nfs', options: ['ro', 'nfsvers=4.2'] }]]);
  });

  it('does not mount a block device as a file system', async () => {
    addVolume({ local: { path: '/dev/null' }, volumeMode: 'Block' });
    await expect(setUp('a')).rejects.toThrow('volume v has volumeMode Block, but is specified in volumeMounts');
  });

  it('does not start a pod with a claim that is being deleted', async () => {
    addVolume({ hostPath: { path: root } }, { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } });
    await expect(setUp('a')).rejects.toThrow('error processing PVC default/data: PVC is being deleted');
    // After a restart of the agent.
    const running = pod('b').with((object) => {
      object.status = { containerStatuses: [{ name: 'main', containerID: 'docker://1' } as never] };
    });
    expect(await setUp('b', undefined, running)).toMatchObject({ hostPath: root });
  });

  it('uses the claim of an ephemeral volume only if it was created for the pod', async () => {
    addVolume({ hostPath: { path: root } }, { metadata: { name: 'a-v' } });
    const refusal = 'PVC default/a-v was not created for pod default/a (pod is not owner)';
    await expect(setUp('a', { ephemeral: {} })).rejects.toThrow(refusal);
    const owner = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'a', controller: true };
    addVolume({ hostPath: { path: root } }, { metadata: { name: 'a-v', ownerReferences: [owner] } });
    expect(await setUp('a', { ephemeral: {} })).toMatchObject({ hostPath: root });
  });
});
