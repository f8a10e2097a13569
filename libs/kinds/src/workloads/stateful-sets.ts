import { type PersistentVolumeClaim, type StatefulSet, resources } from '#api';
import { nameIsDnsLabel } from '../validation/checks';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { setPodTemplateDefaults } from '../pods/pod-defaults';
import { setClaimDefaults } from '../storage/persistent-volume-claims';
import { type ResourceStrategy } from '../strategy';
import { statefulSetStatus, validateStatus } from './status-validation';
import { templateColumns } from './template-columns';
import { statefulSetValidation } from './stateful-set-validation';

export const statefulSets: ResourceStrategy<StatefulSet> = {
  resource: resources.statefulSets,
  ...statefulSetValidation,
  // The names of its pods begin with it and are host names.
  nameRule: nameIsDnsLabel,

  setDefaults({ spec }) {
    if (spec === undefined) return;
    spec.podManagementPolicy ||= 'OrderedReady';
    spec.updateStrategy ??= {};
    // Only a missing type sets the default partition.
    if (!spec.updateStrategy.type) {
      spec.updateStrategy.type = 'RollingUpdate';
      spec.updateStrategy.rollingUpdate ??= {};
    }
    if (spec.updateStrategy.type === 'RollingUpdate' && spec.updateStrategy.rollingUpdate !== undefined) {
      spec.updateStrategy.rollingUpdate.partition ??= 0;
    }
    const retention = (spec.persistentVolumeClaimRetentionPolicy ??= {});
    retention.whenDeleted ||= 'Retain';
    retention.whenScaled ||= 'Retain';
    spec.replicas ??= 1;
    spec.revisionHistoryLimit ??= 10;
    setPodTemplateDefaults(spec.template);
    for (const claim of spec.volumeClaimTemplates ?? []) setTemplateDefaults(claim);
  },

  subresources: {
    status: { validateUpdate: ({ status }, old) => validateStatus(statefulSetStatus, status, old.status) },
  },
  table: tableOf(resources.statefulSets, [
    nameColumn,
    {
      name: 'Ready',
      about: 'Number of the pod with ready state',
      cell: ({ spec, status }) => `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`,
    },
    ageColumn,
    ...templateColumns<StatefulSet>(({ spec }) => spec?.template),
  ]),
};

/** Sets the defaults of a claim template, including kind and apiVersion. */
function setTemplateDefaults(claim: PersistentVolumeClaim): void {
  claim.apiVersion = 'v1';
  claim.kind = 'PersistentVolumeClaim';
  setClaimDefaults(claim);
}
