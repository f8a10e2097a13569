import { type ClusterRole, type CustomResourceDefinition, rbac, type Resource } from '#api';
import {
  type ObjectSchema,
  openObject,
  replicatedVolumes,
  schemaOf,
  snapshotApi,
  volumePools,
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '#volumes/replicated';

/** Name, type and JSON path. */
type Column = readonly [string, string, string];

export const volumeDefinitions = [
  definitionOf(replicatedVolumes, schemaOf(replicatedVolumes), [
    ['Claim', 'string', '.spec.claim'],
    ['Primary', 'string', '.spec.primary'],
    ['Standbys', 'string', '.spec.standbys'],
    ['Current', 'boolean', '.status.copies.*.isCurrent'],
    ['Copy age', 'date', '.status.copies.*.asOf'],
    ['Error', 'string', '.status.copies.*.error'],
  ]),
  definitionOf(volumePools, schemaOf(volumePools), [
    ['Allocatable bytes', 'integer', '.status.allocatableBytes'],
    ['Error', 'string', '.status.error'],
  ]),
];

const text = { type: 'string' } as const;
const deletionPolicy = { ...text, enum: ['Delete', 'Retain'] };
const state = { readyToUse: { type: 'boolean' }, error: openObject({ message: text, time: text }) } as const;
const age: Column = ['Age', 'date', '.metadata.creationTimestamp'];

function oneOf(first: string, second: string): ObjectSchema {
  const rules = [
    { rule: `has(self.${first}) != has(self.${second})`, message: `set either ${first} or ${second}` },
    { rule: 'self == oldSelf', message: 'the source is immutable' },
  ];
  const schema = { type: 'object', properties: { [first]: text, [second]: text } } as const;
  return Object.assign(schema, { 'x-kubernetes-validations': rules });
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
  definitionOf(volumeSnapshots, openObject(snapshotSchema, 'spec'), [
    ['ReadyToUse', 'boolean', '.status.readyToUse'],
    ['SourcePVC', 'string', '.spec.source.persistentVolumeClaimName'],
    ['RestoreSize', 'string', '.status.restoreSize'],
    ['SnapshotClass', 'string', '.spec.volumeSnapshotClassName'],
    age,
  ]),
  definitionOf(volumeSnapshotContents, openObject(contentSchema, 'spec'), [
    ['ReadyToUse', 'boolean', '.status.readyToUse'],
    ['DeletionPolicy', 'string', '.spec.deletionPolicy'],
    ['Driver', 'string', '.spec.driver'],
    ['VolumeSnapshot', 'string', '.spec.volumeSnapshotRef.name'],
    ['VolumeSnapshotNamespace', 'string', '.spec.volumeSnapshotRef.namespace'],
    age,
  ]),
  definitionOf(volumeSnapshotClasses, openObject({ driver: text, deletionPolicy }, 'driver', 'deletionPolicy'), [
    ['Driver', 'string', '.driver'],
    ['DeletionPolicy', 'string', '.deletionPolicy'],
    age,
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

function definitionOf(
  { group, version, kind, plural, shortNames, namespaced, subresources }: Resource<unknown>,
  schema: ObjectSchema,
  columns: readonly Column[],
): CustomResourceDefinition {
  const isStandard = group === snapshotApi.group;
  const served = {
    name: version,
    served: true,
    storage: true,
    schema: { openAPIV3Schema: schema },
    additionalPrinterColumns: columns.map(([name, type, jsonPath]) => ({ name, type, jsonPath })),
    ...(subresources.length > 0 && { subresources: { status: {} } }),
  };
  // The API requires this annotation for groups below k8s.io.
  const annotations = { 'api-approved.kubernetes.io': "unapproved, Nestor's own definition of the standard API" };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}`, ...(isStandard && { annotations }) },
    spec: {
      group,
      names: { kind, plural, ...(isStandard && { shortNames: [...shortNames] }) },
      scope: namespaced ? 'Namespaced' : 'Cluster',
      versions: [served],
    },
  } as CustomResourceDefinition;
}
