import { type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, delay, ignoring, isConditionTrue, type ObjectKey, systemClock } from '#machinery';
import { UserError } from '#terminal';
import { type ReplicatedVolume, replicatedVolumes } from '#volumes/replicated';
import { parseClaim } from '../options/claim-name';

export type Claim = DeepReadonly<PersistentVolumeClaim>;

const POLL_MS = 250;

/** @param text `namespace/name` or `name`. @throws UserError */
export async function readClaim(
  client: ObjectClient,
  text: string,
): Promise<{ claim: Claim; volume: ReplicatedVolume }> {
  const key = parseClaim(text, 'default');
  const claim = await findClaim(client, key);
  if (claim === undefined)
    throw new UserError(`there is no claim ${key.namespace}/${key.name}; nestor volume list prints the claims`);
  const volume = claim.status?.phase === 'Bound' ? await findVolume(client, claim.spec?.volumeName ?? '') : undefined;
  if (volume === undefined) throw new UserError(`the claim ${text} is not bound to a replicated volume`);
  return { claim, volume };
}

export function findClaim(client: ObjectClient, key: ObjectKey): Promise<Claim | undefined> {
  return ignoring(client.get(resources.persistentVolumeClaims, key), 'NotFound');
}

export async function findVolume(client: ObjectClient, name: string): Promise<ReplicatedVolume | undefined> {
  return (await ignoring(client.get(replicatedVolumes, { namespace: '', name }), 'NotFound')) as
    ReplicatedVolume | undefined;
}

export async function readReadiness(client: ObjectClient): Promise<(node: string) => boolean> {
  const { items } = await client.list(resources.nodes);
  return (node) => items.some(({ metadata, status }) => metadata?.name === node && isConditionTrue(status, 'Ready'));
}

/** @param check returns what has not happened yet, or undefined. @throws UserError with its last result */
export async function waitUntil(limitMs: number, check: () => Promise<string | undefined>): Promise<void> {
  for (const deadline = systemClock.monotonic() + limitMs; ; await delay(systemClock, POLL_MS)) {
    const missing = await check();
    if (missing === undefined) return;
    if (systemClock.monotonic() > deadline) throw new UserError(missing);
  }
}
