import { appendTo, getOrCreate } from '#machinery';
import { type ResourceDefinition } from './resource';

/**
 * The priority of each group in discovery: the `groupPriorityMinimum` of its APIServices, with kube-apiserver's values. kubectl
 * resolves ambiguous names in this order.
 */
export const groupPriorities: Readonly<Record<string, number>> = {
  '': 18000,
  'apiregistration.k8s.io': 18000,
  apps: 17800,
  'events.k8s.io': 17750,
  'authentication.k8s.io': 17700,
  'authorization.k8s.io': 17600,
  autoscaling: 17500,
  batch: 17400,
  'certificates.k8s.io': 17300,
  'networking.k8s.io': 17200,
  policy: 17100,
  'rbac.authorization.k8s.io': 17000,
  'storage.k8s.io': 16800,
  'admissionregistration.k8s.io': 16700,
  'apiextensions.k8s.io': 16700,
  'scheduling.k8s.io': 16600,
  'coordination.k8s.io': 16500,
  'node.k8s.io': 16300,
  'discovery.k8s.io': 16200,
  'resource.k8s.io': 16200,
  'flowcontrol.apiserver.k8s.io': 16100,
};

/** Values of `versionPriority` other than the default 15. */
const versionPriorities: Readonly<Record<string, number>> = {
  '/v1': 1,
  'autoscaling/v2': 30,
  'flowcontrol.apiserver.k8s.io/v1': 21,
  'resource.k8s.io/v1': 21,
};

/** The `versionPriority` of a built-in group version, with kube-apiserver's value. */
export function versionPriorityOf(group: string, version: string): number {
  return versionPriorities[`${group}/${version}`] ?? 15;
}

/** The priority of groups with custom resources, which come after all built-in groups. */
export const customGroupPriority = 1000;

export interface GroupResources {
  readonly group: string;
  /** The preferred version comes first. */
  readonly versions: readonly VersionResources[];
}

export interface VersionResources {
  readonly version: string;
  /** Sorted by name. */
  readonly resources: readonly ResourceDefinition[];
}

/** Groups and sorts resources for discovery: groups by priority and name, versions by `compareVersions`. */
export function groupResources(resources: readonly ResourceDefinition[]): readonly GroupResources[] {
  const groups = new Map<string, Map<string, ResourceDefinition[]>>();
  for (const resource of resources) {
    const versions = getOrCreate(groups, resource.group, () => new Map<string, ResourceDefinition[]>());
    appendTo(versions, resource.version, resource);
  }
  return [...groups]
    .map(([group, versions]) => ({
      group,
      versions: [...versions]
        .map(([version, list]) => ({ version, resources: list.sort((a, b) => (a.plural < b.plural ? -1 : 1)) }))
        .sort((a, b) => compareVersions(a.version, b.version)),
    }))
    .sort((a, b) => groupPriorityOf(b.group) - groupPriorityOf(a.group) || (a.group < b.group ? -1 : 1));
}

export function groupPriorityOf(group: string): number {
  return groupPriorities[group] ?? customGroupPriority;
}

/**
 * Kubernetes' version order with the most preferred version first: GA, beta, alpha, and then other names in alphabetical order.
 * Higher numbers come first: `v10 < v2 < v1 < v2beta1 < v1alpha1 < foo`.
 */
export function compareVersions(a: string, b: string): number {
  const left = parseVersion(a);
  const right = parseVersion(b);
  if (left === undefined || right === undefined) {
    if (left !== undefined) return -1;
    if (right !== undefined) return 1;
    return a < b ? -1 : a > b ? 1 : 0;
  }
  return right.stability - left.stability || right.major - left.major || right.minor - left.minor;
}

function parseVersion(text: string): { stability: number; major: number; minor: number } | undefined {
  const match = /^v([1-9]\d*)(?:(alpha|beta)([1-9]\d*))?$/.exec(text);
  if (match === null) return undefined;
  const stability = match[2] === undefined ? 2 : match[2] === 'beta' ? 1 : 0;
  return { stability, major: Number(match[1]), minor: Number(match[3] ?? 0) };
}
