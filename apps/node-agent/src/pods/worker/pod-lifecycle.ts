import { type PodStatus } from '#api';
import { deadlineGraceAnnotation, isPodTerminal } from '#pods';
import { type PodObject } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';
import { type PodView } from '../../pod-model/pod-view';

/** The stages of a pod on its node, and where each event leads from them. Other events leave the stage as it is. */
const stages = {
  new: { admitted: 'running', refused: 'refused' },
  /** The pod does not fit. Its rejection may be delayed, and the pod is admitted if it fits by then. */
  refused: { admitted: 'running', rejected: 'rejected' },
  running: { drained: 'stopping', finished: 'finished' },
  /** The service proxy was told to send no more traffic, so containers may get their stop signal. */
  stopping: { finished: 'finished' },
  /** No container runs, and none will. */
  finished: { cleaned: 'cleaned' },
  rejected: { cleaned: 'cleaned' },
  /** Nothing of the pod is left on the node. */
  cleaned: {},
} as const;

/** The same for the pod's object in the API. */
const objectStates = {
  present: { deleteSent: 'deleting', removed: 'removed' },
  /** This agent has asked for the final deletion. */
  deleting: { deleteFailed: 'present', removed: 'removed' },
  removed: {},
} as const;

type Table<State extends string> = Readonly<Record<State, Readonly<Partial<Record<string, State>>>>>;
type EventsOf<T> = { [State in keyof T]: keyof T[State] }[keyof T];

export interface PodLifecycle {
  readonly stage: keyof typeof stages;
  readonly object: keyof typeof objectStates;
  /** Whether a finished pod's containers are kept, so that their logs stay readable, or removed. */
  readonly endedContainers: 'keep' | 'discard';
  /** Upper limit for the grace period, if the node ends the pod. */
  readonly graceLimitSeconds: number;
  /** Why the node ends the pod. */
  readonly verdict?: Verdict;
  /** The final phase, reason and message that another client has set. */
  readonly foreignEnd?: Pick<PodStatus, 'phase' | 'reason' | 'message'>;
  /** Present from the pass in which the pod begins to terminate. The grace period can only shrink. */
  readonly termination?: PodView['termination'];
}

export type PodEvent =
  | { readonly type: EventsOf<typeof stages> | EventsOf<typeof objectStates> | 'containersDiscarded' }
  | { readonly type: 'endedByNode'; readonly verdict: Verdict; readonly graceLimitSeconds: number }
  | { readonly type: 'endedByOthers'; readonly status: PodObject['status'] }
  /** `deadline`: see `deadlineOf`. */
  | { readonly type: 'passStarted'; readonly pod: PodObject; readonly now: number; readonly deadline: number };

export const newPod: PodLifecycle = {
  stage: 'new',
  object: 'present',
  endedContainers: 'keep',
  graceLimitSeconds: Infinity,
};

const deadlineVerdict: Verdict = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

/** The state machine of a pod. It has no effects: `PodSyncer` acts on the states. */
export function transition(state: PodLifecycle, event: PodEvent): PodLifecycle {
  switch (event.type) {
    case 'containersDiscarded':
      return { ...state, endedContainers: 'discard' };
    case 'endedByNode': {
      // The first cause of a termination stays.
      const verdict = state.verdict ?? (state.termination === undefined ? event.verdict : undefined);
      return { ...state, verdict, graceLimitSeconds: event.graceLimitSeconds };
    }
    case 'endedByOthers': {
      const { phase, reason, message } = event.status ?? {};
      return { ...state, foreignEnd: state.foreignEnd ?? { phase, reason, message } };
    }
    case 'passStarted':
      return withTermination(state, event.pod, event.now, event.deadline);
    default:
      return {
        ...state,
        stage: (stages as Table<PodLifecycle['stage']>)[state.stage][event.type] ?? state.stage,
        object: (objectStates as Table<PodLifecycle['object']>)[state.object][event.type] ?? state.object,
      };
  }
}

export function awaitsAdmission({ stage }: PodLifecycle): boolean {
  return stage === 'new' || stage === 'refused';
}

/** When `activeDeadlineSeconds` end, in wall-clock milliseconds. Infinity without a limit, or before the pod has started. */
export function deadlineOf({ spec }: PodObject, startTime = ''): number {
  const deadline = Date.parse(startTime) + (spec?.activeDeadlineSeconds ?? Infinity) * 1000;
  return Number.isNaN(deadline) ? Infinity : deadline;
}

/** A pod terminates when it is deleted or overdue, or when the node or another client ends it. */
function withTermination(state: PodLifecycle, pod: PodObject, now: number, deadline: number): PodLifecycle {
  const { metadata, spec } = pod;
  const { termination } = state;
  const isEnded = isPodTerminal(pod);
  const isOverdue = now >= deadline && !isEnded && termination === undefined;
  const verdict = state.verdict ?? (isOverdue ? deadlineVerdict : undefined);
  const isDeleted = metadata?.deletionTimestamp !== undefined || state.object === 'removed';
  const isEndedByOthers = state.foreignEnd !== undefined || (isEnded && awaitsAdmission(state));
  if (!isDeleted && verdict === undefined && !isEndedByOthers) return state;
  const annotated = verdict === deadlineVerdict ? metadata?.annotations?.[deadlineGraceAnnotation] : undefined;
  const afterDeadline = /^\d{1,5}$/.exec(annotated ?? '')?.[0];
  const ownSeconds = Number(
    metadata?.deletionGracePeriodSeconds ?? afterDeadline ?? spec?.terminationGracePeriodSeconds ?? 30,
  );
  const graceSeconds = Math.min(ownSeconds, state.graceLimitSeconds, termination?.graceSeconds ?? Infinity);
  return { ...state, verdict, termination: { since: termination?.since ?? now, graceSeconds } };
}
