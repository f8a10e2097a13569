import { resources } from '#api';
import { start, stop } from '../control/lifecycle';
import { Shop } from '../engine.fixture';
import { ShopOnServers } from '../servers.fixture';
import { listReplicas } from '../state/replica-list';
import { rollback } from './rollback';

const nightly = (LEVEL: string, schedule = '0 3 * * *') => ({
  image: 'report:1',
  environment: { LEVEL },
  'x-nestor': { schedule },
});
const project = (report?: object, image = 'web:1') => ({
  services: { web: { image, restart: 'always' }, ...(report && { report }) },
});

let shop: Shop;
beforeEach(() => {
  shop = new Shop();
});

function readSchedule() {
  const { spec } = shop.api.get(resources.cronJobs, 'shop/report')!;
  const source = spec.jobTemplate.spec!.template.spec!.containers[0]!.env![0]!.valueFrom!.secretKeyRef!.name;
  return [spec.schedule, atob(shop.api.get(resources.secrets, `shop/${source}`)!.data!['LEVEL']!)];
}

it('makes a CronJob with private variables, and does not run it', async () => {
  await shop.up(project(nightly('first')));
  expect(shop.lines).toContain('Job report runs on the schedule 0 3 * * * (Etc/UTC)');
  expect(await shop.list('CronJob', 'Job')).toEqual(['cronjob/report']);
  expect(readSchedule()).toEqual(['0 3 * * *', 'first']);
  expect((await shop.up(project(nightly('first')))).release).toEqual({ phase: 'Unchanged' });
});

it('changes a schedule only with a release that works, and rolls it back', async () => {
  await shop.up(project(nightly('first')));
  await expect(shop.up(project(nightly('second', '0 4 * * *'), 'missing'), { rollback: false })).rejects.toThrow(
    'ErrImagePull',
  );
  expect(readSchedule()).toEqual(['0 3 * * *', 'first']);
  await shop.up(project(nightly('second', '0 4 * * *')));
  expect(shop.lines.join('\n')).toContain(
    'report runs with report:1 on the schedule 0 4 * * *\n    changed variable: LEVEL',
  );
  await shop.up(project(nightly('third')));
  await rollback(shop.session(), { release: 1, waitTimeout: 60 });
  expect(readSchedule()).toEqual(['0 3 * * *', 'first']);
});

it('suspends the schedule with stop, until start or up', async () => {
  const isSuspended = () => shop.api.get(resources.cronJobs, 'shop/report')?.spec?.suspend === true;
  await shop.up(project(nightly('first')));
  for (const resume of [() => start(shop.session(), ['report'], {}), () => shop.up(project(nightly('first')))]) {
    await stop(shop.session(), ['report'], {});
    expect(isSuspended()).toBe(true);
    await resume();
    expect(isSuspended()).toBe(false);
  }
});

it.each([
  ['up without it', () => shop.up(project())],
  ['down', () => shop.down(project(nightly('first')))],
])('removes the CronJob and its Secret by %s', async (_, command) => {
  await shop.up(project(nightly('first')));
  await command();
  expect(await shop.list('CronJob', 'Secret')).toEqual([]);
});

it('keeps it in an up of another service', async () => {
  await shop.up(project(nightly('first')));
  await shop.up(project(nightly('second'), 'web:2'), { named: ['web'] });
  expect(readSchedule()).toEqual(['0 3 * * *', 'first']);
});

it('refuses an invalid schedule, and a service that depends on a scheduled one', async () => {
  await expect(shop.up(project(nightly('first', 'nightly')))).rejects.toThrow('the schedule is invalid');
  const services = { report: nightly('first'), web: { image: 'web:1', depends_on: ['report'] } };
  await expect(shop.up({ services })).rejects.toThrow('web cannot depend on a service with a schedule');
});

describe('a job that changes', () => {
  const scheduled = { image: 'report:1', environment: { LEVEL: 'a' }, triggers: { schedule: ['0 3 * * *'] } };
  const manual = { ...scheduled, triggers: { manual: true } };
  const asJob = (report: object) => ({ ...project(), jobs: { report } });
  const asService = project({ image: 'report:1', environment: { LEVEL: 'a' }, restart: 'always' });
  const listOwn = async () =>
    (await shop.list()).filter((name) => name.includes('/report')).map((name) => name.split('/')[0]);

  describe.each([
    ['on a laptop', () => shop.useLocalImages([])],
    ['on servers', () => void (shop = new ShopOnServers())],
  ])('%s', (_, prepare) => {
    const up = (file: { services: object }) => shop.up(file, { accept: ['unread-image:web', 'unread-image:report'] });
    beforeEach(prepare);

    it.each([
      ['loses its schedule', asJob(scheduled), asJob(manual)],
      ['loses its schedule and gets a profile', asJob(scheduled), asJob({ ...manual, profiles: ['tools'] })],
      ['is deleted', asJob(scheduled), project()],
      ['was a service, and has no schedule', asService, asJob(manual)],
    ])('leaves nothing behind if it %s', async (_, before, after) => {
      await up(before);
      await up(after);
      expect(await listOwn()).toEqual([]);
    });

    it('has one workload after it has become a service, and a job again', async () => {
      await up(asJob(scheduled));
      await up(asService);
      expect(await shop.list('CronJob', 'Deployment')).toEqual(['deployment/report', 'deployment/web']);
      await up(asJob(scheduled));
      expect(await shop.list('CronJob', 'Deployment')).toEqual(['cronjob/report', 'deployment/web']);
    });
  });

  it('keeps its former schedule in an up of another service', async () => {
    await shop.up(asJob(scheduled));
    await shop.up(asJob(manual), { named: ['web'] });
    expect(await shop.list('CronJob')).toEqual(['cronjob/report']);
  });
});

describe('a run of a schedule', () => {
  function addRun(phase: string, state: object): void {
    const { metadata, spec } = shop.api.get(resources.cronJobs, 'shop/report')!.spec.jobTemplate.spec!.template;
    const status = { phase, containerStatuses: [{ name: 'report', state }] };
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, namespace: 'shop', name: 'run' },
      spec,
      status,
    };
    shop.api.add(pod);
  }

  it('is listed only with --all once it has ended', async () => {
    await shop.up(project(nightly('first')));
    addRun('Failed', { terminated: { exitCode: 4 } });
    expect((await shop.up(project(nightly('first')))).replicas).toMatchObject([{ Service: 'web' }]);
    expect(await listReplicas(shop.session(), ['report'], { withOneOffs: true })).toMatchObject([{ ExitCode: 4 }]);
  });

  it('is not cut short by a release that removes the schedule', async () => {
    await shop.up(project(nightly('first')));
    addRun('Running', { running: {} });
    await expect(shop.up(project())).rejects.toThrow('report of an earlier release is still running');
    await shop.up(project(), { replace: true });
    expect(await shop.list('CronJob')).toEqual([]);
  });

  it('cannot begin once the job has started as a service', async () => {
    await shop.up(project(nightly('first')));
    await shop.up(project({ image: 'report:1', restart: 'always' }));
    expect(shop.lines.filter((line) => /cronjob|report created/.test(line))).toEqual([
      'Removed cronjob/report',
      'Service report created',
    ]);
  });
});
