import { type DaemonSet, type Deployment, type CoreEvent, type Job } from '#api';
import { type DeepReadonly, findCondition, isConditionTrue } from '#machinery';
import { hostPortsOf, isPodTerminal, postStartCondition, restartAnnotation } from '#pods';
import { splitByService } from './pod-members';
import { describePortHolder, listPulls, type LivePod, type PodState, podStateOf } from './pod-state';
import { serviceOf } from './project-objects';

/** On the template of a workload: changes whenever its pods must be replaced. */
export const revisionAnnotation = 'compose.nestor.dev/revision';

/** How far a service has come. */
export interface ServiceState {
  /** Each replica has started at least once. */
  readonly hasStarted: boolean;
  /** `running`: all replicas run, but not all are healthy yet. */
  readonly phase: 'pending' | 'running' | 'ready' | 'completed';
  /** Why waiting is of no use. Follows the service's name in a sentence. */
  readonly failure?: string;
}

export interface Observation {
  /** The pods of all services. */
  readonly pods: readonly LivePod[];
  readonly warnings: readonly DeepReadonly<CoreEvent>[];
  readonly now: number;
  /** How long a pod may be kept from starting. */
  readonly patienceMs: number;
}

export type LiveWorkload = DeepReadonly<Deployment | DaemonSet | Job> & { readonly kind: string };

/** One early crash is common, while a database starts. */
const TOLERATED_RESTARTS = 1;
/** Prompt restarts need more attempts to cover the same time. */
const TOLERATED_PROMPT_RESTARTS = 4;
/** How long a container that has crashed before must run until it counts as running. */
const RECOVERY_MS = 5000;
/** A quota still counts a replaced pod for a moment, and refuses its successor until then. */
const QUOTA_LAG_MS = 5000;
/** How long after its grace period a deleted pod is waited for. */
const STRANDED_MS = 30_000;
export const hopelessReasons = /^(ErrImage|ImagePullBackOff|InvalidImageName|RegistryUnavailable|CreateContainer)/;

/** The pods of a workload, also those that have ended. */
export function selectPods(workload: LiveWorkload, pods: readonly LivePod[]): LivePod[] {
  const selector =
    workload.kind === 'Job' ? workload.spec?.template.metadata?.labels : workload.spec?.selector?.matchLabels;
  return pods.filter((pod) =>
    Object.entries(selector ?? {}).every(([key, value]) => pod.metadata?.labels?.[key] === value),
  );
}

export function serviceStateOf(workload: LiveWorkload, observation: Observation): ServiceState {
  const { annotations = {} } = workload.spec?.template.metadata ?? {};
  const all = selectPods(workload, observation.pods);
  // Controllers replace pods that were evicted, and leave them behind.
  const active = all.filter((pod) => !isPodTerminal(pod) && !isStranded(pod, observation.now));
  const current = active.filter(
    ({ metadata }) => metadata?.annotations?.[revisionAnnotation] === annotations[revisionAnnotation],
  );
  if (workload.kind === 'Job') {
    const ended = endOfJob(workload, all, observation.now);
    if (ended !== undefined) return ended;
  }
  const containers = current.flatMap(splitByService);
  const states = containers.map((pod) => podStateOf(pod, observation.now));
  const areHooksDone = current.every((pod) => findCondition(pod.status, postStartCondition) === undefined);
  const isComplete = areHooksDone && current.length === active.length && current.length === wantedPodsOf(workload);
  const failures = current.map((pod) => failureInPod(pod, observation));
  const failure = failures.find(Boolean) ?? (current.length === 0 ? refusalOf(workload, observation) : undefined);
  const hasStarted = isComplete && states.every(({ state }) => state !== 'created' && state !== 'removing');
  const isRetry = workload.kind === 'Job' && all.some(({ status }) => status?.phase === 'Failed');
  const isSteady = isComplete && !containers.some((pod) => mayCrashAgain(pod, isRetry, observation.now));
  return { hasStarted, phase: isSteady ? phaseOf(states) : 'pending', failure };
}

/** A deleted pod stays for as long as its machine is down. */
function isStranded({ metadata, status }: LivePod, now: number): boolean {
  return now - Date.parse(metadata?.deletionTimestamp ?? '') > STRANDED_MS && !isConditionTrue(status, 'Ready');
}

/** A container in a crash loop is running for a moment of each attempt. */
function mayCrashAgain(pod: LivePod, isRetry: boolean, now: number): boolean {
  const { restarts, health } = podStateOf(pod, now);
  const startedAt = pod.status?.containerStatuses?.[0]?.state?.running?.startedAt;
  if (startedAt === undefined || health === 'healthy') return false;
  return (isRetry || restarts > 0) && now - Date.parse(startedAt) < RECOVERY_MS;
}

/** In a shared pod, the failure may be that of another service than the owner. */
function failureInPod(pod: LivePod, observation: Observation): string | undefined {
  for (const member of splitByService(pod)) {
    const { state, exitCode } = podStateOf(member, observation.now);
    const failure = state === 'exited' && exitCode ? `exited with code ${exitCode}` : failureOf(member, observation);
    if (failure === undefined) continue;
    return serviceOf(member) === serviceOf(pod)
      ? failure
      : `shares its pod with ${serviceOf(member)}, which ${failure}`;
  }
  return undefined;
}

function phaseOf(states: readonly PodState[]): ServiceState['phase'] {
  if (states.some(({ state, exitCode }) => state !== 'running' && !(state === 'exited' && exitCode === 0)))
    return 'pending';
  return states.every(({ health = 'healthy' }) => health === 'healthy') ? 'ready' : 'running';
}

/** Undefined until the controller has told. */
function wantedPodsOf(workload: LiveWorkload): number | undefined {
  if (workload.kind === 'Deployment') return (workload as DeepReadonly<Deployment>).spec?.replicas;
  if (workload.kind === 'Job') {
    const { spec, status } = workload as DeepReadonly<Job>;
    const remaining = (spec?.completions ?? 1) - (status?.succeeded ?? 0);
    return remaining > 0 ? remaining : undefined;
  }
  const { metadata, status } = workload as DeepReadonly<DaemonSet>;
  return status?.observedGeneration === metadata?.generation ? status?.desiredNumberScheduled : undefined;
}

function endOfJob(job: DeepReadonly<Job>, pods: readonly LivePod[], now: number): ServiceState | undefined {
  if (isConditionTrue(job.status, 'Complete')) return { hasStarted: true, phase: 'completed' };
  if (!isConditionTrue(job.status, 'Failed') && !job.status?.failedIndexes) return undefined;
  const exitCode = pods.map((pod) => podStateOf(pod, now).exitCode).find(Boolean);
  return { hasStarted: true, phase: 'pending', failure: exitCode ? `exited with code ${exitCode}` : 'has failed' };
}

/** Why a pod will not become ready without help. */
export function failureOf(pod: LivePod, observation: Observation): string | undefined {
  const hook = findCondition(pod.status, postStartCondition);
  if (hook?.reason === 'Failed') return `runs, but its post_start has failed: ${hook.message}`;
  const { state, health, exitCode, reason = '', restarts } = podStateOf(pod, observation.now);
  if (health === 'unhealthy') return 'is unhealthy';
  const tolerated = pod.metadata?.annotations?.[restartAnnotation] ? TOLERATED_PROMPT_RESTARTS : TOLERATED_RESTARTS;
  if (state === 'restarting' && restarts > tolerated) return `keeps exiting with code ${exitCode}`;
  if (state !== 'created') return undefined;
  return hopelessReasons.test(reason) ? `cannot start: ${reason}` : obstacleOf(pod, observation);
}

/** A pod that only waits for its image, or for a port of a pod that ends, has no obstacle. */
function obstacleOf(
  { metadata, spec, status }: LivePod,
  { pods, warnings, now, patienceMs }: Observation,
): string | undefined {
  if (now - Date.parse(metadata?.creationTimestamp ?? '') < patienceMs) return undefined;
  if (isConditionTrue(status, 'PodReadyToStartContainers')) return undefined;
  // The node writes that condition only after the pull. `splitByService` may have hidden the container that pulls.
  if (listPulls(pods.filter((pod) => pod.metadata?.uid === metadata?.uid)).length > 0) return undefined;
  if (pods.some((pod) => pod.metadata?.deletionTimestamp !== undefined)) return undefined;
  const events = warnings.filter(
    ({ involvedObject, reason }) =>
      involvedObject.uid === metadata?.uid && (reason === 'FailedScheduling') === !spec?.nodeName,
  );
  const event = events.at(-1);
  // An event about a container can arrive before the status. The pod has its sandbox then, and the status will tell what became of the container.
  if (event?.involvedObject.fieldPath) return undefined;
  // An old pod, as after a restore, gets the same time as a new one for its node to try again.
  const isRecent = ({ firstTimestamp = '' }: (typeof events)[number]): boolean =>
    now - Date.parse(firstTimestamp) < patienceMs;
  if (events.filter(({ reason }) => reason === event?.reason).every(isRecent)) return undefined;
  const holder = spec?.nodeName ? undefined : describePortHolder(hostPortsOf({ spec }), pods);
  return event && `cannot start: ${event.message}${holder === undefined ? '' : `\n${holder}`}`;
}

/** Admission refuses the pods, for example because of a quota. */
function refusalOf(workload: LiveWorkload, { warnings, now, patienceMs }: Observation): string | undefined {
  const name = workload.metadata?.name ?? '';
  const event = warnings.findLast(({ involvedObject, reason, message, firstTimestamp = '', lastTimestamp = '' }) => {
    if (message?.includes('exceeded quota') && now - Date.parse(firstTimestamp) < QUOTA_LAG_MS) return false;
    const { kind, name: owner = '' } = involvedObject;
    const isOwn = (kind === 'ReplicaSet' ? owner.replace(/-[^-]+$/, '') : owner) === name;
    return isOwn && reason === 'FailedCreate' && now - Date.parse(lastTimestamp) < patienceMs;
  });
  return event && `cannot start: ${event.message}`;
}
