// Jobs and scheduled services. One with a schedule is planned as a Job, and wrapped in a CronJob when its pods are final.
import { type CronJob, type Job } from '#api';
import { errorMessage, parseCronSchedule, timeZone } from '#machinery';
import { overlapAnnotation } from '#pods';
import { type Schedule, type Service } from '../load/keys';
import { located } from '../load/shapes';
import { positionOf } from '../problems';
import { dependenciesOf, isManualJob, networkOwnerOf } from '../project';
import { type Manifest, type ProjectContext, type ServiceContext } from './context';

/** With `missed_fires: skip`, a run that is later than this counts as missed. */
const MISSED_AFTER_SECONDS = 30;

/** Makes jobs of the services with `x-nestor.schedule`, and leaves out the jobs that only `run` starts. */
export function withJobTriggers(context: ProjectContext): ProjectContext {
  const { project } = context;
  const services = Object.fromEntries(Object.entries(project.services).map(([name, one]) => [name, asJob(one)]));
  const selected = project.selected.filter((name) => !isManualJob(services[name]));
  return { ...context, project: { ...project, services, selected } };
}

function asJob(service: Service): Service {
  const { schedule: cron, max_duration: maxDurationMs, ...others } = service['x-nestor'] ?? {};
  if (cron === undefined && maxDurationMs === undefined) return service;
  const position = positionOf(service['x-nestor'], 'schedule');
  return {
    ...service,
    'x-nestor': Object.keys(others).length === 0 ? undefined : others,
    maxDurationMs,
    ...(cron !== undefined && { triggers: { schedule: [position ? located({ cron }, position) : { cron }] } }),
  };
}

/** Validates the schedule and returns it. Undefined if the service has none. @throws ComposeError */
export function scheduleOf(context: ServiceContext): Schedule | undefined {
  const { project, name, service } = context;
  const [schedule, second] = service.triggers?.schedule ?? [];
  if (schedule === undefined) return undefined;
  const refuse = (problem: string, item = schedule) => context.error('triggers', problem, item);
  if (second !== undefined)
    throw refuse('a job can have one schedule, as in Docker; add a job that extends this one for each other', second);
  try {
    parseCronSchedule(schedule.cron);
  } catch (error) {
    throw refuse(`the schedule is invalid: ${errorMessage(error)}; write it like '0 3 * * *'`);
  }
  try {
    if (schedule.timezone) timeZone(schedule.timezone);
  } catch {
    throw refuse(`the time zone ${schedule.timezone} is unknown; write it like Europe/Paris`);
  }
  const services = project.selected.filter((other) => project.services[other]?.triggers === undefined);
  const dependent = services.find((other) => name in dependenciesOf(project.services[other] ?? {}));
  if (dependent !== undefined)
    throw refuse(`${dependent} cannot depend on a service with a schedule, which up does not start`);
  if (service['x-nestor']?.domain !== undefined) throw refuse('what has a schedule cannot have a domain');
  if (networkOwnerOf(project.services, name) !== name)
    throw refuse("what has a schedule cannot share a service's network; connect to the service by its name");
  if (service.deploy?.mode === 'global') throw refuse('what has a schedule cannot have mode: global');
  const job = Object.keys(dependenciesOf(service)).find((other) => project.services[other]?.triggers !== undefined);
  if (job !== undefined) context.note('depends_on', `only nestor compose run starts ${job} first, as in Docker`);
  return schedule;
}

/** Times are in UTC by default, so that they do not depend on the server that leads. */
export function toCronJob({ metadata, spec }: Manifest & Job, schedule: Schedule): Manifest & CronJob {
  const overlap = schedule.concurrency === 'queue' ? 'queue' : 'skip';
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { ...metadata, annotations: { ...metadata.annotations, [overlapAnnotation]: overlap } },
    spec: {
      schedule: schedule.cron,
      timeZone: schedule.timezone || 'Etc/UTC',
      concurrencyPolicy: 'Forbid',
      ...(schedule.missed_fires === 'skip' && { startingDeadlineSeconds: MISSED_AFTER_SECONDS }),
      successfulJobsHistoryLimit: 1,
      jobTemplate: { spec },
    },
  };
}
