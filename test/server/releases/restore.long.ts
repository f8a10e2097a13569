/** @needs root nats busybox */
import { type Release } from '#compose/releases';
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { ShopLab, withMigration } from './shop-lab';

jest.setTimeout(3 * START_MS);

describe('releases that have not finished in a backup', () => {
  let lab: ShopLab;

  const inDb = (command: string) => lab.compose('ann', `exec -T db ${command}`);
  const readMigrations = async () => (await eventually(() => inDb('cat /data/log'), START_MS / 2)).trim().split('\n');

  /** Backs up while the migration of release 2 runs and release 3 waits. Both then succeed. Resolves with the backup's file. */
  async function backUpHalfway(): Promise<string> {
    await lab.compose('ann', 'up', withMigration('one'));
    const script = 'echo two-begins >>/data/log; until [ -e /data/go ]; do sleep 0.1; done';
    const running = lab.start('ann', 'up', withMigration('two', script));
    await running.printed(/Service migrate is running/);
    const waiting = lab.start('bob', 'up', withMigration('three'));
    await waiting.printed(/Waiting for release 2 of ann/);
    await eventually(async () => expect(await readMigrations()).toEqual(['one', 'two-begins']));
    const { url } = JSON.parse(await lab.onServer('nestor server backup -o json')) as { url: string };
    await inDb('touch /data/go');
    expect([await running.exitCode, await waiting.exitCode]).toEqual([0, 0]);
    await lab.expectServed('three');
    return url;
  }

  /** Checks the cluster after it has returned to that backup. `migrations` is the log in the volume at that moment. */
  async function expectInterrupted(migrations: readonly string[]): Promise<void> {
    const statuses = await eventually(async () => {
      const { items } = JSON.parse(await lab.as('ann', 'kubectl get releases -o json')) as { items: Release[] };
      const all = items.map(({ status }) => status);
      expect(all.map((status) => status?.phase ?? '').sort()).toEqual(['Deployed', 'Interrupted', 'Interrupted']);
      return all;
    }, START_MS / 2);
    for (const status of statuses.filter((one) => one?.phase === 'Interrupted'))
      expect(status?.message).toContain('run nestor compose up or nestor compose rollback');
    // A Job that has not ended may still start its pod. A repeated migration ends the wait too, and fails below.
    await eventually(async () => {
      if ((await readMigrations()).length > migrations.length) return;
      expect(await lab.as('ann', 'kubectl get job migrate')).toMatch(/Failed|Complete|Suspended/);
    }, START_MS / 4);
    expect(await lab.compose('ann', 'start')).toContain('migrate belongs to a release that has failed');
    expect(await readMigrations()).toEqual(migrations);
    await lab.expectServed('one');
    expect(await lab.listReleases()).toMatchObject([
      { number: 1, status: 'deployed', isCurrent: false },
      { number: 2, status: 'interrupted', isCurrent: false },
    ]);
  }

  beforeEach(async () => {
    lab = await ShopLab.create();
  });
  afterEach(() => lab?.servers.destroy());

  it('are interrupted by a restore onto an empty machine, and the advised up deploys', async () => {
    const backup = await backUpHalfway();
    await lab.servers.reinstall('host1');
    await lab.onServer(`nestor server restore ${backup} --address 10.0.0.11`);
    await expectInterrupted(['one', 'two-begins']);

    await lab.compose('bob', 'up', withMigration('three'));
    await lab.expectServed('three');
    expect(await readMigrations()).toEqual(['one', 'two-begins', 'three']);
    expect((await lab.listReleases()).at(-1)).toMatchObject({ status: 'deployed', isCurrent: true });
  });

  it('are interrupted by a recovery of the store, which keeps the volumes, and the advised rollback returns', async () => {
    const backup = await backUpHalfway();
    await lab.servers.crash('host1');
    await lab.servers.boot('host1');
    await lab.servers.corruptStore('host1');
    const recovery = lab.servers.start(
      'host1',
      `exec nestor server recover --from-backup ${backup} --yes --foreground`,
    );
    await recovery.printed(/host1 is ready/);
    await expectInterrupted(['one', 'two-begins', 'two', 'three']);

    expect(await lab.compose('ann', 'rollback')).toContain('Rollback of shop to release 1');
    await lab.expectServed('one');
    // The Job of release 1 differs from the interrupted one, so the rollback runs it.
    expect(await readMigrations()).toEqual(['one', 'two-begins', 'two', 'three', 'one']);
    expect((await lab.listReleases()).at(-1)).toMatchObject({ command: 'rollback 1', isCurrent: true });
  });
});
