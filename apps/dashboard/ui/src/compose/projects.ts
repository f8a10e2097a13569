import type * as api from '#api';
import { hasStaleStatus } from '../pod-status';

export const projectLabel = 'compose.nestor.dev/project';
const serviceLabel = 'compose.nestor.dev/service';
const roleLabel = 'compose.nestor.dev/role';
const membersAnnotation = 'compose.nestor.dev/members';
const stoppedAnnotation = 'compose.nestor.dev/stopped';
const withdrawnAnnotation = 'compose.nestor.dev/withdrawn';

export const workloadResources = ['deployments.apps', 'daemonsets.apps', 'jobs.batch', 'cronjobs.batch'];

export interface Workload {
  resource: string;
  object: {
    metadata?: api.Pod['metadata'];
    spec?: { template?: api.PodTemplateSpec; schedule?: string; suspend?: boolean };
    status?: api.JobStatus;
  };
}

export type ServiceState =
  | 'Running'
  | 'NotReady'
  | 'Unknown'
  | 'Pending'
  | 'Completed'
  | 'Failed'
  | 'Stopped'
  | 'Scheduled';

export interface ComposeService {
  name: string;
  project: { namespace: string; name: string };
  workload: { resource: string; namespace: string | undefined; name: string };
  state: ServiceState;
  runningPod: string | undefined;
  /** As `docker compose ps` prints them, without the address. */
  ports: string[];
  dependencies: string[];
  /** The names of the variables by service, also for the services that share this one's pod. */
  variables: Map<string, string[]>;
  /** Only for a scheduled service, in the syntax of cron. */
  schedule: string | undefined;
  /** Whether this is a Job whose release failed or was rolled back. Such a Job is kept only so that users can read its log. */
  isWithdrawn: boolean;
  /** Only for a service that runs once, and for the last run of a scheduled one. */
  job: { state: ServiceState; startedAt: string | undefined; failure: string | undefined } | undefined;
}

const labelOf = ({ metadata }: api.PodTemplateSpec, label: string): string | undefined => metadata?.labels?.[label];

/** The services of each project, by the project's title. */
export function groupProjects(
  workloads: readonly Workload[],
  pods: readonly api.Pod[],
  services: readonly api.Service[],
): Map<string, ComposeService[]> {
  const projects = new Map<string, ComposeService[]>();
  for (const { resource, object } of workloads) {
    const { namespace, name = '', labels = {}, annotations = {} } = object.metadata ?? {};
    if (labelOf(object.spec?.template ?? {}, roleLabel) !== undefined || isScheduledRun(object)) continue;
    const isOwn = ({ metadata }: Pick<api.Pod, 'metadata'>): boolean =>
      metadata?.namespace === namespace &&
      [projectLabel, serviceLabel].every((label) => metadata?.labels?.[label] === labels[label]);
    const own = pods.filter(isOwn);
    const replicas = own.filter((pod) => labelOf(pod, roleLabel) === undefined);
    const schedule = object.spec?.schedule;
    const lastRun = schedule === undefined ? undefined : describeLastRun(object, workloads);
    const isStoppedJob = resource === 'jobs.batch' && stoppedAnnotation in annotations;
    const state = isStoppedJob ? 'Stopped' : (lastRun?.state ?? computeState(replicas));
    const service: ComposeService = {
      name: labels[serviceLabel] ?? name,
      project: { namespace: namespace ?? '', name: labels[projectLabel] ?? '' },
      workload: { resource, namespace, name },
      state,
      runningPod: replicas.find((pod) => isRunning(pod) && !hasStaleStatus(pod))?.metadata?.name,
      ports: replicas.some(isRunning) ? publishedPorts(own.filter(isRunning), services.filter(isOwn)) : [],
      dependencies: annotations['compose.nestor.dev/depends-on']?.split(',') ?? [],
      // Only its files can change the variables of a scheduled service.
      variables: lastRun
        ? new Map<string, string[]>()
        : listVariables(labels[serviceLabel] ?? name, object.spec?.template),
      schedule,
      isWithdrawn: withdrawnAnnotation in annotations,
      job: resource === 'jobs.batch' ? describeJob(object.status, state, isStoppedJob) : lastRun,
    };
    const title = projectTitle(service.project);
    projects.set(
      title,
      [...(projects.get(title) ?? []), service].sort((a, b) => a.name.localeCompare(b.name)),
    );
  }
  return projects;
}

export function projectTitle({ namespace, name }: ComposeService['project']): string {
  return name === namespace ? name : `${name} (${namespace})`;
}

export function listHosts(ingresses: readonly api.Ingress[]): string[] {
  return [...new Set(ingresses.flatMap(({ spec }) => spec?.tls?.[0]?.hosts ?? []))];
}

/** The conditions of a Job outlast its pods, so they count first. */
function describeJob(
  status: api.JobStatus | undefined,
  podState: ServiceState,
  isStopped = false,
): ComposeService['job'] {
  const findCondition = (type: string) => status?.conditions?.find((one) => one.type === type && one.status === 'True');
  const startedAt = status?.startTime;
  if (findCondition('Complete')) return { state: 'Completed', startedAt, failure: undefined };
  // `compose stop` ends the Job's pod, and the Job controller then sets the condition Failed.
  const failed = isStopped ? undefined : findCondition('Failed');
  return { state: failed ? 'Failed' : podState, startedAt, failure: failed?.message };
}

function isScheduledRun({ metadata }: Workload['object']): boolean {
  return metadata?.ownerReferences?.some(({ kind }) => kind === 'CronJob') === true;
}

/** Between its runs, a scheduled service is `Scheduled`, unless the last one has failed. */
function describeLastRun(cronJob: Workload['object'], workloads: readonly Workload[]): ComposeService['job'] {
  const createdAt = ({ object }: Workload): number => Date.parse(object.metadata?.creationTimestamp ?? '');
  const last = workloads
    .filter(({ object }) => object.metadata?.ownerReferences?.some(({ uid }) => uid === cronJob.metadata?.uid))
    .sort((a, b) => createdAt(a) - createdAt(b))
    .at(-1);
  const run = last && describeJob(last.object.status, 'Running');
  if (run?.state === 'Running') return run;
  if (cronJob.spec?.suspend === true) return { state: 'Stopped', startedAt: run?.startedAt, failure: undefined };
  return run?.state === 'Failed' ? run : { state: 'Scheduled', startedAt: run?.startedAt, failure: undefined };
}

function listVariables(service: string, template: api.PodTemplateSpec = {}): Map<string, string[]> {
  const containers = [...(template.spec?.containers ?? []), ...(template.spec?.initContainers ?? [])];
  const members = readMembers(template) ?? [{ service, container: containers[0]?.name }];
  const listNames = (container: string | undefined): string[] =>
    (containers.find(({ name }) => name === container)?.env ?? []).map(({ name }) => name).sort();
  return new Map(members.map((member) => [member.service, listNames(member.container)]));
}

/** Undefined unless several services share the pod. A damaged annotation in one project must not break the overview of all. */
function readMembers({ metadata }: api.PodTemplateSpec): { service: string; container: string }[] | undefined {
  const text = metadata?.annotations?.[membersAnnotation];
  if (text === undefined) return undefined;
  try {
    const members = JSON.parse(text) as Record<string, unknown>[];
    return members.map(({ service, container }) => ({ service: String(service), container: String(container) }));
  } catch {
    return undefined;
  }
}

function isRunning({ status }: api.Pod): boolean {
  return status?.containerStatuses?.some(({ state }) => state?.running) === true;
}

function computeState(pods: readonly api.Pod[]): ComposeService['state'] {
  const containers = pods.flatMap(({ status }) => status?.containerStatuses ?? []);
  const conditions = pods.flatMap(({ status }) => status?.conditions ?? []);
  if (conditions.some(({ type, status }) => type === 'Ready' && status === 'True')) return 'Running';
  if (pods.some(hasStaleStatus)) return 'Unknown';
  if (containers.some(({ ready }) => ready)) return 'NotReady';
  // `nestor compose stop` ends pods by their deadline.
  if (pods.every(({ status }) => status?.reason === 'DeadlineExceeded')) return 'Stopped';
  const exits = containers.flatMap(({ state, lastState }) => state?.terminated ?? lastState?.terminated ?? []);
  if (exits.length === 0 || pods.some(isRunning)) return 'Pending';
  return exits.some(({ exitCode }) => exitCode === 0) ? 'Completed' : 'Failed';
}

function publishedPorts(pods: readonly api.Pod[], services: readonly api.Service[]): string[] {
  const format = (published: number | undefined, target: number | string, protocol = 'TCP'): string[] =>
    published ? [`${published}→${target}/${protocol.toLowerCase()}`] : [];
  const ofHost = pods
    .flatMap(({ spec }) => spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports.flatMap((port) => format(port.hostPort, port.containerPort, port.protocol)));
  const ofServices = services.flatMap(({ spec: { type, ports = [] } = {} }) =>
    ports.flatMap(({ port, nodePort, targetPort = port, protocol }) =>
      format(type === 'LoadBalancer' ? port : nodePort, targetPort, protocol),
    ),
  );
  return [...new Set([...ofHost, ...ofServices])];
}
