import { type Pod, type PodAffinityTerm } from '#api';
import { type DeepReadonly, type LabelMatcher, labelSelectorMatcher } from '#machinery';
import { deepEqualSemantic } from '#controller';
import { type HostPort, hostPortsOf, type NodeMatcher, requiredNodeAffinity } from '#pods';
import { areSameResources, schedulingRequests, type SchedulingRequests } from './resources';

/** A pod (anti-)affinity term with its selectors compiled. */
export interface AffinityTerm {
  readonly topologyKey: string;
  readonly namespaces: ReadonlySet<string>;
  /** Undefined if the term has no `namespaceSelector`. */
  readonly namespaceSelector?: LabelMatcher;
  readonly selector: LabelMatcher;
}

export interface WeightedAffinityTerm extends AffinityTerm {
  readonly weight: number;
}

/** A pod with precomputed data for the plugins. */
export interface PodInfo {
  readonly pod: DeepReadonly<Pod>;
  readonly uid: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly isTerminating: boolean;
  readonly requests: SchedulingRequests;
  readonly hostPorts: readonly HostPort[];
  /** `nodeSelector` and required node affinity; undefined if the pod has neither. */
  readonly nodeAffinity: NodeMatcher | undefined;
  readonly requiredAffinity: readonly AffinityTerm[];
  readonly requiredAntiAffinity: readonly AffinityTerm[];
  readonly preferredAffinity: readonly WeightedAffinityTerm[];
  readonly preferredAntiAffinity: readonly WeightedAffinityTerm[];
}

/** What decides whether a pod counts for a selector. */
export type SelectablePod = Pick<PodInfo, 'namespace' | 'labels' | 'isTerminating'>;

const NONE: readonly never[] = [];

export function podInfo(pod: DeepReadonly<Pod>): PodInfo {
  const affinity = pod.spec?.affinity;
  const term = (source: DeepReadonly<PodAffinityTerm>): AffinityTerm => compile(source, pod);
  const weighted = (
    source: DeepReadonly<{ weight: number; podAffinityTerm: PodAffinityTerm }>,
  ): WeightedAffinityTerm => ({
    ...compile(source.podAffinityTerm, pod),
    weight: source.weight,
  });
  const near = affinity?.podAffinity;
  const apart = affinity?.podAntiAffinity;
  return {
    pod,
    uid: pod.metadata?.uid ?? '',
    namespace: pod.metadata?.namespace ?? '',
    labels: pod.metadata?.labels ?? {},
    isTerminating: pod.metadata?.deletionTimestamp !== undefined,
    requests: schedulingRequests(pod),
    hostPorts: hostPortsOf(pod),
    nodeAffinity: requiredNodeAffinity(pod.spec),
    requiredAffinity: near?.requiredDuringSchedulingIgnoredDuringExecution?.map(term) ?? NONE,
    requiredAntiAffinity: apart?.requiredDuringSchedulingIgnoredDuringExecution?.map(term) ?? NONE,
    preferredAffinity: near?.preferredDuringSchedulingIgnoredDuringExecution?.map(weighted) ?? NONE,
    preferredAntiAffinity: apart?.preferredDuringSchedulingIgnoredDuringExecution?.map(weighted) ?? NONE,
  };
}

function compile(term: DeepReadonly<PodAffinityTerm>, pod: DeepReadonly<Pod>): AffinityTerm {
  const names = term.namespaces ?? [];
  const own = names.length === 0 && term.namespaceSelector === undefined;
  return {
    topologyKey: term.topologyKey,
    namespaces: new Set(own ? [pod.metadata?.namespace ?? ''] : names),
    ...(term.namespaceSelector === undefined
      ? {}
      : { namespaceSelector: labelSelectorMatcher(term.namespaceSelector) }),
    selector: labelSelectorMatcher(withMatchLabelKeys(term, pod.metadata?.labels)),
  };
}

/** Adds the incoming pod's values of `matchLabelKeys` and `mismatchLabelKeys` as requirements (KEP-3243, KEP-3633). */
export function withMatchLabelKeys(
  term: DeepReadonly<PodAffinityTerm>,
  labels: Readonly<Record<string, string>> = {},
): DeepReadonly<PodAffinityTerm>['labelSelector'] {
  const requirement = (operator: string) => (key: string) =>
    labels[key] === undefined ? [] : [{ key, operator, values: [labels[key]] }];
  const extra = [
    ...(term.matchLabelKeys ?? []).flatMap(requirement('In')),
    ...(term.mismatchLabelKeys ?? []).flatMap(requirement('NotIn')),
  ];
  if (extra.length === 0 || term.labelSelector === undefined) return term.labelSelector;
  return { ...term.labelSelector, matchExpressions: [...(term.labelSelector.matchExpressions ?? []), ...extra] };
}

export function termMatches(
  term: AffinityTerm,
  pod: PodInfo,
  namespaceLabels: (namespace: string) => Readonly<Record<string, string>>,
): boolean {
  const inNamespace =
    term.namespaces.has(pod.namespace) || (term.namespaceSelector?.matches(namespaceLabels(pod.namespace)) ?? false);
  return inNamespace && term.selector.matches(pod.labels);
}

export function priorityOf({ pod }: PodInfo): number {
  return pod.spec?.priority ?? 0;
}

/** Whether two versions of a pod are equal in all that the scheduler uses. */
export function hasSameDemands(a: DeepReadonly<Pod>, b: DeepReadonly<Pod>): boolean {
  const sameSpec =
    a.metadata?.generation !== undefined && b.metadata?.generation !== undefined
      ? a.metadata.generation === b.metadata.generation
      : deepEqualSemantic(a.spec, b.spec);
  if (!sameSpec || !deepEqualSemantic(a.metadata?.labels, b.metadata?.labels)) return false;
  // An in-place resize takes effect in the status, after the spec has changed.
  return deepEqualSemantic(resizeStatus(a), resizeStatus(b)) || hasSameRequests(a, b);
}

export function hasSameRequests(a: DeepReadonly<Pod>, b: DeepReadonly<Pod>): boolean {
  return areSameResources(schedulingRequests(a).actual, schedulingRequests(b).actual);
}

function resizeStatus({ status }: DeepReadonly<Pod>): unknown {
  const {
    containerStatuses = [],
    initContainerStatuses = [],
    conditions,
    resources,
    allocatedResources,
  } = status ?? {};
  return [
    ...[...containerStatuses, ...initContainerStatuses].flatMap((one) => [one.allocatedResources, one.resources]),
    allocatedResources,
    resources,
    conditions?.find(({ type }) => type === 'PodResizePending')?.reason,
  ];
}
