import { type Container } from '#api';
import { type Service } from '../load/keys';
import { literal, type ServiceContext, wholeSeconds } from './context';

export const MAX_FAILURE_THRESHOLD = 2 ** 31 - 1;
/** For the checks themselves, and for their result to reach the API. */
const SLACK_MS = 3000;

/** The health check with Docker's defaults, or undefined if the file gives no command. */
function healthCheckOf({ healthcheck = {} }: Service) {
  const [form = 'NONE', ...words] = healthcheck.test ?? [];
  if (healthcheck.disable === true || form === 'NONE' || words.length === 0) return undefined;
  return {
    command: form === 'CMD' ? words : ['/bin/sh', '-c', ...words],
    intervalMs: healthcheck.interval || 30_000,
    timeoutMs: healthcheck.timeout || 30_000,
    retries: healthcheck.retries || 3,
    startPeriodMs: healthcheck.start_period ?? 0,
    startIntervalMs: healthcheck.start_interval || 5000,
  };
}

/** The service with the `HEALTHCHECK` of its image. As in Docker, each key of the file overrides one setting. */
export function withImageHealthCheck({ project, target }: ServiceContext, name: string): Service {
  const service = project.services[name] ?? {};
  const image: Record<string, unknown> = { ...target.imageHealthChecks?.get(name) };
  const positive = (key: string): number => Math.max(0, Number(image[key]) || 0);
  const milliseconds = (key: string): number => positive(key) / 1e6;
  const inherited = {
    test: Array.isArray(image['Test']) ? image['Test'].map(String) : undefined,
    interval: milliseconds('Interval'),
    timeout: milliseconds('Timeout'),
    start_period: milliseconds('StartPeriod'),
    start_interval: milliseconds('StartInterval'),
    retries: positive('Retries'),
  };
  return { ...service, healthcheck: { ...inherited, ...service.healthcheck } };
}

/** Whether a service is known to have no health check. `up` converts a project again when it has read the local images. */
export function lacksHealthCheck(context: ServiceContext, name: string): boolean {
  const { local, imageHealthChecks, readsImagesLater } = context.target;
  if (readsImagesLater) return false;
  return (
    (local === undefined || imageHealthChecks !== undefined) && !hasHealthCheck(withImageHealthCheck(context, name))
  );
}

export function hasHealthCheck(service: Service): boolean {
  return healthCheckOf(service) !== undefined;
}

/** How long after its start a container that was never healthy counts as unhealthy. */
export function unhealthyAfterMs(service: Service): number | undefined {
  const check = healthCheckOf(service);
  return check && check.startPeriodMs + check.retries * check.intervalMs + SLACK_MS;
}

/** Docker does not end an unhealthy container, so there is no liveness probe, and the startup probe never gives up. */
export function probesOf(context: ServiceContext): Pick<Container, 'readinessProbe' | 'startupProbe'> {
  const check = healthCheckOf(withImageHealthCheck(context, context.name));
  const { healthcheck } = context.service;
  if (
    healthcheck !== undefined &&
    healthcheck.test === undefined &&
    healthcheck.disable !== true &&
    lacksHealthCheck(context, context.name)
  )
    context.note('healthcheck', "the image's HEALTHCHECK is missing or cannot be read here; repeat it as test");
  if (check === undefined) return {};
  const probe = (periodMs: number, failureThreshold: number) => ({
    exec: { command: check.command.map(literal) },
    periodSeconds: wholeSeconds(periodMs),
    timeoutSeconds: wholeSeconds(check.timeoutMs),
    failureThreshold,
  });
  return {
    readinessProbe: probe(check.intervalMs, check.retries),
    ...(check.startIntervalMs < check.intervalMs && {
      startupProbe: probe(check.startIntervalMs, MAX_FAILURE_THRESHOLD),
    }),
  };
}
