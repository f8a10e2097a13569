// Objects that every new cluster has, except those for RBAC and flow control.
import { type APIService, type Namespace, type PriorityClass } from '../generated/types';
import { groupPriorities, groupPriorityOf, groupResources, versionPriorityOf } from '../group-order';
import { type ResourceDefinition } from '../resource';

/** `default` and the three namespaces of the system. */
export function defaultNamespaces(): Namespace[] {
  return ['default', 'kube-node-lease', 'kube-public', 'kube-system'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { 'kubernetes.io/metadata.name': name } },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  }));
}

export function defaultPriorityClasses(): PriorityClass[] {
  const priorityClass = (name: string, value: number, description: string): PriorityClass => ({
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name },
    value,
    description,
    preemptionPolicy: 'PreemptLowerPriority',
  });
  return [
    priorityClass(
      'system-cluster-critical',
      2_000_000_000,
      'Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.',
    ),
    priorityClass(
      'system-node-critical',
      2_000_001_000,
      'Used for system critical pods that must not be moved from their current node.',
    ),
  ];
}

const customVersionPriority = 100;

/** One APIService for each group version, except for the group version of APIService itself. */
export function defaultApiServices(resources: readonly ResourceDefinition[]): APIService[] {
  return groupResources(resources)
    .filter(({ group }) => group !== 'apiregistration.k8s.io')
    .flatMap(({ group, versions }) =>
      versions.map(({ version }) => ({
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: {
          name: `${version}.${group}`,
          labels: { 'kube-aggregator.kubernetes.io/automanaged': isBuiltIn(group) ? 'onstart' : 'true' },
        },
        spec: {
          ...(group === '' ? {} : { group }),
          groupPriorityMinimum: groupPriorityOf(group),
          version,
          versionPriority: isBuiltIn(group) ? versionPriorityOf(group, version) : customVersionPriority,
        },
      })),
    );
}

function isBuiltIn(group: string): boolean {
  return groupPriorities[group] !== undefined;
}
