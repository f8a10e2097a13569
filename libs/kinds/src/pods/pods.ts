import { type Pod, type PodCondition, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { computeQosClass, isPodTerminal } from '#pods';
import { type ResourceStrategy } from '../strategy';
import { syncAppArmorProfiles } from './app-armor';
import { dropDisabledFields, hasDisabledFields } from './disabled-fields';
import { mergeLabelKeys } from './label-keys';
import { setPodDefaults } from './pod-defaults';
import { podStatus } from './pod-status';
import { validateEphemeralContainersUpdate } from './pod-subresources-validation';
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
    dropDisabledFields(pod.spec);
    mergeLabelKeys(pod);
    syncAppArmorProfiles(pod);
    raiseGracePeriod(pod);
    pod.status = {
      phase: 'Pending',
      qosClass: computeQosClass(pod),
      ...gateConditions(pod, now),
    };
  },

  prepareForUpdate(pod, old) {
    // A pod stored by an older version may have them, and its spec is immutable.
    if (!hasDisabledFields(old.spec)) dropDisabledFields(pod.spec);
    raiseGracePeriod(pod);
  },

  validateCreate: validatePodCreate,
  validateUpdate: validatePodUpdate,
  warningsOnCreate: podWarnings,

  subresources: {
    status: podStatus,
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
