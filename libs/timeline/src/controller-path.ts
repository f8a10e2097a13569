import { type ReplicaSet } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { isPodReady } from '#pods';
import { type Moment } from '#timeline/texts';
import { type Beginning } from './beginning';
import { type Members, minReadyMs } from './members';
import { isCertainlyBefore, isNear, lastOf, type Mark, REACTION_MS, shift } from './moments';
import { findResumption } from './pauses';
import { findWarning, type PodPath, shorten, type Wait } from './pod-path';
import { type Action, isObserved, type Rollout } from './rollout';

const MAX_IDLE_STEPS = 5;

/** The steps of the controllers from their first action to the creation of `pod`. */
export function traceControllers(pod: PodPath, rollout: Rollout, beginning: Beginning, members: Members): Mark[] {
  const { workload, former, isRecreate } = rollout;
  const { acted = pod.created } = beginning;
  // A StatefulSet's or DaemonSet's controller may begin by creating this pod.
  if (pod.created === beginning.acted) return [];
  const earlier = members.pods.slice(0, members.pods.indexOf(pod));
  const creation = markCreation(pod, rollout, beginning);
  const isRefused = creation.problem !== undefined;
  // With `Recreate`, nothing records when the old pods were gone. So a pause cannot be told apart from their stopping.
  const stopPhase = isRecreate && findResumption(rollout, acted, acted) !== undefined ? 'idle' : 'old-pods';
  const oldPods: Mark = { phase: stopPhase, at: pod.created };
  const delays = [
    ...findLateFirstPod(earlier, rollout, beginning, members),
    ...findIdleTimes([...earlier, pod], rollout, beginning, members),
  ];

  const permission = findPermission(pod, earlier, rollout, beginning);
  if (permission !== undefined) {
    const { at, verb } = permission;
    const before = delays.filter((delay) => delay.at.earliest <= at.latest);
    const isAtOnce =
      at === acted || at === before.at(-1)?.at || (earlier.length === 0 && !isCertainlyBefore(acted, at));
    const wait: Mark[] = isAtOnce ? [] : [{ phase: isRecreate ? stopPhase : 'strategy', at }];
    return [...before, ...wait, verb === 'delete' && !isRefused ? oldPods : creation];
  }
  const awaited = earlier.flatMap(({ ready }) => (ready && ready.earliest <= pod.created.latest ? ready : []));
  if (awaited.length > 0 && !isRecreate && !isAllAtOnce(rollout)) {
    if (workload.kind !== 'Deployment') return [...delays, { phase: 'strategy', at: pod.created }];
    // Without its event, the scaling lies between the readiness of an earlier pod and the creation of this one.
    const earliest = Math.min(lastOf(awaited)!.earliest, pod.created.earliest);
    return [...delays, { phase: 'strategy', at: { earliest, latest: pod.created.latest } }, creation];
  }
  if (members.mayLackPods && pod.created.earliest - acted.latest > REACTION_MS)
    return [{ phase: 'unrecorded', at: pod.created }];
  const awaitsOldPods = workload.kind === 'Deployment' ? isRecreate : !hasSurge(rollout);
  return [awaitsOldPods && former.length > 0 && !isRefused ? oldPods : creation];
}

function markCreation({ name, created }: PodPath, { creatorEvents }: Rollout, { notBefore }: Beginning): Mark {
  const events = creatorEvents.filter(({ at }) => at.earliest <= created.latest && at.latest >= notBefore);
  return { phase: 'create', at: created, subject: name, problem: findWarning(events) };
}

/** A step for the delay before a Deployment's first new pod was created, if there was one. The ReplicaSet controller caused it, not the rollout strategy. */
function findLateFirstPod(
  [first]: readonly PodPath[],
  rollout: Rollout,
  beginning: Beginning,
  members: Members,
): Mark[] {
  if (first === undefined || rollout.workload.kind !== 'Deployment' || rollout.isRecreate || members.mayLackPods)
    return [];
  const isLate = first.created.earliest - (beginning.acted?.latest ?? Infinity) > REACTION_MS;
  return isLate ? [markCreation(first, rollout, beginning)] : [];
}

/** What an unfinished rollout waits for while none of its pods is starting. */
export function findWait(rollout: Rollout, { acted, notBefore }: Beginning, { pods }: Members): Wait {
  const { workload, current, newPods, oldPods, isRecreate, isPaused, now } = rollout;
  if (isPaused) return { phase: 'paused' };
  const isStopping = oldPods.some(({ metadata }) => metadata?.deletionTimestamp !== undefined);
  if (current === undefined)
    return { phase: isRecreate && isObserved(workload) && (acted || isStopping) ? 'old-pods' : 'controller' };
  const warning = findWarning(rollout.creatorEvents.filter(({ at }) => at.latest >= notBefore));
  if (workload.kind === 'Deployment') {
    const { spec, status } = current.object as DeepReadonly<ReplicaSet>;
    const problem = shorten(findCondition(status, 'ReplicaFailure')?.message) ?? warning;
    if ((spec?.replicas ?? 0) > newPods.length) return { phase: 'create', problem };
  } else if (workload.spec?.updateStrategy?.type === 'OnDelete' && oldPods.length > 0) {
    return { phase: 'strategy', subject: 'OnDelete' };
  }
  if (isStopping && (isRecreate || workload.kind !== 'Deployment')) return { phase: 'old-pods' };
  const blocker = findBlockingPod(rollout);
  if (blocker !== undefined) return { phase: 'strategy', subject: blocker };
  const ready = lastOf(pods.map((pod) => pod.ready));
  if (minReadyMs(rollout) > 0 && ready && ready.latest + minReadyMs(rollout) >= now.earliest)
    return { phase: 'strategy', subject: 'minReadySeconds' };
  return warning === undefined ? { phase: 'idle' } : { phase: 'create', problem: warning };
}

/** An ordered StatefulSet replaces no pod while an old one is not ready, not even that pod itself. */
export function findBlockingPod({ workload, oldPods }: Rollout): string | undefined {
  if (workload.kind !== 'StatefulSet' || workload.spec?.podManagementPolicy === 'Parallel') return undefined;
  return oldPods.find((pod) => !isPodReady(pod) && pod.metadata?.deletionTimestamp === undefined)?.metadata?.name;
}

function hasSurge({ workload }: Rollout): boolean {
  const maxSurge = workload.kind === 'DaemonSet' ? workload.spec?.updateStrategy?.rollingUpdate?.maxSurge : 0;
  return Number.parseInt(String(maxSurge ?? 0), 10) > 0;
}

/** Whether the controller may create all pods without waiting for any. */
function isAllAtOnce({ workload, former }: Rollout): boolean {
  const isOrdered = workload.kind === 'StatefulSet' && workload.spec?.podManagementPolicy !== 'Parallel';
  return former.length === 0 && !isOrdered;
}

/** The action that made room for the pod: scaling its ReplicaSet up, or deleting the pod that it replaces. */
function findPermission(
  pod: PodPath,
  earlier: readonly PodPath[],
  rollout: Rollout,
  { notBefore }: Beginning,
): Action | undefined {
  const { workload, current, actions } = rollout;
  const before = actions.filter(({ at }) => at.latest >= notBefore && at.earliest <= pod.created.latest);
  const olderCount = earlier.filter(({ created }) => isCertainlyBefore(created, pod.created)).length;
  // Recorders drop events beyond a rate, so the last recorded action may be for an earlier pod.
  if (workload.kind === 'Deployment') {
    const scaleUp = before.findLast(({ verb, target }) => verb === 'up' && target === current?.name);
    return (scaleUp?.size ?? 0) > olderCount ? scaleUp : undefined;
  }
  const deletions = before.filter(({ verb }) => verb === 'delete');
  if (workload.kind === 'StatefulSet') return deletions.findLast(({ target }) => target === pod.name);
  return deletions.length > olderCount && !hasSurge(rollout) ? deletions.at(-1) : undefined;
}

/** The longest times in which all new pods were available, and yet the controller did nothing. Each comes with the wait before it. */
function findIdleTimes(
  pods: readonly PodPath[],
  rollout: Rollout,
  { acted, notBefore }: Beginning,
  members: Members,
): Mark[] {
  const { workload, current, isRecreate } = rollout;
  const actions = rollout.actions.filter(({ at }) => at.latest >= notBefore);
  const largestSize = Math.max(0, ...actions.map(({ target, size = 0 }) => (target === current?.name ? size : 0)));
  // A pod that has been deleted since may have been starting in such a time.
  if (isRecreate || members.mayLackPods || largestSize > rollout.newPods.length) return [];
  const gaps: { from: Moment; to: Moment; phase: 'idle' | 'paused' }[] = [];
  let ready: Moment | undefined;
  for (const [index, pod] of pods.entries()) {
    if (ready !== undefined) {
      const from = shift(ready, minReadyMs(rollout));
      // A fast pod is ready in the second of the scaling that created it. That scaling does not end the gap.
      const action = actions.find(
        ({ verb, size = Infinity, at }) =>
          verb !== 'create' &&
          !(verb === 'up' && size <= index) &&
          at.latest >= from.earliest &&
          at.earliest <= pod.created.latest,
      );
      // Without its event, a deletion has no time, and the gap may be that of an old pod which stops slowly.
      const to = action?.at ?? (workload.kind === 'Deployment' ? pod.created : undefined);
      const resumed = findResumption(rollout, acted, from);
      const wasAllowedBefore = action?.verb === 'up' && !isNear(action.at, pod.created);
      if (resumed !== undefined && isNear(resumed, pod.created) && !wasAllowedBefore)
        gaps.push({ from, to: to && isNear(to, resumed) ? to : pod.created, phase: 'paused' });
      else if (to !== undefined && to.earliest - from.latest > REACTION_MS) gaps.push({ from, to, phase: 'idle' });
    }
    if (pod.ready === undefined) break;
    ready = lastOf([ready, pod.ready]);
  }
  const length = ({ from, to }: (typeof gaps)[number]): number => to.earliest - from.latest;
  const longest = new Set(gaps.toSorted((a, b) => length(b) - length(a)).slice(0, MAX_IDLE_STEPS));
  return gaps
    .filter((gap) => longest.has(gap))
    .flatMap(({ from, to, phase }): Mark[] => [
      { phase: 'strategy', at: from },
      { phase, at: to },
    ]);
}
