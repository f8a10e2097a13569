import { type PersistentVolume, type PersistentVolumeClaim, resources, type StorageClass } from '#api';
import { type ObjectClient } from '#client';
import { keyOf, objectKey, systemClock } from '#machinery';
import { unlessRefused } from '#plans';
import { FakeCluster, node, pod, type PodBuilder, statefulSet } from '#testing';
import { localPath, type LocalRecords, requestAnnotation } from '#volumes';
import { replicated, replicatedVolumes, type VolumeSpec } from '#volumes/replicated';
import { cluster as volumeFacts } from '../../../cluster/lifecycle/facts.fixture';
import { applyAdoption } from './apply';
import { collectAdoption } from './collect';
import { type AdoptionPlan, type AdoptionRequest, planAdoption } from './plan';

const { persistentVolumeClaims: claims, persistentVolumes: volumes, pods } = resources;
const DELETED_AT = '2025-12-31T00:00:00Z';
let cluster: FakeCluster;

function storageClass(name: string, provisioner: string, parameters?: Record<string, string>): StorageClass {
  return { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name }, provisioner, parameters };
}

/** The ready node a has the local volume `old`, whose claim was shop/db. */
function createCluster(record: LocalRecords[string] = {}): void {
  const records = { old: { claim: { name: 'shop/db', uid: 'former' }, size: '2Gi', ...record } };
  const annotations = { [localPath.records]: JSON.stringify(records), [localPath.directory]: '/volumes' };
  cluster = new FakeCluster().add(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
    node('a').ready().annotations(annotations),
    storageClass('local-path', localPath.provisioner),
  );
  cluster.hasGracefulPods = true;
}

function user(name: string, host = 'a'): PodBuilder {
  const mounted = [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }];
  const builder = pod(name).in('shop').uid(`first-${name}`).on(host);
  return builder.with(({ spec }) => (spec!.volumes = mounted));
}

/** shop/db exists again with the volume `new`. A pod of a StatefulSet and a pod without a controller use it. */
function addClaimInUse(): void {
  const metadata = { namespace: 'shop', name: 'db', uid: 'current' };
  const claim: PersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...metadata, labels: { app: 'db' }, finalizers: ['kubernetes.io/pvc-protection'] },
    spec: { volumeName: 'new', resources: { requests: { storage: '1Gi' } } },
    status: { phase: 'Bound' },
  };
  const volume: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'new' },
    spec: { claimRef: metadata, persistentVolumeReclaimPolicy: 'Delete' },
    status: { phase: 'Bound' },
  };
  cluster.add(claim, volume, user('db-0').ownedBy(statefulSet('db')), user('bare'));
}

async function addReplicatedVolume(name: string, change: Partial<VolumeSpec>): Promise<void> {
  const { spec, status } = volumeFacts({ bytes: 1 << 30, ...change }).volumes[0]!;
  await cluster.client.create(replicatedVolumes, { metadata: { name }, spec, status });
  cluster.edit(replicatedVolumes, name, (volume) => Object.assign(volume, { status }));
}

/** What the binder and the node agent do while the command waits. */
function runControllers(): void {
  for (const { metadata } of cluster.list(pods)) {
    const key = objectKey({ metadata });
    if (metadata?.deletionTimestamp !== undefined) void cluster.client.delete(pods, key, { gracePeriodSeconds: 0 });
  }
  for (const claim of cluster.list(claims)) {
    const name = claim.spec?.volumeName ?? '';
    if (cluster.get(volumes, name)?.spec?.claimRef?.name !== claim.metadata?.name) continue;
    cluster.edit(claims, keyOf(claim), (one) => (one.status = { phase: 'Bound' }));
    cluster.edit(volumes, name, (one) => (one.status = { phase: 'Bound' }));
  }
  cluster.edit(
    resources.nodes,
    'a',
    ({ metadata }) => delete metadata!.annotations![requestAnnotation('restore', 'old')],
  );
}

/** Makes the command's pauses take no time, and runs `work` in each. */
function whileWaiting(work: () => void): void {
  let now = 0;
  jest.spyOn(systemClock, 'monotonic').mockImplementation(() => now);
  jest.spyOn(systemClock, 'setTimer').mockImplementation((ms, callback) => {
    now += ms;
    work();
    queueMicrotask(callback);
    return { cancel: () => undefined };
  });
}

async function plan(request: AdoptionRequest = { volume: 'old' }): Promise<AdoptionPlan> {
  return unlessRefused(planAdoption(await collectAdoption(cluster.client, request)));
}

const adopt = async (request?: AdoptionRequest): Promise<void> => applyAdoption(cluster.client, await plan(request));

function expectClaimReplaced(): void {
  expect(cluster.get(claims, 'shop/db')).toMatchObject({
    metadata: { labels: { app: 'db' } },
    spec: { volumeName: 'old' },
    status: { phase: 'Bound' },
  });
  expect(cluster.get(volumes, 'new')?.spec?.persistentVolumeReclaimPolicy).toBe('Retain');
  const left = cluster.list(pods).map(({ metadata, spec }) => [metadata?.name, metadata?.finalizers, spec?.nodeName]);
  expect(left).toEqual([['bare', undefined, undefined]]);
  expect(cluster.get(volumes, 'old')?.spec?.persistentVolumeReclaimPolicy).toBe('Delete');
  expect(cluster.get(volumes, 'old')?.metadata?.annotations?.['volumes.nestor.dev/adoption']).toBeUndefined();
}

beforeEach(() => {
  createCluster();
  whileWaiting(runControllers);
});

describe('a local volume', () => {
  it('gets a namespace, a PersistentVolume on its node, and a bound claim of its size', async () => {
    await adopt({ volume: 'old', as: 'archive/db' });
    expect(cluster.get(resources.namespaces, 'archive')).toBeDefined();
    const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: ['a'] };
    expect(cluster.get(volumes, 'old')?.spec).toMatchObject({
      claimRef: { namespace: 'archive', name: 'db' },
      local: { path: '/volumes/old' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    });
    expect(cluster.get(claims, 'archive/db')).toMatchObject({
      spec: { storageClassName: 'local-path', volumeName: 'old', resources: { requests: { storage: '2Gi' } } },
      status: { phase: 'Bound' },
    });
  });

  it('gets no PersistentVolume if its node has deleted the retained data meanwhile', async () => {
    createCluster({ deletedAt: DELETED_AT });
    const planned = await plan();
    cluster.edit(resources.nodes, 'a', ({ metadata }) => (metadata!.annotations![localPath.records] = '{}'));
    await expect(applyAdoption(cluster.client, planned)).rejects.toThrow('the data of old has been deleted meanwhile');
    expect(cluster.list(volumes)).toEqual([]);
  });

  it('gets no claim if a discard has reached its node since the plan', async () => {
    const planned = await plan();
    cluster.edit(
      resources.nodes,
      'a',
      ({ metadata }) => (metadata!.annotations![requestAnnotation('discard', 'old')] = 'requested'),
    );
    await expect(applyAdoption(cluster.client, planned)).rejects.toThrow('the data of old has been deleted meanwhile');
    expect(cluster.list(claims)).toEqual([]);
  });

  it('gets no claim while its PersistentVolume is being deleted', async () => {
    cluster.add({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'old', deletionTimestamp: DELETED_AT },
    });
    await expect(adopt()).rejects.toThrow('the PersistentVolume old is being deleted');
    expect(cluster.takeWrites()).toEqual([]);
  });
});

describe('replacing a claim that is in use', () => {
  beforeEach(addClaimInUse);

  it('keeps the data of the old claim, and creates only the pod without a controller again', async () => {
    await adopt();
    expectClaimReplaced();
  });

  it('retains the volume of the old claim before it deletes that claim, and deletes the pods last', async () => {
    await adopt();
    const writes = cluster.takeWrites();
    const order = ['patch persistentvolumes new', 'delete persistentvolumeclaims shop/db', 'delete pods shop/db-0'];
    expect([...new Set(writes)].filter((write) => order.includes(write))).toEqual(order);
  });

  it('keeps the ended pod of a StatefulSet until the new claim exists', async () => {
    const seen: unknown[] = [];
    whileWaiting(() => {
      if (cluster.get(claims, 'shop/db')?.spec?.volumeName === 'old')
        seen.push(cluster.get(pods, 'shop/db-0')?.metadata?.uid);
      runControllers();
    });
    await adopt();
    expect(seen).toEqual(['first-db-0']);
  });

  it('keeps the old claim while one of its pods runs on a ready node', async () => {
    whileWaiting(() => undefined);
    await expect(adopt()).rejects.toThrow('the pod db-0 has not ended');
    expect(cluster.get(claims, 'shop/db')?.metadata?.uid).toBe('current');
  });

  it('does not wait for pods on a lost machine', async () => {
    cluster.add(user('db-0', 'lost').ownedBy(statefulSet('db')), user('bare', 'lost'));
    whileWaiting(() => cluster.get(claims, 'shop/db')?.spec?.volumeName === 'old' && runControllers());
    await adopt();
    expectClaimReplaced();
  });

  it('changes nothing if the new claim would exceed a quota', async () => {
    const limits = { hard: { 'requests.storage': '1Gi' } };
    const metadata = { namespace: 'shop', name: 'team' };
    cluster.add({ apiVersion: 'v1', kind: 'ResourceQuota', metadata, ...{ spec: limits, status: limits } });
    await expect(adopt()).rejects.toThrow('which is above their quota');
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('does not delete a claim that has taken the name since the plan', async () => {
    const planned = await plan();
    cluster.edit(claims, 'shop/db', ({ metadata }) => (metadata!.uid = 'third'));
    await expect(applyAdoption(cluster.client, planned)).rejects.toThrow('shop/db has been created meanwhile');
    expect(cluster.takeWrites()).toEqual([]);
  });

  it('lets only one of two commands take the volume', async () => {
    const plans = [await plan(), await plan({ volume: 'old', as: 'shop/other' })];
    const results = await Promise.allSettled(plans.map((one) => applyAdoption(cluster.client, one)));
    expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([
      { reason: { message: expect.stringMatching(/another command.*Nothing was changed/) } },
    ]);
    expect(cluster.list(claims).filter(({ spec }) => spec?.volumeName === 'old')).toHaveLength(1);
  });

  it('is completed by a second run, after the first was killed before any one of its writes', async () => {
    let hasFinished = false;
    let killPoint = 0;
    while (!hasFinished) {
      createCluster();
      addClaimInUse();
      let writesLeft = killPoint++;
      const killed = new Error('killed');
      const mortal = <T extends (...args: never[]) => unknown>(write: T): T =>
        ((...args) => (writesLeft-- > 0 ? write(...args) : Promise.reject(killed))) as T;
      const { client } = cluster;
      const dying: ObjectClient = {
        ...client,
        create: mortal(client.create),
        patch: mortal(client.patch),
        delete: mortal(client.delete),
      };
      const [result] = await Promise.allSettled([applyAdoption(dying, await plan())]);
      hasFinished = result.status === 'fulfilled';
      if (!hasFinished) await adopt();
      expectClaimReplaced();
    }
    expect(killPoint).toBeGreaterThan(10);
  });
});

describe('a replicated volume', () => {
  it('is no longer deleted, and gets the storage class that has its policy', async () => {
    const parameters = { hourlySnapshots: '0', dailySnapshots: '0' };
    cluster.add(
      storageClass('replicated', replicated.driver),
      storageClass('no-history', replicated.driver, parameters),
    );
    await addReplicatedVolume('pv', { deletedAt: DELETED_AT });
    await adopt({ volume: 'pv', as: 'shop/other' });
    expect(cluster.get(replicatedVolumes, 'pv')?.spec.deletedAt).toBeUndefined();
    expect(cluster.get(replicatedVolumes, 'pv')?.spec.claim).toBe('shop/other');
    expect(cluster.get(claims, 'shop/other')?.spec).toMatchObject({ storageClassName: 'no-history', volumeName: 'pv' });
  });

  it('leaves the existing claim alone if its retention has ended since the plan', async () => {
    addClaimInUse();
    await addReplicatedVolume('pv', { deletedAt: DELETED_AT });
    const planned = await plan({ volume: 'pv' });
    cluster.edit(replicatedVolumes, 'pv', (volume) => Object.assign(volume.spec, { isDeleted: true }));
    await expect(applyAdoption(cluster.client, planned)).rejects.toThrow('the data of pv has been deleted meanwhile');
    expect(cluster.get(claims, 'shop/db')?.metadata?.deletionTimestamp).toBeUndefined();
    expect(cluster.get(volumes, 'pv')?.metadata?.deletionTimestamp).toBeDefined();
  });

  it("becomes the only volume with the claim of the servers' database", async () => {
    await addReplicatedVolume('pv', { claim: replicated.databaseClaim, deletedAt: DELETED_AT });
    await addReplicatedVolume('empty', { claim: replicated.databaseClaim });
    await adopt({ volume: 'pv' });
    const names = cluster.list(replicatedVolumes).map(({ spec }) => spec.claim);
    expect(names).toEqual([replicated.databaseClaim, `${replicated.databaseClaim}-replaced`]);
  });
});

it('refuses an outdated plan for a volume that another command has given to a claim', async () => {
  createCluster();
  whileWaiting(runControllers);
  const outdated = await plan({ volume: 'old', as: 'shop/other' });
  await adopt();
  const uid = cluster.get(claims, 'shop/db')?.metadata?.uid;
  cluster.edit(volumes, 'old', ({ spec }) => (spec!.claimRef!.uid = uid));

  await expect(applyAdoption(cluster.client, outdated)).rejects.toThrow('belongs to the claim shop/db by now');
  expect(cluster.get(volumes, 'old')?.spec?.claimRef).toMatchObject({ name: 'db', uid });
});
