// `x-nestor.schedule`: a service that runs as a CronJob. It is planned as a Job, and wrapped when its pods are final.
import { type CronJob, type Job } from '#api';
import { errorMessage, parseCronSchedule } from '#machinery';
import { dependenciesOf, networkOwnerOf } from '../project';
import { type Manifest, type ServiceContext } from './context';

/** Validates `x-nestor.schedule` and returns it. Undefined if the service has none. @throws ComposeError */
export function scheduleOf(context: ServiceContext): string | undefined {
  const { project, name, service } = context;
  const schedule = service['x-nestor']?.schedule;
  if (schedule === undefined) return undefined;
  const refuse = (problem: string) => context.error('x-nestor', problem);
  try {
    parseCronSchedule(schedule);
  } catch (error) {
    throw refuse(`the schedule is invalid: ${errorMessage(error)}; write it like '0 3 * * *'`);
  }
  const dependent = project.selected.find((other) => name in dependenciesOf(project.services[other] ?? {}));
  if (dependent !== undefined)
    throw refuse(`${dependent} cannot depend on a service with a schedule, which up does not start`);
  if (service['x-nestor']?.domain !== undefined) throw refuse('a service with a schedule cannot have a domain');
  if (networkOwnerOf(project.services, name) !== name)
    throw refuse("a service with a schedule cannot share another service's network");
  if (service.deploy?.mode === 'global') throw refuse('a service with a schedule cannot have mode: global');
  return schedule;
}

/** Times are in UTC, so that they do not depend on the server that leads. A run is skipped while the previous one still runs. */
export function toCronJob({ metadata, spec }: Manifest & Job, schedule: string): Manifest & CronJob {
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata,
    spec: {
      schedule,
      timeZone: 'Etc/UTC',
      concurrencyPolicy: 'Forbid',
      successfulJobsHistoryLimit: 1,
      jobTemplate: { spec },
    },
  };
}
