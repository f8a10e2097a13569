import { scaledValue } from '#machinery';
import {
  type DeploymentView,
  type Rollout,
  type SetView,
  allSets,
  availableOf,
  desiredReplicas,
  isActive,
  olderFirst,
  sizeOf,
  sum,
} from './rollout';
import { countIn, desiredAnnotation, maxAnnotation } from './revision';

/** A ReplicaSet and its new size. */
export interface ScaleStep {
  readonly set: SetView;
  readonly replicas: number;
}

/** Whether the strategy is Recreate. The default is RollingUpdate. */
export function isRecreate({ spec }: DeploymentView): boolean {
  return spec?.strategy?.type === 'Recreate';
}

/**
 * How many pods a rolling update may add to or take from the desired size. Percentages of `maxSurge` round up, percentages of `maxUnavailable`
 * down. If both are zero `maxUnavailable` becomes 1, or the rollout could not proceed.
 */
export function rollingUpdateLimits(deployment: DeploymentView): {
  readonly maxSurge: number;
  readonly maxUnavailable: number;
} {
  if (isRecreate(deployment)) return { maxSurge: 0, maxUnavailable: 0 };
  const replicas = desiredReplicas(deployment);
  const { maxSurge = '25%', maxUnavailable = '25%' } = deployment.spec?.strategy?.rollingUpdate ?? {};
  const surge = scaledValue(maxSurge, replicas, 'up');
  const unavailable = scaledValue(maxUnavailable, replicas, 'down');
  if (replicas === 0) return { maxSurge: surge, maxUnavailable: 0 };
  return { maxSurge: surge, maxUnavailable: Math.min(replicas, surge === 0 && unavailable === 0 ? 1 : unavailable) };
}

/** The size that `maxSurge` currently allows for the new set. */
export function newSetSize(rollout: Rollout): number {
  const replicas = desiredReplicas(rollout.deployment);
  if (isRecreate(rollout.deployment)) return replicas;
  const size = rollout.newSet === undefined ? 0 : sizeOf(rollout.newSet);
  const room = replicas + rollingUpdateLimits(rollout.deployment).maxSurge - sum(allSets(rollout), sizeOf);
  return room <= 0 ? size : size + Math.min(room, replicas - size);
}

/** The next steps of a rolling update: scale the new set up if `maxSurge` allows, otherwise the old ones down as `maxUnavailable` allows. */
export function rollingUpdateSteps(rollout: Rollout & { newSet: SetView }): ScaleStep[] {
  const { deployment, newSet } = rollout;
  const replicas = desiredReplicas(deployment);
  const size = Math.min(replicas, sizeOf(newSet) > replicas ? replicas : newSetSize(rollout));
  if (size !== sizeOf(newSet)) return [{ set: newSet, replicas: size }];
  return scaleDownSteps(rollout);
}

function scaleDownSteps(rollout: Rollout & { newSet: SetView }): ScaleStep[] {
  const { deployment, newSet } = rollout;
  const oldSets = rollout.oldSets.filter(isActive);
  const minAvailable = desiredReplicas(deployment) - rollingUpdateLimits(deployment).maxUnavailable;
  // New pods that are not available yet do not replace old ones.
  const newUnavailable = sizeOf(newSet) - availableOf(newSet);
  const removable = sum([...oldSets, newSet], sizeOf) - minAvailable - newUnavailable;
  if (oldSets.length === 0 || removable <= 0) return [];

  // Unhealthy pods first: they serve no requests, and would block the rollout.
  const sizes = new Map(oldSets.map((set) => [set, sizeOf(set)]));
  let left = removable;
  for (const set of oldSets) {
    const unhealthy = Math.min(left, Math.max(0, sizeOf(set) - availableOf(set)));
    sizes.set(set, sizeOf(set) - unhealthy);
    left -= unhealthy;
  }
  let spare = sum([...oldSets, newSet], availableOf) - minAvailable;
  for (const set of oldSets) {
    const size = sizes.get(set) ?? 0;
    const removed = Math.min(size, Math.max(0, spare));
    sizes.set(set, size - removed);
    spare -= removed;
  }
  return oldSets
    .map((set) => ({ set, replicas: sizes.get(set) ?? 0 }))
    .filter(({ set, replicas }) => replicas !== sizeOf(set));
}

/** Whether `spec.replicas` has changed since the sets were last scaled. Then the sets are scaled before the rollout continues. */
export function isScalingEvent(rollout: Rollout): boolean {
  return allSets(rollout)
    .filter(isActive)
    .some((set) => {
      const desired = countIn(set, desiredAnnotation);
      return desired !== undefined && desired !== desiredReplicas(rollout.deployment);
    });
}

/**
 * New sizes after the Deployment was scaled. A single active set gets all replicas. During a rollout each set is scaled in proportion, so that a
 * faulty revision does not get all new pods.
 */
export function scalingSteps(rollout: Rollout): ScaleStep[] {
  const { deployment, newSet, oldSets } = rollout;
  const replicas = desiredReplicas(deployment);
  const only = activeOrLatest(rollout);
  if (only !== undefined) return [{ set: only, replicas }];
  if (newSet !== undefined && isSaturated(newSet, replicas)) {
    return oldSets.filter(isActive).map((set) => ({ set, replicas: 0 }));
  }
  return isRecreate(deployment) ? [] : proportionalSteps(rollout, replicas);
}

function activeOrLatest(rollout: Rollout): SetView | undefined {
  const active = allSets(rollout).filter(isActive);
  if (active.length > 1) return undefined;
  return active[0] ?? rollout.newSet ?? rollout.oldSets.at(-1);
}

function isSaturated(set: SetView, replicas: number): boolean {
  return sizeOf(set) === replicas && countIn(set, desiredAnnotation) === replicas && availableOf(set) === replicas;
}

function proportionalSteps(rollout: Rollout, replicas: number): ScaleStep[] {
  const { deployment } = rollout;
  const { maxSurge } = rollingUpdateLimits(deployment);
  const sets = allSets(rollout).filter(isActive);
  const allowed = replicas > 0 ? replicas + maxSurge : 0;
  const toAdd = allowed - sum(sets, sizeOf);
  // The largest set first. Among sets of the same size, the newest grows and the oldest shrinks first.
  sets.sort((a, b) => sizeOf(b) - sizeOf(a) || (toAdd > 0 ? olderFirst(b, a) : olderFirst(a, b)));

  let added = 0;
  const steps = sets.map((set) => {
    const share = toAdd === 0 || added === toAdd ? 0 : proportion(deployment, set, replicas + maxSurge);
    const limited = toAdd > 0 ? Math.min(share, toAdd - added) : Math.max(share, toAdd - added);
    added += limited;
    return { set, replicas: sizeOf(set) + limited };
  });
  const [first] = steps;
  // The remainder after rounding.
  if (first !== undefined && toAdd !== 0) first.replicas = Math.max(0, first.replicas + toAdd - added);
  return steps;
}

function proportion(deployment: DeploymentView, set: SetView, deploymentReplicas: number): number {
  if (desiredReplicas(deployment) === 0) return -sizeOf(set);
  const before = countIn(set, maxAnnotation) ?? deployment.status?.replicas ?? 0;
  if (before === 0) return 0;
  return roundHalfAway((sizeOf(set) * deploymentReplicas) / before) - sizeOf(set);
}

function roundHalfAway(value: number): number {
  return value < 0 ? -Math.round(-value) : Math.round(value);
}
