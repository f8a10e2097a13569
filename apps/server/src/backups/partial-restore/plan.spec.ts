import { resources } from '#api';
import { projectLabel } from '#compose';
import { forbidden, type KubernetesObject } from '#machinery';
import { teamNames, teamOf } from '#teams';
import { FakeCluster, pod } from '#testing';
import { type Part, planObjects, type Step } from './plan';
import { backupOf, boundPair, clientOf, namespaceOf, objectOf } from './restore.fixture';
import { writeNamespace } from './team-limits';
import { writeObjects } from './write-objects';

const shop = namespaceOf('shop', 'saved', 'shop');
const wholeShop = { namespace: 'shop', as: 'shop' };
const inShop = (kind: string, name: string, rest?: object, labels = {}): KubernetesObject =>
  objectOf(kind, { namespace: 'shop', name, uid: `${kind} ${name}`, labels }, rest);
const extraPolicy = inShop('NetworkPolicy', 'open', {}, { [teamNames.policyLabel]: 'extra' });

function plan(cluster: FakeCluster, saved: KubernetesObject[], part: Part = wholeShop, overwrite = false) {
  return planObjects(clientOf(cluster), backupOf(...saved), part, overwrite);
}

describe("a team's namespace", () => {
  const claim = { namespace: 'shop', name: 'data', uid: 'claim' };

  it.each<[string, Part]>([
    ['the namespace', wholeShop],
    ['a claim', { claim, as: claim }],
    ['a copy of a claim', { claim, as: { ...claim, name: 'copy' } }],
  ])('does not give %s to another team that has the name now', async (_, part) => {
    const cluster = new FakeCluster().add(namespaceOf('shop', 'new', 'blog'));
    await expect(plan(cluster, [shop, ...boundPair(claim, 'pv')], part, true)).rejects.toThrow(
      'belongs to the team blog, but the backup has data of the team shop',
    );
  });

  it('gives a claim to the team that --as names', async () => {
    const cluster = new FakeCluster().add(namespaceOf('blog', 'new', 'blog'));
    const part = { claim, as: { namespace: 'blog', name: 'data' } };
    expect(await plan(cluster, [shop, ...boundPair(claim, 'pv')], part)).toMatchObject([{ action: 'create' }]);
  });

  it.each([
    ['under its own name stays in', 'data', { app: 'db', [projectLabel]: 'shop' }],
    ['under another name leaves', 'copy', { app: 'db' }],
  ])('a claim that is restored %s its Compose project', async (_, name, labels) => {
    const ofProject = { app: 'db', [projectLabel]: 'shop' };
    const saved = boundPair(claim, 'pv').map((one) => ({ ...one, metadata: { ...one.metadata, labels: ofProject } }));
    const [step] = await plan(new FakeCluster().add(shop), [shop, ...saved], { claim, as: { ...claim, name } });
    expect(step!.manifest.metadata!.labels).toEqual(labels);
  });

  it.each([
    ['default', 'is in use and in no team'],
    ['busy', 'is in use and in no team'],
    ['kube-system', 'belongs to the cluster'],
  ])("is not restored into %s, where the team's rules would not apply", async (name, cause) => {
    const resident = pod('web').with(({ metadata }) => (metadata!.namespace = 'busy'));
    const cluster = new FakeCluster().add(namespaceOf(name, 'other'), resident);
    await expect(plan(cluster, [shop], { namespace: 'shop', as: name })).rejects.toThrow(cause);
  });

  it('brings an empty namespace of its name into the team', async () => {
    const cluster = new FakeCluster().add(objectOf('Namespace', { name: 'shop', labels: { own: 'yes' } }));
    const [step] = await plan(cluster, [shop]);
    expect(step).toMatchObject({ action: 'replace', manifest: { metadata: { labels: { own: 'yes' } } } });
    expect(teamOf(step?.manifest)).toBe('shop');
  });

  it('stays in the team, and gets no team policy, from a backup of the time before the team', async () => {
    const steps = await plan(new FakeCluster().add(shop), [namespaceOf('shop', 'saved'), extraPolicy], wholeShop, true);
    expect(steps.map(({ action }) => action)).toEqual(['keep', 'skip']);
  });

  it('names a quota that was deleted with the namespace during the backup', async () => {
    const terminating = { ...shop, metadata: { ...shop.metadata, deletionTimestamp: '2030-01-01T00:00:00Z' } };
    expect((await plan(new FakeCluster(), [terminating]))[0]?.problem).toContain('run nestor team set shop');
  });

  it.each([
    ['ann', 'create'],
    ['another person', 'skip'],
  ])('decides about the role of a user whose name belongs to %s: %s', async (uid, action) => {
    const user = { namespace: 'nestor-users', name: 'ann' };
    const binding = inShop('RoleBinding', 'nestor-user:ann', { subjects: [{ kind: 'ServiceAccount', ...user }] });
    const cluster = new FakeCluster().add(objectOf('ServiceAccount', { ...user, uid }));
    const steps = await plan(cluster, [shop, binding, objectOf('ServiceAccount', { ...user, uid: 'ann' })]);
    expect(steps[1]?.action).toBe(action);
  });
});

describe("a team's limits", () => {
  const quotaWith = (used: string): KubernetesObject =>
    inShop('ResourceQuota', teamNames.object, {
      spec: { hard: { secrets: '1' } },
      status: { used: { secrets: used } },
    });
  const others = [shop, inShop('Secret', 'password'), inShop('LimitRange', teamNames.object), extraPolicy];
  const kindsOf = (steps: Step[]): unknown[] => steps.map(({ manifest }) => manifest.kind);
  let cluster: FakeCluster;
  const limits = () => cluster.get(resources.resourceQuotas, `shop/${teamNames.object}`)?.spec?.hard;
  beforeEach(() => (cluster = new FakeCluster()));

  /** Stands in for the controllers, which act only after the quota has been read once. */
  async function begin(saved: KubernetesObject[]): Promise<Step[]> {
    const client = clientOf(cluster);
    const get: typeof client.get = async (resource, key) => {
      const found = await client.get(resource, key);
      if (resource.kind !== 'ResourceQuota') return found;
      const hard = limits();
      cluster.edit(resources.resourceQuotas, `shop/${key.name}`, (quota) => (quota.status = { hard }));
      cluster.add(inShop('NetworkPolicy', teamNames.object));
      return found;
    };
    return writeNamespace({ ...client, get }, await plan(cluster, saved));
  }

  it('are in effect before anything else is restored', async () => {
    expect(kindsOf(await begin([...others, quotaWith('1')]))).toEqual(['Secret']);
    expect(cluster.list(resources.resourceQuotas)).toMatchObject([{ status: { hard: { secrets: '1' } } }]);
    expect(cluster.list(resources.limitRanges)).toHaveLength(1);
    expect(cluster.list(resources.networkPolicies)).toHaveLength(2);
  });

  it('stop the restore if the API refuses one of them', async () => {
    cluster.failNext('create', resources.limitRanges, new Error('a webhook is down'));
    await expect(begin([...others, quotaWith('1')])).rejects.toThrow(/LimitRange.*a webhook is down/);
    expect(limits()).toEqual({ secrets: '1' });
  });

  it.each([1, 2])('allow what was in use above a lowered quota until run %d ends', async (runs) => {
    let rest: Step[] = [];
    for (let run = 0; run < runs; run++) rest = await begin([...others, quotaWith('3')]);
    expect(limits()).toEqual({ secrets: '3' });
    expect(await writeObjects(clientOf(cluster), rest)).toEqual([]);
    expect(limits()).toEqual({ secrets: '1' });
  });
});

it('goes on after the API has refused a claim that had no volume', async () => {
  const cluster = new FakeCluster();
  const refusal = forbidden({ group: '', resource: 'persistentvolumeclaims' }, 'huge', 'too large');
  cluster.failNext('create', resources.persistentVolumeClaims, refusal);
  const steps = await plan(cluster, [shop, inShop('PersistentVolumeClaim', 'huge'), inShop('Deployment', 'web')]);
  expect(await writeObjects(clientOf(cluster), steps)).toEqual([expect.stringContaining('too large')]);
  expect(cluster.list(resources.deployments)).toHaveLength(1);
});
