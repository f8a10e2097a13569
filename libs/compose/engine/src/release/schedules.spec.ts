import { resources } from '#api';
import { start, stop } from '../control/lifecycle';
import { Shop } from '../engine.fixture';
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
