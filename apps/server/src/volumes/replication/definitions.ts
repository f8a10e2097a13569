import {
  ageColumn,
  buildCrd,
  type ClusterRole,
  type CrdColumn,
  type CustomResourceDefinition,
  type JSONSchemaProps,
  openObject,
  rbac,
  type ResourceDefinition,
} from '#api';
import {
  replicatedVolumes,
  schemaOf,
  snapshotApi,
  volumePools,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '#volumes/replicated';

export const volumeDefinitions = [
  buildCrd(replicatedVolumes, schemaOf(replicatedVolumes), [
    ['Claim', 'string', '.spec.claim'],
    ['Primary', 'string', '.spec.primary'],
    ['Standbys', 'string', '.spec.standbys'],
    ['Current', 'boolean', '.status.copies.*.isCurrent'],
    ['Copy age', 'date', '.status.copies.*.asOf'],
    ['Error', 'string', '.status.copies.*.error'],
  ]),
  buildCrd(volumePools, schemaOf(volumePools), [
    ['Allocatable bytes', 'integer', '.status.allocatableBytes'],
    ['Error', 'string', '.status.error'],
  ]),
];

const text = { type: 'string' } as const;
const deletionPolicy = { ...text, enum: ['Delete', 'Retain'] };
const state = { readyToUse: { type: 'boolean' }, error: openObject({ message: text, time: text }) } as const;

function oneOf(first: string, second: string): JSONSchemaProps {
  const rules = [
    { rule: `has(self.${first}) != has(self.${second})`, message: `set either ${first} or ${second}` },
    { rule: 'self == oldSelf', message: 'the source is immutable' },
  ];
  return { type: 'object', properties: { [first]: text, [second]: text }, 'x-kubernetes-validations': rules };
}

function buildSnapshotCrd(
  resource: ResourceDefinition,
  schema: JSONSchemaProps,
  columns: CrdColumn[],
): CustomResourceDefinition {
  // The API requires this annotation for groups below k8s.io.
  const annotations = { 'api-approved.kubernetes.io': "unapproved, Nestor's own definition of the standard API" };
  return buildCrd(resource, schema, [...columns, ageColumn], { annotations });
}

const snapshotSpec = {
  source: oneOf('persistentVolumeClaimName', 'volumeSnapshotContentName'),
  volumeSnapshotClassName: text,
};
const contentSpec = {
  driver: text,
  deletionPolicy,
  source: oneOf('volumeHandle', 'snapshotHandle'),
  volumeSnapshotRef: openObject({ namespace: text, name: text, uid: text }, 'namespace', 'name'),
};
const snapshotSchema = { spec: openObject(snapshotSpec, 'source'), status: openObject(state) };
const contentSchema = { spec: openObject(contentSpec, ...Object.keys(contentSpec)), status: openObject(state) };

/** They declare what Nestor's controller relies on, and preserve the fields that other drivers need. */
export const snapshotDefinitions = [
  buildSnapshotCrd(volumeSnapshots, openObject(snapshotSchema, 'spec'), [
    ['ReadyToUse', 'boolean', '.status.readyToUse'],
    ['SourcePVC', 'string', '.spec.source.persistentVolumeClaimName'],
    ['RestoreSize', 'string', '.status.restoreSize'],
    ['SnapshotClass', 'string', '.spec.volumeSnapshotClassName'],
  ]),
  buildSnapshotCrd(volumeSnapshotContents, openObject(contentSchema, 'spec'), [
    ['ReadyToUse', 'boolean', '.status.readyToUse'],
    ['DeletionPolicy', 'string', '.spec.deletionPolicy'],
    ['Driver', 'string', '.spec.driver'],
    ['VolumeSnapshot', 'string', '.spec.volumeSnapshotRef.name'],
    ['VolumeSnapshotNamespace', 'string', '.spec.volumeSnapshotRef.namespace'],
  ]),
  buildSnapshotCrd(volumeSnapshotClasses, openObject({ driver: text, deletionPolicy }, 'driver', 'deletionPolicy'), [
    ['Driver', 'string', '.driver'],
    ['DeletionPolicy', 'string', '.deletionPolicy'],
  ]),
];

/** `admin` includes `edit`, which includes `view`. No tenant writes a status or a content, because those grant access to data. */
export const snapshotRoles: ClusterRole[] = Object.entries({
  view: rbac.read,
  edit: 'create delete deletecollection patch update',
}).map(([role, verbs]) => ({
  metadata: {
    name: `nestor:volume-snapshots-${role}`,
    labels: { [`rbac.authorization.k8s.io/aggregate-to-${role}`]: 'true' },
  },
  rules: [rbac.rule(verbs, snapshotApi.group, volumeSnapshots.plural)],
}));
