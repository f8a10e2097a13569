import { type PodSpec, type Taint, type Toleration } from '#api';
import { type DeepReadonly } from '#machinery';

type TaintView = DeepReadonly<Taint>;
type TolerationView = DeepReadonly<Toleration>;

/** Keeps new pods off a node while `nestor spread` replaces one. It expires, because the command can be killed. */
export const spreadingTaint = { key: 'nestor.dev/spreading', lifetimeMs: 5 * 60_000 } as const;

/**
 * Whether a toleration matches a taint. The operators `Lt` and `Gt` never match: their feature gate
 * `TaintTolerationComparisonOperators` is disabled by default.
 */
export function tolerates({ key, operator, value, effect }: TolerationView, taint: TaintView): boolean {
  if (effect && effect !== taint.effect) return false;
  if (key && key !== taint.key) return false;
  if (operator === 'Exists') return true;
  return (!operator || operator === 'Equal') && (value ?? '') === (taint.value ?? '');
}

/** Whether at least one toleration matches the taint. */
export function isTolerated(tolerations: readonly TolerationView[] | undefined, taint: TaintView): boolean {
  return tolerations?.some((toleration) => tolerates(toleration, taint)) ?? false;
}

/**
 * The first taint with one of these effects that is not tolerated. `NoSchedule` and `NoExecute` keep new pods off a node;
 * only `NoExecute` removes pods that run there.
 */
export function untoleratedTaint(
  tolerations: readonly TolerationView[] | undefined,
  taints: readonly TaintView[] | undefined,
  effects: readonly string[],
): TaintView | undefined {
  return taints?.find((taint) => effects.includes(taint.effect) && !isTolerated(tolerations, taint));
}

const daemonTaints = [
  ['not-ready', 'NoExecute'],
  ['unreachable', 'NoExecute'],
  ['disk-pressure', 'NoSchedule'],
  ['memory-pressure', 'NoSchedule'],
  ['pid-pressure', 'NoSchedule'],
  ['unschedulable', 'NoSchedule'],
] as const;

/**
 * The spec with the tolerations that every pod of a DaemonSet gets, so that it runs on nodes with problems and stays
 * there. They replace equal ones that have `tolerationSeconds`.
 */
export function withDaemonTolerations(spec: DeepReadonly<PodSpec>): DeepReadonly<PodSpec> {
  const taints = spec.hostNetwork === true ? [...daemonTaints, ['network-unavailable', 'NoSchedule']] : daemonTaints;
  const tolerations = [...(spec.tolerations ?? [])];
  for (const [name, effect] of taints) {
    const added = { key: `node.kubernetes.io/${name}`, operator: 'Exists', effect };
    const index = tolerations.findIndex(
      ({ key, operator, effect: own, value }) =>
        key === added.key && operator === added.operator && own === effect && !value,
    );
    if (index === -1) tolerations.push(added);
    else tolerations[index] = added;
  }
  return { ...spec, tolerations };
}
