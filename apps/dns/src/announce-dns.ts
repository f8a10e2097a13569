import { announceReplica, type AnnouncerDependencies, publishService, sliceOf } from '#serving/announcer';
import { type Service } from '#api';
import { type RunningComponent } from '#telemetry';
import { type UpstreamAddress } from './upstream';

export interface PublishOptions {
  /** `10.96.0.10` */
  readonly clusterIp: string;
  /** Addresses on which pods reach the server, hence not loopback. All have the same port. */
  readonly endpoints: readonly UpstreamAddress[];
  /** Unique name of this replica. Part of object names, so it has to stay the same after a restart. */
  readonly replica: string;
}

const labels = {
  'k8s-app': 'kube-dns',
  'kubernetes.io/cluster-service': 'true',
  'kubernetes.io/name': 'CoreDNS',
} as const;

/**
 * Publishes this replica as an endpoint of the Service `kube-system/kube-dns` until it is stopped. Resolves when it is
 * published.
 */
export function announceDns(options: PublishOptions, dependencies: AnnouncerDependencies): Promise<RunningComponent> {
  const { clusterIp, endpoints, replica } = options;
  const name = `kube-dns-${replica}`;
  const managedBy = 'dns.nestor';
  const service = serviceFor(clusterIp);
  const port = endpoints[0]?.port ?? 53;
  const slice = sliceOf(service, {
    name,
    managedBy,
    labels: { 'k8s-app': labels['k8s-app'] },
    addresses: endpoints.map(({ address }) => address),
    ports: [
      { name: 'dns', port, protocol: 'UDP' },
      { name: 'dns-tcp', port, protocol: 'TCP' },
    ],
  });
  const publish = (): Promise<void> => publishService(dependencies.client, { service, slice });
  return announceReplica({ name, managedBy, description: 'DNS endpoint', publish }, dependencies);
}

function serviceFor(clusterIp: string): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'kube-system', name: 'kube-dns', labels: { ...labels } },
    spec: {
      clusterIP: clusterIp,
      clusterIPs: [clusterIp],
      type: 'ClusterIP',
      ports: [
        { name: 'dns', port: 53, protocol: 'UDP', targetPort: 53 },
        { name: 'dns-tcp', port: 53, protocol: 'TCP', targetPort: 53 },
      ],
    },
  };
}
