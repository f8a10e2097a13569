import { type Pod, type PodCondition, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { computeQosClass, isPodTerminal } from '#pods';
import { keepFields } from '../common/status';
import { type ResourceStrategy } from '../strategy';
import { syncAppArmorProfiles } from './app-armor';
import { mergeLabelKeys } from './label-keys';
import { setPodDefaults } from './pod-defaults';
import {
  podStatusWarnings,
  validateEphemeralContainersUpdate,
  validatePodStatusUpdate,
} from './pod-subresources-validation';
import { validateResize } from './resize-validation';
import { keepAllButEphemeralContainers, keepAllButResources } from './pod-subresources';
import { podTable } from './pod-table';
import { validatePodUpdate } from './pod-update-validation';
import { validatePodCreate } from './pod-validation';
import { podWarnings } from './pod-warnings';

export const pods: ResourceStrategy<Pod> = {
  resource: resources.pods,
  setDefaults: setPodDefaults,

  prepareForCreate(pod, { now }) {
    dropDisabledFields(pod);
    mergeLabelKeys(pod);
    syncAppArmorProfiles(pod);
    raiseGracePeriod(pod);
    pod.status = {
      phase: 'Pending',
      qosClass: computeQosClass(pod),
      ...gateConditions(pod, now),
    };
  },

  prepareForUpdate: raiseGracePeriod,

  validateCreate: validatePodCreate,
  validateUpdate: validatePodUpdate,
  warningsOnCreate: podWarnings,

  subresources: {
    status: {
      validateUpdate: validatePodStatusUpdate,
      warningsOnUpdate: podStatusWarnings,
      prepareForUpdate(pod, old) {
        // Status updates must not change the deletion timestamp or the owners.
        keepFields(pod, old, ['deletionTimestamp', 'ownerReferences']);
        const { qosClass } = old.status ?? {};
        if (pod.status !== undefined && qosClass !== undefined) pod.status.qosClass = qosClass;
      },
    },
    ephemeralcontainers: {
      prepareForUpdate: keepAllButEphemeralContainers,
      validateUpdate: validateEphemeralContainersUpdate,
    },
    resize: { prepareForUpdate: keepAllButResources, validateUpdate: validateResize },
  },

  fieldSelectors: {
    'spec.nodeName': (pod) => pod.spec?.nodeName ?? '',
    'spec.restartPolicy': (pod) => pod.spec?.restartPolicy ?? '',
    'spec.schedulerName': (pod) => pod.spec?.schedulerName ?? '',
    'spec.serviceAccountName': (pod) => pod.spec?.serviceAccountName ?? '',
    'spec.hostNetwork': (pod) => String(pod.spec?.hostNetwork ?? false),
    'status.phase': (pod) => pod.status?.phase ?? '',
    'status.podIP': (pod) => pod.status?.podIP ?? '',
    'status.podIPs': (pod) => (pod.status?.podIPs ?? []).map(({ ip }) => ip).join(','),
    'status.nominatedNodeName': (pod) => pod.status?.nominatedNodeName ?? '',
  },
  table: podTable,
  resetFields: {
    '': ['status'],
    status: ['spec', 'metadata.deletionTimestamp', 'metadata.ownerReferences'],
    ephemeralcontainers: ['status'],
    resize: ['status'],
  },
  returnsDeletedObject: true,

  gracefulDeletion: {
    gracePeriodSeconds(pod, requested) {
      const asked = requested ?? pod.spec?.terminationGracePeriodSeconds ?? 0;
      // No node agent has to stop it: it was never scheduled or has terminated.
      if (!pod.spec?.nodeName || isPodTerminal(pod)) return 0;
      return asked < 0 ? 1 : asked;
    },
  },
};

/** Upstream treats a negative grace period as one second. */
function raiseGracePeriod({ spec }: Pod): void {
  if (spec !== undefined && (spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1;
}

/** Removes fields of feature gates that are disabled in this version (`ContainerStopSignals`). */
function dropDisabledFields({ spec }: Pod): void {
  for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    if (container.lifecycle?.stopSignal === undefined) continue;
    delete container.lifecycle.stopSignal;
    if (Object.keys(container.lifecycle).length === 0) delete container.lifecycle;
  }
}

/** Adds the condition for pods with scheduling gates (KEP-3521). */
function gateConditions(pod: DeepReadonly<Pod>, now: string): { conditions?: PodCondition[] } {
  if ((pod.spec?.schedulingGates ?? []).length === 0) return {};
  return {
    conditions: [
      {
        type: 'PodScheduled',
        status: 'False',
        reason: 'SchedulingGated',
        message: 'Scheduling is blocked due to non-empty scheduling gates',
        // Go encodes an unset time as null.
        lastProbeTime: null as unknown as string,
        lastTransitionTime: now,
      },
    ],
  };
}
