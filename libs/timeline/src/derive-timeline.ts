import { findCondition } from '#machinery';
import type { Moment, Note, Phase, PodSummary, Service, Step, Timeline, WorkloadKind } from '#timeline/texts';
import { type Beginning, findBeginning } from './beginning';
import { findBlockingPod, findWait, traceControllers } from './controller-path';
import { findMembers, type Members, minReadyMs } from './members';
import {
  findLongest,
  isNear,
  lastOf,
  type Mark,
  middleOf,
  REACTION_MS,
  shift,
  spanBetween,
  stepsThrough,
  sumByPhase,
} from './moments';
import { explainLateStart, findResumption } from './pauses';
import { type PodPath } from './pod-path';
import { type Records } from './records';
import { describeRollout, type Rollout } from './rollout';

const MAX_PODS = 10;
const MAX_CLOCK_NOTES = 3;

/** The timeline of a workload's latest rollout. A pure function. Its size does not grow with the number of pods. */
export function deriveTimeline(records: Records): Timeline {
  const rollout = describeRollout(records);
  const { kind, metadata } = rollout.workload;
  const beginning = findBeginning(rollout);
  const members = findMembers(rollout, beginning);
  const followed = choosePod(members);
  const steps = listSteps(followed, rollout, beginning, members).map((step) => ({
    ...step,
    service: findService(step.phase, kind),
  }));
  const totals = sumByPhase(steps);
  const pods = members.pods.map((pod) => summarizePod(pod, members, rollout.now));
  const earlier = pods.slice(0, followed ? members.pods.indexOf(followed) : 0);
  const [first] = steps;
  return {
    kind,
    namespace: metadata?.namespace ?? '',
    name: metadata?.name ?? '',
    revision: rollout.current?.number,
    state: findState(rollout, members),
    request: beginning.request && { ...beginning.request, at: first?.start ?? beginning.request.at },
    duration: first && spanBetween(first.start, steps.at(-1)!.end),
    steps,
    totals,
    longestPhase: findLongest(totals),
    longestPhaseOfEarlierPods: findLongest(sumByPhase(earlier.flatMap(({ phases }) => phases))),
    podCount: pods.length,
    pods: takeSlowest(pods),
    notes: listNotes(records, rollout, beginning, members),
  };
}

function isDone({ ready, isReadyNow }: PodPath, { isComplete }: Members): boolean {
  return ready !== undefined && (isComplete || isReadyNow);
}

/** The pod that the rollout has waited for longest, or else the pod that was ready last. */
function choosePod(members: Members): PodPath | undefined {
  const waiting = members.isComplete ? undefined : members.pods.find((pod) => !isDone(pod, members));
  // Of pods that were ready in the same second, the one that started last is the best guess. The sort is stable.
  const startOf = ({ marks, created }: PodPath): number => (marks.at(-1)?.at ?? created).earliest;
  const ready = members.pods.filter((pod) => pod.ready !== undefined);
  const readyOf = (pod: PodPath): number => Math.max(pod.ready!.earliest, startOf(pod));
  return waiting ?? ready.sort((a, b) => readyOf(a) - readyOf(b) || startOf(a) - startOf(b)).at(-1);
}

function listPodMarks(pod: PodPath, members: Members, now: Moment): Mark[] {
  const last = isDone(pod, members) ? { ...pod.last, at: pod.ready! } : { ...pod.last, at: now, isRunning: true };
  return [...pod.marks, last];
}

function listSteps(pod: PodPath | undefined, rollout: Rollout, beginning: Beginning, members: Members): Step[] {
  const { request, acted, notBefore } = beginning;
  const { now, completed, current } = rollout;
  const marks: Mark[] = [];
  if (request && acted) {
    const phase = explainLateStart(rollout, request.at, acted);
    marks.push({ phase, at: acted, subject: phase === 'controller' ? current?.name : undefined });
  }
  if (pod !== undefined) {
    if (request || acted) marks.push(...traceControllers(pod, rollout, beginning, members));
    marks.push(...listPodMarks(pod, members, now));
  }
  const last = marks.at(-1);
  if (members.isComplete) {
    const done = lastOf([last?.at, acted]);
    const available = done && shift(done, minReadyMs(rollout));
    if (completed && available && completed.earliest - available.latest > REACTION_MS) {
      const resumed = findResumption(rollout, acted, available);
      // The pod that was really last may have been deleted since.
      if (members.mayLackPods || (pod === undefined && !members.areAllKept))
        marks.push({ phase: 'unrecorded', at: completed });
      else if (resumed && isNear(resumed, completed)) marks.push({ phase: 'paused', at: completed });
      // The Deployment may also have waited for pods that scaling added, so its completion is only an upper bound.
      else if (members.laterCount === 0) marks.push({ phase: 'unrecorded', at: { ...completed, earliest: 0 } });
    }
    // Nothing says when a rollout ended whose pods have all been replaced.
    if (completed === undefined && pod === undefined && members.laterCount > 0 && !members.areAllKept) return [];
  } else if (last?.isRunning !== true) {
    marks.push({ ...findWait(rollout, beginning, members), at: now, isRunning: true });
  }
  const start = request?.at ?? acted ?? members.pods[0]?.created ?? { earliest: notBefore, latest: now.latest };
  const isFollowedFirst = request || acted || pod === undefined || pod === members.pods[0];
  return stepsThrough(start, isFollowedFirst ? marks : [{ phase: 'strategy', at: pod.created }, ...marks]);
}

function findService(phase: Phase, kind: WorkloadKind): Service | undefined {
  const controller = `${kind.toLowerCase() as Lowercase<WorkloadKind>}-controller` as const;
  if (phase === 'idle' || phase === 'paused' || phase === 'unrecorded') return undefined;
  if (phase === 'controller' || phase === 'strategy') return controller;
  if (phase === 'create') return kind === 'Deployment' ? 'replicaset-controller' : controller;
  return phase === 'schedule' ? 'scheduler' : 'node-agent';
}

function findState({ workload, current, isPaused }: Rollout, { isComplete }: Members): Timeline['state'] {
  if (isComplete) return 'complete';
  if (isPaused) return 'paused';
  if (workload.kind !== 'Deployment' || current === undefined) return 'progressing';
  const { reason, message } = findCondition(workload.status, 'Progressing') ?? {};
  return reason === 'ProgressDeadlineExceeded' && message?.includes(`"${current.name}"`) ? 'stuck' : 'progressing';
}

function summarizePod(pod: PodPath, members: Members, now: Moment): PodSummary {
  const steps = stepsThrough(pod.created, listPodMarks(pod, members, now));
  const { start } = steps[0]!;
  return {
    name: pod.name,
    node: pod.node,
    created: start,
    isDone: isDone(pod, members),
    duration: spanBetween(start, steps.at(-1)!.end),
    phases: sumByPhase(steps),
  };
}

function takeSlowest(pods: readonly PodSummary[]): PodSummary[] {
  const ranked = pods.toSorted(
    (a, b) => Number(a.isDone) - Number(b.isDone) || middleOf(b.duration) - middleOf(a.duration),
  );
  const slowest = new Set(ranked.slice(0, MAX_PODS));
  return pods.filter((pod) => slowest.has(pod));
}

function listNotes(records: Records, rollout: Rollout, beginning: Beginning, members: Members): Note[] {
  const { pods, laterCount, isComplete } = members;
  const notes: Note[] = [];
  if (rollout.isRollback) notes.push({ id: 'rollback' });
  if (members.areAllKept) notes.push({ id: 'pods-kept' });
  if (members.isUncertain) notes.push({ id: 'pods-uncertain' });
  const blocker = isComplete ? undefined : findBlockingPod(rollout);
  if (blocker !== undefined) notes.push({ id: 'old-pod-unready', pod: blocker });
  if (beginning.request === undefined) notes.push({ id: 'request-unknown' });
  if (records.eventsError !== undefined) notes.push({ id: 'events-unread', message: records.eventsError });
  else if (records.areEventsTruncated) notes.push({ id: 'events-truncated' });
  else if (pods.some(({ lacksEvents }) => lacksEvents)) notes.push({ id: 'events-missing' });
  const counts = [
    ['later-pods', laterCount],
    ['readiness-changed', pods.filter((pod) => pod.isReadyRough && isDone(pod, members)).length],
    ['unready-now', isComplete ? pods.filter(({ isReadyNow }) => !isReadyNow).length : 0],
  ] as const;
  for (const [id, count] of counts) if (count > 0) notes.push({ id, count });
  const clocks = new Map(pods.filter((pod) => pod.clockAheadMs !== 0).map((pod) => [pod.node ?? '', pod.clockAheadMs]));
  for (const [node, aheadMs] of [...clocks].slice(0, MAX_CLOCK_NOTES))
    notes.push({ id: 'clock-differs', node, aheadMs });
  return notes;
}
