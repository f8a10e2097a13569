import { type ContainerStatus, type SandboxStatus } from '#runtime';
import { type Family, gaugeFamily, type Sample } from '../instrumentation/exposition';
import { type VolumeCount } from '../volumes/volume-manager';
import { type ClaimUsage } from './volume-usage';

export interface NodeState {
  readonly nodeName: string;
  readonly sandboxes: readonly Pick<SandboxStatus, 'state'>[];
  readonly containers: readonly Pick<ContainerStatus, 'state'>[];
  readonly claims: readonly ClaimUsage[];
  readonly volumes: readonly VolumeCount[];
  /** Until the certificates expire, in seconds. `Infinity`: there is none. */
  readonly clientCertificateSeconds: number;
  readonly servingCertificateSeconds: number;
  readonly clientRenewalErrors: number;
  readonly servingRenewalErrors: number;
}

const gauge = (name: string, help: string, samples: readonly Sample[]): Family =>
  gaugeFamily(name, `[ALPHA] ${help}`, samples);

/** Metrics of the kubelet that describe the present, and are therefore read when a client asks for them. */
export function nodeStateMetrics(state: NodeState): readonly Family[] {
  const { nodeName, sandboxes, containers, volumes } = state;
  // Counters upstream. Without `_total` in their names, linters reject that type.
  const errors = (name: string, value: number): Family => ({
    ...gauge(name, 'Counter of certificate renewal errors.', [{ value }]),
    type: 'untyped',
  });
  const containersIn = (wanted: ContainerStatus['state']): Sample[] => {
    const value = containers.filter(({ state: is }) => is === wanted).length;
    return value === 0 ? [] : [{ labels: { container_state: wanted }, value }];
  };
  return [
    gauge('kubelet_node_name', "The node's name. The count is always 1.", [{ labels: { node: nodeName }, value: 1 }]),
    gauge('kubelet_running_pods', 'Number of pods that have a running pod sandbox', [
      { value: sandboxes.filter(({ state: is }) => is === 'ready').length },
    ]),
    gauge('kubelet_running_containers', 'Number of containers currently running', [
      ...containersIn('created'),
      ...containersIn('exited'),
      ...containersIn('running'),
    ]),
    gauge(
      'volume_manager_total_volumes',
      'Number of volumes in Volume Manager',
      volumes.flatMap(({ plugin, wanted, mounted }) => [
        { labels: { plugin_name: plugin, state: 'desired_state_of_world' }, value: wanted },
        { labels: { plugin_name: plugin, state: 'actual_state_of_world' }, value: mounted },
      ]),
    ),
    gauge(
      'kubelet_certificate_manager_client_ttl_seconds',
      "Gauge of the TTL (time-to-live) of the Kubelet's client certificate. The value is in seconds until certificate expiry (negative if already expired). If client certificate is invalid or unused, the value will be +INF.",
      [{ value: state.clientCertificateSeconds }],
    ),
    gauge(
      'kubelet_certificate_manager_server_ttl_seconds',
      "Gauge of the shortest TTL (time-to-live) of the Kubelet's serving certificate. The value is in seconds until certificate expiry (negative if already expired). If serving certificate is invalid or unused, the value will be +INF.",
      [{ value: state.servingCertificateSeconds }],
    ),
    errors('kubelet_certificate_manager_client_expiration_renew_errors', state.clientRenewalErrors),
    errors('kubelet_server_expiration_renew_errors', state.servingRenewalErrors),
    ...volumeStats(state.claims),
  ];
}

/** Pods may share a claim, which has one sample. */
function volumeStats(claims: readonly ClaimUsage[]): Family[] {
  const unique = [...new Map(claims.map((usage) => [`${usage.namespace}/${usage.claim}`, usage])).values()];
  const family = (name: string, help: string, valueOf: (usage: ClaimUsage) => number): Family => {
    const labelsOf = ({ namespace, claim }: ClaimUsage) => ({ namespace, persistentvolumeclaim: claim });
    return gauge(
      `kubelet_volume_stats_${name}`,
      help,
      unique.map((usage) => ({ labels: labelsOf(usage), value: valueOf(usage) })),
    );
  };
  return [
    family('capacity_bytes', 'Capacity in bytes of the volume', ({ capacityBytes }) => capacityBytes),
    family('available_bytes', 'Number of available bytes in the volume', ({ availableBytes }) => availableBytes),
    family('used_bytes', 'Number of used bytes in the volume', ({ usedBytes }) => usedBytes),
    family('inodes', 'Maximum number of inodes in the volume', ({ inodes }) => inodes),
    family('inodes_free', 'Number of free inodes in the volume', ({ inodesFree }) => inodesFree),
    family('inodes_used', 'Number of used inodes in the volume', ({ inodesUsed }) => inodesUsed),
  ];
}
