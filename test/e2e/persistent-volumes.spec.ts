/** @needs root */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CsiDriver } from '../../apps/node-agent/src/testing/csi-driver';
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';

const database = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 0
      securityContext: {runAsUser: 1000, fsGroup: 2000}
      containers:
      - name: main
        image: nestor.local/node
        imagePullPolicy: IfNotPresent
        command: [sleep, infinity]
        volumeMounts: [{name: data, mountPath: /data, subPath: rows}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`;

const csi = 'disks.example.com';
const csiPod = `
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: ${csi}}
spec: {attachRequired: true}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  csi: {driver: ${csi}, volumeHandle: disk-1}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: disk}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: reader}
spec:
  terminationGracePeriodSeconds: 0
  nodeSelector: {topology.example.com/rack: r1}
  containers:
  - name: main
    image: nestor.local/node
    imagePullPolicy: IfNotPresent
    command: [sleep, infinity]
    volumeMounts: [{name: disk, mountPath: /disk}]
  volumes: [{name: disk, persistentVolumeClaim: {claimName: disk}}]
`;

describe('persistent volumes, on the native runtime', () => {
  const cluster = new NestorCluster({ runtime: 'native', nodes: 2 });
  const kubectl = (command: string, ...more: string[]): Promise<string> =>
    cluster.kubectl(...command.split(' '), ...more);
  const rows = (): Promise<string> => kubectl('exec db-0 -- cat /data/row');
  const insert = (row: string): Promise<string> => kubectl('exec db-0 -- sh -c', `echo ${row} >> /data/row`);
  const replacePod = async (): Promise<void> => {
    await kubectl('delete pod db-0');
    await kubectl('rollout status statefulset/db --timeout=60s');
    await kubectl('wait pod/db-0 --for=condition=Ready --timeout=60s');
  };
  const directories = (): string[] =>
    readdirSync(join(cluster.home, 'nodes'), { recursive: true, encoding: 'utf8' }).filter((name) =>
      /local-volumes\/[^/]+$/.test(name),
    );

  beforeAll(async () => {
    await cluster.up();
    await cluster.kubectlWith(database, 'apply', '-f', '-');
    await kubectl('rollout status statefulset/db --timeout=60s');
  });
  afterAll(() => cluster.purge());

  it('keep their data when the pod is replaced', async () => {
    await insert('one');
    await replacePod();
    expect(await rows()).toBe('one\n');
  });

  it('keep their data when the whole cluster crashes and starts again', async () => {
    process.kill(cluster.pid, 'SIGKILL');
    await cluster.up();
    await insert('two');
    await replacePod();
    expect(await rows()).toBe('one\ntwo\n');
  });

  it('are removed from the disk when the claim is deleted', async () => {
    expect(directories()).toHaveLength(1);
    await kubectl('delete statefulset db');
    await kubectl('delete pvc data-db-0 --timeout=60s');
    await eventually(async () => {
      expect(await kubectl('get persistentvolumes -o name')).toBe('');
      expect(directories()).toEqual([]);
    });
  });

  it('can come from a CSI driver, which is attached, mounted, unmounted and detached', async () => {
    const [node = ''] = readdirSync(join(cluster.home, 'nodes'));
    const registry = join(cluster.home, 'nodes', node, 'plugins_registry');
    const data = join(cluster.home, 'disks');
    mkdirSync(join(data, 'disk-1'), { recursive: true });
    writeFileSync(join(data, 'disk-1/text'), 'from the driver');
    const driver = new CsiDriver({ name: csi, registry, data });
    await driver.start();
    try {
      await cluster.kubectlWith(csiPod, 'apply', '-f', '-');
      // As the sidecar external-attacher.
      let attachment = '';
      await eventually(async () => {
        attachment = await kubectl('get volumeattachments -o name');
        expect(attachment).not.toBe('');
      });
      const attached = JSON.stringify({ status: { attached: true } });
      await kubectl(`patch ${attachment.trim()} --subresource=status --type=merge -p`, attached);
      await kubectl('wait pod/reader --for=condition=Ready --timeout=60s');
      expect(await kubectl('exec reader -- cat /disk/text')).toBe('from the driver');
      await kubectl('delete pod reader');
      await eventually(async () => expect(await kubectl('get volumeattachments -o name')).toBe(''));
      expect(driver.calls.at(-1)?.method).toBe('nodeUnstageVolume');
    } finally {
      driver.stop();
    }
  });
});
