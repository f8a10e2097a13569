import { type PersistentVolume } from '#api';
import { type DeepReadonly, durationMs } from '#machinery';
import { volumeAnnotations } from '#volumes';
import { replicated, type ReplicatedVolume, type VolumePolicy, type VolumeSpec } from './objects';
import { storageBytes } from './space';

/** The volume of a migrated claim has this prefix, and then the UID of the old claim. */
export const migratedPrefix = 'replicated-';

/**
 * Reads the parameters of a StorageClass.
 * @throws with the parameter that is wrong
 */
export function parsePolicy(parameters: Readonly<Record<string, string>> = {}): VolumePolicy {
  const { standbys = '1', hourlySnapshots = '24', dailySnapshots = '7', failoverMaxAge, ...unknown } = parameters;
  const [other] = Object.keys(unknown);
  if (other !== undefined)
    throw new Error(
      `unknown parameter ${other}; there are standbys, failoverMaxAge, hourlySnapshots and dailySnapshots`,
    );
  const count = (name: string, text: string, min: number, max: number): number => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new Error(`the parameter ${name} must be a number from ${min} to ${max}`);
  };
  const policy = {
    standbys: count('standbys', standbys, 1, 2),
    hourlySnapshots: count('hourlySnapshots', hourlySnapshots, 0, 72),
    dailySnapshots: count('dailySnapshots', dailySnapshots, 0, 60),
  };
  if (failoverMaxAge === undefined) return policy;
  const seconds = Math.floor((durationMs(failoverMaxAge) ?? 0) / 1000);
  if (seconds < 10) throw new Error('the parameter failoverMaxAge must be a duration of at least 10s');
  return { ...policy, failoverMaxAgeSeconds: seconds };
}

/** @param parameters of the StorageClass */
export function newPersistentVolume(
  name: string,
  spec: DeepReadonly<PersistentVolume['spec']>,
  parameters: Readonly<Record<string, string>> | undefined,
  annotations: Readonly<Record<string, string>> = {},
): DeepReadonly<PersistentVolume> {
  // The node affinity cannot change, so the controller moves a label instead.
  const hasLabel = { key: replicated.nodeLabel + name, operator: 'Exists' };
  return {
    metadata: {
      name,
      annotations: { ...annotations, [volumeAnnotations.provisionedBy]: replicated.driver },
      finalizers: [replicated.finalizer],
    },
    spec: {
      ...spec,
      csi: { driver: replicated.driver, volumeHandle: name, volumeAttributes: parameters },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [hasLabel] }] } },
    },
  };
}

/** The ReplicatedVolume for a result of `newPersistentVolume`. */
export function newReplicatedVolume(
  { spec }: DeepReadonly<PersistentVolume>,
  start: Pick<VolumeSpec, 'claim' | 'primary' | 'source'>,
): ReplicatedVolume {
  const name = spec?.csi?.volumeHandle ?? '';
  const [bytes, policy] = [storageBytes(spec?.capacity?.storage), parsePolicy(spec?.csi?.volumeAttributes)];
  return {
    metadata: { name, finalizers: [replicated.finalizer] },
    spec: {
      ...start,
      bytes,
      policy,
      generation: 1,
      standbys: [],
      retired: [],
      fenced: [],
      group: [name],
      handovers: [],
    },
    status: { copies: {} },
  };
}
