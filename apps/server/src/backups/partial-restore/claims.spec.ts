import { resources } from '#api';
import { type KubernetesObject } from '#machinery';
import { FakeCluster, node } from '#testing';
import { newPersistentVolume, newReplicatedVolume } from '#volumes/replicated';
import { checkUnused, ClaimRestorer, type ClaimStep } from './claims';
import { type Part, planObjects } from './plan';
import { backupOf, boundPair, clientOf, namespaceOf, objectOf } from './restore.fixture';

const db = { namespace: 'shop', name: 'db', uid: 'db' };

/** Plans the restore of shop/db. The data of that deleted claim fills the pool of host1. */
async function planRestore(servers: string[]): Promise<string | undefined> {
  const saved = newPersistentVolume('pvc-1', { capacity: { storage: '1Gi' }, claimRef: db }, undefined);
  const volume = newReplicatedVolume(saved, { claim: 'shop/db', primary: 'host1' });
  const lists: Record<string, object[]> = {
    replicatedvolumes: [{ ...volume, spec: { ...volume.spec, deletedAt: '2026-01-01T00:00:00Z' } }],
    volumepools: servers.map((name) => ({
      metadata: { name },
      status: { allocatableBytes: 3 * 2 ** 30, unknownVolumes: [] },
    })),
  };
  const client = { list: async ({ plural }: { plural: string }) => ({ items: lists[plural] ?? [] }) };
  const machines = { listServers: () => servers, find: async (name: string) => ({ name }) };
  const contents = {
    volumes: [{ name: 'pvc-1', node: 'host1', bytes: 1024 }],
    objects: [{ resource: 'core/persistentvolumes', object: saved }],
  };
  const claim = { metadata: db, spec: { volumeName: 'pvc-1' } };
  const step = { action: 'create', saved: { object: claim }, manifest: claim };
  const restorer = new ClaimRestorer(client as never, machines as never, contents as never, []);
  return (await restorer.plan(step as never, { namespace: 'shop', as: 'shop' }, undefined)).note;
}

describe('the plan for a replicated claim', () => {
  it('spares the data of a deleted claim if another pool has room, and says that this data is later', async () => {
    expect(await planRestore(['host1', 'host2'])).toMatch(/to host2; later data .* volume undelete shop\/db/);
  });

  it('names the data that has to go if no pool has room', async () => {
    expect(await planRestore(['host1'])).toContain('to host1; needs the room of the deleted claim shop/db');
  });
});

describe('whose data a claim gets', () => {
  const shop = namespaceOf('shop', 'shop');
  const blog = namespaceOf('blog', 'blog');
  const post = { namespace: 'blog', name: 'post', uid: 'post' };
  const naming = (metadata: object, phase: string): KubernetesObject =>
    objectOf('PersistentVolumeClaim', metadata, { spec: { volumeName: 'pvc-db' }, status: { phase } });

  /** All volumes are local ones on host1, which has lost their directories. */
  async function plan(cluster: FakeCluster, saved: KubernetesObject[], part: Part, overwrite = false) {
    const contents = backupOf(...saved);
    const find = async (name: string) => ({ name, volumes: [], folder: '/volumes' });
    const machines = { find, deliver: async () => undefined };
    const volumes = cluster
      .list(resources.persistentVolumes)
      .map(({ metadata }) => ({ name: metadata?.name ?? '', node: 'host1', path: '' }));
    const restorer = new ClaimRestorer(clientOf(cluster), machines as never, contents, volumes);
    const steps: ClaimStep[] = [];
    for (const step of await planObjects(clientOf(cluster), contents, part, overwrite))
      if (step.manifest.kind === 'PersistentVolumeClaim') steps.push(await restorer.plan(step, part, undefined));
    const summary = steps.map(({ manifest, action, transfer }) =>
      [action, manifest.metadata?.name, transfer?.volume.name, transfer?.into?.name].filter(Boolean).join(' '),
    );
    return { restorer, steps, summary };
  }

  it.each(['blog', 'copy'])("restores claims that name another team's volume into %s without data", async (as) => {
    const strangers = ['Pending', 'Lost'].map((phase) => naming({ namespace: 'blog', name: phase, uid: phase }, phase));
    const saved = [shop, blog, ...boundPair(db, 'pvc-db'), ...strangers, ...boundPair(post, 'pvc-post')];
    const { steps, summary } = await plan(new FakeCluster(), saved, { namespace: 'blog', as });
    expect(summary).toEqual(['create post pvc-post', 'create Pending', 'create Lost']);
    expect(steps.flatMap(({ problem }) => problem ?? [])).toEqual([]);
  });

  it('gives a claim nothing of an earlier claim with the same name', async () => {
    const saved = [shop, boundPair(db, 'pvc-db')[1]!, naming({ ...db, uid: 'later' }, 'Pending')];
    expect((await plan(new FakeCluster().add(shop), saved, { claim: db, as: db })).summary).toEqual(['create db']);
  });

  it('lets a claim wait for a volume that was only reserved for it, and says so', async () => {
    const saved = [shop, boundPair({ ...db, uid: undefined }, 'pvc-db')[1]!, naming(db, 'Pending')];
    const [step] = (await plan(new FakeCluster().add(shop), saved, { claim: db, as: db })).steps;
    expect(step).toMatchObject({
      manifest: { spec: { volumeName: 'pvc-db' } },
      problem: expect.stringMatching('waits'),
    });
  });

  it.each([
    [false, 'keep post'],
    [true, 'replace post pvc-post'],
  ])("never fills another team's volume that the existing claim names; overwrite: %s", async (overwrite, expected) => {
    const cluster = new FakeCluster().add(blog, ...boundPair(db, 'pvc-db'), naming({ ...post, uid: 'new' }, 'Lost'));
    const saved = [blog, ...boundPair(post, 'pvc-post')];
    expect((await plan(cluster, saved, { claim: post, as: post }, overwrite)).summary).toEqual([expected]);
  });

  describe('a claim that is replaced', () => {
    const saved = [shop, ...boundPair(db, 'pvc-db')];
    const part = { claim: db, as: db };

    function clusterWithPod(phase: string): FakeCluster {
      const spec = { nodeName: 'host1', volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }] };
      const user = objectOf('Pod', { namespace: 'shop', name: 'db-0' }, { spec, status: { phase } });
      return new FakeCluster().add(...saved, node('host1').ready(), user);
    }

    it('is not in use by an ended pod, which the restore deletes', async () => {
      expect(await checkUnused(clusterWithPod('Succeeded').client, db, undefined)).toHaveLength(1);
      await expect(checkUnused(clusterWithPod('Running').client, db, undefined)).rejects.toThrow(
        'kubectl -n shop delete pod db-0',
      );
    });

    it('stays if it has taken the name since the plan', async () => {
      const cluster = new FakeCluster().add(...saved);
      const [step] = await planObjects(clientOf(cluster), backupOf(...saved), part, true);
      const { restorer, steps } = await plan(cluster, saved, part, true);
      cluster.edit(resources.persistentVolumeClaims, 'shop/db', ({ metadata }) => (metadata!.uid = 'later'));
      const transfer = { ...steps[0]!.transfer!, into: undefined };
      await expect(restorer.restore(step!, transfer, '', () => undefined)).rejects.toThrow(
        'created anew since the plan',
      );
      expect(cluster.get(resources.persistentVolumeClaims, 'shop/db')).toBeDefined();
    });
  });

  it.each([
    [{ node: 'host1' }, expect.stringContaining('no data of its volume pvc-db; nestor server backup list')],
    [{ claim: db, as: db }, expect.stringContaining('no data of its volume pvc-db; nestor server backup list')],
    [{ namespace: 'shop', as: 'shop' }, undefined],
  ])(
    'fails for an existing claim without data in the backup only if that data was asked for: %j',
    async (part, problem) => {
      const objects = [shop, ...boundPair(db, 'pvc-db')];
      const client = clientOf(new FakeCluster().add(...objects));
      const contents = {
        ...backupOf(...objects),
        volumes: [{ name: 'pvc-db', node: 'host1', tree: 'pvc-db', bytes: undefined }],
      };
      const steps = await planObjects(client, contents, part, false);
      const step = steps.find(({ manifest }) => manifest.kind === 'PersistentVolumeClaim')!;
      const planned = await new ClaimRestorer(client, {} as never, contents, []).plan(step, part, undefined);
      expect([planned.action, planned.problem]).toEqual(['keep', problem]);
    },
  );

  it("leaves claims that only name one of a machine's volumes out of its restore", async () => {
    const objects = [shop, blog, ...boundPair(db, 'pvc-db'), naming(post, 'Pending')];
    const { summary } = await plan(new FakeCluster().add(...objects), objects, { node: 'host1' }, true);
    expect(summary).toEqual(['fill db pvc-db pvc-db']);
  });

  it.each([
    ['the same namespace', 'shop', {}, 'fill db pvc-db pvc-new'],
    ['a namespace that was created anew', 'new', {}, 'skip db'],
    ['a restored namespace', 'new', { 'backup.nestor.dev/restored-from': 'time pvc-db' }, 'fill db pvc-db pvc-new'],
  ])("decides about a machine's volume for a later claim in %s", async (_, uid, annotations, expected) => {
    const later = boundPair({ ...db, uid: 'later' }, 'pvc-new', annotations);
    const cluster = new FakeCluster().add(namespaceOf('shop', uid), ...later);
    expect((await plan(cluster, [shop, ...boundPair(db, 'pvc-db')], { node: 'host1' })).summary).toEqual([expected]);
  });

  it("reserves the new volume in this namespace only, without the records of the original's claim", async () => {
    const cluster = new FakeCluster().add(blog);
    const saved = [shop, ...boundPair(db, 'pvc-db', { 'volumes.nestor.dev/adoption': '{}', own: 'yes' })];
    const { restorer, steps } = await plan(cluster, saved, { claim: db, as: post });
    await restorer.restore(steps[0]!, steps[0]!.transfer!, '', () => undefined);
    expect(cluster.list(resources.persistentVolumes)[0]?.metadata?.annotations).toEqual({
      own: 'yes',
      'backup.nestor.dev/restored-from': expect.stringContaining('pvc-db blog/post'),
      'volumes.nestor.dev/reserved-in': 'blog/blog',
    });
  });
});
