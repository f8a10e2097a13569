import { isPodTerminal } from '#pods';
import { type RevisionView } from '#controller/revisions';
import { type ClaimView, claimsOf, hasConflictingController, isStale } from './claims';
import { repairOf } from './repair';
import { rollingUpdateSteps } from './rolling-update';
import { type Replica, type Situation, type Step, isHealthy } from './situation';
import { newStatefulPod } from './stateful-pod';
import { type PodView, desiredReplicas, firstOrdinal, isInRange } from './stateful-set';

/** Maximum number of pods created by one `reconcile` with the policy Parallel. */
const maxCreations = 500;

/**
 * The next steps towards the spec, in phases. The steps of a phase may run in parallel. A phase begins when the previous one has succeeded.
 * With the policy OrderedReady there is at most one creation or deletion for scaling, and only if all pods that it depends on are available.
 */
export function nextSteps(situation: Situation): Step[][] {
  if (situation.set.spec?.podManagementPolicy === 'Parallel') return parallelSteps(situation);
  return orderedSteps(situation).map((step) => [step]);
}

function orderedSteps(situation: Situation): Step[] {
  const steps: Step[] = [];
  const replicas: Replica[] = [];
  for (const replica of replicasOf(situation)) {
    const { pod } = replica;
    if (pod === undefined) return [...steps, ...creation(situation, replica.index)];
    if (isPodTerminal(pod)) return [...steps, ...deletion(pod)];
    steps.push(...repairs(situation, pod));
    if (!isHealthy(situation, pod)) return steps;
    replicas.push(replica);
  }
  const surplus = surplusPods(situation);
  steps.push(...surplus.flatMap((pod) => repairs(situation, pod)));
  const [last] = surplus;
  if (last === undefined) return [...steps, ...rollingUpdateSteps(situation, replicas)];
  // An unhealthy pod is deleted only if those with lower ordinals are healthy.
  const isBlocked = !isHealthy(situation, last) && surplus.slice(1).some((pod) => !isHealthy(situation, pod));
  return isBlocked ? steps : [...steps, ...deletion(last)];
}

function parallelSteps(situation: Situation): Step[][] {
  const steps: Step[] = [];
  const replicas: Replica[] = [];
  let creations = 0;
  for (const replica of replicasOf(situation)) {
    const { index, pod } = replica;
    replicas.push(replica);
    if (pod === undefined) {
      steps.push(...creation(situation, index));
      if (++creations === maxCreations) return [steps];
    } else steps.push(...(isPodTerminal(pod) ? deletion(pod) : repairs(situation, pod)));
  }
  const surplus = surplusPods(situation);
  return [
    steps,
    surplus.flatMap((pod) => repairs(situation, pod)),
    surplus.flatMap(deletion),
    rollingUpdateSteps(situation, replicas),
  ];
}

/** In ascending order. Lazy, because the spec may ask for any number. */
function* replicasOf({ set, pods }: Situation): Generator<Replica> {
  for (let index = 0; index < desiredReplicas(set); index++) yield { index, pod: pods.get(firstOrdinal(set) + index) };
}

/** Pods outside the range of ordinals, the highest first. */
function surplusPods({ set, pods }: Situation): PodView[] {
  return [...pods]
    .filter(([ordinal]) => !isInRange(set, ordinal))
    .sort(([a], [b]) => b - a)
    .map(([, pod]) => pod);
}

function creation(situation: Situation, index: number): Step[] {
  const { set, claim } = situation;
  const ordinal = firstOrdinal(set) + index;
  const pod = newStatefulPod(set, revisionFor(situation, index), ordinal);
  const missingClaims: ClaimView[] = [];
  const terminatingClaims: string[] = [];
  const unmanagedClaims: string[] = [];
  for (const wanted of claimsOf(set, ordinal).values()) {
    const name = wanted.metadata?.name ?? '';
    const existing = claim(name);
    if (existing === undefined) missingClaims.push(wanted);
    else if (isStale(set, pod, existing)) return [];
    else if (existing.metadata?.deletionTimestamp !== undefined) terminatingClaims.push(name);
    else if (hasConflictingController(set, pod, existing)) unmanagedClaims.push(name);
  }
  return [{ type: 'create', pod, missingClaims, terminatingClaims, unmanagedClaims }];
}

/**
 * Pods below the partition keep the current revision, even if they are recreated during an update. Without `rollingUpdate` the number of
 * current pods takes the place of the partition.
 */
function revisionFor({ set, current, update }: Situation, index: number): RevisionView {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  const remaining = type === 'RollingUpdate' ? (set.status?.currentReplicas ?? 0) : 0;
  const partition = rollingUpdate === undefined ? remaining : (rollingUpdate.partition ?? 0);
  return index < partition ? current : update;
}

function deletion(pod: PodView): Step[] {
  return pod.metadata?.deletionTimestamp === undefined ? [{ type: 'delete', pod }] : [];
}

function repairs(situation: Situation, pod: PodView): Step[] {
  const repair = repairOf(situation.set, pod, situation.claim);
  return repair === undefined ? [] : [{ type: 'repair', pod, repair }];
}
