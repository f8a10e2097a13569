/** @needs root nats busybox */
import { START_MS } from '../servers-lab';
import { ShopLab, withMigration } from './shop-lab';

jest.setTimeout(2 * START_MS);

describe('a deploy that could do harm', () => {
  let lab: ShopLab;
  const sleeper = (keys = {}) => ({
    image: 'app',
    restart: 'always',
    stop_grace_period: '1s',
    command: ['sleep', '9999'],
    ...keys,
  });

  beforeAll(async () => {
    lab = await ShopLab.create();
  });
  afterAll(() => lab?.servers.destroy());

  it('waits for the migration of a release that has timed out', async () => {
    const services = (version: string, script?: string) => {
      const { db, migrate } = withMigration(version, script);
      return {
        db,
        migrate,
        worker: sleeper({ depends_on: { migrate: { condition: 'service_completed_successfully' } } }),
      };
    };
    const first = lab.start('ann', 'up --wait-timeout 5', services('one', 'until [ -e /data/go ]; do sleep 0.1; done'));
    expect([await first.exitCode, first.output]).toEqual([1, expect.stringContaining('migrate is not ready after 5s')]);
    const second = lab.start('ann', 'up', services('two'));
    await second.printed(/Waiting for migrate of an earlier release/);
    await lab.compose('ann', 'exec -T db touch /data/go');
    expect([await second.exitCode, second.output]).toEqual([0, expect.any(String)]);
    expect(await lab.compose('ann', 'exec -T db cat /data/log')).toBe('one\ntwo\n');
    await lab.compose('ann', 'down');
  });

  it('hides a password in a command, and keeps it in a rollback, also on the server itself', async () => {
    const compose = (password: string, version: number, command: string): Promise<string> => {
      const cache = sleeper({
        command: ['sh', '-c', `echo ${version} "$$0" >/tmp/given; exec sleep 9999`, '${CACHE_PASSWORD}'],
        healthcheck: { test: `[ "$$(cat /tmp/given)" = '${version} \${CACHE_PASSWORD}' ]`, interval: '1s' },
      });
      return lab.onServer(`mkdir -p /var/lib/shop; cd /var/lib/shop
        cat >compose.yaml <<'END'\n${JSON.stringify({ services: { cache } })}\nEND
        CACHE_PASSWORD='${password}' nestor compose ${command} 2>&1`);
    };
    const first = await compose('leaked-$x', 1, 'up');
    expect(first).toMatch(/Release 1 deployed[^]*\(healthy\)/);
    expect(first).not.toContain('Note');
    await compose('rotated-$(x)', 1, 'up');
    await compose('rotated-$(x)', 2, 'up');
    expect(await lab.as('ann', 'kubectl get deployments,replicasets,pods,configmaps -o json')).not.toMatch(
      /leaked-|rotated-/,
    );
    await expect(compose('leaked-$x', 1, 'up --yes')).rejects.toThrow('--accept old-secret:CACHE_PASSWORD');
    await expect(compose('', 1, 'rollback 1 --yes')).rejects.toThrow('add --keep-secrets');
    await compose('', 1, 'rollback 1 --keep-secrets');
    expect(await lab.compose('ann', 'exec -T cache cat /tmp/given')).toBe('1 rotated-$(x)\n');
  });
});
