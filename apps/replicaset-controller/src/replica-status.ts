import { type Pod, type ReplicaSetCondition, type Resource } from '#api';
import { type ObjectClient } from '#client';
import { deepEqualSemantic, writeStatus } from '#controller';
import { type DeepReadonly, formatTime, labelsMatcher } from '#machinery';
import { isPodReady, msUntilAvailable } from '#pods';
import { type ReplicaOwner, type ReplicaStatus } from './replica-kind';

export interface StatusInput<T extends ReplicaOwner> {
  readonly owner: DeepReadonly<T>;
  readonly active: readonly DeepReadonly<Pod>[];
  readonly terminating: number | undefined;
  /** The error of a failed creation or deletion of pods. */
  readonly error: Error | undefined;
  /** Wall-clock milliseconds. */
  readonly now: number;
}

/** Computes the status from the pods, and the time until it changes because a pod becomes available. */
export function replicaStatus<T extends ReplicaOwner>(
  input: StatusInput<T>,
): { readonly status: ReplicaStatus; readonly recheckInMs?: number } {
  const { owner, active, terminating, now } = input;
  const { minReadySeconds = 0, template } = owner.spec ?? {};
  const fullLabels = labelsMatcher(template?.metadata?.labels ?? {});
  let [fullyLabeledReplicas, readyReplicas, availableReplicas, recheckInMs] = [0, 0, 0, Infinity];
  // A single pass, because a set can have thousands of pods.
  for (const pod of active) {
    if (fullLabels.matches(pod.metadata?.labels)) fullyLabeledReplicas++;
    if (!isPodReady(pod)) continue;
    readyReplicas++;
    const waitMs = minReadySeconds === 0 ? 0 : msUntilAvailable(pod, minReadySeconds, now);
    if (waitMs === 0) availableReplicas++;
    else if (waitMs !== undefined) recheckInMs = Math.min(recheckInMs, waitMs);
  }
  const status: ReplicaStatus = {
    replicas: active.length,
    fullyLabeledReplicas,
    readyReplicas,
    availableReplicas,
    ...(terminating === undefined ? {} : { terminatingReplicas: terminating }),
    observedGeneration: owner.metadata?.generation,
    conditions: conditions(input),
  };
  return recheckInMs === Infinity ? { status } : { status, recheckInMs };
}

/** Writes the status if it has changed. */
export async function writeReplicaStatus<T extends ReplicaOwner>(
  client: ObjectClient,
  resource: Resource<T>,
  owner: DeepReadonly<T>,
  status: ReplicaStatus,
): Promise<void> {
  if (!isSameStatus(owner.status, status)) await writeStatus<T>(client, resource, owner, status);
}

const counts = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'terminatingReplicas',
  'observedGeneration',
] as const;

function isSameStatus(a: DeepReadonly<ReplicaStatus> | undefined, b: ReplicaStatus): boolean {
  return (
    counts.every((field) => (a?.[field] ?? 0) === (b[field] ?? 0)) && deepEqualSemantic(a?.conditions, b.conditions)
  );
}

function conditions<T extends ReplicaOwner>({ owner, active, error, now }: StatusInput<T>): ReplicaSetCondition[] {
  const current = (owner.status?.conditions ?? []) as readonly ReplicaSetCondition[];
  const failure = current.find(({ type }) => type === 'ReplicaFailure');
  const others = current.filter(({ type }) => type !== 'ReplicaFailure');
  if (error === undefined) return others;
  if (failure !== undefined) return [...current];
  const isShort = active.length < (owner.spec?.replicas ?? 1);
  return [
    ...others,
    {
      type: 'ReplicaFailure',
      status: 'True',
      lastTransitionTime: formatTime(now),
      reason: isShort ? 'FailedCreate' : 'FailedDelete',
      message: error.message,
    },
  ];
}
