import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../tools/eventually';
import { type NestorCluster } from '../../tools/nestor';
import { onlyInLongRun } from '../../tools/run-settings';
import { serversImage, type Shop } from './shop';

/** Runs a second project beside the shop. Its containers write what they do to one file. */
export function describeHooksAndJobs(cluster: NestorCluster, shop: Shop): void {
  describe('hooks and jobs', () => {
    const pathOf = (name: string): string => join(shop.directory, 'hooks', name);
    const compose = (...args: string[]) => cluster.nestor('compose', '-f', pathOf('compose.yaml'), ...args);
    const base = { image: serversImage, volumes: ['./out:/out'], stop_grace_period: '1s' };
    const tell = (text: string): string[] => ['sh', '-c', `echo ${text} >>/out/diary`];
    const worker = { ...base, command: ['busybox', 'sleep', '600'], user: '4321', restart: 'always' };

    function prepare(file: object): void {
      mkdirSync(pathOf('out'), { recursive: true });
      writeFileSync(pathOf('compose.yaml'), JSON.stringify(file));
      writeFileSync(pathOf('out/diary'), '');
    }
    const readDiary = (): string[] => readFileSync(pathOf('out/diary'), 'utf8').split('\n').slice(0, -1);
    const asRoot = (text: string) => ({ command: tell(text), user: 'root' });

    afterAll(() => compose('down'));

    it('runs pre_start once, and each post_start as its user', async () => {
      const hooks = {
        pre_start: [asRoot('seeded')],
        post_start: [asRoot('first-$$(busybox id -u)'), asRoot('second')],
      };
      prepare({ services: { worker: { ...worker, ...hooks, scale: 2 } } });
      await compose('up');
      expect(readDiary().sort()).toEqual(['first-0', 'first-0', 'second', 'second', 'seeded']);
    });

    it('fails if post_start fails, and leaves the container running', async () => {
      prepare({ services: { worker: { ...worker, post_start: [{ command: ['sh', '-c', 'echo no luck; exit 4'] }] } } });
      await expect(compose('up')).rejects.toThrow(/post_start has failed: .* exited with 4: no luck/);
      expect((await compose('exec', '-T', 'worker', 'busybox', 'id', '-u')).stdout).toBe('4321\n');
    });

    onlyInLongRun(() => {
      it('shows a service that is down after a failed pre_start, and starts its earlier version', async () => {
        prepare({ services: { worker } });
        await compose('up');
        prepare({
          services: { worker: { ...worker, pre_start: [{ command: ['sh', '-c', 'echo no table; exit 7'] }] } },
        });
        await expect(compose('up')).rejects.toThrow('exited with code 7');
        expect((await compose('ps', '--all')).stdout).toMatch(/worker +Exited[^]*worker-pre-start .*Exited \(7\)/);
        await expect(cluster.nestor('why', '-n', 'hooks', '--kubeconfig', cluster.kubeconfig)).rejects.toMatchObject({
          stdout: expect.stringMatching(/worker was not started[^]*no table/),
        });
        await compose('start', '--wait');
        expect((await compose('ps', '--all')).stdout).not.toContain('Exited');
      });
    });

    it('starts a job on its schedule, and others with run, after the jobs that they depend on', async () => {
      const manual = { ...base, triggers: { manual: true } };
      const jobs = {
        tick: { ...base, command: tell('tick'), triggers: { manual: false, schedule: ['@every 2s'] } },
        migrate: { ...manual, command: tell('migrate') },
        seed: { ...manual, command: tell('seed'), depends_on: ['migrate'] },
      };
      prepare({ jobs });
      await compose('up');
      await compose('run', '--rm', '-T', 'seed');
      await eventually(() => expect(readDiary()).toContain('tick'), 30_000);
      expect(readDiary().filter((line) => line !== 'tick')).toEqual(['migrate', 'seed']);
      await expect(compose('run', 'tick')).rejects.toThrow('has manual: false');
    });
  });
}
