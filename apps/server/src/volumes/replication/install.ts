import { resources } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, objectKey } from '#machinery';
import { replicated } from '#volumes/replicated';
import { snapshotDefinitions, snapshotRoles, volumeDefinitions } from './definitions';

export const failoverClass = 'replicated-failover';

/** Creates the CRDs, the StorageClasses and the CSIDriver. Classes that exist stay as they are. */
export async function installObjects(client: ObjectClient): Promise<void> {
  for (const crd of volumeDefinitions)
    await client.patch(resources.customResourceDefinitions, objectKey(crd), 'apply', crd, {
      fieldManager: 'nestor',
      force: true,
    });
  const classes: Record<string, Record<string, string>> = { replicated: {}, [failoverClass]: { failoverMaxAge: '1m' } };
  for (const [name, parameters] of Object.entries(classes)) {
    const storageClass = {
      metadata: { name },
      provisioner: replicated.driver,
      parameters,
      allowVolumeExpansion: true,
      volumeBindingMode: 'WaitForFirstConsumer',
    };
    await ignoring(client.create(resources.storageClasses, storageClass), 'AlreadyExists');
  }
  // Last, because it starts the controller.
  const driver = { metadata: { name: replicated.driver }, spec: { attachRequired: false, fsGroupPolicy: 'File' } };
  await ignoring(client.create(resources.csiDrivers, driver), 'AlreadyExists');
}

/** Creates the CRDs of the VolumeSnapshot API, and the roles for tenants. A CRD that exists stays as it is, because it may be somebody else's. */
export async function installSnapshotApi(client: ObjectClient): Promise<void> {
  for (const crd of snapshotDefinitions)
    await ignoring(client.create(resources.customResourceDefinitions, crd), 'AlreadyExists');
  for (const role of snapshotRoles) await ignoring(client.create(resources.clusterRoles, role), 'AlreadyExists');
}
