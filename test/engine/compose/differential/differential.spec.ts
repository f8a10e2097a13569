/** @needs root docker busybox docker-compose */
// Gives the same steps to Docker Compose and to Nestor, as a user without root, and compares the results after each step.
import { mkdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Random } from '#testing';
import { eventually } from '../../../tools/eventually';
import { NestorCluster } from '../../../tools/nestor';
import { isLong, onlyInLongRun, seed } from '../../../tools/run-settings';
import { UnprivilegedUser } from '../../../tools/unprivileged-user';
import { ProjectPair, removeImages } from './project-pair';
import { type Side } from './side';
import { drawStep, type Step } from './steps';

const SLOW_MS = 600_000;

describe('nestor compose beside Docker Compose', () => {
  const user = new UnprivilegedUser({ groups: ['docker'], hasAllPrograms: true });
  // The native runtime starts sooner.
  const cluster = new NestorCluster({ runtime: isLong ? 'auto' : 'native', user });
  let pair: ProjectPair;
  let docker: Side;
  let nestor: Side;
  const perform = (step: Step): Promise<void> => pair.expectAgreement(step);

  beforeAll(() => cluster.up(), SLOW_MS);
  beforeEach(async () => {
    pair = new ProjectPair(cluster, user, !isLong);
    ({ docker, nestor } = pair);
    await pair.loadImage(1);
  }, SLOW_MS);
  afterEach(() => pair.remove(), SLOW_MS);
  afterAll(async () => {
    await cluster.purge();
    await removeImages();
    user.remove();
  }, SLOW_MS);

  async function expectLogs(flags: string, lines: string[]): Promise<void> {
    for (const side of [docker, nestor])
      expect((await side.start(`logs --no-log-prefix ${flags}`)).stdout.trim().split('\n').sort()).toEqual(lines);
  }

  onlyInLongRun(() => {
    it(
      'agrees on the daily commands, and keeps the address of a replaced service',
      async () => {
        await perform({ command: 'up -d' });
        const { stderr } = await nestor.run('exec -T worker wget -O- http://db:8000');
        const address = /\d+\.\d+\.\d+\.\d+/.exec(stderr)?.[0];
        await perform({ edit: { levels: { db: 1 } }, command: 'up -d --scale worker=2' });
        expect((await nestor.run(`exec -T worker wget -qO- http://${address}:8000`)).stdout).toContain('level=1');
        await perform({ crash: { service: 'web', code: 5 }, command: 'kill worker' });
        await perform({ command: 'restart web' });
        await perform({ command: 'kill -s HUP web' });
        await perform({ edit: { webRestart: 'on-failure' }, command: 'up -d --no-deps web' });
        await perform({ command: 'up --exit-code-from check check' });
        await perform(drawStep(new Random(seed)));
      },
      SLOW_MS,
    );

    it(
      'agrees on replicas that fail alone, and on the log of a crash',
      async () => {
        await perform({ command: 'up -d shard worker' });
        await perform({ crash: { service: 'shard', code: 5 } });
        await perform({ crash: { service: 'worker', code: 5 } });
        await eventually(
          async () => expect((await nestor.run('ps worker')).stdout).toMatch(/Up \d+ \w+ after 1 restart/),
          30_000,
        );
        await eventually(() => expectLogs('worker', ['worker crashes', 'worker starts', 'worker starts']), 30_000);
        await expectLogs('--tail 2 worker', ['worker crashes', 'worker starts']);
        await expectLogs('shard', ['shard crashes', 'shard starts', 'shard starts', 'shard starts']);
        await perform({ command: 'up -d shard' });
        expect((await nestor.run('exec -T shard hostname')).stdout).toBe('part\n');
        await perform({ crash: { service: 'shard', code: 0 } });
        for (const command of ['start shard', 'stop shard', 'start shard', 'restart shard']) await perform({ command });
      },
      SLOW_MS,
    );

    it(
      'agrees on the signals that run passes on, and names the run that holds a port',
      async () => {
        await perform({});
        const runs = [docker, nestor].map((side) => side.start('run --rm -T --no-deps --service-ports web'));
        const ends = Promise.allSettled(runs);
        const expectEvent = async (text: string) => {
          await eventually(async () => expect((await docker.observe(false)).events.join()).toContain(text), 60_000);
          await perform({});
        };
        try {
          await expectEvent('web image');
          expect((await nestor.run('up -d')).stderr).toMatch(/the pod web-run-\w+ of nestor compose run has the port/);
          for (const signal of ['HUP', 'USR1'] as const) {
            for (const { child } of runs) child.kill(`SIG${signal}`);
            await expectEvent(`web got ${signal}`);
          }
        } finally {
          for (const { child } of runs) child.kill('SIGQUIT');
        }
        expect(await ends).toMatchObject([{ reason: { code: 9 } }, { reason: { code: 9 } }]);
        await perform({});
      },
      SLOW_MS,
    );
  });

  it(
    "imports Docker's volumes only while nothing writes, and replaces data only when asked",
    async () => {
      const inDocker = (command: string, ...rest: string[]) =>
        pair.runDockerCompose(['-f', docker.path('compose.yaml'), ...command.split(' '), ...rest]);
      const inNestor = (command: string, ...rest: string[]) =>
        cluster.nestor('compose', '-f', docker.path('compose.yaml'), ...command.split(' '), ...rest);
      const fill =
        'cd /named; head -c 2097152 /dev/zero >big; echo row >.a; ln .a hard; ln -s /etc/x link; mkdir "s p"; chown 70:71 . .a; chmod 4750 .a; chmod 750 .';
      const list = 'cd /named; stat -c "%N %u:%g %a" . .a link "s p"; stat -c "%h %Y" hard; cat .a; echo .[a-z]* *';
      const namespace = basename(docker.path('.'));
      await cluster.kubectl('create', 'namespace', namespace);
      await cluster.kubectl('create', 'quota', 'small', '-n', namespace, '--hard=requests.storage=10Mi');
      docker.write(pair.settings);
      await inDocker('up -d db');
      await inDocker('exec -T db sh -ec', `until [ -e /www/index.html ]; do sleep 0.1; done; ${fill}`);
      const { stdout: expected } = await inDocker('exec -T db sh -ec', list);
      await expect(inNestor('import-volumes')).rejects.toThrow('run docker compose stop first');
      await inDocker('stop');

      const interrupted = inNestor('import-volumes');
      interrupted.child.stdout?.on(
        'data',
        (text) => String(text).includes('Copying') && interrupted.child.kill('SIGKILL'),
      );
      await expect(interrupted).rejects.toMatchObject({ signal: 'SIGKILL' });
      await expect(inNestor('up -d db')).rejects.toThrow(/the import of the volume \S+ has not ended/);
      const { stderr } = await inNestor('import-volumes');
      expect(stderr).toMatch(/data has 2\S* MiB in a claim of 1Mi.*edit pvc data/);
      // Without an engine, this user's pods have only one user ID.
      expect(stderr.includes('data have lost their owners')).toBe(!isLong);
      await inNestor('up db');
      expect((await inNestor('exec -T db sh -ec', `${list}; wc -l </anonymous/starts; : >newer`)).stdout).toBe(
        `${isLong ? expected : expected.replaceAll('70:71', '0:0')}2\n`,
      );
      expect((await inNestor('import-volumes')).stdout).toContain('Volume data was imported before');
      await expect(inNestor('import-volumes --overwrite')).rejects.toThrow(
        /run nestor compose stop --file \S+ .*first/,
      );

      await inNestor('stop');
      await cluster.kubectl('annotate', '-n', namespace, 'pvc/data', 'compose.nestor.dev/import-');
      await expect(inNestor('import-volumes data')).rejects.toThrow('the volume data has data in the cluster');
      if (!isLong) return;
      await inNestor('import-volumes --overwrite data');
      await inNestor('start db');
      expect((await inNestor('exec -T db sh -ec', list)).stdout).toBe(expected);
    },
    SLOW_MS,
  );

  it(
    'builds an image, and rebuilds it when a watched file changes',
    async () => {
      const directory = join(user.home, `built-${process.pid}`);
      const write = (name: string, text: string) => writeFile(join(directory, name), text);
      const compose = (...args: string[]) => cluster.nestor('compose', '--project-directory', directory, ...args);
      const expectLog = (text: string) =>
        eventually(async () => expect((await compose('logs')).stdout).toContain(text), 60_000);
      const develop = { watch: [{ path: 'version', action: 'rebuild' }] };
      const app = { build: '.', command: 'sh -c "cat /version; exec sleep 600"', stop_grace_period: '0s', develop };
      await mkdir(directory);
      await write('compose.yaml', JSON.stringify({ services: { app } }));
      await write('Dockerfile', `FROM ${pair.image}\nHEALTHCHECK NONE\nCOPY version /version`);
      await write('version', 'first\n');
      await compose('build');
      await compose('up', '--no-build');
      await expectLog('first');
      const watching = compose('watch', '--no-up');
      try {
        let output = '';
        watching.child.stdout?.on('data', (chunk) => (output += String(chunk)));
        await eventually(() => expect(output).toContain('Watch enabled'), 30_000);
        await write('version', 'second\n');
        await expectLog('second');
      } finally {
        watching.child.kill();
        await Promise.allSettled([watching]);
      }
    },
    SLOW_MS,
  );

  onlyInLongRun(() => {
    it(
      'keeps the oldest container when it scales down',
      async () => {
        await perform({ command: 'up -d' });
        const hostname = async () => (await nestor.run('exec -T worker hostname -i')).stdout;
        const first = await hostname();
        expect(first).toMatch(/^\d/);
        await nestor.run('up -d --no-deps --scale worker=4 worker');
        await nestor.run('up -d --no-deps worker');
        expect(await hostname()).toBe(first);
      },
      SLOW_MS,
    );
  });
});
