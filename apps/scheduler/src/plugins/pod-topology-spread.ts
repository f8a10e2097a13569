import { type Node, type TopologySpreadConstraint } from '#api';
import { type DeepReadonly, type LabelMatcher, type Labels, labelSelectorMatcher, matchNothing } from '#machinery';
import { deepEqualSemantic } from '#controller';
import { untoleratedTaint } from '#pods';
import {
  MAX_NODE_SCORE,
  type FilterPlugin,
  type NodeFilter,
  resolvable,
  type ScorePlugin,
  type Snapshot,
  unresolvable,
} from '../framework';
import { type NodeInfo } from '../node-info';
import { type PodInfo, type SelectablePod, withMatchLabelKeys } from '../pod-info';

const MISMATCH = resolvable("node(s) didn't match pod topology spread constraints");
const MISSING_LABEL = unresolvable("node(s) didn't match pod topology spread constraints (missing required label)");
const HOSTNAME = 'kubernetes.io/hostname';

type Action = 'DoNotSchedule' | 'ScheduleAnyway';

interface Constraint {
  readonly topologyKey: string;
  readonly maxSkew: number;
  readonly minDomains: number;
  readonly selector: Pick<LabelMatcher, 'matches'>;
  /** Identifies the selector and the namespace to which it applies. */
  readonly query: string;
  readonly honorsAffinity: boolean;
  readonly honorsTaints: boolean;
}

/** Constraints for pods without their own that belong to a Service or controller. The selector comes from the Service or controller. */
export type DefaultConstraint = Pick<TopologySpreadConstraint, 'topologyKey' | 'maxSkew' | 'whenUnsatisfiable'> &
  Partial<Pick<TopologySpreadConstraint, 'minDomains' | 'nodeAffinityPolicy' | 'nodeTaintsPolicy'>>;

/** Upstream's system defaulting. */
const SYSTEM_DEFAULTS: readonly DefaultConstraint[] = [
  { topologyKey: HOSTNAME, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: 'topology.kubernetes.io/zone', maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
];

/** Spreads pods evenly over topology domains, as a requirement (`DoNotSchedule`) or a preference (`ScheduleAnyway`). */
export function podTopologySpread(
  defaults: readonly DefaultConstraint[] = SYSTEM_DEFAULTS,
): FilterPlugin & ScorePlugin {
  const constraintsFor = (pod: PodInfo, { selectorsOf }: Pick<Snapshot, 'selectorsOf'>, action: Action): Constraint[] =>
    hasOwnConstraints(pod)
      ? constraintsOf(pod.pod.spec?.topologySpreadConstraints ?? [], action, pod)
      : defaultConstraints(defaults, action, pod, selectorsOf);
  return {
    name: 'PodTopologySpread',

    prepareFilter(pod, snapshot) {
      const constraints = constraintsFor(pod, snapshot, 'DoNotSchedule');
      if (constraints.length === 0) return undefined;
      const counts = constraints.map((constraint) => domainCounts(constraint, constraints, pod, snapshot));
      const selves = constraints.map(({ selector }) => (selector.matches(pod.labels) ? 1 : 0));
      let minima = lowestCounts(counts, constraints);
      const filter: NodeFilter = (node) => {
        for (const [i, constraint] of constraints.entries()) {
          const value = node.labels[constraint.topologyKey];
          if (value === undefined) return MISSING_LABEL;
          const skew = (counts[i]?.get(value) ?? 0) + (selves[i] ?? 0) - (minima[i] ?? 0);
          if (skew > constraint.maxSkew) return MISMATCH;
        }
        return undefined;
      };
      return Object.assign(filter, {
        adjust(other: PodInfo, node: NodeInfo, sign: 1 | -1) {
          let hasChanged = false;
          for (const [i, constraint] of constraints.entries()) {
            if (!isCounted(other, constraint, pod) || !isIncluded(node, constraint, constraints, pod)) continue;
            const value = node.labels[constraint.topologyKey] ?? '';
            counts[i]?.set(value, (counts[i].get(value) ?? 0) + sign);
            hasChanged = true;
          }
          if (hasChanged) minima = lowestCounts(counts, constraints);
        },
      });
    },

    canBenefit(pod, event, surroundings) {
      const constraints = constraintsFor(pod, surroundings, 'DoNotSchedule');
      if (event.kind === 'Node') return changesDomains(constraints, event.old, event.new);
      if (event.kind !== 'AssignedPod' && event.kind !== 'TargetPod') return false;
      const { old, new: now } = event;
      const isRelabelled = constraints.some(({ selector }) => {
        const [before, after] = [old, now].map((other) => other !== undefined && selector.matches(other.labels));
        return before !== after;
      });
      if (event.kind === 'AssignedPod') return (now ?? old)?.namespace === pod.namespace && isRelabelled;
      const hasNewToleration = old?.pod.spec?.tolerations?.length !== now?.pod.spec?.tolerations?.length;
      return isRelabelled || (hasNewToleration && constraints.some(({ honorsTaints }) => honorsTaints));
    },

    prepareScore(pod, snapshot, feasible) {
      const constraints = constraintsFor(pod, snapshot, 'ScheduleAnyway');
      if (constraints.length === 0) return undefined;
      // All constraints ignore nodes without the topology label, except for the system's default ones.
      const isDefault = defaults === SYSTEM_DEFAULTS && !hasOwnConstraints(pod);
      const ignored = new Set(
        isDefault
          ? []
          : feasible.filter((node) => constraints.some(({ topologyKey }) => node.labels[topologyKey] === undefined)),
      );
      const considered = ignored.size === 0 ? feasible : feasible.filter((node) => !ignored.has(node));
      // Nodes without the label get no points for a constraint.
      const effective = constraints.filter(({ topologyKey }) => snapshot.nodesWithLabel(topologyKey).length > 0);
      const parts = effective.map((constraint) => {
        const { topologyKey, maxSkew } = constraint;
        const scorer = (domains: number): ((count: number) => number) => {
          const weight = Math.log(domains + 2);
          return (count) => count * weight + (maxSkew - 1);
        };
        if (topologyKey === HOSTNAME) {
          const count = podCounter(constraint, pod, snapshot);
          const scoreOf = scorer(considered.length);
          // Reading a label takes longer than counting pods.
          const isOnAll = snapshot.nodesWithLabel(topologyKey).length === snapshot.nodes.length;
          return (node: NodeInfo): number =>
            isOnAll || node.labels[topologyKey] !== undefined ? scoreOf(count(node)) : 0;
        }
        const counts = domainCounts(constraint, isDefault ? [] : constraints, pod, snapshot);
        const scoreOf = scorer(new Set(considered.map((node) => node.labels[topologyKey])).size);
        return (node: NodeInfo): number => {
          const value = node.labels[topologyKey];
          return value === undefined ? 0 : scoreOf(counts.get(value) ?? 0);
        };
      });
      return {
        score(node) {
          if (ignored.size > 0 && ignored.has(node)) return 0;
          let sum = 0;
          for (const part of parts) sum += part(node);
          return Math.round(sum);
        },
        normalize(scores, nodes) {
          const isIgnored = (i: number): boolean => ignored.size > 0 && ignored.has(nodes[i] as NodeInfo);
          let [min, max] = [Infinity, -Infinity];
          scores.forEach((score, i) => {
            if (isIgnored(i)) return;
            min = Math.min(min, score);
            max = Math.max(max, score);
          });
          scores.forEach((score, i) => {
            if (isIgnored(i)) scores[i] = 0;
            else scores[i] = max === 0 ? MAX_NODE_SCORE : Math.floor((MAX_NODE_SCORE * (max + min - score)) / max);
          });
        },
      };
    },
  };
}

/** Whether a new, changed or deleted node changes the topology domains of the constraints or their nodes. */
function changesDomains(
  constraints: readonly Constraint[],
  old: DeepReadonly<Node> | undefined,
  now: DeepReadonly<Node> | undefined,
): boolean {
  const [before, after] = [old, now].map((node) => {
    const values = constraints.map(({ topologyKey }) => node?.metadata?.labels?.[topologyKey]);
    return values.includes(undefined) ? undefined : values;
  });
  if (before === undefined || after === undefined) return before !== after;
  return !deepEqualSemantic(before, after) || !deepEqualSemantic(old?.spec?.taints, now?.spec?.taints);
}

function hasOwnConstraints({ pod }: PodInfo): boolean {
  return (pod.spec?.topologySpreadConstraints ?? []).length > 0;
}

function constraintsOf(
  constraints: readonly DeepReadonly<TopologySpreadConstraint>[],
  action: Action,
  pod: PodInfo,
): Constraint[] {
  return constraints
    .filter((constraint) => constraint.whenUnsatisfiable === action)
    .map((constraint) => {
      const selector = labelSelectorMatcher(withMatchLabelKeys(constraint, pod.labels));
      return {
        topologyKey: constraint.topologyKey,
        maxSkew: constraint.maxSkew,
        minDomains: constraint.minDomains ?? 1,
        selector,
        query: queryOf(pod, [selector]),
        honorsAffinity: constraint.nodeAffinityPolicy !== 'Ignore',
        honorsTaints: constraint.nodeTaintsPolicy === 'Honor',
      };
    });
}

function defaultConstraints(
  defaults: readonly DefaultConstraint[],
  action: Action,
  pod: PodInfo,
  selectorsOf: Snapshot['selectorsOf'],
): Constraint[] {
  const relevant = defaults.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === action);
  const selectors = relevant.length === 0 ? [] : selectorsOf(pod);
  const [first] = selectors;
  if (first === undefined) return [];
  const all = { matches: (labels: Labels) => selectors.every((matcher) => matcher.matches(labels)) };
  const query = queryOf(pod, selectors);
  return relevant.map((constraint) => ({
    topologyKey: constraint.topologyKey,
    maxSkew: constraint.maxSkew,
    minDomains: constraint.minDomains ?? 1,
    selector: selectors.length === 1 ? first : all,
    query,
    honorsAffinity: constraint.nodeAffinityPolicy !== 'Ignore',
    honorsTaints: constraint.nodeTaintsPolicy === 'Honor',
  }));
}

function queryOf({ namespace }: PodInfo, selectors: readonly LabelMatcher[]): string {
  // An empty selector selects everything, and has the same text as an absent one, which selects nothing.
  const texts = selectors.map((selector) => (selector === matchNothing ? '!' : selector.toString()));
  return `${namespace}/${texts.join(';')}`;
}

/** Number of matching pods by value of the topology key, on the nodes that the constraint includes. */
function domainCounts(
  constraint: Constraint,
  all: readonly Constraint[],
  pod: PodInfo,
  snapshot: Snapshot,
): Map<string, number> {
  const domains = new Map<string, number>();
  const count = podCounter(constraint, pod, snapshot);
  for (const node of snapshot.nodesWithLabel(constraint.topologyKey)) {
    if (!isIncluded(node, constraint, all, pod)) continue;
    const value = node.labels[constraint.topologyKey] ?? '';
    domains.set(value, (domains.get(value) ?? 0) + count(node));
  }
  return domains;
}

/** Whether the pods of a node count for the constraint. */
function isIncluded(node: NodeInfo, constraint: Constraint, all: readonly Constraint[], pod: PodInfo): boolean {
  if (node.node === undefined || all.some(({ topologyKey }) => node.labels[topologyKey] === undefined)) return false;
  if (constraint.honorsAffinity && pod.nodeAffinity?.(node.node) === false) return false;
  return !constraint.honorsTaints || toleratesAll(pod, node);
}

/** The number of pods in the emptiest domain of each constraint; 0 if there are too few domains. */
function lowestCounts(
  counts: readonly ReadonlyMap<string, number>[],
  constraints: readonly Constraint[],
): readonly number[] {
  return counts.map((domains, i) => {
    if (domains.size < (constraints[i]?.minDomains ?? 1)) return 0;
    let lowest = Infinity;
    for (const count of domains.values()) lowest = Math.min(lowest, count);
    return lowest;
  });
}

function toleratesAll(pod: PodInfo, node: NodeInfo): boolean {
  return untoleratedTaint(pod.pod.spec?.tolerations, node.taints, ['NoSchedule', 'NoExecute']) === undefined;
}

/** Counts the pods of a node that a constraint selects. */
function podCounter(constraint: Constraint, pod: PodInfo, { podsPerNode }: Snapshot): (node: NodeInfo) => number {
  return podsPerNode(constraint.query, (other) => isCounted(other, constraint, pod));
}

function isCounted(other: SelectablePod, { selector }: Constraint, pod: PodInfo): boolean {
  return other.namespace === pod.namespace && !other.isTerminating && selector.matches(other.labels);
}
