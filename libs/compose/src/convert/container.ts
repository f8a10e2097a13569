import { type Container, type EnvVar, type ResourceRequirements } from '#api';
import { pidsLimitPrefix } from '#pods';
import { type Dictionary } from '../load/shapes';
import { byteQuantity, isProduction, literal, type ServiceContext } from './context';
import { probesOf } from './health';
import { lifecycleOf } from './lifecycle';
import { containerSecurityOf } from './security';

/** The kernel's default. */
const CPU_PERIOD_MICROSECONDS = 100_000;

/** The image of a service. Without `image`, it has the name that Docker gives the build. */
export function imageOf({ project, name, service }: Pick<ServiceContext, 'project' | 'name' | 'service'>): string {
  return service.image || `${project.name}-${name}`.toLowerCase();
}

/** The container of a service, without ports and mounts. */
export function containerOf(context: ServiceContext): Container {
  const { service } = context;
  checkLogging(context);
  if (service.platform && service.build === undefined)
    context.note('platform', 'nodes run the image of their own platform; only a build uses the key');
  return {
    name: context.objectName,
    image: imageOf(context),
    imagePullPolicy: pullPolicyOf(context),
    ...commandOf(context),
    workingDir: service.working_dir || undefined,
    env: variablesOf(service.environment),
    resources: resourcesOf(context),
    ...probesOf(context),
    lifecycle: lifecycleOf(context),
    securityContext: containerSecurityOf(context),
    stdin: service.stdin_open || undefined,
    tty: service.tty || undefined,
  };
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
  const cpus = agreed('cpus', limits?.cpus);
  const { cpu_quota: quota = 0, cpu_period: period } = service;
  if (cpus && quota) throw context.error('cpu_quota', 'cpu_quota and cpus exclude each other');
  const limit = quantities(cpus || quota / (period || CPU_PERIOD_MICROSECONDS), agreed('mem_limit', limits?.memory));
  const request = quantities(reservations?.cpus, agreed('mem_reservation', reservations?.memory));
  // Kubernetes would reserve the whole limit, and so not start what Docker starts.
  const nothing = Object.fromEntries(Object.keys(limit).map((resource) => [resource, '0']));
  return { limits: limit, requests: { ...nothing, ...request } };
}

/** The pod's annotation for the number of processes that a container may have. @throws ComposeError */
export function pidsLimitAnnotationOf(context: ServiceContext, container = context.objectName): Record<string, string> {
  const { pids_limit: own, deploy } = context.service;
  const limit = own || deploy?.resources?.limits?.pids;
  if (!limit) return {};
  context.requireNestor('pids_limit', 'limits the processes of a container', 'remove the key');
  return { [`${pidsLimitPrefix}${container}`]: String(limit) };
}

function quantities(cpus?: number, memory?: number): Record<string, string> {
  return {
    ...(cpus ? { cpu: `${Math.max(1, Math.round(cpus * 1000))}m` } : {}),
    ...(memory ? { memory: byteQuantity(memory) } : {}),
  };
}

/** Docker's drivers that keep the log on the machine, as a node does. */
const localLogDrivers = ['', 'json-file', 'local', 'journald'];

function checkLogging(context: ServiceContext): void {
  const { driver = '' } = context.service.logging ?? {};
  if (localLogDrivers.includes(driver)) return;
  if (driver === 'none' || !isProduction(context.target))
    return context.note('logging.driver', `${driver} has no effect: the node keeps the container's log`);
  throw context.error(
    'logging.driver',
    `no log would reach ${driver}; remove the key, and collect the logs from the nodes`,
  );
}
