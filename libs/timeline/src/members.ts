import { findCondition, groupBy } from '#machinery';
import { type Moment } from '#timeline/texts';
import { type Beginning, REACTION_MS } from './beginning';
import { isCertainlyBefore } from './moments';
import { type PodPath, tracePod } from './pod-path';
import { isObserved, parseAction, type Rollout } from './rollout';

/** Which pods a rollout has created. */
export interface Members {
  /** In the order of their creation. */
  readonly pods: readonly PodPath[];
  /** Pods of the same revision that scaling or replacement has created since. */
  readonly laterCount: number;
  readonly isComplete: boolean;
}

export function findMembers(rollout: Rollout, beginning: Beginning): Members {
  const { workload, current, newPods, oldPods, completed } = rollout;
  const creations = rollout.creatorEvents
    .flatMap((event) => parseAction(event) ?? [])
    .filter(({ verb }) => verb === 'create');
  const creationsByPod = groupBy(creations, ({ target }) => target);
  const all = newPods
    .map((pod) => tracePod(pod, creationsByPod.get(pod.metadata?.name ?? '') ?? [], rollout))
    .sort((a, b) => a.created.earliest + a.created.latest - (b.created.earliest + b.created.latest));
  const isKept = ({ created }: PodPath): boolean =>
    rollout.isRollback && (created.latest < beginning.notBefore || created.latest < (beginning.acted?.earliest ?? 0));
  const candidates = all.filter((pod) => !isKept(pod));
  if (current === undefined) return { pods: [], laterCount: 0, isComplete: false };

  if (completed !== undefined) {
    const pods = candidates.filter(({ created }) => !isCertainlyBefore(completed, created));
    return { pods, laterCount: candidates.length - pods.length, isComplete: true };
  }
  const wanted = countWantedPods(rollout);
  // A pause overwrites the condition of a completed rollout, and a Deployment without a progress deadline has none.
  if (workload.kind === 'Deployment' && !rollout.isPaused && findCondition(workload.status, 'Progressing')) {
    const isComplete = all.filter(({ isReadyNow }) => isReadyNow).length >= wanted;
    return { pods: candidates, laterCount: 0, isComplete };
  }
  // A StatefulSet keeps the old pods below its partition.
  const partition =
    workload.kind === 'StatefulSet' ? (workload.spec?.updateStrategy?.rollingUpdate?.partition ?? 0) : 0;
  if (oldPods.length > partition) return { pods: candidates, laterCount: 0, isComplete: false };
  const pods = takeUntilBreak(candidates, rollout, beginning);
  const laterCount = candidates.length - pods.length;
  const hasAllPods = laterCount > 0 || all.length + oldPods.length >= wanted;
  return { pods, laterCount, isComplete: hasAllPods && pods.every(({ ready }) => ready !== undefined) };
}

export function minReadyMs({ workload }: Rollout): number {
  return (workload.spec?.minReadySeconds ?? 0) * 1000;
}

function countWantedPods({ workload }: Rollout): number {
  // Until the controller has seen a DaemonSet, its number of pods is unknown.
  if (workload.kind === 'DaemonSet')
    return workload.status?.observedGeneration ? workload.status.desiredNumberScheduled : Infinity;
  const isScaledSince = workload.kind === 'StatefulSet' && !isObserved(workload) && Boolean(workload.status?.replicas);
  return (isScaledSince ? workload.status?.replicas : workload.spec?.replicas) ?? 1;
}

/**
 * StatefulSets and DaemonSets do not record when a rollout ended. It goes on while each pod follows the readiness of those before it, or
 * follows the controller's deletion of an old pod, or was refused at first. Any other pod comes from scaling, or replaces a pod that was lost.
 */
function takeUntilBreak(candidates: readonly PodPath[], rollout: Rollout, { acted }: Beginning): PodPath[] {
  const { workload, actions, creatorEvents, former } = rollout;
  const stopMs = (workload.spec?.template.spec?.terminationGracePeriodSeconds ?? 30) * 1000 + REACTION_MS;
  const deletions = actions.filter(({ verb }) => verb === 'delete');
  const hasAllEvents = actions.some(({ at }) => at === acted) && !creatorEvents.some(({ isCombined }) => isCombined);
  const mayAwaitOldPod = former.length > 0 && (rollout.isRecreate || !hasAllEvents);
  const isOnDelete =
    workload.kind !== 'Deployment' && workload.spec?.updateStrategy?.type === 'OnDelete' && former.length > 0;
  const followsDeletion = (created: Moment): boolean =>
    former.length > 0 &&
    deletions.some(({ at }) => at.earliest <= created.latest && created.earliest - at.latest <= stopMs);
  const refusals = creatorEvents.filter(({ reason }) => reason === 'FailedCreate');
  let busyUntil = acted?.latest ?? Infinity;
  const members: PodPath[] = [];
  for (const pod of candidates) {
    const gapMs = pod.created.earliest - busyUntil;
    const follows = gapMs <= (mayAwaitOldPod ? stopMs : REACTION_MS) || followsDeletion(pod.created);
    const wasRefused = refusals.some(({ at }) => Math.abs(at.earliest - busyUntil) <= REACTION_MS);
    if (!follows && !wasRefused && !isOnDelete) break;
    members.push(pod);
    // A rough readiness may be days after the rollout.
    const ready = pod.isReadyRough ? Math.min(pod.ready!.latest, pod.ready!.earliest + stopMs) : pod.ready?.latest;
    busyUntil = Math.max(busyUntil, (ready ?? Infinity) + minReadyMs(rollout));
  }
  return members;
}
