import { type Node, type Taint } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { spreadingTaint } from '#pods';

type Rule = {
  readonly key: string;
  readonly effects: readonly ('NoSchedule' | 'NoExecute')[];
  readonly applies: (node: DeepReadonly<Node>) => boolean;
};

const has =
  (type: string, status: string) =>
  (node: DeepReadonly<Node>): boolean =>
    findCondition(node.status, type)?.status === status;

/** Taints of failed nodes, from which pods are evicted after their `tolerationSeconds`. */
const failureKeys = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'];

/** Whether the pods of the node are evicted because it has failed. */
export function isEvicting({ spec }: DeepReadonly<Node>): boolean {
  return spec?.taints?.some(({ key, effect }) => failureKeys.includes(key) && effect === 'NoExecute') ?? false;
}

/** The taints that follow from the state of a node. */
export const taintRules: readonly Rule[] = [
  { key: 'node.kubernetes.io/not-ready', effects: ['NoSchedule', 'NoExecute'], applies: has('Ready', 'False') },
  { key: 'node.kubernetes.io/unreachable', effects: ['NoSchedule', 'NoExecute'], applies: has('Ready', 'Unknown') },
  { key: 'node.kubernetes.io/memory-pressure', effects: ['NoSchedule'], applies: has('MemoryPressure', 'True') },
  { key: 'node.kubernetes.io/disk-pressure', effects: ['NoSchedule'], applies: has('DiskPressure', 'True') },
  { key: 'node.kubernetes.io/pid-pressure', effects: ['NoSchedule'], applies: has('PIDPressure', 'True') },
  {
    key: 'node.kubernetes.io/network-unavailable',
    effects: ['NoSchedule'],
    applies: has('NetworkUnavailable', 'True'),
  },
  {
    key: 'node.kubernetes.io/unschedulable',
    effects: ['NoSchedule'],
    applies: (node) => node.spec?.unschedulable === true,
  },
];

/**
 * The taints that the node should have. Taints outside `taintRules` are kept, except an expired taint of `nestor spread`.
 * Undefined if nothing changes.
 * @param now RFC 3339, for `timeAdded` of new taints
 * @param mayEvict whether the pods of the node may be evicted if it has failed
 */
export function desiredTaints(node: DeepReadonly<Node>, now: string, mayEvict: boolean): Taint[] | undefined {
  const current = node.spec?.taints ?? [];
  const wanted = taintRules
    .filter((rule) => rule.applies(node))
    .flatMap(({ key, effects }) => effects.map((effect) => ({ key, effect })))
    .filter(({ key, effect }) => mayEvict || effect !== 'NoExecute' || !failureKeys.includes(key));
  const isOurs = (taint: DeepReadonly<Taint>): boolean =>
    taintRules.some(({ key, effects }) => key === taint.key && effects.some((effect) => effect === taint.effect));
  const isSame = (a: { key: string; effect: string }, b: { key: string; effect: string }): boolean =>
    a.key === b.key && a.effect === b.effect;
  const isKept = (taint: DeepReadonly<Taint>): boolean =>
    taint.key === spreadingTaint.key
      ? Date.parse(now) - Date.parse(taint.timeAdded ?? '') < spreadingTaint.lifetimeMs
      : !isOurs(taint) || wanted.some((other) => isSame(taint, other));
  const kept = current.filter(isKept);
  // The command leaves the time to this controller, because a laptop's clock may be wrong.
  const undated = current.filter(({ key, timeAdded }) => key === spreadingTaint.key && !timeAdded);
  const added = [...undated, ...wanted.filter((taint) => !current.some((other) => isSame(taint, other)))];
  if (kept.length === current.length && added.length === 0) return undefined;
  return [...kept, ...added.map((taint) => ({ ...taint, timeAdded: now }))];
}
