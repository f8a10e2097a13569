import { resources } from '#api';
import { FakeCluster, startReconciler } from '#testing';
import { localPath, localSnapshots, readClaimRequest, readNodeRequests } from '#volumes';
import { localVolume } from './local-volume';
import { SnapshotRequestReconciler } from './snapshot-request.reconciler';

function node(status = 'True', report: object = { [localSnapshots.report]: '{}' }) {
  const annotations = { [localPath.directory]: '/volumes', ...report };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'a', annotations, labels: { 'kubernetes.io/hostname': 'a' } },
    status: { conditions: [{ type: 'Ready', status }] },
  };
}

function claim(name: string, { namespace = 'shop', volumeName = `pvc-${name}`, request = {} } = {}) {
  const annotations: Record<string, string> =
    name === 'data' ? { [localSnapshots.claimRequest]: JSON.stringify(request) } : {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, uid: name, annotations },
    spec: { volumeName },
    status: { phase: 'Bound' },
  };
}

async function start(host: ReturnType<typeof node>, request: object) {
  const bound = [claim('data', { request }), claim('wal'), claim('secret', { namespace: 'bank' })];
  const volumes = bound.map((one) => localVolume(one, { provisioner: localPath.provisioner }, host));
  const cluster = new FakeCluster().add(host, ...bound, ...volumes, claim('thief', { volumeName: 'pvc-secret' }));
  const run = startReconciler(cluster, SnapshotRequestReconciler);
  await run.settled();
  return {
    cluster,
    run,
    onNode: () => [...readNodeRequests(cluster.get(resources.nodes, 'a')!)],
    onClaim: () => readClaimRequest(cluster.get(resources.persistentVolumeClaims, 'shop/data')!),
  };
}

it('passes a request on to the node as a snapshot and nothing else, and its result back', async () => {
  const { cluster, run, onNode, onClaim } = await start(node(), { name: 'one', others: ['wal'], action: 'swap' });
  const [annotation, request] = onNode()[0]!;
  expect(request).toMatchObject({ action: 'take', name: 'one', volumes: ['pvc-data', 'pvc-wal'] });
  expect(onClaim()).toMatchObject({ isAccepted: true });
  cluster.edit(resources.nodes, 'a', ({ metadata }) => {
    metadata!.annotations![annotation] = JSON.stringify({ ...request, result: { error: 'no room' } });
  });
  await run.settled();
  run.stop();
  expect([onClaim()?.result, onNode()]).toEqual([{ error: 'no room' }, []]);
});

it.each([
  ["a claim that names another namespace's volume", node(), { others: ['thief'] }, 'thief is not bound'],
  ['the name of a replaced state', node(), { name: 'before-rollback-1' }, 'is reserved'],
  ['a node that is not ready', node('Unknown'), {}, 'a is not ready'],
  ['a node of an earlier version', node('True', {}), {}, 'upgrade it'],
])('refuses %s', async (_, host, request, error) => {
  const { run, onNode, onClaim } = await start(host, { name: 'one', others: [], ...request });
  run.stop();
  expect([onClaim()?.result, onNode()]).toEqual([{ error: expect.stringContaining(error) }, []]);
});
