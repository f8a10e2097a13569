import { type ReplicationController, resources } from '#api';
import { tableOf } from '../common/table';
import { labelsText } from '../common/text';
import { setPodTemplateDefaults } from '../pods/pod-defaults';
import { type ResourceStrategy } from '../strategy';
import { replicaColumns } from './replica-sets';
import { replicaSetStatus, validateStatus } from './status-validation';
import { replicationControllerValidation } from './replication-controller-validation';

export const replicationControllers: ResourceStrategy<ReplicationController> = {
  resource: resources.replicationControllers,
  ...replicationControllerValidation,

  setDefaults(controller) {
    const { spec } = controller;
    if (spec === undefined) return;
    const labels = spec.template?.metadata?.labels;
    if (labels !== undefined) {
      if (Object.keys(spec.selector ?? {}).length === 0) spec.selector = { ...labels };
      const metadata = (controller.metadata ??= {});
      if (Object.keys(metadata.labels ?? {}).length === 0) metadata.labels = { ...labels };
    }
    spec.replicas ??= 1;
    setPodTemplateDefaults(spec.template);
  },

  fieldSelectors: { 'status.replicas': ({ status }) => String(status?.replicas ?? 0) },
  // Clients that are older than garbage collection delete the pods themselves or want to keep them.
  defaultPropagation: 'orphan',

  subresources: {
    status: { validateUpdate: ({ status }, old) => validateStatus(replicaSetStatus, status, old.status) },
  },
  table: tableOf(resources.replicationControllers, [
    ...replicaColumns,
    { name: 'Selector', wide: true, about: '.spec.selector', cell: ({ spec }) => labelsText(spec?.selector) },
  ]),
};
