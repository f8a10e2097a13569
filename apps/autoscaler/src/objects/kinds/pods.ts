import { type Pod, resources } from '#api';
import { controllerOf, findCondition } from '#machinery';
import { amount, byStatus, created, deletionTimestamp, flag, oneOf, owners, unixTime } from '../common';
import { type Family, type Sample, gauge, kindMetrics, labelledGauge } from '../family';
import { containerFamilies, initContainerFamilies, type ReadonlyPod } from './containers';

const phases = ['Pending', 'Succeeded', 'Failed', 'Unknown', 'Running'];
const qosClasses = ['BestEffort', 'Burstable', 'Guaranteed'];

const statusReasons = [
  'Evicted',
  'NodeAffinity',
  'NodeLost',
  'PreemptionByScheduler',
  'SchedulingGated',
  'Shutdown',
  'TerminationByKubelet',
  'UnexpectedAdmissionError',
];

const disruptionReasons = [
  'PreemptionByScheduler',
  'DeletionByTaintManager',
  'EvictionByEvictionAPI',
  'DeletionByPodGC',
  'TerminationByKubelet',
];

export const pods = kindMetrics<Pod>({
  resource: resources.pods,
  identity: {
    namespace: ({ metadata }) => metadata?.namespace,
    pod: ({ metadata }) => metadata?.name,
    uid: ({ metadata }) => metadata?.uid,
  },
  families: [
    gauge('kube_pod_completion_time', '[STABLE] Completion time in unix timestamp for a pod.', completionTime),
    ...containerFamilies,
    created('kube_pod_created'),
    deletionTimestamp('kube_pod_deletion_timestamp'),
    labelledGauge(
      'kube_pod_info',
      '[STABLE] Information about pod.',
      ['host_ip', 'pod_ip', 'node', 'created_by_kind', 'created_by_name', 'priority_class', 'host_network'],
      (pod) => {
        const { spec, status } = pod;
        const owner = controllerOf(pod);
        const { nodeName = '', priorityClassName = '', hostNetwork = false } = spec ?? {};
        const { hostIP = '', podIP = '' } = status ?? {};
        return [
          [1, hostIP, podIP, nodeName, owner?.kind ?? '', owner?.name ?? '', priorityClassName, String(hostNetwork)],
        ];
      },
    ),
    labelledGauge('kube_pod_ips', 'Pod IP addresses', ['ip', 'ip_family'], ({ status }) =>
      (status?.podIPs ?? []).map(({ ip }) => [1, ip, ip.includes(':') ? '6' : '4']),
    ),
    ...initContainerFamilies,
    gauge(
      'kube_pod_overhead_cpu_cores',
      'The pod overhead in regards to cpu cores associated with running a pod.',
      ({ spec }) => overhead(spec, 'cpu'),
    ),
    gauge(
      'kube_pod_overhead_memory_bytes',
      'The pod overhead in regards to memory associated with running a pod.',
      ({ spec }) => overhead(spec, 'memory'),
    ),
    owners('kube_pod_owner', "[STABLE] Information about the Pod's owner."),
    labelledGauge(
      'kube_pod_restart_policy',
      '[STABLE] Describes the restart policy in use by this pod.',
      ['type'],
      ({ spec }) => [[1, spec?.restartPolicy ?? '']],
    ),
    labelledGauge(
      'kube_pod_runtimeclass_name_info',
      'The runtimeclass associated with the pod.',
      ['runtimeclass_name'],
      ({ spec }) => (spec?.runtimeClassName === undefined ? [] : [[1, spec.runtimeClassName]]),
    ),
    labelledGauge(
      'kube_pod_spec_volumes_persistentvolumeclaims_info',
      '[STABLE] Information about persistentvolumeclaim and ephemeral volumes in a pod.',
      ['volume', 'persistentvolumeclaim', 'ephemeral'],
      (pod) => claims(pod, () => 1),
    ),
    labelledGauge(
      'kube_pod_spec_volumes_persistentvolumeclaims_readonly',
      '[STABLE] Describes whether a persistentvolumeclaim is mounted read only. Ephemeral volumes always report 0 since the ephemeral volume source does not support a read-only flag.',
      ['volume', 'persistentvolumeclaim', 'ephemeral'],
      (pod) => claims(pod, flag),
    ),
    gauge('kube_pod_start_time', '[STABLE] Start time in unix timestamp for a pod.', ({ status }) =>
      unixTime(status?.startTime),
    ),
    labelledGauge('kube_pod_status_phase', '[STABLE] The pods current phase.', ['phase'], ({ status }) =>
      oneOf(phases, status?.phase),
    ),
    labelledGauge('kube_pod_status_qos_class', 'The pods current qosClass.', ['qos_class'], ({ status }) =>
      oneOf(qosClasses, status?.qosClass),
    ),
    condition('kube_pod_status_ready', '[STABLE] Describes whether the pod is ready to serve requests.', 'Ready'),
    since('kube_pod_status_ready_time', 'Readiness achieved time in unix timestamp for a pod.', 'Ready', 'True'),
    since('kube_pod_status_initialized_time', 'Initialized time in unix timestamp for a pod.', 'Initialized', 'True'),
    since(
      'kube_pod_status_container_ready_time',
      'Readiness achieved time in unix timestamp for a pod containers.',
      'ContainersReady',
      'True',
    ),
    labelledGauge('kube_pod_status_reason', 'The pod status reasons', ['reason'], reasons),
    labelledGauge(
      'kube_pod_status_disruption_reason',
      'The pod disruption condition reason',
      ['reason'],
      ({ status }) =>
        (status?.conditions ?? [])
          .filter(({ type }) => type === 'DisruptionTarget')
          .map(({ reason = '' }) => [1, disruptionReasons.includes(reason) ? reason : 'Other']),
    ),
    condition(
      'kube_pod_status_scheduled',
      '[STABLE] Describes the status of the scheduling process for the pod.',
      'PodScheduled',
    ),
    since(
      'kube_pod_status_scheduled_time',
      '[STABLE] Unix timestamp when pod moved into scheduled status',
      'PodScheduled',
      'True',
    ),
    gauge('kube_pod_status_unschedulable', '[STABLE] Describes the unschedulable status for the pod.', (pod) =>
      findCondition(pod.status, 'PodScheduled')?.status === 'False' ? 1 : undefined,
    ),
    since(
      'kube_pod_status_unscheduled_time',
      'Unix timestamp when pod moved into unscheduled status',
      'PodScheduled',
      'False',
    ),
    labelledGauge(
      'kube_pod_tolerations',
      'Information about the pod tolerations',
      ['key', 'operator', 'value', 'effect', 'toleration_seconds'],
      tolerations,
    ),
    labelledGauge('kube_pod_service_account', 'The service account for a pod.', ['service_account'], ({ spec }) => [
      [1, spec?.serviceAccountName ?? ''],
    ]),
    labelledGauge('kube_pod_scheduler', 'The scheduler for a pod.', ['name'], ({ spec }) => [
      [1, spec?.schedulerName ?? ''],
    ]),
  ],
});

function completionTime({ status }: ReadonlyPod): number | undefined {
  let last: number | undefined;
  for (const { state } of status?.containerStatuses ?? []) {
    const finished = unixTime(state?.terminated?.finishedAt);
    if (finished !== undefined && finished > (last ?? 0)) last = finished;
  }
  return last;
}

function overhead(spec: ReadonlyPod['spec'], resource: string): number | undefined {
  const quantity = spec?.overhead?.[resource];
  return quantity === undefined ? undefined : amount(quantity);
}

function condition(name: string, help: string, type: string): Family<Pod> {
  return labelledGauge(name, help, ['condition'], (pod) => {
    const found = findCondition(pod.status, type);
    return found === undefined ? [] : byStatus(found.status);
  });
}

/** When a condition got a status that it still has. */
function since(name: string, help: string, type: string, status: string): Family<Pod> {
  return gauge(name, help, (pod) => {
    const found = findCondition(pod.status, type);
    return found?.status === status ? unixTime(found.lastTransitionTime) : undefined;
  });
}

function claims({ metadata, spec }: ReadonlyPod, value: (readOnly: boolean | undefined) => number): Sample[] {
  return (spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim: claim, ephemeral }): Sample[] => {
    if (claim !== undefined) return [[value(claim.readOnly), name, claim.claimName, 'false']];
    return ephemeral === undefined ? [] : [[value(false), name, `${metadata?.name}-${name}`, 'true']];
  });
}

function reasons({ status }: ReadonlyPod): Sample[] {
  const { reason = '', conditions = [], containerStatuses = [] } = status ?? {};
  const found = new Set([
    reason,
    ...conditions.map((each) => each.reason),
    ...containerStatuses.map(({ state }) => state?.terminated?.reason),
  ]);
  const samples = statusReasons.filter((each) => found.has(each)).map((each): Sample => [1, each]);
  return reason === '' || statusReasons.includes(reason) ? samples : [...samples, [1, 'Other']];
}

function tolerations({ spec }: ReadonlyPod): Sample[] {
  const unique = new Map<string, Sample>();
  for (const { key = '', operator = '', value = '', effect = '', tolerationSeconds } of spec?.tolerations ?? []) {
    const labels = [key, operator, value, effect, tolerationSeconds === undefined ? '' : String(tolerationSeconds)];
    unique.set(labels.join('\0'), [1, ...labels]);
  }
  return [...unique.values()];
}
