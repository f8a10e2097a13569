import { resources } from '#api';
import { FakeCluster, startReconciler } from '#testing';
import { localPath } from '#volumes';
import { localVolume } from './local-volume';
import { NodeRecordsReconciler } from './node-records.reconciler';

function node(name: string, records = {}) {
  const annotations = { [localPath.directory]: '/volumes', [localPath.records]: JSON.stringify(records) };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, annotations, labels: { 'kubernetes.io/hostname': name } },
  };
}

it('marks a volume as used only if its own node reports data', async () => {
  const volumeOn = (host: string, uid: string) =>
    localVolume({ metadata: { uid } }, { provisioner: localPath.provisioner }, node(host));
  const cluster = new FakeCluster().add(
    node('a', { 'pvc-used': {}, 'pvc-foreign': {}, 'pvc-deleted': {} }),
    volumeOn('a', 'used'),
    volumeOn('a', 'new'),
    volumeOn('b', 'foreign'),
  );
  const run = startReconciler(cluster, NodeRecordsReconciler, { config: {} });
  await run.settled();
  run.stop();
  const marked = cluster
    .list(resources.persistentVolumes)
    .filter(({ metadata }) => metadata?.annotations?.[localPath.used]);
  expect(marked).toMatchObject([{ metadata: { name: 'pvc-used' } }]);
});
