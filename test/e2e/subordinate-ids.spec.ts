/** @needs root postgres uidmap */
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NestorCluster } from '../tools/nestor';
import { UnprivilegedUser } from '../tools/unprivileged-user';

const FIRST_ID = 700_000;

describe('a cluster of a user with subordinate IDs', () => {
  it('stops and is purged after the dashboard has started its database', async () => {
    const user = new UnprivilegedUser();
    writeFileSync(join(user.home, 'ids'), `${user.uid}:${FIRST_ID}:65536\n`);
    // Only the commands see this user, in a mount namespace of their own.
    const script = `{ cat /etc/passwd; echo "tester:x:${user.uid}:${user.uid}::$0:/bin/sh"; } >"$0/passwd"
      mount --bind "$0/passwd" /etc/passwd; mount --bind "$0/ids" /etc/subuid; mount --bind "$0/ids" /etc/subgid
      exec "$@"`;
    const within = ['unshare', '--mount', 'sh', '-ec', script, user.home, ...user.command];
    const [home, env] = [join(user.home, 'cluster'), { HOME: user.home }];
    const cluster = new NestorCluster({ runtime: 'native', home, env, within });
    try {
      await cluster.up();
      await cluster.nestor('dashboard', '--url');
      expect(statSync(join(cluster.home, 'postgres/data')).uid).toBeGreaterThanOrEqual(FIRST_ID);
      process.kill(cluster.pid, 'SIGKILL');
      await cluster.nestor('down');
      expect(existsSync(join(cluster.home, 'postgres/data/postmaster.pid'))).toBe(false);
    } finally {
      await cluster.purge();
    }
    expect(existsSync(cluster.home)).toBe(false);
    user.remove();
  }, 300_000);
});
