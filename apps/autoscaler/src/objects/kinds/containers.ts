import { type ContainerStatus, type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { flag, resourceAmounts, unixTime } from '../common';
import { type Family, type Sample, labelledGauge } from '../family';

export type ReadonlyPod = DeepReadonly<Pod>;
type Status = DeepReadonly<ContainerStatus>;

/** The container's name, and the image of its specification. */
const infoLabels = ['container', 'image_spec', 'image', 'image_id', 'container_id'];
const amountLabels = ['container', 'node', 'resource', 'unit'];

type Texts = Readonly<Record<keyof typeof statusValues, string>>;

/** From the status of a container: a value, or a reason, which becomes a label. No sample if it is undefined. */
const statusValues = {
  state_started: ({ state }: Status) => unixTime((state?.running ?? state?.terminated)?.startedAt),
  status_last_terminated_reason: ({ lastState }: Status) => reasonOf(lastState?.terminated),
  status_last_terminated_exitcode: ({ lastState }: Status) => lastState?.terminated?.exitCode,
  status_last_terminated_timestamp: ({ lastState }: Status) => unixTime(lastState?.terminated?.finishedAt),
  status_ready: ({ ready }: Status) => flag(ready),
  status_restarts_total: ({ restartCount }: Status) => restartCount,
  status_running: ({ state }: Status) => flag(state?.running !== undefined),
  status_terminated: ({ state }: Status) => flag(state?.terminated !== undefined),
  status_terminated_reason: ({ state }: Status) => reasonOf(state?.terminated),
  status_waiting: ({ state }: Status) => flag(state?.waiting !== undefined),
  status_waiting_reason: ({ state }: Status) => reasonOf(state?.waiting),
} as const;

export const containerFamilies: readonly Family<Pod>[] = [
  labelledGauge(
    'kube_pod_container_info',
    '[STABLE] Information about a container in a pod.',
    infoLabels,
    ({ spec, status }) => info(spec?.containers, status?.containerStatuses),
  ),
  labelledGauge(
    'kube_pod_container_resource_limits',
    '[STABLE] The number of requested limit resource by a container. It is recommended to use the kube_pod_resource_limits metric exposed by kube-scheduler instead, as it is more precise.',
    amountLabels,
    ({ spec }) => amounts(spec, spec?.containers, 'limits'),
  ),
  labelledGauge(
    'kube_pod_container_resource_requests',
    '[STABLE] The number of requested request resource by a container. It is recommended to use the kube_pod_resource_requests metric exposed by kube-scheduler instead, as it is more precise.',
    amountLabels,
    ({ spec }) => amounts(spec, spec?.containers, 'requests'),
  ),
  ...statusFamilies('kube_pod_container', ({ status }) => status?.containerStatuses, {
    state_started: '[STABLE] Start time in unix timestamp for a pod container.',
    status_last_terminated_reason: 'Describes the last reason the container was in terminated state.',
    status_last_terminated_exitcode: 'Describes the exit code for the last container in terminated state.',
    status_last_terminated_timestamp: 'Last terminated time for a pod container in unix timestamp.',
    status_ready: '[STABLE] Describes whether the containers readiness check succeeded.',
    status_restarts_total: '[STABLE] The number of container restarts per container.',
    status_running: '[STABLE] Describes whether the container is currently in running state.',
    status_terminated: '[STABLE] Describes whether the container is currently in terminated state.',
    status_terminated_reason: 'Describes the reason the container is currently in terminated state.',
    status_waiting: '[STABLE] Describes whether the container is currently in waiting state.',
    status_waiting_reason: '[STABLE] Describes the reason the container is currently in waiting state.',
  }),
];

export const initContainerFamilies: readonly Family<Pod>[] = [
  labelledGauge(
    'kube_pod_init_container_info',
    '[STABLE] Information about an init container in a pod.',
    [...infoLabels, 'restart_policy'],
    ({ spec, status }) =>
      (spec?.initContainers ?? []).flatMap((container) =>
        info([container], status?.initContainerStatuses).map((sample): Sample => [
          ...sample,
          container.restartPolicy ?? '',
        ]),
      ),
  ),
  labelledGauge(
    'kube_pod_init_container_resource_limits',
    'The number of requested limit resource by an init container.',
    amountLabels,
    ({ spec }) => amounts(spec, spec?.initContainers, 'limits'),
  ),
  labelledGauge(
    'kube_pod_init_container_resource_requests',
    'The number of requested request resource by an init container.',
    amountLabels,
    ({ spec }) => amounts(spec, spec?.initContainers, 'requests'),
  ),
  ...statusFamilies('kube_pod_init_container', ({ status }) => status?.initContainerStatuses, {
    state_started: 'Start time in unix timestamp for a pod init container.',
    status_last_terminated_reason: 'Describes the last reason the init container was in terminated state.',
    status_last_terminated_exitcode: 'Describes the exit code for the last init container in terminated state.',
    status_last_terminated_timestamp: 'Last terminated time for a pod init container in unix timestamp.',
    status_ready: '[STABLE] Describes whether the init containers readiness check succeeded.',
    status_restarts_total: '[STABLE] The number of restarts for the init container.',
    status_running: '[STABLE] Describes whether the init container is currently in running state.',
    status_terminated: '[STABLE] Describes whether the init container is currently in terminated state.',
    status_terminated_reason: 'Describes the reason the init container is currently in terminated state.',
    status_waiting: '[STABLE] Describes whether the init container is currently in waiting state.',
    status_waiting_reason: 'Describes the reason the init container is currently in waiting state.',
  }),
];

function statusFamilies(
  prefix: string,
  statuses: (pod: ReadonlyPod) => readonly Status[] | undefined,
  texts: Texts,
): Family<Pod>[] {
  return Object.entries(texts).map(([name, help]) => {
    const valueOf = statusValues[name as keyof Texts];
    const samples = (pod: ReadonlyPod): Sample[] => {
      const found: Sample[] = [];
      for (const status of statuses(pod) ?? []) {
        const value = valueOf(status);
        if (typeof value === 'string') found.push([1, status.name, value]);
        else if (value !== undefined) found.push([value, status.name]);
      }
      return found;
    };
    const labels = name.endsWith('_reason') ? ['container', 'reason'] : ['container'];
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    return { name: `${prefix}_${name}`, type, help, labels, samples };
  });
}

function reasonOf(state: { readonly reason?: string } | undefined): string | undefined {
  return state === undefined ? undefined : (state.reason ?? '');
}

function info(
  containers: readonly { readonly name: string; readonly image?: string }[] | undefined,
  statuses: readonly Status[] | undefined,
): Sample[] {
  return (containers ?? []).flatMap(({ name, image: specified = '' }) =>
    (statuses ?? [])
      .filter((status) => status.name === name)
      .map(({ image, imageID, containerID = '' }): Sample => [1, name, specified, image, imageID, containerID]),
  );
}

function amounts(
  spec: ReadonlyPod['spec'],
  containers: NonNullable<ReadonlyPod['spec']>['containers'] | undefined,
  of: 'limits' | 'requests',
): Sample[] {
  return (containers ?? []).flatMap(({ name, resources }) =>
    resourceAmounts(resources?.[of], name, spec?.nodeName ?? ''),
  );
}
