/** @needs root docker */
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';
import { onlyInLongRun } from '../tools/run-settings';
import { describeExamples } from './examples';
import { dockerMachine } from './machines';
import { describeMainJob } from './main-job';

describe('a Deployment from apply to purge, on Docker', () => {
  const cluster = new NestorCluster({ runtime: 'docker' });
  beforeAll(async () => {
    await cluster.up();
  });
  afterAll(() => cluster.purge());

  describe('the examples', () => {
    describeExamples(cluster);
  });

  it('lists its resources, and enforces RBAC', async () => {
    expect(await cluster.kubectl('api-resources')).toMatch(/deployments +deploy +apps\/v1 +true +Deployment/);
    expect(await cluster.kubectl('auth', 'can-i', 'create', 'pods')).toBe('yes\n');
    await expect(cluster.kubectl('auth', 'can-i', 'create', 'pods', '--as', 'nobody')).rejects.toMatchObject({
      code: 1,
      stdout: 'no\n',
    });
    await expect(cluster.kubectl('get', 'pods', '--as', 'nobody')).rejects.toThrow(
      'User "nobody" cannot list resource "pods"',
    );
  });

  it('creates a namespace, and deletes it with all its objects', async () => {
    await cluster.kubectl('create', 'namespace', 'shop');
    await cluster.kubectl('-n', 'shop', 'create', 'configmap', 'prices', '--from-literal=tea=3');
    await eventually(async () =>
      expect(await cluster.kubectl('-n', 'shop', 'get', 'serviceaccounts')).toContain('default'),
    );
    await cluster.kubectl('delete', 'namespace', 'shop', '--timeout=30s');
    await expect(cluster.kubectl('get', 'namespace', 'shop')).rejects.toThrow('NotFound');
  });

  // CI skips these tests here, because main-job-auto.spec.ts runs the same ones on a machine that has Docker.
  onlyInLongRun(() => describeMainJob(dockerMachine(cluster)));
});
