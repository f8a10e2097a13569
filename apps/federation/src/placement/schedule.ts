import { type PodTemplateSpec } from '#api';
import { type Cluster } from '#api/federation';
import { type DeepReadonly, parseQuantity, quantityToNumber } from '#machinery';
import { podRequests } from '#pods';
import { type ClusterAffinity, type Placement, type ReplicaScheduling } from '../api/types';
import { type Counts, divideAggregated, divideByWeight, type Share, sum } from './divide';
import { type ClusterView, feasibility } from './feasible-clusters';
import { clusterMatches } from './matching';

/** What is to be placed. */
export interface Demand {
  /** Absent for objects without replicas, which every selected cluster gets. */
  readonly replicas?: number;
  readonly podTemplate?: DeepReadonly<PodTemplateSpec>;
}

export interface Schedule {
  /** By cluster. The counts of objects without replicas are 0. */
  readonly counts: Counts;
  /** Why there is no cluster, or why the current ones stay although they do not fit. */
  readonly problem?: string;
  /** When the result may change although no object does. In milliseconds since the epoch. */
  readonly changesAt?: number;
}

/**
 * Selects clusters, and divides the replicas among them.
 * @param current where the object is now
 * @param now in milliseconds since the epoch
 */
export function schedule(
  placement: DeepReadonly<Placement>,
  demand: Demand,
  clusters: readonly ClusterView[],
  current: Counts,
  now: number,
): Schedule {
  const tolerations = placement.clusterTolerations ?? [];
  let changesAt = Infinity;
  const feasible = clusters.filter((cluster) => {
    const result = feasibility(cluster, tolerations, current.has(nameOf(cluster)), now);
    changesAt = Math.min(changesAt, result.changesAt ?? Infinity);
    return result.isFeasible;
  });
  const timing = changesAt === Infinity ? {} : { changesAt };
  const groups: readonly DeepReadonly<ClusterAffinity>[] = placement.clusterAffinities ?? [
    placement.clusterAffinity ?? {},
  ];
  let problem = '';
  for (const affinity of groups) {
    const members = feasible.filter((cluster) => clusterMatches(cluster, affinity));
    const selected = selectGroups(members, placement, demand, current);
    const result = typeof selected === 'string' ? selected : divide(selected, placement, demand, current);
    if (typeof result !== 'string') return { counts: result, ...timing };
    problem ||= result;
  }
  return { counts: new Map(), problem: `0/${clusters.length} clusters are available: ${problem}`, ...timing };
}

/** Applies the spread constraint. @returns the reason if there are too few clusters */
function selectGroups(
  clusters: readonly ClusterView[],
  { spreadConstraints: [constraint] = [] }: DeepReadonly<Placement>,
  demand: Demand,
  current: Counts,
): readonly ClusterView[] | string {
  if (clusters.length === 0) return 'no cluster matches the placement and has only tolerated taints.';
  const { minGroups = 1, maxGroups = 0 } = constraint ?? {};
  if (clusters.length < minGroups) return `the policy demands ${minGroups}, and ${clusters.length} match.`;
  if (maxGroups === 0 || clusters.length <= maxGroups) return clusters;
  const capacity = (cluster: ClusterView): number => freeCapacity(cluster, demand.podTemplate ?? {});
  return [...clusters]
    .sort(
      (a, b) =>
        Number(current.has(nameOf(b))) - Number(current.has(nameOf(a))) ||
        capacity(b) - capacity(a) ||
        (nameOf(a) < nameOf(b) ? -1 : 1),
    )
    .slice(0, maxGroups);
}

function divide(
  clusters: readonly ClusterView[],
  { replicaScheduling }: DeepReadonly<Placement>,
  { replicas, podTemplate = {} }: Demand,
  current: Counts,
): Counts | string {
  const strategy = replicaScheduling ?? { replicaSchedulingType: 'Duplicated' };
  if (replicas === undefined || strategy.replicaSchedulingType === 'Duplicated') {
    return new Map(clusters.map((cluster) => [nameOf(cluster), replicas ?? 0]));
  }
  if (replicas === 0) return new Map(clusters.map((cluster) => [nameOf(cluster), 0]));
  if (!dependsOnCapacity(strategy)) {
    return withoutEmpty(divideByWeight(replicas, staticShares(clusters, strategy, current)));
  }

  const kept = new Map([...current].filter(([name]) => clusters.some((cluster) => nameOf(cluster) === name)));
  const missing = replicas - sum(kept);
  // What runs stays where it is. Otherwise every change of the free capacity would move pods.
  if (missing === 0) return withoutEmpty(kept);
  if (missing < 0) {
    return withoutEmpty(
      divideByWeight(
        replicas,
        [...kept].map(([name, count]) => ({ name, weight: count, current: count })),
      ),
    );
  }
  const shares = clusters.map((cluster): Share => {
    const name = nameOf(cluster);
    return { name, weight: freeCapacity(cluster, podTemplate), current: kept.get(name) ?? 0 };
  });
  const capacity = shares.reduce((total, { weight }) => total + weight, 0);
  if (capacity < missing) return `they have room for ${capacity} of ${missing} replicas.`;
  const isAggregated = strategy.replicaDivisionPreference === 'Aggregated';
  const added = isAggregated ? divideAggregated(missing, shares) : divideByWeight(missing, shares);
  return withoutEmpty(new Map(shares.map(({ name }) => [name, (kept.get(name) ?? 0) + (added.get(name) ?? 0)])));
}

function dependsOnCapacity({ replicaDivisionPreference, weightPreference }: DeepReadonly<ReplicaScheduling>): boolean {
  return replicaDivisionPreference === 'Aggregated' || weightPreference?.dynamicWeight !== undefined;
}

function staticShares(
  clusters: readonly ClusterView[],
  { weightPreference }: DeepReadonly<ReplicaScheduling>,
  current: Counts,
): readonly Share[] {
  const rules = weightPreference?.staticWeightList ?? [];
  const shares = clusters.map((cluster): Share => {
    const weights = rules.filter((rule) => clusterMatches(cluster, rule.targetCluster)).map(({ weight }) => weight);
    return { name: nameOf(cluster), weight: Math.max(0, ...weights), current: current.get(nameOf(cluster)) ?? 0 };
  });
  // Without any weight, all clusters get the same.
  return shares.some(({ weight }) => weight > 0) ? shares : shares.map((share) => ({ ...share, weight: 1 }));
}

function withoutEmpty(counts: Counts): Counts {
  return new Map([...counts].filter(([, count]) => count > 0));
}

export function nameOf({ metadata }: ClusterView): string {
  return metadata?.name ?? '';
}

/**
 * How many more pods of a template a cluster has room for, by the sum of its nodes. The pods may still not fit on any single node.
 */
function freeCapacity({ status }: DeepReadonly<Cluster>, template: DeepReadonly<PodTemplateSpec>): number {
  const { allocatable = {}, allocated = {} } = status?.resourceSummary ?? {};
  const free = (name: string): number => amount(allocatable[name]) - amount(allocated[name]);
  const limits = [...podRequests({ spec: template.spec })]
    .map(([name, quantity]) => ({ name, request: quantityToNumber(quantity) }))
    .filter(({ request }) => request > 0)
    .map(({ name, request }) => free(name) / request);
  return Math.max(0, Math.floor(Math.min(free('pods'), ...limits)));
}

function amount(text: string | undefined): number {
  return text === undefined ? 0 : quantityToNumber(parseQuantity(text));
}
