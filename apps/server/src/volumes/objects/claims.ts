import { type Node, type PersistentVolumeClaim, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type DeepReadonly,
  errorMessage,
  ignoring,
  isConditionTrue,
  type ObjectKey,
  objectKey,
  pollUntil,
  scaleTimeout,
  systemClock,
  UserError,
} from '#machinery';
import {
  claimNameOf,
  type LocalRecords,
  type LocalRequest,
  reportedRecords,
  requestAnnotation,
  volumeAnnotations,
} from '#volumes';
import { type ReplicatedVolume, replicatedVolumes, type VolumeSpec, wellFormed } from '#volumes/replicated';
import { readBoundVolume } from './bound-volumes';

export type Claim = DeepReadonly<PersistentVolumeClaim>;

const POLL_MS = 250;
const WAIT_MS = 60_000;

/** @throws UserError */
export async function readClaim(
  client: ObjectClient,
  key: ObjectKey,
): Promise<{ claim: Claim; volume: ReplicatedVolume }> {
  const claim = await findClaim(client, key);
  if (claim === undefined)
    throw new UserError(`there is no claim ${key.namespace}/${key.name}; nestor volume list prints the claims`);
  const name = (await readBoundVolume(client, claim))?.metadata?.name;
  const volume = name === undefined ? undefined : await findVolume(client, name);
  if (volume === undefined)
    throw new UserError(`the claim ${key.namespace}/${key.name} is not bound to a replicated volume`);
  return { claim, volume };
}

export function findClaim(client: ObjectClient, key: ObjectKey): Promise<Claim | undefined> {
  return ignoring(client.get(resources.persistentVolumeClaims, key), 'NotFound');
}

export async function findVolume(client: ObjectClient, name: string): Promise<ReplicatedVolume | undefined> {
  const stored = await ignoring(client.get(replicatedVolumes, { namespace: '', name }), 'NotFound');
  if (stored === undefined) return undefined;
  const [volume] = wellFormed(replicatedVolumes, [stored]);
  if (volume === undefined) throw new UserError(`the ReplicatedVolume ${name} is malformed; nestor status tells how`);
  return volume;
}

export async function readReadiness(client: ObjectClient): Promise<(node: string) => boolean> {
  const { items } = await client.list(resources.nodes);
  return (node) => items.some(({ metadata, status }) => metadata?.name === node && isConditionTrue(status, 'Ready'));
}

/** `check` returns what has not happened yet, or undefined. Fails with a UserError that has its last result. */
export async function waitUntil(limitMs: number, check: () => Promise<string | undefined>): Promise<void> {
  let missing: string | undefined;
  await pollUntil(systemClock, { timeoutMs: scaleTimeout(limitMs), intervalMs: POLL_MS }, async () => {
    missing = await check();
    return missing === undefined;
  });
  if (missing !== undefined) throw new UserError(missing);
}

export async function listClaimUsers(client: ObjectClient, key: ObjectKey): Promise<DeepReadonly<Pod>[]> {
  const { items } = await client.list(resources.pods, { namespace: key.namespace });
  return items.filter((pod) => pod.spec?.volumes?.some((volume) => claimNameOf(pod, volume) === key.name));
}

export async function retainVolume(client: ObjectClient, name: string): Promise<void> {
  const retain = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
  await client.patch(resources.persistentVolumes, { namespace: '', name }, 'merge', retain);
}

/** The error of a command whose condition for a write has failed, before it has changed anything. */
export function changedMeanwhile(what: string): UserError {
  return new UserError(`${what} meanwhile; see nestor volume list, and run the command again. Nothing was changed`);
}

/**
 * Replaces fields of a volume's spec, if it is still the same object and `isAsPlanned` holds for the version that is patched.
 * Machines report their status every few seconds, so a conflict alone is no reason to give up.
 * @throws UserError
 */
export function patchAsPlanned(
  client: ObjectClient,
  planned: ReplicatedVolume,
  isAsPlanned: (current: ReplicatedVolume) => boolean | Promise<boolean>,
  change: (current: ReplicatedVolume) => Partial<VolumeSpec>,
): Promise<void> {
  const { name, uid } = planned.metadata;
  return waitUntil(WAIT_MS, async () => {
    const current = await findVolume(client, name);
    if (current === undefined || current.metadata.uid !== uid || !(await isAsPlanned(current)))
      throw changedMeanwhile(`the volume of ${planned.spec.claim} has changed`);
    // A merge patch would mix a new `move` with the fields of the present one.
    const fields = Object.entries<unknown>(change(current)).map(([field, value]) => ({
      op: value === undefined ? 'remove' : 'add',
      path: `/spec/${field}`,
      value,
    }));
    const patch = [
      { op: 'replace', path: '/metadata/resourceVersion', value: current.metadata.resourceVersion },
      ...fields,
    ];
    const written = await ignoring(client.patch(replicatedVolumes, objectKey(planned), 'json', patch), 'Conflict');
    return written ? undefined : `the volume of ${planned.spec.claim} keeps changing; try again`;
  });
}

/** Resolves when the claim with this UID is gone. Fails with a UserError. */
export async function deleteClaim(client: ObjectClient, key: ObjectKey, uid: string): Promise<void> {
  await ignoring(client.delete(resources.persistentVolumeClaims, key, { preconditions: { uid } }), 'NotFound');
  await waitUntil(WAIT_MS, async () =>
    (await findClaim(client, key))?.metadata?.uid === uid
      ? 'the old claim is still in use; stop its pods, and run this command again'
      : undefined,
  );
}

/** A claim that replaces `old`, with its labels, owners, access modes and the annotations of its users. */
export function successorOf(key: ObjectKey, old: Claim | undefined, spec: Claim['spec']): Claim {
  const { labels, annotations = {}, ownerReferences } = old?.metadata ?? {};
  const ofBinder: readonly string[] = Object.values(volumeAnnotations);
  const own = Object.fromEntries(Object.entries(annotations).filter(([name]) => !ofBinder.includes(name)));
  return {
    metadata: { ...key, labels, annotations: own, ownerReferences },
    spec: { accessModes: old?.spec?.accessModes ?? ['ReadWriteOnce'], ...spec },
  };
}

/**
 * Creates the claim unless it exists, and waits until it is bound to the volume that it names.
 * @throws UserError
 */
export function createBoundClaim(client: ObjectClient, claim: Claim): Promise<void> {
  const volume = claim.spec?.volumeName;
  return waitUntil(WAIT_MS, async () => {
    const found = await findClaim(client, objectKey(claim));
    if (found?.status?.phase === 'Bound' && found.spec?.volumeName === volume) return undefined;
    // A ResourceQuota counts the old claim for a moment longer.
    const refusal = found
      ? undefined
      : await client.create(resources.persistentVolumeClaims, claim).then(() => undefined, errorMessage);
    return `${refusal ?? `the claim is not bound to ${volume}`}; correct that, and run this command again`;
  });
}

/**
 * Asks a node agent to change a local volume, and returns the node's records afterwards. Fails with a UserError.
 * @param check may throw. The request is written only if the Node has not changed since before its call
 */
export async function askNode(
  client: ObjectClient,
  name: string,
  request: LocalRequest,
  volume: string,
  check?: () => Promise<void>,
): Promise<LocalRecords> {
  const [key, annotation] = [{ namespace: '', name }, requestAnnotation(request, volume)];
  let node: DeepReadonly<Node> = {};
  await waitUntil(WAIT_MS, async () => {
    const resourceVersion = check && (await client.get(resources.nodes, key)).metadata?.resourceVersion;
    await check?.();
    const patch = { metadata: { resourceVersion, annotations: { [annotation]: 'requested' } } };
    const written = await ignoring(client.patch(resources.nodes, key, 'merge', patch), 'Conflict');
    return written ? undefined : `the Node ${name} keeps changing; try again`;
  });
  await waitUntil(WAIT_MS, async () => {
    node = await client.get(resources.nodes, key);
    return (
      node.metadata?.annotations?.[annotation] &&
      `${name} has not responded yet, and the request stays; see the log of its node agent`
    );
  });
  return reportedRecords(node);
}
