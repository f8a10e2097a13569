/** @needs root docker busybox nginx postgres redis */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NestorCluster } from '../../tools/nestor';
import { UnprivilegedUser } from '../../tools/unprivileged-user';
import { volumeImage } from './image-volumes';
import { describeShop, serversImage } from './shop';

describe('a Compose project of a member of the group docker', () => {
  const user = new UnprivilegedUser({ groups: ['docker'], hasAllPrograms: true });

  describeShop(new NestorCluster({ runtime: 'auto', user }), (shop) => {
    it('builds an image, and runs the service with it', async () => {
      writeFileSync(join(shop.directory, 'app/version'), shop.directory);
      await shop.compose('up', '--build', 'built');
      expect(await shop.compose('logs', '--no-log-prefix', 'built')).toBe(`${shop.directory}\n`);
    }, 120_000);
  });

  afterAll(() => {
    spawnSync('docker', ['image', 'rm', serversImage, volumeImage, 'nestor-test/built']);
    user.remove();
  });
});
