// Stops and starts workloads. A stopped service keeps its ended pods, and with them its logs and exit codes, but holds no ports.
// On a cluster of `nestor up`, the pods that replace them inherit the files of their containers.
import { randomUUID } from 'node:crypto';
import { type Deployment, type DeploymentSpec, type Job, type JobSpec, type PodSpec, resources } from '#api';
import { type Manifest, roleLabel } from '#compose';
import { workloadAnnotations } from '#compose/releases';
import { compareText, ignoring, isConditionTrue, jsonEquals, pollUntil, UserError } from '#machinery';
import { deadlineGraceAnnotation, hasStaleStatus, isPodTerminal, leaveFilesAnnotation, signalAnnotation } from '#pods';
import { splitByService } from '../state/pod-members';
import { type LivePod, podStateOf } from '../state/pod-state';
import { type LiveObject, POLL_MS, type ProjectObjects, serviceOf, shownName } from '../state/project-objects';
import { pinImages, syncedAnnotation } from '../state/revisions';
import { type LiveWorkload, revisionAnnotation, selectPods } from '../state/service-state';

/** On a stopped workload: the replicas that a Deployment had. In the node selector of a stopped DaemonSet, it matches no node. */
const stoppedKey = 'compose.nestor.dev/stopped';

/** On a Job: see `withdrawJob`. */
const withdrawnKey = workloadAnnotations.withdrawn;

/** A laptop that wakes up needs a moment for its node's next heartbeat. */
const SILENT_NODE_WAIT = { timeoutMs: 20_000, intervalMs: POLL_MS };

export interface StopOptions {
  /** Seconds until SIGKILL. Default: `stop_grace_period`. */
  readonly timeout?: number;
  readonly isKilled?: boolean;
}

export function isStopped({ metadata }: LiveObject): boolean {
  return metadata?.annotations?.[stoppedKey] !== undefined;
}

/** The replicas that a stopped Deployment had. 0 for other kinds. */
export function countStoppedReplicas({ metadata }: LiveObject): number {
  return Number(metadata?.annotations?.[stoppedKey]);
}

/**
 * Marks a Job whose release has failed or was rolled back. It stays for its log, and may still run to its
 * end, but only `up` or `rollback` start it again: its migration may be what has failed.
 */
export function withdrawJob(objects: ProjectObjects, job: LiveObject): Promise<void> {
  return objects.patch(job, { metadata: { annotations: { [withdrawnKey]: 'true' } } });
}

export function isWithdrawn({ metadata }: LiveObject): boolean {
  return metadata?.annotations?.[withdrawnKey] !== undefined;
}

/** Whether the object is a Job that has neither finished nor been suspended. */
export function isRunningJob(object: LiveObject): boolean {
  const { spec, status } = object as Job;
  return (
    object.kind === 'Job' &&
    spec?.suspend !== true &&
    !['Complete', 'Failed'].some((type) => isConditionTrue(status, type))
  );
}

/** Whether a new pod starts beside its predecessor, and so cannot have the same address. */
export function overlaps(workload: object): boolean {
  return Boolean((workload as Deployment).spec?.strategy?.rollingUpdate?.maxSurge);
}

/** Whether a replica keeps running while the pods are replaced. */
export function canRoll(workload: object): boolean {
  const { replicas = 1, strategy } = (workload as Deployment).spec ?? {};
  return replicas > Number(strategy?.rollingUpdate?.maxUnavailable);
}

export async function listPods(objects: ProjectObjects, workload: LiveWorkload): Promise<(LivePod & LiveObject)[]> {
  return selectPods(workload, await objects.list(resources.pods)).map((pod) => ({ ...pod, kind: 'Pod' }));
}

/**
 * `listPods`. On a cluster of `nestor up`, it rejects with `UserError` if the node of one of them stays silent, because no command can then
 * tell whether the service runs. On servers, other machines take such pods over.
 */
async function listKnownPods(objects: ProjectObjects, workload: LiveWorkload): Promise<(LivePod & LiveObject)[]> {
  let pods: (LivePod & LiveObject)[] = [];
  const isUnknown = (pod: LivePod): boolean =>
    objects.directory !== undefined && !pod.metadata?.deletionTimestamp && !hasExited(pod) && hasStaleStatus(pod);
  await pollUntil(objects.clock, SILENT_NODE_WAIT, async () => {
    pods = await listPods(objects, workload);
    return !pods.some(isUnknown);
  });
  const unknown = pods.find(isUnknown);
  if (unknown === undefined) return pods;
  throw new UserError(
    `the state of the service ${serviceOf(workload)} is unknown, because its node ${unknown.spec?.nodeName} does not respond; see nestor status`,
  );
}

/** Docker removes the newest containers, so clients keep the addresses that they know. A ReplicaSet compares ages only roughly. */
export async function keepOldestPods(objects: ProjectObjects, workload: LiveWorkload, count: number): Promise<void> {
  if (count >= ((workload.spec as Deployment['spec'])?.replicas ?? 0)) return;
  const pods = (await listPods(objects, workload)).filter(({ metadata }) => !metadata?.deletionTimestamp);
  const annotations = { 'controller.kubernetes.io/pod-deletion-cost': '-1' };
  for (const pod of pods.sort((a, b) => createdAt(a) - createdAt(b)).slice(count))
    await ignoring(objects.patch(pod, { metadata: { annotations } }), 'NotFound');
}

export function hasExited(pod: LivePod): boolean {
  // The time affects only the health.
  return podStateOf(pod, 0).state === 'exited';
}

/** The annotation that makes a node send a signal to the containers of these pods, or of these members of one pod. */
export function signalRequest(signal: string, members: readonly LivePod[]): Record<string, string> {
  const names = members.map(({ spec }) => spec?.containers[0]?.name);
  return { [signalAnnotation]: `${signal} ${names.join()} ${randomUUID()}` };
}

/** Resolves when no container of the workload runs. Each step can be repeated. */
export async function stopWorkload(
  objects: ProjectObjects,
  workload: LiveWorkload,
  options: StopOptions,
): Promise<void> {
  const { kind, spec } = workload;
  await listKnownPods(objects, workload);
  const waitForEnd = () =>
    objects.waitUntil(shownName(workload), 'stopped', async () =>
      (await listPods(objects, workload)).every(isPodTerminal),
    );
  const annotations = { [stoppedKey]: String((spec as Deployment['spec'])?.replicas ?? '') };
  if (!isStopped(workload)) await objects.patch(workload, { metadata: { annotations } });
  const isForwarder = spec?.template.metadata?.labels?.[roleLabel] !== undefined;
  if (kind !== 'DaemonSet' && !isForwarder) {
    if (kind === 'Deployment') await detachPods(objects, workload);
    await endPods(objects, workload, options);
    // Suspending a Job deletes its active pods. The Job waits 10 s before it replaces one that has ended.
    await waitForEnd();
  }
  await objects.patch(workload, { spec: kind === 'DaemonSet' ? markDaemonSet(workload, 'true') : idleSpecs[kind] });
  await waitForEnd();
}

const idleSpecs: Record<string, object> = {
  Deployment: { replicas: 0 },
  Job: { suspend: true },
};

/** The patch of the spec that stops a DaemonSet, or with null starts it. It changes the template, so it must repeat the pins. */
function markDaemonSet({ spec }: LiveWorkload, stopped: 'true' | null): object {
  const metadata = { annotations: pinImages(spec?.template) };
  return { template: { metadata, spec: { nodeSelector: { [stoppedKey]: stopped } } } };
}

/** A ReplicaSet would delete or replace the pods. So they pass to the Deployment, which creates no ReplicaSet while it is paused. */
async function detachPods(objects: ProjectObjects, deployment: LiveWorkload): Promise<void> {
  const { client, namespace } = objects;
  const { name = '', uid } = deployment.metadata ?? {};
  await objects.patch(deployment, { spec: { paused: true } });
  await objects.waitUntil(shownName(deployment), 'paused', async () => {
    const { metadata, status } = await client.get(resources.deployments, { namespace, name });
    return status?.observedGeneration === metadata?.generation;
  });
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid, blockOwnerDeletion: true }];
  for (const pod of await listPods(objects, deployment)) await objects.patch(pod, { metadata: { ownerReferences } });
  // The empty ones go first. Without its active ReplicaSet, even a paused Deployment would scale up one of an old revision.
  for (const onlyEmpty of [true, false]) {
    const listReplicaSets = async () =>
      (await objects.list(resources.replicaSets))
        .filter(({ metadata }) => metadata?.ownerReferences?.[0]?.uid === uid)
        .filter(({ spec }) => !onlyEmpty || spec?.replicas === 0);
    for (const { metadata } of await listReplicaSets()) {
      const key = { namespace, name: metadata?.name ?? '' };
      await ignoring(client.delete(resources.replicaSets, key, { propagationPolicy: 'Orphan' }), 'NotFound');
    }
    await objects.waitUntil(shownName(deployment), 'paused', async () => (await listReplicaSets()).length === 0);
  }
}

async function endPods(
  objects: ProjectObjects,
  workload: LiveWorkload,
  { timeout, isKilled }: StopOptions,
): Promise<void> {
  for (const pod of (await listPods(objects, workload)).filter((one) => !isPodTerminal(one))) {
    const annotations = {
      [deadlineGraceAnnotation]: String(Math.ceil(timeout ?? pod.spec?.terminationGracePeriodSeconds ?? 0)),
      ...(isKilled === true && signalRequest('SIGKILL', splitByService(pod))),
    };
    // Only a node enforces a deadline.
    if (pod.spec?.nodeName) await objects.patch(pod, { metadata: { annotations }, spec: { activeDeadlineSeconds: 1 } });
    else if (workload.kind === 'Job') await objects.patch(workload, { spec: idleSpecs['Job'] });
    else await objects.delete([pod]);
  }
}

/** Starts the replicas that are stopped or have exited, with the settings that they had. Resolves with whether it started any. */
export async function startWorkload(objects: ProjectObjects, workload: LiveWorkload): Promise<boolean> {
  const pods = await listKnownPods(objects, workload);
  if (workload.kind === 'Job') {
    const isFinished = ['Complete', 'Failed'].some((type) => isConditionTrue((workload as Job).status, type));
    const hasEnded = isStopped(workload) || isFinished || (pods.length > 0 && pods.every(hasExited));
    if (!hasEnded && !hasExitedReplica(workload, pods)) {
      if (isWithdrawn(workload)) await objects.patch(workload, { metadata: { annotations: { [withdrawnKey]: null } } });
      return false;
    }
    await leaveFiles(objects, pods.filter(hasExited), (workload as Job).spec?.completions ?? 1);
    await (hasEnded ? repeatJob : replaceJobKeepingPods)(objects, workload);
    return true;
  }
  if (!isStopped(workload)) {
    // A member of a shared pod that has completed is no reason to restart the others.
    const hasFailed = (pod: LivePod) => hasExited(pod) && podStateOf(pod, objects.clock.now()).exitCode !== 0;
    const exited = pods.filter((pod) => hasExited(pod) || splitByService(pod).some(hasFailed));
    await leaveFiles(objects, exited, exited.length);
    await objects.remove(exited);
    return exited.length > 0;
  }
  const replicas = countStoppedReplicas(workload);
  await leaveFiles(objects, pods, replicas);
  await objects.remove(pods);
  const spec = workload.kind === 'Deployment' ? { paused: null, replicas } : markDaemonSet(workload, null);
  await objects.patch(workload, { metadata: { annotations: { [stoppedKey]: null } }, spec });
  return true;
}

/**
 * Lets the next pods of the same revision inherit the files of the newest `count` pods, once these are deleted. A recreated service has
 * another revision, and so starts from its image. On servers nothing is inherited, because a release must run exactly its images.
 * @param heirCount if it is smaller than `count`, the replicas with the highest numbers go, as in Docker
 */
export async function leaveFiles(
  objects: ProjectObjects,
  pods: readonly (LivePod & LiveObject)[],
  count: number,
  heirCount = count,
): Promise<void> {
  if (objects.directory === undefined) return;
  const annotations = { [leaveFilesAnnotation]: revisionAnnotation };
  const byAge = pods.toSorted((a, b) => createdAt(a) - createdAt(b) || compareText(a.metadata?.name, b.metadata?.name));
  for (const pod of byAge.slice(Math.max(0, pods.length - count)).slice(0, heirCount))
    await objects.patch(pod, { metadata: { annotations } });
}

function createdAt({ metadata }: LivePod): number {
  return Date.parse(metadata?.creationTimestamp ?? '');
}

/** Whether one of the Job's pods has exited, and no other pod has taken its place. */
export function hasExitedReplica(job: LiveWorkload, pods: readonly LivePod[]): boolean {
  const running = pods.filter((pod) => !hasExited(pod));
  return running.length < Math.min(pods.length, (job as Job).spec?.completions ?? 1);
}

/** A Job runs only once, so a copy replaces it. */
async function repeatJob(objects: ProjectObjects, job: LiveWorkload): Promise<void> {
  await objects.remove([job]);
  await objects.client.create(resources.jobs, toStartedManifest(job));
}

/** The copy of the Job has the same selector, and so adopts the replicas that still run. It repeats the others. */
export async function replaceJobKeepingPods(objects: ProjectObjects, job: LiveWorkload): Promise<void> {
  const { client, namespace } = objects;
  const { metadata } = toStartedManifest(job);
  const { name, annotations } = metadata;
  // With the Job's annotations, `down` finds the pods even if this command is interrupted.
  for (const pod of await listPods(objects, job)) await objects.patch(pod, { metadata: { annotations } });
  await client.delete(resources.jobs, { namespace, name }, { propagationPolicy: 'Orphan' });
  await objects.waitUntil(shownName(job), 'gone', async () => (await objects.find('Job', name)) === undefined);
  await objects.remove((await listPods(objects, job)).filter(hasExited));
  await client.create(resources.jobs, { metadata, spec: { ...(job.spec as JobSpec), manualSelector: true } });
}

/** A copy of an object without what controllers and `stop` have added. */
export function toStartedManifest(live: LiveObject): Manifest {
  const { status: _, metadata, ...rest } = structuredClone(live) as Manifest & Job;
  const { name, namespace, labels, annotations: { [stoppedKey]: replicas, ...annotations } = {} } = metadata;
  const spec: Partial<JobSpec & DeploymentSpec> = rest.spec ?? {};
  const pod: Partial<PodSpec> = spec.template?.spec ?? {};
  delete annotations['deployment.kubernetes.io/revision'];
  delete annotations[withdrawnKey];
  delete annotations[syncedAnnotation];
  if (replicas) spec.replicas = Number(replicas);
  delete spec.paused;
  delete spec.suspend;
  delete spec.manualSelector;
  delete pod.nodeSelector?.[stoppedKey];
  if (jsonEquals(pod.nodeSelector, {})) delete pod.nodeSelector;
  if (live.kind === 'Job') delete spec.selector;
  for (const key of ['controller-uid', 'batch.kubernetes.io/controller-uid'])
    delete spec.template?.metadata?.labels?.[key];
  return { ...rest, metadata: { name, namespace, labels, annotations } };
}
