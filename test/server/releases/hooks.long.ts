/** @needs root nats busybox */
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { ShopLab } from './shop-lab';

jest.setTimeout(2 * START_MS);

describe("hooks in a team's releases", () => {
  let lab: ShopLab;
  const app = (version: string, end = 'exit 0') => ({
    app: {
      image: 'app',
      command: ['/bin/busybox', 'sleep', '600'],
      environment: { VERSION: version },
      user: '4321',
      restart: 'always',
      stop_grace_period: '1s',
      volumes: ['data:/data'],
      pre_start: [{ user: 'root', command: ['sh', '-c', `echo $$VERSION | /bin/busybox tee -a /data/log; ${end}`] }],
      post_start: [{ user: 'root', command: ['/bin/busybox', 'chown', '4321', '/data/log'] }],
    },
  });
  const inApp = (command: string) => lab.compose('ann', `exec -T app /bin/busybox ${command}`);

  beforeAll(async () => {
    lab = await ShopLab.create();
  });
  afterAll(() => lab?.servers.destroy());

  it('runs pre_start once for each version, with its variables, and post_start as root', async () => {
    for (const version of ['one', 'one', 'two'])
      expect(await lab.compose('ann', 'up', app(version))).not.toContain('Note:');
    expect(await inApp('cat /data/log')).toBe('one\ntwo\n');
    expect(await inApp('stat -c %u /data/log')).toBe('4321\n');
  });

  it('returns to the earlier version if pre_start fails, and shows its last words', async () => {
    await lab.compose('ann', 'up', app('two'));
    await expect(lab.compose('ann', 'up', app('three', 'exit 7'))).rejects.toThrow(/exited with code 7\s+three/);
    expect(await inApp('env')).toContain('VERSION=two');
  });

  it('stops pre_start with cancel, before the earlier version starts', async () => {
    await lab.compose('ann', 'up', app('two'));
    const release = lab.start('ann', 'up', app('four', 'sleep 600'));
    await eventually(async () => expect(await lab.compose('ann', 'ps --all')).toMatch(/app-pre-start .* Up /));
    expect(await lab.compose('ann', 'cancel')).toMatch(/Hook pre_start of app stopped[^]*serves now/);
    expect(await release.exitCode).toBe(1);
    expect(await lab.compose('ann', 'ps --all')).not.toContain('app-pre-start');
    expect(await inApp('env')).toContain('VERSION=two');
  });

  it('returns after a timeout only when pre_start has ended', async () => {
    await lab.compose('ann', 'up', app('two'));
    const slow = app('five', 'sleep 12; echo ended >>/data/log');
    await expect(lab.compose('ann', 'up --wait-timeout 6', slow)).rejects.toThrow(
      /Waiting for pre_start of app[^]*serves now/,
    );
    expect(await inApp('tail -n 2 /data/log')).toBe('five\nended\n');
  });
});
