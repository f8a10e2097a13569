import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dockerArchive, thisArchitecture } from '#images';
import { eventually } from '../../tools/eventually';
import { type NestorCluster } from '../../tools/nestor';

export const volumeImage = 'nestor-test/with-volume:1';
const SLOW_MS = 240_000;

/** Tests a service whose image has `VOLUME /data`, on a running cluster. */
export function describeImageVolumes(cluster: NestorCluster, directory: () => string): void {
  const compose = (keys: object, ...args: string[]) => {
    const file = join(directory(), 'volume.yaml');
    const command = ['sh', '-c', 'until rm /crash 2>/dev/null; do sleep 0.1; done; exit 1'];
    const db = { image: volumeImage, restart: 'always', stop_grace_period: '1s', command, ...keys };
    writeFileSync(file, JSON.stringify({ name: 'volume', services: { db } }));
    return cluster.nestor('compose', '-f', file, ...args);
  };
  const inside = async (script: string): Promise<string> =>
    (await compose({}, 'exec', '-T', 'db', 'sh', '-c', script)).stdout;

  describe("an image's VOLUME", () => {
    beforeAll(async () => {
      const busybox = readFileSync(execFileSync('which', ['busybox'], { encoding: 'utf8' }).trim());
      const files = [
        ...['/bin', '/data'].map((path) => ({ path, mode: 0o755, isDirectory: true as const })),
        { path: '/bin/busybox', mode: 0o755, content: busybox },
        ...['sh', 'cp', 'cat', 'rm', 'sleep'].map((name) => ({ path: `/bin/${name}`, linkTo: 'busybox' })),
        { path: '/data/rows', mode: 0o644, content: Buffer.from('first\n') },
      ];
      const archive = join(directory(), 'volume.tar');
      const config = { Env: ['PATH=/bin'], Volumes: { '/data/': {} } };
      await writeFile(archive, dockerArchive({ architecture: thisArchitecture(), tags: [volumeImage], files, config }));
      await cluster.nestor('image', 'load', archive);
    });
    afterEach(() => compose({}, 'down', '-v'), SLOW_MS);

    it(
      'keeps its data through a crash and a changed variable, until down -v',
      async () => {
        await compose({}, 'up');
        await inside('echo second >>/data/rows; : >/old; (sleep 1; : >/crash) >/dev/null 2>&1 &');
        expect(await eventually(() => inside('[ ! -e /old ] && cat /data/rows'), 90_000)).toBe('first\nsecond\n');
        await compose({ environment: ['LEVEL=2'] }, 'up');
        expect(await inside('echo $LEVEL; cat /data/rows')).toBe('2\nfirst\nsecond\n');
        expect((await compose({}, 'down', '-v')).stdout).toMatch(/Volume db-data-\w+ removed/);
      },
      SLOW_MS,
    );

    it(
      'is not deleted by up while its data is in a container',
      async () => {
        // Such a container has no claim, like those of older versions.
        await compose({ deploy: { mode: 'global' } }, 'up');
        await expect(compose({ deploy: { mode: 'global' } }, 'up', '--force-recreate')).rejects.toThrow(
          '--accept container-data:db',
        );
        await inside('echo second >>/data/rows');
        await expect(compose({}, 'up')).rejects.toThrow('replacing the container would delete it');
        expect(await inside('cat /data/rows')).toBe('first\nsecond\n');
        expect((await compose({}, 'down')).stdout).toContain('Deleted the data of db in /data');
      },
      SLOW_MS,
    );

    it(
      'is looked up after a pull, whose failure up reports',
      async () => {
        await expect(compose({ image: 'nestor-test/absent', pull_policy: 'never' }, 'up')).rejects.toThrow(
          'service db cannot start: ErrImageNeverPull',
        );
      },
      SLOW_MS,
    );
  });
}
