import type * as api from '#api';
import { hasStaleStatus } from '../pod-status';

export const projectLabel = 'compose.nestor.dev/project';
const serviceLabel = 'compose.nestor.dev/service';
const roleLabel = 'compose.nestor.dev/role';

export interface Workload {
  resource: string;
  object: { metadata?: api.Pod['metadata']; spec?: { template?: api.PodTemplateSpec } };
}

export interface ComposeService {
  name: string;
  project: { namespace: string; name: string };
  workload: { resource: string; namespace: string | undefined; name: string };
  state: 'Running' | 'NotReady' | 'Unknown' | 'Pending' | 'Completed' | 'Failed' | 'Stopped';
  runningPod: string | undefined;
  /** As `docker compose ps` prints them, without the address. */
  ports: string[];
  dependencies: string[];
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
    if (labelOf(object.spec?.template ?? {}, roleLabel) !== undefined) continue;
    const isOwn = ({ metadata }: Pick<api.Pod, 'metadata'>): boolean =>
      metadata?.namespace === namespace &&
      [projectLabel, serviceLabel].every((label) => metadata?.labels?.[label] === labels[label]);
    const own = pods.filter(isOwn);
    const replicas = own.filter((pod) => labelOf(pod, roleLabel) === undefined);
    const service = {
      name: labels[serviceLabel] ?? name,
      project: { namespace: namespace ?? '', name: labels[projectLabel] ?? '' },
      workload: { resource, namespace, name },
      state: computeState(replicas),
      runningPod: replicas.find((pod) => isRunning(pod) && !hasStaleStatus(pod))?.metadata?.name,
      ports: replicas.some(isRunning) ? publishedPorts(own.filter(isRunning), services.filter(isOwn)) : [],
      dependencies: annotations['compose.nestor.dev/depends-on']?.split(',') ?? [],
    };
    const title = labels[projectLabel] === namespace ? `${namespace}` : `${labels[projectLabel]} (${namespace})`;
    projects.set(
      title,
      [...(projects.get(title) ?? []), service].sort((a, b) => a.name.localeCompare(b.name)),
    );
  }
  return projects;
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
