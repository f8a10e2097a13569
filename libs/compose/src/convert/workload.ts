import { type DaemonSet, type Deployment, type DeploymentStrategy, type Job, type PodTemplateSpec } from '#api';
import { type Service } from '../load/keys';
import { dependenciesOf, networkOwnerOf, replicasOf } from '../project';
import { type Manifest, type ServiceContext, splitLabels, wholeSeconds, isProduction } from './context';
import { hasHealthCheck } from './health';

export type Workload = Manifest & (Deployment | DaemonSet | Job);

const UNLIMITED = 2 ** 31 - 1;
/** Kubernetes' default. */
const ATTEMPTS_WITHOUT_ORDER = 6;

interface RestartPolicy {
  /** Undefined if the file does not say. */
  readonly when?: 'never' | 'on-failure' | 'always';
  readonly maxAttempts?: number;
}

/** As in Docker, `deploy.restart_policy` wins over `restart`. */
function restartPolicyOf({ restart, deploy }: Service): RestartPolicy {
  const [name, attempts] = (
    deploy?.restart_policy ? (deploy.restart_policy.condition ?? 'any') : (restart ?? '')
  ).split(':');
  const maxAttempts = deploy?.restart_policy?.max_attempts || Number(attempts) || undefined;
  if (name === '') return {};
  if (name === 'on-failure') return { when: name, maxAttempts };
  return ['no', 'none', 'false'].includes(name ?? '') ? { when: 'never' } : { when: 'always', maxAttempts };
}

/** The policy that the nodes of `nestor up` enforce. On other clusters and in shared pods, a server always restarts. */
export function nodeRestartPolicyOf(context: ServiceContext): string | undefined {
  if (isProduction(context.target) || ownsSharedNetwork(context)) return undefined;
  const { when = 'never' } = restartPolicyOf(context.service);
  return when === 'never' ? 'no' : when;
}

function ownsSharedNetwork({ project, name }: ServiceContext): boolean {
  return project.selected.some((other) => other !== name && networkOwnerOf(project.services, other) === name);
}

/** Whether the file shows that a service keeps running. */
function isServer(context: ServiceContext): boolean {
  const { project, name, service } = context;
  const { ports = [], expose = [], deploy, command, entrypoint, build } = service;
  if (ports.length + expose.length > 0 || hasHealthCheck(service)) return true;
  if ([service.scale, deploy?.replicas, deploy?.update_config, deploy?.mode].some((one) => one !== undefined))
    return true;
  if (ownsSharedNetwork(context)) return true;
  const isDependency = Object.values(project.services).some((other) => name in dependenciesOf(other));
  return isDependency && [command, entrypoint, build].every((one) => one === undefined);
}

export function isAwaitedToComplete({ project, name }: ServiceContext): boolean {
  return Object.values(project.services).some(
    ({ depends_on }) => depends_on?.[name]?.condition === 'service_completed_successfully',
  );
}

/** A Deployment restarts whatever ends, so a service that may end for good is a Job. */
function kindOf(context: ServiceContext): 'Deployment' | 'DaemonSet' | 'Job' {
  const { deploy } = context.service;
  const { when, maxAttempts } = restartPolicyOf(context.service);
  if (deploy?.mode === 'global-job')
    throw context.error('deploy.mode', 'global-job is not supported; use replicated-job');
  if (context.service.triggers !== undefined) return 'Job';
  if (deploy?.mode === 'global') return 'DaemonSet';
  if (deploy?.mode === 'replicated-job' || isAwaitedToComplete(context) || when === 'never') return 'Job';
  if (when === 'always' || deploy?.update_config !== undefined) return 'Deployment';
  if (maxAttempts !== undefined) return 'Job';
  if (isServer(context)) return 'Deployment';
  if (context.target.isManaged || when === 'on-failure') return 'Job';
  context.note(
    'restart',
    'it is not set, and the Deployment restarts the service if it ends; to run it once, set "no"',
  );
  return 'Deployment';
}

export function workloadOf(context: ServiceContext, template: Required<PodTemplateSpec>): Workload {
  const { deploy } = context.service;
  const kind = kindOf(context);
  const own = splitLabels(deploy?.labels, (message) => context.note('deploy.labels', message));
  const metadata = {
    ...context.metadata(),
    labels: { ...own.labels, ...context.selector },
    annotations: own.annotations,
  };
  if (kind === 'Job') return { apiVersion: 'batch/v1', kind, metadata, spec: jobSpecOf(context, template) };
  if (context.service.maxDurationMs !== undefined)
    throw context.error(
      'x-nestor.max_duration',
      `the service keeps running as a ${kind}; to run it once, set restart: "no"`,
    );
  reportRestartDifferences(context, kind);
  const common = {
    selector: { matchLabels: context.selector },
    minReadySeconds: wholeSeconds(deploy?.update_config?.delay ?? 0) || undefined,
  };
  const strategy = strategyOf(context);
  if (kind === 'DaemonSet')
    return { apiVersion: 'apps/v1', kind, metadata, spec: { ...common, updateStrategy: strategy, template } };
  const replicas = replicasOf(context.service);
  // Two versions of a single container must not run at once: they would share its volumes and ports.
  const isRecreated = replicas <= 1 && deploy?.update_config?.order !== 'start-first';
  const spec = { replicas, ...common, strategy: isRecreated ? { type: 'Recreate' } : strategy, template };
  return { apiVersion: 'apps/v1', kind, metadata, spec };
}

function reportRestartDifferences(context: ServiceContext, kind: string): void {
  const { deploy } = context.service;
  const { when, maxAttempts } = restartPolicyOf(context.service);
  const path = deploy?.restart_policy ? 'deploy.restart_policy' : 'restart';
  if (when === 'never' && nodeRestartPolicyOf(context) === undefined)
    context.note(path, `a ${kind} restarts the service whenever it ends`);
  if (maxAttempts !== undefined) context.note(path, `a ${kind} restarts the service any number of times`);
  if (kind === 'DaemonSet' && replicasOf(context.service) !== 1)
    context.note('deploy.replicas', 'it has no effect with mode: global');
}

function strategyOf(context: ServiceContext): DeploymentStrategy {
  const { parallelism = 1, order, failure_action: onFailure = 'pause' } = context.service.deploy?.update_config ?? {};
  // A release returns by itself, unless the key says otherwise.
  const isRelease = context.target.isManaged && isProduction(context.target);
  if (onFailure === 'continue' || (onFailure === 'rollback' && !isRelease))
    context.note('deploy.update_config.failure_action', 'a failed update pauses');
  const step = parallelism === 0 ? '100%' : parallelism;
  const rollingUpdate =
    order === 'start-first' ? { maxSurge: step, maxUnavailable: 0 } : { maxSurge: 0, maxUnavailable: step };
  return { type: 'RollingUpdate', rollingUpdate };
}

function jobSpecOf(context: ServiceContext, { metadata, spec }: Required<PodTemplateSpec>): Job['spec'] {
  const { service, target } = context;
  const { when, maxAttempts } = restartPolicyOf(service);
  const replicas = replicasOf(service);
  if (when === 'always') context.note('restart', 'the service runs as a Job, which restarts it only after a failure');
  if (Object.keys(service.deploy?.update_config ?? {}).some((key) => key !== 'failure_action'))
    context.note('deploy.update_config', 'apart from failure_action, it has no effect on a Job');
  const isRestarted = when === 'on-failure' || when === 'always';
  // Without `up`, nothing waits for the dependencies, so the Job tries again until they are there.
  const mayStartEarly = !target.isManaged && Object.keys(dependenciesOf(service)).length > 0;
  const withoutRestarts = mayStartEarly ? ATTEMPTS_WITHOUT_ORDER : 0;
  const backoffLimit = isRestarted ? (maxAttempts ?? UNLIMITED) : withoutRestarts;
  // With a limit, each attempt gets a pod, because Kubernetes would delete the only one with its log.
  const pod = { restartPolicy: isRestarted && !maxAttempts ? 'OnFailure' : 'Never', ...spec };
  const limits = {
    ...(replicas !== 1 && { completions: replicas, parallelism: replicas }),
    activeDeadlineSeconds: wholeSeconds(service.maxDurationMs ?? 0) || undefined,
  };
  if (replicas <= 1 || pod.restartPolicy !== 'Never')
    return { ...limits, backoffLimit, template: { metadata, spec: pod } };
  // A Job that reaches its own limit deletes the replicas that still run, so each replica gets a limit.
  return {
    ...limits,
    completionMode: 'Indexed',
    backoffLimitPerIndex: backoffLimit,
    // An indexed Job overwrites `hostname`.
    template: { metadata, spec: { hostnameOverride: spec.hostname, ...pod } },
  };
}
