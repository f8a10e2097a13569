import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring } from '#machinery';
import { areBound, reservationIn } from '#volumes';

export function findPersistentVolume(
  client: ObjectClient,
  name: string,
): Promise<DeepReadonly<PersistentVolume> | undefined> {
  return ignoring(client.get(resources.persistentVolumes, { namespace: '', name }), 'NotFound');
}

/** Undefined unless the claim and the PersistentVolume that it names belong together. */
export async function readBoundVolume(
  client: ObjectClient,
  claim: DeepReadonly<PersistentVolumeClaim> | undefined,
): Promise<DeepReadonly<PersistentVolume> | undefined> {
  const name = claim?.spec?.volumeName;
  const volume = name ? await findPersistentVolume(client, name) : undefined;
  return areBound(claim, volume) ? volume : undefined;
}

/** The annotations for a PersistentVolume whose `claimRef` names a future claim in this namespace. */
export async function readReservation(client: ObjectClient, namespace: string): Promise<Record<string, string>> {
  return reservationIn(await client.get(resources.namespaces, { namespace: '', name: namespace }));
}
