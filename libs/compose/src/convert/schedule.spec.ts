import { exportProject } from '../load/export-project';
import { anyCluster, convert, load, localCluster, web } from '../project.fixture';
import { manifestsOf } from './convert-project';

const withJob = (keys: string): string => `${web('restart: always')}jobs:\n  clean: { image: a, ${keys} }`;
const cronJobOf = (file: string, target = localCluster) =>
  manifestsOf(convert(file, target)).find(({ kind }) => kind === 'CronJob');

it.each([localCluster, anyCluster])('makes the same CronJob of a job and of x-nestor.schedule for %j', (target) => {
  const job = withJob('triggers: { schedule: ["0 3 * * *"] }, x-nestor: { max_duration: 1h }');
  const service = `${web('restart: always')}  clean: { image: a, x-nestor: { schedule: "0 3 * * *", max_duration: 1h } }`;
  expect(cronJobOf(job, target)).toMatchObject({
    metadata: { annotations: { 'nestor.dev/overlap': 'skip' } },
    spec: { schedule: '0 3 * * *', timeZone: 'Etc/UTC', jobTemplate: { spec: { activeDeadlineSeconds: 3600 } } },
  });
  expect(cronJobOf(service, target)).toEqual(cronJobOf(job, target));
  expect([...convert(job, target).warnings, ...convert(service, target).warnings]).toEqual([]);
});

it('takes the time zone and the policies of a schedule', () => {
  const schedule = '{ cron: "0 3 * * *", timezone: Europe/Paris, concurrency: queue, missed_fires: skip }';
  expect(cronJobOf(withJob(`triggers: { schedule: [${schedule}] }`))).toMatchObject({
    metadata: { annotations: { 'nestor.dev/overlap': 'queue' } },
    spec: { timeZone: 'Europe/Paris', concurrencyPolicy: 'Forbid', startingDeadlineSeconds: 30 },
  });
});

it('plans nothing for a job that only run starts', () => {
  expect(convert(withJob('triggers: { manual: true }')).services.map(({ name }) => name)).toEqual(['web']);
});

it('loads a project of only jobs, which extend each other, and exports them as jobs', () => {
  const project = load('jobs: { a: { image: a, triggers: { schedule: ["@daily"] } }, b: { extends: a, command: b } }');
  expect(exportProject(project)).toMatchObject({
    services: {},
    jobs: { b: { image: 'a', command: ['b'], triggers: { schedule: [{ cron: '@daily' }] } } },
  });
});

it.each([
  [withJob('command: a'), 'jobs.clean: a job needs triggers'],
  [withJob('restart: always, triggers: { manual: true }'), 'unknown key jobs.clean.restart'],
  [withJob('triggers: { schedule: [nightly] }'), 'compose.yaml:6: jobs.clean.triggers: the schedule is invalid'],
  [withJob('triggers: { schedule: [{ cron: "@daily", timezone: Mars }] }'), 'the time zone Mars is unknown'],
  [withJob('triggers: { schedule: ["@daily", "@weekly"] }'), 'a job can have one schedule'],
  [`${web()}jobs: { web: { image: a, triggers: { manual: true } } }`, 'web is both a service and a job'],
  [`${web('depends_on: [a]')}jobs: { a: { image: a, triggers: { manual: true } } }`, 'cannot depend on the job a'],
  [web('restart: always', 'x-nestor: { max_duration: 1h }'), 'the service keeps running as a Deployment'],
])('refuses %j', (file, message) => expect(() => convert(file)).toThrow(message));
