import { type KubernetesObject } from '../../kubernetes';
import { type LabelSelector, type PodSpec, selects } from '../common/workload';

export interface Pod extends KubernetesObject {
  spec: PodSpec;
  status?: { phase?: string; conditions?: { type: string; status: string }[] };
}

export interface DisruptionBudget extends KubernetesObject {
  spec?: { selector?: LabelSelector; unhealthyPodEvictionPolicy?: string };
  status?: { disruptionsAllowed?: number; currentHealthy?: number; desiredHealthy?: number };
}

export interface DrainOptions {
  /** Also evict pods whose emptyDir volumes have data, which is lost. */
  deleteEmptyDirData: boolean;
  /** Also evict pods that nothing creates again. */
  deleteUncontrolled: boolean;
}

export type Outcome = 'evict' | 'stay' | 'refused';

export interface PlannedPod {
  pod: Pod;
  outcome: Outcome;
  reasons: ('daemonSet' | 'mirror' | 'emptyDir' | 'uncontrolled')[];
  /** The budget that allows no disruption at the moment. The eviction waits for it. */
  blockedBy?: DisruptionBudget;
}

const mirrorAnnotation = 'kubernetes.io/config.mirror';

const isFinished = ({ status }: Pod) => status?.phase === 'Succeeded' || status?.phase === 'Failed';
const isReady = ({ status }: Pod) =>
  status?.conditions?.some((c) => c.type === 'Ready' && c.status === 'True') ?? false;

/** Decides, by the rules of `kubectl drain`, what happens to the pods of a node. */
export function planDrain(
  pods: readonly Pod[],
  budgets: readonly DisruptionBudget[],
  options: DrainOptions,
): PlannedPod[] {
  /** Disruptions that remain after the pods before. */
  const remaining = new Map(budgets.map((budget) => [budget, budget.status?.disruptionsAllowed ?? 0]));
  return pods.map((pod) => {
    const reasons = reasonsOf(pod);
    const outcome = outcomeOf(reasons, options);
    const budget = outcome === 'evict' ? budgetOf(pod, budgets) : undefined;
    if (budget === undefined) return { pod, outcome, reasons };
    const allowed = remaining.get(budget) ?? 0;
    remaining.set(budget, allowed - 1);
    return allowed > 0 ? { pod, outcome, reasons } : { pod, outcome, reasons, blockedBy: budget };
  });
}

function reasonsOf(pod: Pod): PlannedPod['reasons'] {
  const controller = pod.metadata.ownerReferences?.find((owner) => owner.controller);
  if (pod.metadata.annotations?.[mirrorAnnotation] !== undefined) return ['mirror'];
  if (isFinished(pod)) return [];
  if (controller?.kind === 'DaemonSet') return ['daemonSet'];
  const reasons: PlannedPod['reasons'] = [];
  if (pod.spec.volumes?.some(({ emptyDir }) => emptyDir !== undefined)) reasons.push('emptyDir');
  if (controller === undefined) reasons.push('uncontrolled');
  return reasons;
}

function outcomeOf(reasons: PlannedPod['reasons'], options: DrainOptions): Outcome {
  if (reasons.includes('daemonSet') || reasons.includes('mirror')) return 'stay';
  const isRefused =
    (reasons.includes('emptyDir') && !options.deleteEmptyDirData) ||
    (reasons.includes('uncontrolled') && !options.deleteUncontrolled);
  return isRefused ? 'refused' : 'evict';
}

/** The budget that the eviction of this pod is charged to. Pods that do not run, or are not ready, may be exempt. */
function budgetOf(pod: Pod, budgets: readonly DisruptionBudget[]): DisruptionBudget | undefined {
  if (isFinished(pod) || pod.status?.phase === 'Pending' || pod.metadata.deletionTimestamp !== undefined)
    return undefined;
  const budget = budgets.find(
    ({ metadata, spec }) =>
      metadata.namespace === pod.metadata.namespace &&
      spec?.selector !== undefined &&
      selects(spec.selector, pod.metadata.labels),
  );
  if (budget === undefined || isReady(pod)) return budget;
  const { currentHealthy = 0, desiredHealthy = 0 } = budget.status ?? {};
  const isExempt =
    budget.spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow' ||
    (currentHealthy >= desiredHealthy && desiredHealthy > 0);
  return isExempt ? undefined : budget;
}
