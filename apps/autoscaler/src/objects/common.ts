import {
  type Condition,
  type DeepReadonly,
  type KubernetesObject,
  milliValue,
  parseQuantity,
  wholeValue,
} from '#machinery';
import { type Family, type Sample, gauge, labelledGauge } from './family';

type ByNamespace = Readonly<Record<string, (object: DeepReadonly<KubernetesObject>) => string | undefined>>;

/** The labels of a namespaced kind: `namespace`, and the name under the kind's label. */
export function namespaced(label: string): ByNamespace {
  return { namespace: ({ metadata }) => metadata?.namespace, [label]: ({ metadata }) => metadata?.name };
}

/** The label of a kind without namespaces. */
export function clusterScoped(label: string): ByNamespace {
  return { [label]: ({ metadata }) => metadata?.name };
}

/** Seconds since the epoch of an RFC 3339 time. */
export function unixTime(time: string | null | undefined): number | undefined {
  return time === undefined || time === null ? undefined : Math.floor(Date.parse(time) / 1000);
}

export function created<T extends KubernetesObject>(
  name: string,
  help = '[STABLE] Unix creation timestamp',
): Family<T> {
  return gauge(name, help, (object) => unixTime(object.metadata?.creationTimestamp));
}

export function deletionTimestamp<T extends KubernetesObject>(
  name: string,
  help = 'Unix deletion timestamp',
): Family<T> {
  return gauge(name, help, (object) => unixTime(object.metadata?.deletionTimestamp));
}

export function generation<T extends KubernetesObject>(name: string, help: string): Family<T> {
  return gauge(name, help, (object) => object.metadata?.generation ?? 0);
}

export function resourceVersion<T extends KubernetesObject>(name: string, help: string): Family<T> {
  return gauge(name, help, (object) => Number(object.metadata?.resourceVersion));
}

/** One sample for each owner. Without owners: one sample with empty labels. */
export function owners<T extends KubernetesObject>(name: string, help: string): Family<T> {
  return labelledGauge(name, help, ['owner_kind', 'owner_name', 'owner_is_controller'], ({ metadata }) => {
    const references = metadata?.ownerReferences ?? [];
    if (references.length === 0) return [[1, '', '', '']];
    return references.map(({ kind, name: owner, controller = false }) => [1, kind, owner, String(controller)]);
  });
}

/** For each condition, three samples of which the one for its status is 1. */
export function conditions<T>(
  name: string,
  help: string,
  find: (object: DeepReadonly<T>) => readonly Condition[] | undefined,
): Family<T> {
  return labelledGauge(name, help, ['condition', 'status'], (object) =>
    (find(object) ?? []).flatMap(({ type, status }) => byStatus(status, type)),
  );
}

const statuses = ['True', 'False', 'Unknown'] as const;

/** A sample for each status that a condition can have, with the status as the last label. */
export function byStatus(status: string, ...labels: string[]): Sample[] {
  return statuses.map((each) => [status === each ? 1 : 0, ...labels, each.toLowerCase()]);
}

/** A sample for each of the choices, of which the current one is 1. No samples if there is no current one. */
export function oneOf(choices: readonly string[], current: string | undefined): Sample[] {
  if (current === undefined || current === '') return [];
  return choices.map((choice) => [choice === current ? 1 : 0, choice]);
}

export function flag(value: boolean | undefined): number {
  return value === true ? 1 : 0;
}

/** The value of a quantity with a precision of 0.001. */
export function amount(quantity: string | number): number {
  return Number(milliValue(parseQuantity(quantity))) / 1000;
}

/** Samples for amounts of resources, as for containers and nodes: the labels are `labels`, resource and unit. */
export function resourceAmounts(
  amounts: Readonly<Record<string, string | number>> | undefined,
  ...labels: string[]
): Sample[] {
  const samples: Sample[] = [];
  for (const [resource, quantity] of Object.entries(amounts ?? {})) {
    const unit = unitOf(resource);
    if (unit === undefined) continue;
    const value = unit === 'core' ? amount(quantity) : Number(wholeValue(parseQuantity(quantity)));
    samples.push([value, ...labels, resource.replace(/[^a-zA-Z0-9_]/g, '_'), unit]);
  }
  return samples;
}

function unitOf(resource: string): 'core' | 'byte' | 'integer' | undefined {
  if (resource === 'cpu') return 'core';
  if (resource === 'pods') return 'integer';
  if (/^(?:memory|storage|ephemeral-storage|hugepages-.*|attachable-volumes-.*)$/.test(resource)) return 'byte';
  const isExtended =
    resource.includes('/') && !resource.includes('kubernetes.io/') && !resource.startsWith('requests.');
  return isExtended ? 'integer' : undefined;
}
