import { type PersistentVolumeClaim, type PersistentVolumeClaimSpec, resources } from '#api';
import { addFinalizer } from '../common/finalizers';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { UNSET } from '../common/text';
import { setClaimSpecDefaults } from '../pods/claim-defaults';
import { roundResourceList } from '../pods/resource-defaults';
import { type ResourceStrategy } from '../strategy';
import { accessModesText, storageClassOf } from './access-modes';
import { claimValidation, validateClaimStatus } from './claim-validation';

export function setClaimDefaults(claim: PersistentVolumeClaim): void {
  claim.spec ??= {};
  claim.status ??= {};
  claim.status.phase ||= 'Pending';
  setClaimSpecDefaults(claim.spec);
  roundResourceList(claim.status.capacity);
  roundResourceList(claim.status.allocatedResources);
}

export const persistentVolumeClaims: ResourceStrategy<PersistentVolumeClaim> = {
  resource: resources.persistentVolumeClaims,
  ...claimValidation,
  setDefaults: setClaimDefaults,

  prepareForCreate(claim) {
    addFinalizer(claim, 'kubernetes.io/pvc-protection');
    claim.status = { phase: 'Pending' };
    if (claim.spec === undefined) return;
    dropUnsupportedSources(claim.spec);
    mirrorDataSource(claim.spec);
  },

  prepareForUpdate(claim, old) {
    if (claim.spec === undefined) return;
    if (old.spec?.dataSource === undefined && old.spec?.dataSourceRef === undefined) dropUnsupportedSources(claim.spec);
    mirrorDataSource(claim.spec);
  },

  subresources: { status: { validateUpdate: validateClaimStatus } },
  generation: 'none',
  returnsDeletedObject: true,

  table: tableOf(resources.persistentVolumeClaims, [
    nameColumn,
    {
      name: 'Status',
      about: '.status.phase',
      cell: ({ metadata, status }) =>
        metadata?.deletionTimestamp === undefined ? (status?.phase ?? '') : 'Terminating',
    },
    { name: 'Volume', about: '.spec.volumeName', cell: ({ spec }) => spec?.volumeName ?? '' },
    {
      name: 'Capacity',
      about: '.status.capacity',
      cell: ({ spec, status }) => (spec?.volumeName ? (status?.capacity?.storage ?? '0') : ''),
    },
    {
      name: 'Access Modes',
      about: '.status.accessModes',
      cell: ({ spec, status }) => (spec?.volumeName ? accessModesText(status?.accessModes) : ''),
    },
    {
      name: 'StorageClass',
      about: 'StorageClass of the pvc',
      cell: ({ metadata, spec }) => storageClassOf(metadata, spec?.storageClassName),
    },
    {
      name: 'VolumeAttributesClass',
      about: 'VolumeAttributesClass of the pvc',
      cell: ({ spec }) => spec?.volumeAttributesClassName ?? UNSET,
    },
    ageColumn,
    { name: 'VolumeMode', wide: true, about: '.spec.volumeMode', cell: ({ spec }) => spec?.volumeMode ?? UNSET },
  ]),
};

/**
 * Removes sources that the API ignores. `dataSource` only accepts claims and snapshots; other kinds belong in
 * `dataSourceRef`. Sources in other namespaces need a feature that is off by default (KEP-3294).
 */
function dropUnsupportedSources(spec: PersistentVolumeClaimSpec): void {
  if (spec.dataSourceRef?.namespace) delete spec.dataSourceRef;
  const { kind, apiGroup } = spec.dataSource ?? {};
  const isClaim = kind === 'PersistentVolumeClaim' && !apiGroup;
  const isSnapshot = kind === 'VolumeSnapshot' && apiGroup === 'snapshot.storage.k8s.io';
  if (!isClaim && !isSnapshot) delete spec.dataSource;
}

/** Copies `dataSource` to the newer field `dataSourceRef` and back. The latter supports any kind. */
function mirrorDataSource(spec: PersistentVolumeClaimSpec): void {
  const { dataSource, dataSourceRef } = spec;
  if (dataSource !== undefined && dataSourceRef === undefined) {
    spec.dataSourceRef = { ...dataSource };
  } else if (dataSource === undefined && dataSourceRef !== undefined && !dataSourceRef.namespace) {
    const { kind, name, apiGroup } = dataSourceRef;
    spec.dataSource = { kind, name, ...(apiGroup === undefined ? {} : { apiGroup }) };
  }
}
