import { type Namespace, type PersistentVolume, resources } from '#api';
import { type ObjectMeta } from '#machinery';
import { FakeCluster, startReconciler } from '#testing';
import { reservationIn } from '#volumes';
import { ReservationReconciler } from './reservation.reconciler';

const key = { namespace: 'shop', name: 'data' };
const deletionTimestamp = '2030-01-01T00:00:00Z';
const namespace = (metadata: ObjectMeta): Namespace => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: 'shop', ...metadata },
});
const reserved: PersistentVolume = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'disk', annotations: reservationIn(namespace({ uid: 'first' })) },
  spec: { claimRef: key, persistentVolumeReclaimPolicy: 'Delete' },
  status: { phase: 'Available' },
};

async function reconcile(volume: PersistentVolume, ...namespaces: Namespace[]) {
  const cluster = new FakeCluster().add(volume);
  const run = startReconciler(cluster, ReservationReconciler);
  await run.settled();
  cluster.add(...namespaces);
  await run.settled();
  run.stop();
  return cluster.get(resources.persistentVolumes, 'disk');
}

it.each([
  ['is being deleted', { uid: 'first', deletionTimestamp }],
  ['has been created anew', { uid: 'second' }],
])('releases a reserved volume and keeps its data if the namespace %s', async (_, metadata) => {
  expect((await reconcile(reserved, namespace(metadata)))?.spec).toEqual({
    claimRef: { ...key, uid: 'first' },
    persistentVolumeReclaimPolicy: 'Retain',
  });
});

it.each([
  ['its namespace', [namespace({ uid: 'first' })]],
  ['no namespace yet', []],
  ['an earlier namespace that is being deleted', [namespace({ uid: 'earlier', deletionTimestamp })]],
])('keeps the reservation while the cache has %s', async (_, namespaces) => {
  expect(await reconcile(reserved, ...namespaces)).toMatchObject(reserved);
});

it("leaves an administrator's own reservation alone", async () => {
  const preBound = { ...reserved, metadata: { name: 'disk' } };
  expect((await reconcile(preBound, namespace({ uid: 'second' })))?.spec).toEqual(reserved.spec);
});

it('removes the annotation from a volume that is bound', async () => {
  const bound = { ...reserved, spec: { claimRef: { ...key, uid: 'claim' } }, status: { phase: 'Bound' } };
  expect((await reconcile(bound))?.metadata?.annotations).toEqual({});
});
