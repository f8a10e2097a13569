import { type CustomResourceDefinition, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, objectKey } from '#machinery';
import { replicated, replicatedVolumes, volumePools } from '#volumes/replicated';

export const failoverClass = 'replicated-failover';

/** Name, type and JSON path. */
type Column = readonly [string, string, string];

const volumeColumns: Column[] = [
  ['Claim', 'string', '.spec.claim'],
  ['Primary', 'string', '.spec.primary'],
  ['Standbys', 'string', '.spec.standbys'],
  ['Current', 'boolean', '.status.copies.*.isCurrent'],
  ['Copy age', 'date', '.status.copies.*.asOf'],
  ['Error', 'string', '.status.copies.*.error'],
];
const poolColumns: Column[] = [
  ['Allocatable bytes', 'integer', '.status.allocatableBytes'],
  ['Error', 'string', '.status.error'],
];

/** Creates the CRDs, the StorageClasses and the CSIDriver. Classes that exist stay as they are. */
export async function installObjects(client: ObjectClient): Promise<void> {
  for (const crd of [definitionOf(replicatedVolumes, volumeColumns), definitionOf(volumePools, poolColumns)])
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

/** Only Nestor writes these objects. They have no schema, so that an older server prunes no field of a newer one. */
function definitionOf(
  { group, version, kind, plural }: Resource<unknown>,
  columns: readonly Column[],
): CustomResourceDefinition {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const additionalPrinterColumns = columns.map(([name, type, jsonPath]) => ({ name, type, jsonPath }));
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      names: { kind, plural },
      scope: 'Cluster',
      versions: [{ name: version, served: true, storage: true, schema, additionalPrinterColumns }],
    },
  };
}
