/** A point in time, which lies between two bounds. They are milliseconds since 1970 on the API server's clock, and equal if the time is exact. */
export interface Moment {
  readonly earliest: number;
  readonly latest: number;
  /** Set if the time was converted from a node's clock that differs. Both bounds may then be wrong by this much. */
  readonly clockErrorMs?: number;
}

/** The bounds of a duration. */
export interface Span {
  readonly minMs: number;
  readonly maxMs: number;
}

export type WorkloadKind = 'Deployment' | 'StatefulSet' | 'DaemonSet';

/** What a rollout waits for. `english.ts` explains each phase. */
export type Phase =
  | 'controller'
  | 'strategy'
  | 'idle'
  | 'paused'
  | 'old-pods'
  | 'create'
  | 'schedule'
  | 'prepare'
  | 'pull'
  | 'init'
  | 'start'
  | 'pull-and-start'
  | 'probe'
  | 'report'
  | 'unrecorded';

export type Service = `${Lowercase<WorkloadKind> | 'replicaset'}-controller` | 'scheduler' | 'node-agent';

/** A step begins when the step before it ends. */
export interface Step {
  readonly phase: Phase;
  /** Undefined if no single service is responsible. */
  readonly service?: Service;
  readonly start: Moment;
  /** The present, if the step is still running. */
  readonly end: Moment;
  readonly duration: Span;
  readonly isRunning: boolean;
  /** The name of the ReplicaSet, pod, node, image or container that the step concerns. */
  readonly subject?: string;
  /** The cluster's own words on what delays or delayed the step. */
  readonly problem?: string;
}

export interface PhaseTotal {
  readonly phase: Phase;
  readonly duration: Span;
}

export interface PodSummary {
  readonly name: string;
  readonly node?: string;
  readonly created: Moment;
  /** False while the rollout waits for this pod. */
  readonly isDone: boolean;
  /** From its creation until it was ready, or until now. */
  readonly duration: Span;
  /** Longest first. */
  readonly phases: readonly PhaseTotal[];
}

/** Something that limits what the timeline can say. */
export type Note =
  | {
      readonly id:
        | 'rollback'
        | 'pods-kept'
        | 'pods-uncertain'
        | 'request-unknown'
        | 'events-missing'
        | 'events-truncated';
    }
  | { readonly id: 'events-unread'; readonly message: string }
  | { readonly id: 'old-pod-unready'; readonly pod: string }
  | { readonly id: 'later-pods' | 'readiness-changed' | 'unready-now'; readonly count: number }
  | { readonly id: 'clock-differs'; readonly node: string; /** Negative if it is behind. */ readonly aheadMs: number };

/** The latest rollout of a workload. */
export interface Timeline {
  readonly kind: WorkloadKind;
  readonly namespace: string;
  readonly name: string;
  /** Undefined until the controller has given the pod template a revision. */
  readonly revision?: number;
  /** `stuck`: a Deployment has exceeded its progress deadline. */
  readonly state: 'complete' | 'progressing' | 'paused' | 'stuck';
  /** `manager` is the field manager that changed the pod template, such as `kubectl-set`. */
  readonly request?: { readonly at: Moment; readonly manager?: string };
  /** From the start of the first step to the end of the last. Undefined if there are no steps. */
  readonly duration?: Span;
  /** The path of the pod that was ready last, or of the pod that the rollout has waited for longest. */
  readonly steps: readonly Step[];
  /** The sums of `steps`, longest first. */
  readonly totals: readonly PhaseTotal[];
  /** Undefined if the times are too coarse to tell. */
  readonly longestPhase?: Phase;
  /** Where the pods that the strategy waited for spent most of their time. */
  readonly longestPhaseOfEarlierPods?: Phase;
  /** The pods that this rollout has created, and that still exist. */
  readonly podCount: number;
  /** At most ten: those that are not ready, and then the slowest. In the order of their creation. */
  readonly pods: readonly PodSummary[];
  readonly notes: readonly Note[];
}
