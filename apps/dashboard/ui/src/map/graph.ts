import { type Ingress, type Pod, type Route, type Service } from '../api-types';
import { type Tone } from '../components/status-tone';
import { type KubernetesObject } from '../kubernetes';
import { backendsOf, podLabelsOf, reaches, referencesOf } from '../object/references';
import { hasStaleStatus } from '../pod-status';

/** What the map shows, in the order in which a request passes it. */
export const mappedResources = {
  'ingresses.networking.k8s.io': { kind: 'Ingress', column: 0 },
  'httproutes.gateway.networking.k8s.io': { kind: 'HTTPRoute', column: 0 },
  services: { kind: 'Service', column: 1 },
  'deployments.apps': { kind: 'Deployment', column: 2 },
  'statefulsets.apps': { kind: 'StatefulSet', column: 2 },
  'daemonsets.apps': { kind: 'DaemonSet', column: 2 },
  'cronjobs.batch': { kind: 'CronJob', column: 2 },
  'jobs.batch': { kind: 'Job', column: 2 },
  pods: { kind: 'Pod', column: 2 },
  configmaps: { kind: 'ConfigMap', column: 3 },
  secrets: { kind: 'Secret', column: 3 },
  persistentvolumeclaims: { kind: 'PersistentVolumeClaim', column: 3 },
} as const;

export type MappedResource = keyof typeof mappedResources;

/** The objects of a namespace. A resource is absent if it is not known which objects exist. */
export type Contents = Partial<Record<MappedResource, readonly KubernetesObject[]>>;

export interface MapNode {
  resource: MappedResource;
  name: string;
  /** Something refers to it, but it does not exist. */
  isMissing: boolean;
  status?: { text: string; tone: Tone } | undefined;
  /** The nodes that it sends requests to, reads or mounts. */
  targets: Set<MapNode>;
}

type Target = { resource: MappedResource; name: string };

interface Workload extends KubernetesObject {
  spec?: { replicas?: number };
  status?: { readyReplicas?: number; numberReady?: number; desiredNumberScheduled?: number };
}

const workloadResources = [
  'deployments.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'cronjobs.batch',
  'jobs.batch',
  'pods',
] as const;
/** The node of such an owner stands for what it creates. */
const shownOwners = /^(ReplicaSet|StatefulSet|DaemonSet|Job|CronJob)$/;

/** The routes, Services and workloads of a namespace, with what they refer to. */
export function buildGraph(contents: Contents): MapNode[] {
  const nodes = new Map<string, MapNode>();
  const existing = new Set(
    Object.entries(contents).flatMap(([resource, objects]) =>
      objects.map(({ metadata }) => `${resource}/${metadata.name}`),
    ),
  );
  const nodeOf = ({ resource, name }: Target): MapNode => {
    const key = `${resource}/${name}`;
    const isMissing = contents[resource] !== undefined && !existing.has(key);
    const node = nodes.get(key) ?? { resource, name, isMissing, targets: new Set() };
    nodes.set(key, node);
    return node;
  };
  const add = (resource: MappedResource, object: KubernetesObject, targets: readonly Target[]): void => {
    const node = nodeOf({ resource, name: object.metadata.name ?? '' });
    node.status = statusOf(object);
    for (const target of targets) node.targets.add(nodeOf(target));
  };

  const workloads = workloadResources.flatMap((resource) =>
    (contents[resource] ?? [])
      .filter(standsAlone)
      .map((object) => ({ resource, name: object.metadata.name ?? '', object })),
  );
  for (const resource of ['ingresses.networking.k8s.io', 'httproutes.gateway.networking.k8s.io'] as const) {
    for (const route of contents[resource] ?? []) add(resource, route, targetsOfRoute(route));
  }
  for (const service of contents.services ?? []) {
    add(
      'services',
      service,
      workloads.filter(({ object }) => reaches(service as Service, podLabelsOf(object) ?? {})),
    );
  }
  for (const { resource, object } of workloads) add(resource, object, targetsOfWorkload(object));
  return [...nodes.values()];
}

function standsAlone({ metadata }: KubernetesObject): boolean {
  return !metadata.ownerReferences?.some(({ kind, controller }) => controller && shownOwners.test(kind));
}

function targetsOfRoute(object: KubernetesObject): Target[] {
  const service = (name: string): Target => ({ resource: 'services', name });
  if (object.kind === 'Ingress') return backendsOf(object as Ingress).map(service);
  const own = object.metadata.namespace;
  return ((object as Route).spec?.rules ?? [])
    .flatMap(({ backendRefs = [] }) => backendRefs)
    .filter(({ kind = 'Service', namespace = own }) => kind === 'Service' && namespace === own)
    .map(({ name }) => service(name));
}

function targetsOfWorkload(object: KubernetesObject): Target[] {
  return referencesOf(object).flatMap(({ resource, name }) =>
    resource === 'serviceaccounts' ? [] : { resource, name },
  );
}

function statusOf(object: KubernetesObject): MapNode['status'] {
  if (object.kind === 'Pod') return podStatus(object);
  if (!/^(Deployment|StatefulSet|DaemonSet)$/.test(object.kind ?? '')) return undefined;
  const { spec, status } = object as Workload;
  const ready = status?.readyReplicas ?? status?.numberReady ?? 0;
  const desired = spec?.replicas ?? status?.desiredNumberScheduled ?? 0;
  return { text: `${ready}/${desired}`, tone: ready < desired ? 'progress' : 'success' };
}

function podStatus(pod: Pod): MapNode['status'] {
  const { spec, status } = pod;
  if (hasStaleStatus(pod)) return { text: 'Unknown', tone: 'danger' };
  if (status?.phase === 'Succeeded') return { text: status.phase, tone: 'neutral' };
  if (status?.phase === 'Failed') return { text: status.phase, tone: 'danger' };
  const ready = status?.containerStatuses?.filter((container) => container.ready).length ?? 0;
  const all = spec?.containers.length ?? 0;
  return { text: `${ready}/${all}`, tone: ready < all ? 'progress' : 'success' };
}
