import { type ControllerRevision, type PodTemplateSpec, type ReplicaSet } from '#api';
import { controllerOf, type DeepReadonly, findCondition, isObject, jsonEquals } from '#machinery';
import { isPodTerminal } from '#pods';
import { type Moment } from '#timeline/texts';
import { EventLog, type Occurrence } from './event-log';
import { exactly, lastOf, parseSecond } from './moments';
import { type PodRecord, type Records, type RevisionRecord, type Workload } from './records';

type Template = DeepReadonly<PodTemplateSpec> | undefined;

/** A ReplicaSet of a Deployment, or a ControllerRevision. */
export interface Revision {
  readonly object: RevisionRecord;
  readonly name: string;
  readonly number: number;
  readonly created: Moment;
  readonly template: Template;
}

/** What the workload's controller did, according to an event. */
export interface Action {
  /** `up` and `down` scale a ReplicaSet; `create` and `delete` concern a pod. */
  readonly verb: 'up' | 'down' | 'create' | 'delete';
  readonly target: string;
  /** The new size of the ReplicaSet. */
  readonly size?: number;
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
}

const REVISION = 'deployment.kubernetes.io/revision';
const REVISION_HISTORY = 'deployment.kubernetes.io/revision-history';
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
    completed: current && findCompletion(workload, current, log),
  };
}

export function isObserved({ metadata, status }: Workload): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);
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
    return { verb: direction === 'up' ? 'up' : 'down', target: set, size: Number(size), at };
  const pod = /(?:(?:Created|Deleted) pod:|(?:create|delete) Pod) (\S+)/i.exec(message)?.[1];
  if (pod === undefined) return undefined;
  if (reason === 'SuccessfulCreate') return { verb: 'create', target: pod, at };
  return reason === 'SuccessfulDelete' ? { verb: 'delete', target: pod, at } : undefined;
}

function toRevision(workload: Workload, object: RevisionRecord): Revision {
  const { name = '', creationTimestamp, annotations } = object.metadata ?? {};
  const common = { object, name, created: parseSecond(creationTimestamp) ?? exactly(0) };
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

function findCompletion(workload: Workload, current: Revision, log: EventLog): Moment | undefined {
  if (workload.kind !== 'Deployment') return undefined;
  const { reason, message, lastUpdateTime } = findCondition(workload.status, 'Progressing') ?? {};
  const isComplete = reason === 'NewReplicaSetAvailable' && message?.includes(`"${current.name}"`) === true;
  if (!isComplete) return undefined;
  // The condition has the controller's clock. The last write of the status, on the API server's clock, cannot be earlier.
  const reported = parseSecond(lastUpdateTime);
  const written = lastOf((workload.metadata?.managedFields ?? []).map(({ time }) => parseSecond(time)));
  if (reported === undefined) return undefined;
  if (written !== undefined && written.latest < reported.earliest) return written;
  return { ...reported, latest: reported.latest + log.controllerLagMs(workload) };
}
