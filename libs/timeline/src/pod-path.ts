import { type Container, type ContainerStatus } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { isPodReady } from '#pods';
import { type Moment } from '#timeline/texts';
import { type Occurrence } from './event-log';
import { exactly, isCertainlyBefore, type Mark, parseSecond, refine } from './moments';
import { estimateNodeClock } from './node-clock';
import { type PodRecord } from './records';
import { type Action, type Rollout } from './rollout';

type Spec = DeepReadonly<Container>;
type Status = DeepReadonly<ContainerStatus>;
/** A step that has not ended. */
export type Wait = Omit<Mark, 'at'>;

/** The way of one pod from its creation to its first readiness. All times are on the API server's clock. */
export interface PodPath {
  readonly name: string;
  readonly node?: string;
  readonly created: Moment;
  /** The steps that have ended, without the last one. */
  readonly marks: readonly Mark[];
  /** The step after `marks`. */
  readonly last: Wait;
  /** When the pod was first ready, which ends `last`. Undefined if it has never been ready. */
  readonly ready?: Moment;
  /** Whether `ready` is a wide range, because the pod's condition may have changed again. */
  readonly isReadyRough: boolean;
  readonly isReadyNow: boolean;
  readonly lacksEvents: boolean;
  readonly clockAheadMs: number;
}

/** A pod that became ready this long after its start has more likely become ready again. It is the default progress deadline. */
const LONGEST_PROBE_MS = 600_000;
const MAX_PROBLEM_LENGTH = 300;
const nodeReasons = new Set([
  'Pulling',
  'Pulled',
  'Created',
  'Started',
  'Unhealthy',
  'BackOff',
  'Failed',
  'FailedMount',
]);

/** @param creations the controller's events about creating a pod of this name */
export function tracePod(pod: PodRecord, creations: readonly Action[], rollout: Rollout): PodPath {
  const events = rollout.log.about(pod);
  const createdSecond = parseSecond(pod.metadata?.creationTimestamp) ?? exactly(0);
  const created = refine(
    createdSecond,
    creations.map(({ at }) => at),
  );
  const node = pod.spec?.nodeName || undefined;
  const common = { name: pod.metadata?.name ?? '', node, created, isReadyNow: isPodReady(pod) };
  const scheduled = findCondition(pod.status, 'PodScheduled');
  if (node === undefined) {
    const last = { phase: 'schedule', problem: shorten(scheduled?.message) } as const;
    return { ...common, marks: [], last, isReadyRough: false, lacksEvents: false, clockAheadMs: 0 };
  }

  // If the template names the node, there is no binding, and the node writes the condition.
  const isBound = !rollout.workload.spec?.template.spec?.nodeName && scheduled?.status === 'True';
  const bound = isBound ? parseSecond(scheduled.lastTransitionTime) : undefined;
  const timesOf = (reason: string): Moment[] => events.filter((one) => one.reason === reason).map(({ at }) => at);
  const nodeEvents = events.filter(({ reason }) => nodeReasons.has(reason));
  const clock = estimateNodeClock(pod, nodeEvents, bound ?? createdSecond);
  const onNode = traceContainers(
    pod,
    events.filter(({ reason }) => !/Schedul/.test(reason)),
  );
  const marks = onNode.marks.map((mark) => ({ ...mark, at: clock.toApiTime(mark.at) }));
  if (bound !== undefined) {
    const problem = findWarning(events.filter(({ reason }) => reason === 'FailedScheduling'));
    const at = notAfter(refine(bound, timesOf('Scheduled')), marks[0]?.at);
    marks.unshift({ phase: 'schedule', at, subject: node, problem });
  }
  const readiness = findFirstReadiness(
    pod,
    marks.at(-1)?.at ?? created,
    (at) => clock.toApiTime(at),
    rollout.completed,
  );
  // A pod that was ready has passed all steps, even if their records are gone.
  const isLost = readiness.ready !== undefined && !onNode.areAllStarted;
  const last = isLost ? ({ phase: 'unrecorded' } as const) : onNode.last;
  const lacksEvents = readiness.ready !== undefined && timesOf('Started').length === 0;
  return {
    ...common,
    ...readiness,
    created: notAfter(created, marks[0]?.at),
    marks,
    last,
    lacksEvents,
    clockAheadMs: clock.aheadMs,
  };
}

/** A component records its event when it has the API's response. By then, the next component may have acted already. */
function notAfter(reported: Moment, next: Moment | undefined): Moment {
  if (next === undefined || next.clockErrorMs !== undefined || next.earliest !== next.latest) return reported;
  // The exact time of the next step also orders pods that were created in the same second.
  return isCertainlyBefore(next, reported) ? next : { ...reported, latest: Math.min(reported.latest, next.latest) };
}

export function shorten(message: string | undefined): string | undefined {
  if (message === undefined || message.length <= MAX_PROBLEM_LENGTH) return message?.trim() || undefined;
  return `${message.slice(0, MAX_PROBLEM_LENGTH)}…`;
}

export function findWarning(events: readonly Occurrence[]): string | undefined {
  return shorten(events.findLast(({ isWarning }) => isWarning)?.message);
}

/** Follows the containers in the order in which the node starts them, up to the first one that has not started. Times are the node's. */
function traceContainers(
  pod: PodRecord,
  events: readonly Occurrence[],
): { marks: Mark[]; last: Wait; areAllStarted: boolean } {
  const { initContainers = [], containers = [] } = pod.spec ?? {};
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  const marks: Mark[] = [];
  let before: Wait | undefined = {
    phase: 'prepare',
    problem: findWarning(events.filter(({ container }) => !container)),
  };
  for (const spec of [...initContainers, ...containers]) {
    const status = statuses.find(({ name }) => name === spec.name);
    const own = events.filter(({ container }) => container === spec.name);
    const { ended, next } = traceContainer(spec, status, own, before);
    // While a container waits for its image, the node starts those after it. They delay nothing.
    const previous = marks.at(-1)?.at;
    marks.push(...ended.filter(({ at }) => previous === undefined || !isCertainlyBefore(at, previous)));
    if (next !== undefined) return { marks, last: next, areAllStarted: false };
    before = undefined;
    if (!initContainers.includes(spec)) continue;
    before = { phase: 'init', subject: spec.name, problem: findCrash(status) };
    const { exitCode, finishedAt } = status?.state?.terminated ?? {};
    const finished = exitCode === 0 ? parseSecond(finishedAt) : undefined;
    const hasLaterEvents = events.some(({ container }) => container === containers[0]?.name);
    if (finished === undefined || hasLaterEvents) continue;
    marks.push({ ...before, at: finished });
    before = undefined;
  }
  const crash = statuses.map(findCrash).find(Boolean);
  const problem = crash ?? findWarning(events.filter(({ reason }) => reason === 'Unhealthy'));
  return { marks, last: { phase: hasChecks(pod) || crash ? 'probe' : 'report', problem }, areAllStarted: true };
}

/**
 * @param before the step that ends when the node turns to this container
 * @returns `next` if the container has not started
 */
function traceContainer(
  { name, image }: Spec,
  status: Status | undefined,
  events: readonly Occurrence[],
  before: Wait | undefined,
): { ended: Mark[]; next?: Wait } {
  const firstRun = [status?.state, status?.lastState][status?.restartCount ?? 0];
  const startedSecond = parseSecond((firstRun?.running ?? firstRun?.terminated)?.startedAt);
  // Events outlast the status of the first run, but once they have expired, a restart reports them again.
  const isOfFirstRun = (at: Moment): boolean =>
    startedSecond === undefined || at.earliest <= startedSecond.latest + 1000;
  const first = (reason: string): Moment | undefined =>
    events.find((event) => event.reason === reason && isOfFirstRun(event.at))?.at;
  const pulling = first('Pulling');
  const pulled = first('Pulled');
  const started = first('Started') ?? startedSecond;
  const { reason: waitingReason = '', message } = status?.state?.waiting ?? {};
  const turned = pulling ?? pulled;

  const ended: Mark[] = [];
  if (before && turned) ended.push({ ...before, at: turned });
  const pullFailure = findWarning(events.filter((event) => event.message.startsWith('Failed to pull')));
  const pull: Wait = { phase: 'pull', subject: image, problem: pullFailure };
  if (pulling && pulled) ended.push({ ...pull, at: pulled });
  if (started !== undefined)
    return { ended: [...ended, { phase: pulled ? 'start' : 'pull-and-start', subject: name, at: started }] };

  const problem = shorten(message) ?? findCrash(status);
  if (/Image|Registry/.test(waitingReason) || (pulling && !pulled))
    return { ended, next: { ...pull, problem: pullFailure ?? problem } };
  if (before && !turned && problem === undefined) return { ended, next: before };
  return { ended, next: { phase: pulled ? 'start' : 'pull-and-start', subject: name, problem } };
}

function findCrash(status: Status | undefined): string | undefined {
  const ended = status?.state?.terminated?.exitCode ? status.state.terminated : status?.lastState?.terminated;
  return (
    ended &&
    `${status?.name}: ${ended.reason ?? 'Error'} (exitCode ${ended.exitCode}, restartCount ${status?.restartCount})`
  );
}

/** Whether anything but the start of its containers decides when the pod is ready. */
function hasChecks({ spec }: PodRecord): boolean {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const hasProbe = containers.some((one) => one.readinessProbe ?? one.startupProbe ?? one.lifecycle?.postStart);
  return hasProbe || (spec?.readinessGates?.length ?? 0) > 0;
}

/** A condition has only the time of its last change. If that may not be the first readiness, the result is the range since `started`. */
function findFirstReadiness(
  pod: PodRecord,
  started: Moment,
  toApiTime: (moment: Moment) => Moment,
  completed: Moment | undefined,
): Pick<PodPath, 'ready' | 'isReadyRough'> {
  // The node controller changes `Ready` while a node is away, and leaves `ContainersReady` alone.
  const condition = findCondition(pod.status, pod.spec?.readinessGates?.length ? 'Ready' : 'ContainersReady');
  const changedOnNode = parseSecond(condition?.lastTransitionTime);
  const accepted = parseSecond(pod.status?.startTime);
  if (changedOnNode === undefined || accepted === undefined) return { isReadyRough: false };
  const changed = toApiTime(changedOnNode);
  const isTrue = condition?.status === 'True';
  // The condition is false from the start, so a later change to false proves that it was true.
  const wasTrue = isTrue || completed !== undefined || changedOnNode.earliest > accepted.latest + 1;
  if (!wasTrue) return { isReadyRough: false };

  const hasRestarted = pod.status?.containerStatuses?.some(({ restartCount }) => restartCount > 0) === true;
  const isPlausible = !hasRestarted && changed.earliest - started.latest <= LONGEST_PROBE_MS;
  const isFirst =
    isTrue && (completed ? changed.earliest - (changed.clockErrorMs ?? 0) <= completed.latest : isPlausible);
  if (isFirst) return { ready: changed, isReadyRough: false };
  const latest = Math.max(started.latest, (completed ?? changed).latest);
  return { ready: { ...changed, earliest: started.earliest, latest }, isReadyRough: true };
}
