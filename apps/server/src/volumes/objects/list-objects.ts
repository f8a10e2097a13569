import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, type KubernetesObject, objectKey } from '#machinery';
import {
  findMalformation,
  type ReplicatedVolume,
  replicatedVolumes,
  type VolumePool,
  volumePools,
  wellFormed,
} from '#volumes/replicated';

/** Empty in a cluster without pools. `includesDeleted` adds the volumes of deleted claims, retained or not. */
export async function listReplicatedVolumes(
  client: ObjectClient,
  includesDeleted = false,
): Promise<ReplicatedVolume[]> {
  const { items = [] } = (await ignoring(client.list(replicatedVolumes), 'NotFound')) ?? {};
  return wellFormed(replicatedVolumes, items).filter(
    ({ spec }) => includesDeleted || (!spec.isDeleted && !spec.deletedAt),
  );
}

/** Empty in a cluster without pools. */
export async function listPools(client: ObjectClient): Promise<VolumePool[]> {
  return wellFormed(volumePools, (await ignoring(client.list(volumePools), 'NotFound'))?.items ?? []);
}

export interface MalformedObject {
  readonly kind: string;
  readonly name: string;
  readonly reason: string;
}

/** What `listReplicatedVolumes` and `listPools` leave out. */
export async function listMalformedObjects(client: ObjectClient): Promise<MalformedObject[]> {
  const resourcesWithSchema: Resource<KubernetesObject>[] = [replicatedVolumes, volumePools];
  const found: MalformedObject[] = [];
  for (const resource of resourcesWithSchema) {
    for (const object of (await ignoring(client.list(resource), 'NotFound'))?.items ?? []) {
      const reason = findMalformation(resource, object);
      if (reason !== undefined) found.push({ kind: resource.kind, name: objectKey(object).name, reason });
    }
  }
  return found;
}
