import { type Container, type EnvVar, type LifecycleHandler, type ResourceRequirements, type VolumeMount } from '#api';
import { type Dictionary } from '../load/shapes';
import { byteQuantity, literal, type ServiceContext } from './context';
import { probesOf } from './health';
import { containerSecurityOf, userIdsOf } from './security';

/** The image of a service. Without `image`, it has the name that Docker gives the build. */
export function imageOf({ project, name, service }: Pick<ServiceContext, 'project' | 'name' | 'service'>): string {
  return service.image || `${project.name}-${name}`.toLowerCase();
}

/** The container of a service, without ports and mounts. */
export function containerOf(context: ServiceContext): Container {
  const { service } = context;
  return {
    name: context.objectName,
    image: imageOf(context),
    imagePullPolicy: pullPolicyOf(context),
    ...commandOf(context),
    workingDir: service.working_dir || undefined,
    env: variablesOf(service.environment),
    resources: resourcesOf(context),
    ...probesOf(context),
    lifecycle: { postStart: hookOf(context, 'post_start'), preStop: hookOf(context, 'pre_stop') },
    securityContext: containerSecurityOf(context),
    stdin: service.stdin_open || undefined,
    tty: service.tty || undefined,
  };
}

/** The hooks of `pre_start`, which have the service's variables and mounts. */
export function initContainersOf(context: ServiceContext, main: Container, volumeMounts: VolumeMount[]): Container[] {
  return (context.service.pre_start ?? []).map((hook, index) => {
    if (hook.per_replica === false) context.note('pre_start', 'the hook runs for each replica', hook);
    const ids = userIdsOf(hook.user ?? '');
    if (ids === undefined) context.note('pre_start', 'the user of a hook must be a number, so it has no effect', hook);
    return {
      name: `pre-start-${index + 1}`,
      image: hook.image ?? main.image,
      imagePullPolicy: main.imagePullPolicy,
      args: hook.command?.map(literal),
      workingDir: hook.working_dir ?? main.workingDir,
      env: variablesOf({ ...context.service.environment, ...hook.environment }),
      securityContext: { ...ids, privileged: hook.privileged },
      volumeMounts,
    };
  });
}

function variablesOf(environment: Dictionary<string | null> = {}): EnvVar[] {
  return Object.entries(environment)
    .flatMap(([name, value]) => (value === null ? [] : [{ name, value: literal(value) }]))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** In both systems, an entrypoint also discards the image's command. */
function commandOf(context: ServiceContext): Pick<Container, 'command' | 'args'> {
  const entrypoint = context.service.entrypoint?.map(literal);
  const command = context.service.command?.map(literal);
  if (entrypoint === undefined || entrypoint.join('') !== '') return { command: entrypoint, args: command };
  if (!command?.length) throw context.error('entrypoint', 'an empty entrypoint needs a command');
  return { command };
}

/** Unlike Kubernetes, Docker does not pull `:latest` again by default. */
function pullPolicyOf(context: ServiceContext): string {
  const policy = context.service.pull_policy ?? 'missing';
  if (policy === 'never') return 'Never';
  if (['missing', 'if_not_present', 'build'].includes(policy)) return 'IfNotPresent';
  if (policy !== 'always') context.note('pull_policy', 'the image is pulled whenever a container starts');
  return 'Always';
}

function resourcesOf(context: ServiceContext): ResourceRequirements {
  const { service } = context;
  const { limits, reservations } = service.deploy?.resources ?? {};
  const agreed = (key: 'cpus' | 'mem_limit' | 'mem_reservation', inDeploy?: number): number | undefined => {
    if (service[key] && inDeploy && service[key] !== inDeploy)
      throw context.error(key, 'it differs from deploy.resources');
    return service[key] || inDeploy;
  };
  const limit = quantities(agreed('cpus', limits?.cpus), agreed('mem_limit', limits?.memory));
  const request = quantities(reservations?.cpus, agreed('mem_reservation', reservations?.memory));
  // Kubernetes would reserve the whole limit, and so not start what Docker starts.
  const nothing = Object.fromEntries(Object.keys(limit).map((resource) => [resource, '0']));
  return { limits: limit, requests: { ...nothing, ...request } };
}

function quantities(cpus?: number, memory?: number): Record<string, string> {
  return {
    ...(cpus ? { cpu: `${Math.max(1, Math.round(cpus * 1000))}m` } : {}),
    ...(memory ? { memory: byteQuantity(memory) } : {}),
  };
}

function hookOf(context: ServiceContext, key: 'post_start' | 'pre_stop'): LifecycleHandler | undefined {
  const [first, second] = context.service[key] ?? [];
  if (second !== undefined) context.note(key, 'only the first hook runs; join the commands with sh -c', second);
  return first && { exec: { command: first.command } };
}
