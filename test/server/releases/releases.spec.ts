/** @needs root nats busybox */
import { eventually } from '../../tools/eventually';
import { onlyInLongRun } from '../../tools/run-settings';
import { START_MS } from '../servers-lab';
import { ShopLab, web, withMigration } from './shop-lab';

jest.setTimeout(2 * START_MS);

describe('releases on a server', () => {
  let lab: ShopLab;
  const untilReleased = (name: string) => `until [ -e /data/${name} ]; do sleep 0.1; done`;
  const inDb = (command: string) => lab.compose('ann', `exec -T db ${command}`);
  const listReleases = async () =>
    JSON.parse(await lab.compose('ann', 'releases --format json')) as { isCurrent: boolean }[];
  const findCurrent = async () => (await listReleases()).filter(({ isCurrent }) => isCurrent);

  beforeAll(async () => {
    lab = await ShopLab.create();
  });
  afterAll(() => lab?.servers.destroy());

  it('goes on without the laptop and its controller, runs the migration once, and lets a second release wait', async () => {
    const first = withMigration('one', untilReleased('one'));
    await lab.compose('ann', 'up --dry-run', first);
    expect(await lab.onServer('kubectl get crd -o name')).not.toContain('releases');
    const interrupted = lab.start('ann', 'up', first);
    await interrupted.printed(/Service migrate is running/);
    await interrupted.stop('SIGINT');
    expect(interrupted.output).toMatch(/goes on.* cancel .*shop-\w+ ends it/);
    const second = lab.start('bob', 'up -o json', withMigration('two'));
    await second.printed(/Waiting for release 1 of ann/);
    const again = lab.start('ann', 'up', first);
    await again.printed(/Following release 1 of ann.*\nAfter it, release \S+ of bob/);
    await lab.killControllers();
    await eventually(() => inDb('touch /data/one'), START_MS);
    expect([await again.exitCode, again.output]).toEqual([0, expect.stringContaining('Release 1 deployed')]);
    expect([await second.exitCode, second.output]).toEqual([0, expect.any(String)]);
    expect(JSON.parse(second.stdout)).toMatchObject({
      release: { phase: 'Deployed', number: 2 },
      domains: ['www.example.com'],
    });
    await lab.expectServed('two');
    expect(await inDb('cat /data/log')).toBe('one\ntwo\n');
    expect(await lab.as('ann', 'kubectl get releases')).toMatch(/shop +2 +Deployed +up +\S+:bob/);
  });

  it('returns from a version that crashes, and shows its last words', async () => {
    const services = withMigration('three');
    services.web.command = [
      'sh',
      '-c',
      'for line in first 2 3 4 5 6 7 8 9; do echo $$line; done; echo no database; exit 1',
    ];
    const plan = await lab.compose('ann', 'up --dry-run', services);
    expect(plan).toMatch(/web is replaced with app \(\w+\), and keeps serving meanwhile\n +changed variable: TEXT\n/);
    expect(plan).not.toContain('three');
    const listPods = () => lab.as('ann', 'kubectl get pods -l compose.nestor.dev/service=web -o name');
    const pod = await eventually(async () => /^\S+\n$/.exec(await listPods())![0]);
    const visitor = lab.startVisitor();
    const failed = lab.start('ann', 'up', services);
    expect(await failed.exitCode).toBe(1);
    expect(failed.output).toMatch(/keeps exiting[^]*log: +first[^]*no database[^]*Release 2 serves now/);
    expect(failed.output).not.toMatch(/kubectl .*logs/);
    expect(await lab.compose('ann', 'rollback --dry-run')).toMatch(/db is unchanged[^]*web is unchanged/);
    await visitor.stop();
    expect(new Set(visitor.output.trim().split('\n'))).toEqual(new Set(['two']));
    expect(await findCurrent()).toMatchObject([{ number: 2 }]);
    await eventually(async () => expect(await listPods()).toBe(pod));
    expect(await inDb('cat /data/log')).toBe('one\ntwo\nthree\n');
  });

  it('takes the author from the gateway, keeps the spec, and stops the release of a removed user', async () => {
    const forged = `{apiVersion: compose.nestor.dev/v1alpha1, kind: Release, metadata: {name: forged},
      spec: {project: other, command: up, contentDigest: ${'a'.repeat(64)}, author: {username: admin, groups: [system:masters]}}}`;
    const author = await lab.as(
      'bob',
      `echo '${forged}' | kubectl create -f - --dry-run=server -o jsonpath={.spec.author}`,
    );
    expect(author).toMatch(/"username":"\S+:bob"/);
    expect(author).not.toContain('masters');

    const release = lab.start('bob', 'up', withMigration('four', untilReleased('four')));
    await release.printed(/Service migrate is running/);
    const name = (await listReleases()).at(-1) as unknown as { name: string };
    const edit = `kubectl patch release ${name.name} --type merge -p '{"spec":{"command":"other"}}'`;
    await expect(lab.as('ann', edit)).rejects.toThrow('cannot change');
    await lab.onServer('nestor user remove bob');
    expect([await release.exitCode, release.output]).toEqual([1, expect.stringContaining('no longer accepts your')]);
    const status = () =>
      lab.as('ann', `kubectl get release ${name.name} -o jsonpath='{.status.phase} {.status.failure}'`);
    await eventually(async () => expect(await status()).toMatch(/^Failed .*bob has been removed/));
    await expect(lab.compose('ann', 'restart migrate')).rejects.toThrow('belongs to a release that has failed');
    await lab.expectServed('two');
  });

  it('replaces a migration that hangs, and cancels a release', async () => {
    const hanging = lab.start('ann', 'up', withMigration('five', untilReleased('five')));
    await hanging.printed(/Waiting for migrate of an earlier release/);
    const successor = lab.start('ann', 'up --replace', withMigration('six', untilReleased('six')));
    await successor.printed(/Service migrate is running/);
    expect([await hanging.exitCode, hanging.output]).toEqual([
      1,
      expect.stringContaining('This release was replaced by'),
    ]);
    expect(await lab.compose('ann', 'cancel')).toMatch(/Service migrate stopped[^]*Release 2 serves now/);
    expect(await successor.exitCode).toBe(1);
    expect(await lab.as('ann', 'nestor why --context ann -n shop 2>&1 || true')).not.toContain('job/migrate');
    expect((await listReleases()).slice(-3)).toMatchObject([
      { number: 4, status: 'failed', failure: expect.stringContaining('bob has been removed') },
      { number: 5, status: 'replaced' },
      { number: 6, status: 'cancelled' },
    ]);
    expect(await lab.compose('ann', 'restart')).toContain(
      'migrate belongs to a release that has failed or was rolled back',
    );
    expect(await inDb('cat /data/log')).toBe('one\ntwo\nthree\n');
  });

  onlyInLongRun(() => {
    it('fails no request while a service gets another port, and then another name', async () => {
      await lab.compose('ann', 'up', { web: web('before') });
      await lab.expectServed('before');
      const visitor = lab.startVisitor();
      await lab.compose('ann', 'up', { web: web('port', 9090) });
      await lab.expectServed('port');
      await lab.compose('ann', 'up', { site: web('name', 9090) });
      await lab.expectServed('name');
      await eventually(() => expect(visitor.output).toContain('name'));
      await visitor.stop();
      expect(new Set(visitor.output.trim().split('\n'))).toEqual(new Set(['before', 'port', 'name']));
    });
  });

  it('runs a scheduled service with its variables, and reports a run that fails', async () => {
    const command = ['sh', '-c', 'echo no $$WHAT; exit 3'];
    const report = { image: 'app', command, environment: { WHAT: 'paper' }, 'x-nestor': { schedule: '@every 3s' } };
    // web may still be from bob's file, which has another path.
    await lab.compose('ann', 'up --remove-orphans', { report });
    const why = () => lab.as('ann', 'nestor why --context ann -n shop 2>&1 || true');
    await eventually(async () => expect(await why()).toMatch(/cronjob\/report[^]*no paper/), 90_000);
  });

  it("gives an image's VOLUME a claim, takes its HEALTHCHECK, and creates no Release for an unchanged project", async () => {
    const config = { Volumes: { '/data': {} }, Healthcheck: { Test: ['CMD', 'true'], Interval: 1e9 } };
    await lab.upload('cache', config);
    const cache = (SIZE: string) => ({
      cache: {
        image: 'cache',
        restart: 'always',
        stop_grace_period: '1s',
        command: ['sleep', '9999'],
        environment: { SIZE },
      },
    });
    expect(await lab.compose('ann', 'up', cache('1'))).toContain('(healthy)');
    await lab.compose('ann', 'exec -T cache cp /version /data/kept');
    await lab.upload('cache', config, 'second');
    expect(await lab.compose('ann', 'up', cache('2'))).not.toContain('Note');
    expect(await lab.compose('ann', 'exec -T cache cat /data/kept')).toBe('cache');
    const before = await lab.as('ann', 'kubectl get releases -o name');
    expect(await lab.compose('ann', 'up', cache('2'))).toContain('Service cache unchanged');
    expect(await lab.as('ann', 'kubectl get releases -o name')).toBe(before);
    await lab.compose('ann', 'down');
    expect(await lab.as('ann', 'kubectl get releases,deployments -o name')).toBe('');
  });

  onlyInLongRun(() => {
    it('gives a newer upload to all services with that image or to none, and replaces no other for --pull always', async () => {
      const sleeper = (image: string) => ({
        image,
        restart: 'always',
        stop_grace_period: '1s',
        command: ['sleep', '9999'],
      });
      const once = { image: 'tool', command: ['cat', '/version'] };
      const withoutJob = {
        db: sleeper('app'),
        tool: sleeper('tool'),
        report: { ...once, 'x-nestor': { schedule: '0 3 1 1 *' } },
      };
      const services = { ...withoutJob, migrate: once };
      const readVersions = async () => {
        const workloads = await lab.as('ann', 'kubectl get deployments,jobs,cronjobs -o json');
        // An ID with a time is an upload that the workload skips.
        return [...new Set(workloads.match(/(?<=tool:latest=(?:sha256:)?)[0-9a-f]{12}(?!@)/g))];
      };
      const first = await lab.upload('tool');
      await lab.compose('ann', 'up', withoutJob);
      const second = await lab.upload('tool', {}, 'second');
      const kept = await lab.compose('ann', 'up --no-build', withoutJob);
      expect(kept).not.toMatch(/Release \d/);
      expect(await readVersions()).toEqual([first]);
      const [, advice] = /tool:latest has a newer upload.* --context ann (.*)/.exec(kept)!;
      expect(await lab.compose('ann', `up ${advice}`, withoutJob)).not.toContain('db is');
      expect(await readVersions()).toEqual([second]);

      const ids = [];
      const numbers = [];
      for (const flags of ['', ' --no-build', ' --pull always']) {
        ids.push(await lab.upload('tool', {}, `version${flags}`));
        expect(await lab.compose('ann', `up --dry-run${flags}`, services)).toContain('tool is replaced');
        expect(await lab.compose('ann', `up${flags}`, services)).toContain('Service db unchanged');
        expect(await readVersions()).toEqual(ids.slice(-1));
        numbers.push((await lab.listReleases()).at(-1)!.number);
      }
      expect(await lab.compose('ann', 'up', services)).not.toMatch(/Note|replaced/);

      await lab.upload('tool', {}, 'last');
      expect(await lab.compose('ann', 'up migrate', services)).toContain('newer upload than the one in');

      await lab.compose('ann', `rollback ${numbers[1]}`);
      expect(await lab.compose('ann', 'up --no-build', services)).not.toContain('replaced');
      expect(await readVersions()).toEqual([ids[1]]);
      expect(await lab.compose('ann', 'run --rm -T tool cat /version', services)).toContain('version --no-build');
      await lab.compose('ann', 'down');
    });

    it('watches while it waits for a migration, in the command and in the controller', async () => {
      const countReads = async () => {
        const lines = (await lab.onServer('kubectl get --raw /metrics')).split('\n');
        const count = (resource: string, verb: string): number =>
          lines
            .filter((line) => line.startsWith('apiserver_request_total{'))
            .filter((line) => line.includes(`resource="${resource}"`) && line.includes(`verb="${verb}"`))
            .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
        return { byCommand: count('releases', 'GET'), byController: count('daemonsets', 'LIST') };
      };
      const release = lab.start('ann', 'up', withMigration('slow', 'sleep 20; exit 1'));
      await release.printed(/Service migrate is running/);
      const before = await countReads();
      await lab.as('ann', 'kubectl wait --for condition=failed job/migrate --timeout 60s');
      const after = await countReads();
      expect(await release.exitCode).toBe(1);
      // Without watches, each reads five times a second.
      const reads = [after.byCommand - before.byCommand, after.byController - before.byController];
      expect(Math.min(...reads)).toBeGreaterThan(0);
      expect(Math.max(...reads)).toBeLessThan(40);
      await lab.compose('ann', 'down');
    });

    it('ends a down before the release that a colleague begins meanwhile', async () => {
      const slowToStop = withMigration('early', untilReleased('early'));
      slowToStop.migrate.stop_grace_period = '20s';
      await lab.addUser('eve');
      const early = lab.start('ann', 'up', slowToStop);
      await early.printed(/Service migrate is running/);
      const down = lab.start('ann', 'down --volumes --yes');
      await down.printed(/Cancelling release/);
      const late = lab.start('eve', 'up', withMigration('late'));
      await late.printed(/Waiting for/);
      expect([await early.exitCode, await down.exitCode, down.output]).toEqual([1, 0, expect.any(String)]);
      expect([await late.exitCode, late.output]).toEqual([0, expect.stringContaining('Release 1 deployed')]);
      expect(await inDb('cat /data/log')).toBe('late\n');
      await lab.compose('ann', 'down');
      expect(await lab.as('ann', 'kubectl get releases,deployments,jobs -o name')).toBe('');
    });
  });
});
