import { randomBytes } from 'node:crypto';
import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { attachmentName, uniqueVolumeName } from '#volumes';
import { AgentHarness } from '../../testing/agent-harness';
import { CsiDriver } from '../../testing/csi-driver';

const disk = { driver: 'disks.example.com', volumeHandle: 'disk-1' };

test('a pod waits without events for its volume to be attached, and starts as soon as it is', async () => {
  const dataDir = path.join(await fs.realpath(os.tmpdir()), `csi-${randomBytes(4).toString('hex')}`);
  const registry = path.join(dataDir, 'nodes/n1/plugins_registry');
  await fs.mkdir(registry, { recursive: true });
  const driver = new CsiDriver({ name: disk.driver, registry });
  await driver.start();
  const harness = await new AgentHarness().start({ dataDir, usesHostFilesystem: true });
  const { cluster } = harness;
  while (cluster.get(resources.csiNodes, 'n1') === undefined) await harness.run(0);
  const data = { namespace: 'default', name: 'data', uid: 'claim' };
  const claim = { kind: 'PersistentVolumeClaim', spec: { volumeName: 'pv' }, status: { phase: 'Bound' } };
  cluster.add(
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'pv' },
      spec: { csi: disk, claimRef: data },
    } as never,
    { apiVersion: 'v1', metadata: data, ...claim },
    harness.pod('a', ({ spec }) => (spec!.volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }])),
  );
  while (!driver.calls.some(({ method }) => method === 'nodeGetCapabilities')) await harness.run(0);
  await harness.run(100);
  expect(cluster.events).toEqual([]);

  cluster.add({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name: attachmentName(disk, 'n1') },
    spec: { attacher: disk.driver, nodeName: 'n1', source: { persistentVolumeName: 'pv' } },
    status: { attached: true },
  } as never);
  cluster.edit(resources.nodes, 'n1', ({ status }) => {
    status!.volumesAttached = [{ name: uniqueVolumeName(disk), devicePath: '' }];
  });
  // The clock stands still, so this is not a retry.
  while (harness.runtime.running('main') === undefined) await harness.run(0);
  expect(driver.calls.at(-1)?.method).toBe('nodePublishVolume');

  await harness.stop();
  driver.stop();
  await fs.rm(dataDir, { recursive: true });
});
