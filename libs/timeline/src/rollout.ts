import { type ControllerRevision, type PodTemplateSpec, type ReplicaSet } from '#api';
import { controllerOf, type DeepReadonly, findCondition, isObject, jsonEquals } from '#machinery';
import { isPodTerminal } from '#pods';
import { type Moment } from '#timeline/texts';
import { EventLog, type Occurrence } from './event-log';
import { exactly, isCertainlyBefore, lastOf, parseSecond, shift } from './moments';
import { type PodRecord, type Records, type RevisionRecord, type Workload } from './records';

type Template = DeepReadonly<PodTemplateSpec> | undefined;

/** A ReplicaSet of a Deployment, or a ControllerRevision. */
export interface Revision {
  readonly object: RevisionRecord;
  readonly name: string;
  readonly number: number;
  readonly created: Moment;
  /** The last write apart from the status. For a ReplicaSet, that is its last scaling or renumbering. */
  readonly written: Moment;
  readonly template: Template;
}

/** What the workload's controller did, according to an event. */
export interface Action {
  /** `up` and `down` scale a ReplicaSet; `create` and `delete` concern a pod. */
  readonly verb: 'up' | 'down' | 'create' | 'delete';
  readonly target: string;
  /** The new size of the ReplicaSet. */
  readonly size?: number;
  /** Whether the ReplicaSet had no pods before. */
  readonly isFromZero?: boolean;
  readonly at: Moment;
}

/** The records of a workload, sorted by what they mean for its latest rollout. */
export interface Rollout {
  readonly workload: Workload;
  readonly now: Moment;
  readonly log: EventLog;
  /** Undefined until the controller has given the workload's template the highest number. */
  readonly current?: Revision;
  /** The other revisions, newest first. */
  readonly former: readonly Revision[];
  /** Whether `current` had another number before. Its creation is then not the start of this rollout. */
  readonly isRollback: boolean;
  readonly isRecreate: boolean;
  readonly isPaused: boolean;
  /** The pods of `current` that have not ended and are not being deleted. */
  readonly newPods: readonly PodRecord[];
  /** Includes pods that are being deleted. */
  readonly oldPods: readonly PodRecord[];
  /** Oldest first. */
  readonly actions: readonly Action[];
  /** The events of the object that creates the pods: the ReplicaSet, or else the workload. */
  readonly creatorEvents: readonly Occurrence[];
  /** When the controller found the rollout complete. Only Deployments record that. */
  readonly completed?: Moment;
  /** Whether a Deployment's condition `Progressing` says nothing about the end of this rollout. `completed` is then undefined. */
  readonly isCompletionLost: boolean;
  /** Once all former ReplicaSets are scaled to zero: when the last one was, and how many pods the Deployment wanted then. */
  readonly retirement?: { readonly at: Moment; readonly replicas?: number };
}

const REVISION = 'deployment.kubernetes.io/revision';
const REVISION_HISTORY = 'deployment.kubernetes.io/revision-history';
const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas';
const REVISION_HASH = 'controller-revision-hash';

export function describeRollout({ workload, revisions, pods, events, now }: Records): Rollout {
  const log = new EventLog(events);
  const owned = revisions
    .filter((object) => controllerOf(object)?.uid === workload.metadata?.uid)
    .map((object) => toRevision(workload, object))
    .sort((a, b) => b.number - a.number);
  const isRecreate = workload.kind === 'Deployment' && workload.spec?.strategy?.type === 'Recreate';
  const isPaused = workload.kind === 'Deployment' && workload.spec?.paused === true;
  // In these two states, the controller observes a new template without giving it a revision.
  const isNewestCurrent = isObserved(workload) && !isRecreate && !isPaused;
  const [newest] = owned;
  const current = newest && (isNewestCurrent || hasTemplate(workload, newest.template)) ? newest : undefined;
  const former = owned.filter((revision) => revision !== current);

  const owners = new Set([workload, ...owned.map(({ object }) => object)].map(({ metadata }) => metadata?.uid));
  const ownPods = pods.filter((pod) => owners.has(controllerOf(pod)?.uid) && !isPodTerminal(pod));
  const isNew = (pod: PodRecord): boolean => current !== undefined && belongsTo(pod, current);
  const workloadEvents = log.fromController(workload);
  const retirement = workload.kind === 'Deployment' ? findRetirement(former) : undefined;
  return {
    workload,
    now,
    log,
    current,
    former,
    isRollback: current !== undefined && isReused(current, former),
    isRecreate,
    isPaused,
    newPods: ownPods.filter((pod) => isNew(pod) && pod.metadata?.deletionTimestamp === undefined),
    oldPods: ownPods.filter((pod) => !isNew(pod)),
    actions: workloadEvents.flatMap((event) => parseAction(event) ?? []),
    creatorEvents: workload.kind === 'Deployment' && current ? log.fromController(current.object) : workloadEvents,
    ...(current ? findCompletion(workload, current, former, retirement, log) : { isCompletionLost: false }),
    retirement,
  };
}

export function isObserved({ metadata, status }: Workload): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);
}

/** When a Deployment last began to progress: at its first rollout, after a pause, or after a failure such as an exceeded deadline. */
export function findReturnToProgress(workload: Workload): Moment | undefined {
  if (workload.kind !== 'Deployment') return undefined;
  const condition = findCondition(workload.status, 'Progressing');
  return condition?.status === 'True' ? parseSecond(condition.lastTransitionTime) : undefined;
}

/** When a ControllerRevision got its number. */
export function findNumbering({ object, created }: Revision): Moment {
  const writes = object.metadata?.managedFields?.filter(
    ({ fieldsV1 }) => isObject(fieldsV1) && 'f:revision' in fieldsV1,
  );
  return lastOf((writes ?? []).map(({ time }) => parseSecond(time))) ?? created;
}

/** Reads upstream's messages, which Nestor's controllers share. */
export function parseAction({ reason, message, at }: Occurrence): Action | undefined {
  const [, direction, set, size] = /Scaled (up|down) replica set (\S+) (?:from \d+ )?to (\d+)/.exec(message) ?? [];
  if (reason === 'ScalingReplicaSet' && set !== undefined)
    return {
      verb: direction === 'up' ? 'up' : 'down',
      target: set,
      size: Number(size),
      isFromZero: !/ from [1-9]/.test(message),
      at,
    };
  const pod = /(?:(?:Created|Deleted) pod:|(?:create|delete) Pod) (\S+)/i.exec(message)?.[1];
  if (pod === undefined) return undefined;
  if (reason === 'SuccessfulCreate') return { verb: 'create', target: pod, at };
  return reason === 'SuccessfulDelete' ? { verb: 'delete', target: pod, at } : undefined;
}

function toRevision(workload: Workload, object: RevisionRecord): Revision {
  const { name = '', creationTimestamp, annotations, managedFields = [] } = object.metadata ?? {};
  const created = parseSecond(creationTimestamp) ?? exactly(0);
  const writes = managedFields.filter(({ subresource }) => !subresource).map(({ time }) => parseSecond(time));
  const common = { object, name, created, written: lastOf(writes) ?? created };
  if (workload.kind === 'Deployment') {
    const { spec } = object as DeepReadonly<ReplicaSet>;
    return { ...common, number: Number(annotations?.[REVISION]) || 0, template: spec?.template };
  }
  const { revision, data } = object as DeepReadonly<ControllerRevision>;
  const patch = data as { spec?: { template?: Template } } | undefined;
  return { ...common, number: Number(revision), template: patch?.spec?.template };
}

function hasTemplate(workload: Workload, template: Template): boolean {
  const comparable = ({ metadata, spec }: Template = {}): unknown => {
    const { 'pod-template-hash': _hash, ...labels } = metadata?.labels ?? {};
    return { labels, annotations: metadata?.annotations ?? {}, spec };
  };
  return jsonEquals(comparable(workload.spec?.template), comparable(template));
}

function belongsTo(pod: PodRecord, { object, name }: Revision): boolean {
  if (controllerOf(pod)?.uid === object.metadata?.uid) return true;
  // A StatefulSet's pods have the revision's name, and a DaemonSet's pods have its hash.
  const hash = pod.metadata?.labels?.[REVISION_HASH];
  return hash !== undefined && (hash === name || hash === object.metadata?.labels?.[REVISION_HASH]);
}

function isReused(current: Revision, former: readonly Revision[]): boolean {
  if (current.object.metadata?.annotations?.[REVISION_HISTORY] !== undefined) return true;
  const isRenumbered = findNumbering(current).earliest > current.created.latest;
  return isRenumbered || former.some(({ created }) => created.earliest > current.created.latest);
}

/** The controller annotates a ReplicaSet whenever it scales it, and leaves it alone at zero. Unlike events, this record is never dropped. */
function findRetirement(former: readonly Revision[]): Rollout['retirement'] {
  const isActive = former.some(({ object }) => (object as DeepReadonly<ReplicaSet>).spec?.replicas !== 0);
  const [last] = former.toSorted((a, b) => b.written.earliest - a.written.earliest);
  if (isActive || last === undefined) return undefined;
  return { at: last.written, replicas: Number(last.object.metadata?.annotations?.[DESIRED_REPLICAS]) || undefined };
}

function findCompletion(
  workload: Workload,
  current: Revision,
  former: readonly Revision[],
  retirement: Rollout['retirement'],
  log: EventLog,
): Pick<Rollout, 'completed' | 'isCompletionLost'> {
  if (workload.kind !== 'Deployment') return { isCompletionLost: false };
  const condition = findCondition(workload.status, 'Progressing');
  // A Deployment without a progress deadline has no such condition, and a pause overwrites it.
  if (condition === undefined || workload.spec?.paused === true) return { isCompletionLost: true };
  const lastScaling = former.length === 0 ? current.created : retirement && lastOf([retirement.at, current.created]);
  const resumed = findReturnToProgress(workload);
  if (lastScaling && resumed && isCertainlyBefore(shift(lastScaling, 1000), resumed)) return { isCompletionLost: true };
  if (condition.reason !== 'NewReplicaSetAvailable') return { isCompletionLost: false };

  // If the controller never sees old and new pods together, it keeps the condition of an earlier rollout.
  const completed = readCompletionTime(workload, condition.lastUpdateTime, log);
  const isOwn = condition.message?.includes(`"${current.name}"`) === true;
  const isOutdated =
    completed === undefined || (retirement !== undefined && isCertainlyBefore(completed, retirement.at));
  return isOwn && !isOutdated ? { completed, isCompletionLost: false } : { isCompletionLost: true };
}

function readCompletionTime(
  workload: Workload,
  lastUpdateTime: string | null | undefined,
  log: EventLog,
): Moment | undefined {
  // The condition has the controller's clock. The last write of the status, on the API server's clock, cannot be earlier.
  const reported = parseSecond(lastUpdateTime);
  const written = lastOf((workload.metadata?.managedFields ?? []).map(({ time }) => parseSecond(time)));
  if (reported === undefined) return undefined;
  if (written !== undefined && written.latest < reported.earliest) return written;
  return { ...reported, latest: reported.latest + log.controllerLagMs(workload) };
}
