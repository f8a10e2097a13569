// Reads from a project's objects which ports other machines can reach, and which of them a Compose file has marked as public.
import { type CronJob, type Deployment, type Service } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { serviceLabel } from '../labels';

/** On a workload or Service: the names of its open ports that the file marks as public, with commas between them. */
export const publicPortsAnnotation = 'compose.nestor.dev/public-ports';

/** The name for all ports of a service with `network_mode: host`. */
export const hostNetworkPorts = 'host-network';

type ProjectObject = DeepReadonly<KubernetesObject> & { readonly kind: string };

/** A port that other machines can reach. */
export interface OpenPort {
  /** As in `serviceLabel`. */
  readonly service: string;
  /** From `nameOpenPort`, or `hostNetworkPorts`. */
  readonly port: string;
  /** False for a port that an earlier version has opened unasked. */
  readonly isMarked: boolean;
  /** Whether several nodes forward the port to pods on other nodes, which hides the client's address. */
  readonly isForwardedByNodes: boolean;
}

interface PortBinding {
  /** Undefined: all addresses. */
  readonly address?: string;
  /** Undefined for a node port, whose number the cluster chooses. */
  readonly published?: number;
  readonly target: number | string;
  readonly protocol?: string;
}

/** `5432/tcp`, `10.0.0.5:53/udp` or `node-port:80/tcp`. The name is the same for a host port and for the port of a load balancer. */
export function nameOpenPort({ address = '0.0.0.0', published, target, protocol = 'tcp' }: PortBinding): string {
  const prefix = address === '0.0.0.0' ? '' : `${address}:`;
  const number = published === undefined ? `node-port:${target}` : prefix + published;
  return `${number}/${protocol.toLowerCase()}`;
}

export function isLoopback(address = ''): boolean {
  return /^(127\.|::1$)/.test(address);
}

/** The open ports of a workload, CronJob or Service, live or planned. Other objects have none. */
export function listOpenPorts(object: ProjectObject): OpenPort[] {
  const { labels, annotations } = object.metadata ?? {};
  const marked = annotations?.[publicPortsAnnotation]?.split(',') ?? [];
  const names = object.kind === 'Service' ? nameServicePorts(object) : nameHostPorts(object);
  const { spec, status }: DeepReadonly<Service> = object.kind === 'Service' ? object : {};
  const hasSeveralAddresses = (status?.loadBalancer?.ingress?.length ?? 0) > 1;
  return [...new Set(names)].map((port) => ({
    service: labels?.[serviceLabel] ?? '',
    port,
    isMarked: marked.includes(port),
    isForwardedByNodes: hasSeveralAddresses && spec?.externalTrafficPolicy !== 'Local',
  }));
}

/** The ports that stay open although no file has marked them. */
export function findUnmarkedPorts(objects: readonly ProjectObject[]): OpenPort[] {
  return objects.flatMap(listOpenPorts).filter(({ isMarked }) => !isMarked);
}

function nameServicePorts({ spec: { type, ports = [] } = {} }: DeepReadonly<Service>): string[] {
  if (type !== 'LoadBalancer' && type !== 'NodePort') return [];
  return ports.map(({ port, targetPort = port, protocol }) =>
    nameOpenPort({ published: type === 'LoadBalancer' ? port : undefined, target: targetPort, protocol }),
  );
}

function nameHostPorts(object: ProjectObject): string[] {
  const workload = object.kind === 'CronJob' ? (object as DeepReadonly<CronJob>).spec?.jobTemplate : object;
  const pod = (workload as DeepReadonly<Deployment> | undefined)?.spec?.template?.spec;
  if (pod?.hostNetwork === true) return [hostNetworkPorts];
  return (pod?.containers ?? [])
    .flatMap(({ ports = [] }) => ports)
    .filter(({ hostPort, hostIP }) => hostPort && !isLoopback(hostIP))
    .map(({ hostIP, hostPort, containerPort, protocol }) =>
      nameOpenPort({ address: hostIP || undefined, published: hostPort, target: containerPort, protocol }),
    );
}
