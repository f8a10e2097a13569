import { resources, type SubjectAccessReview } from '#api';
import { FakeCluster } from '#testing';
import { LogAccess } from './log-access';

function setUp() {
  const cluster = new FakeCluster();
  /** By user: the namespace in which the user may read logs, or '' for all. */
  const rights = new Map([['admin', '']]);
  const create = async (_: unknown, { spec }: SubjectAccessReview) => ({
    status: { allowed: ['', spec.resourceAttributes?.namespace].includes(rights.get(spec.user ?? '') ?? 'none') },
  });
  const dependencies = { ...cluster.dependencies(), client: { ...cluster.client, create } };
  const access = new LogAccess({ userOf: (name: string) => ({ name }) } as never, dependencies as never);
  const giveTo = (team: string): void => {
    if (cluster.get(resources.namespaces, 'staging')) cluster.remove(resources.namespaces, 'staging');
    cluster.add({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'staging', uid: team } });
    rights.clear();
    rights.set('admin', '').set(team, 'staging');
  };
  return { giveTo, check: (user: string) => access.check(user as never, 'staging') };
}

it('limits a member to the incarnation, but not a user who may read all logs', async () => {
  const { giveTo, check } = setUp();
  giveTo('shop');
  expect(await check('admin')).toBeUndefined();
  expect((await check('shop'))?.incarnation).toMatchObject([{ uid: 'shop' }]);
});

it('does not apply a cached permission to the next namespace with the same name', async () => {
  const { giveTo, check } = setUp();
  giveTo('shop');
  const membership = await check('shop');
  expect(await membership?.isCurrent()).toBe(true);
  giveTo('blog');
  expect(await membership?.isCurrent()).toBe(false);
  await expect(check('shop')).rejects.toThrow(
    'cannot get resource "pods/log" in API group "" in the namespace "staging"',
  );
});
