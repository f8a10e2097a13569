import { type ContainerPort, type Service as KubernetesService } from '#api';
import { isValidPortName } from '#machinery';
import { type Port } from '../load/keys';
import { replicasOf } from '../project';
import { isProduction, type Manifest, type ServiceContext } from './context';
import { exposedPortsOf } from './names';
import { isConfined, policy } from './networks';
import { portForwarderOf } from './port-forwarder';
import {
  checkMarks,
  findKeptPort,
  hostAddressOf,
  hostPortOf,
  isPublished,
  readMark,
  withPublicMarks,
} from './port-marks';

export interface Publication {
  readonly containerPorts: ContainerPort[];
  /** Services, a policy, and the port forwarder's Deployment. */
  readonly objects: Manifest[];
}

/** A port of the host can belong to only one pod, so several replicas and overlapping updates need a Service. */
function needsBalancing({ service, target }: ServiceContext, port: Port): boolean {
  if (target.forbidsHost) return true;
  if (service.deploy?.mode === 'global' || port.mode === 'host') return false;
  return replicasOf(service) > 1 || service.deploy?.update_config?.order === 'start-first';
}

/**
 * Publishes `ports`: as host ports, through a Service if replicas share them, and as node ports if the file names no number. A port that
 * is not published remains a port of the container. @throws ComposeError
 */
export function publicationOf(context: ServiceContext): Publication {
  checkMarks(context);
  const declared = publishablePortsOf(context);
  const ports = declared.filter((port) => isPublished(context, port));
  const numbered = ports.filter((port) => hostPortOf(port) !== undefined);
  const balanced = numbered.filter((port) => needsBalancing(context, port));
  const random = ports.filter((port) => !numbered.includes(port));
  const isOnHost = (port: Port): boolean => numbered.includes(port) && !balanced.includes(port);
  // The API warns of a container port that is there twice.
  const isFirstOfTarget = (port: Port): boolean =>
    port === [...ports, ...declared].find((one) => one.target === port.target && protocolOf(one) === protocolOf(port));
  const containerPorts = declared
    .filter((port) => ports.includes(port) || isFirstOfTarget(port))
    .map((port) => containerPortOf(context, port, isOnHost(port)));
  const opened = ports.map((port) => ({ containerPort: port.target, protocol: protocolOf(port) }));
  const exposed = exposedPortsOf(context).filter(
    ({ containerPort, protocol }) =>
      !declared.some((port) => port.target === containerPort && protocolOf(port) === protocol),
  );
  return {
    containerPorts: [...containerPorts, ...exposed],
    objects: [
      ...(balanced.length === 0 ? [] : balancerOf(context, balanced)),
      ...(random.length === 0 ? [] : [serviceOf(context, 'node-ports', 'NodePort', random)]),
      ...(ports.length === 0 ? [] : [openingOf(context, `published-${context.objectName}`, context.selector, opened)]),
    ],
  };
}

/** The port forwarder can listen on one address, but hides the client's. So a server uses it only for ports that are not marked. */
function usesLoadBalancer({ target, service }: ServiceContext): boolean {
  if (target.local === undefined || target.forbidsHost === true) return true;
  return isProduction(target) && (service.ports ?? []).some((port) => readMark(service, port));
}

function publishablePortsOf(context: ServiceContext): Port[] {
  const { ports = [], network_mode: mode } = context.service;
  if (mode?.startsWith('service:') || ports.length === 0) return [];
  if (mode === 'host') {
    context.note('ports', "as in Docker, they have no effect, because the service is on the host's network");
    return [];
  }
  if (isConfined(context)) {
    for (const port of ports)
      reportUnpublished(context, port, 'no network of the service leads outside', 'add such a network');
    return [];
  }
  return ports.filter((port) => {
    if (port.target < 1 || port.target > 65_535) throw context.error('ports', 'target must be from 1 to 65535', port);
    if (isPublished(context, port) && port.published?.includes('-'))
      context.note('ports', `only the first port of ${port.published} is used`, port);
    if (port.app_protocol && !context.target.isManaged) context.note('ports', 'app_protocol has no effect', port);
    const isShared = needsBalancing(context, port) && usesLoadBalancer(context);
    if (hostAddressOf(port) === undefined || (hostPortOf(port) !== undefined && !isShared)) return true;
    reportUnpublished(context, port, `a Service cannot listen only on ${port.host_ip}`, 'remove the address');
    return false;
  });
}

/** Where ports need a mark, nobody counts on a port that has none. @throws ComposeError if the port is marked as public */
function reportUnpublished(context: ServiceContext, port: Port, reason: string, remedy: string): void {
  if (!isProduction(context.target)) context.note('ports', `${port.target} is not published, because ${reason}`, port);
  else if (readMark(context.service, port))
    throw context.error('ports', `${port.target} cannot be public, because ${reason}; ${remedy}`, port);
}

function protocolOf({ protocol = 'tcp' }: Port): string {
  return protocol.toUpperCase();
}

function containerPortOf(context: ServiceContext, port: Port, isOnHost: boolean): ContainerPort {
  const isValidName = port.name === undefined || isValidPortName(port.name).length === 0;
  if (!isValidName) context.note('ports', `the name ${port.name} is left out, because Kubernetes refuses it`, port);
  return {
    name: isValidName ? port.name : undefined,
    containerPort: port.target,
    protocol: protocolOf(port),
    ...(isOnHost && { hostPort: hostPortOf(port), hostIP: hostAddressOf(port) }),
  };
}

/** Without root, a local cluster has no load balancers, so there a pod holds the host ports. */
function balancerOf(context: ServiceContext, ports: readonly Port[]): Manifest[] {
  const { target } = context;
  if (usesLoadBalancer(context)) {
    if (!target.isManaged)
      context.note('ports', 'replicas share these ports through a Service, which needs a load balancer');
    const balancer = serviceOf(context, 'published', 'LoadBalancer', ports);
    // Nestor's servers need no node ports, which would be public, too.
    if (target.isManaged && isProduction(target))
      balancer.spec = { ...balancer.spec, allocateLoadBalancerNodePorts: false };
    return [balancer];
  }
  const service = serviceOf(context, 'published', 'ClusterIP', ports);
  const hostPorts = ports.map((port) => ({
    ...containerPortOf(context, port, true),
    containerPort: hostPortOf(port) ?? 0,
  }));
  const forwarder = portForwarderOf(context, service.metadata.name, hostPorts);
  const opening = openingOf(
    context,
    `forwarded-${context.objectName}`,
    forwarder.spec?.selector.matchLabels,
    hostPorts,
  );
  return [service, opening, forwarder];
}

function serviceOf(
  context: ServiceContext,
  suffix: string,
  type: string,
  ports: readonly Port[],
): Manifest & KubernetesService {
  const entries = ports.map((one) => {
    const port = hostPortOf(one) ?? one.target;
    return { name: `${one.protocol ?? 'tcp'}-${port}`, protocol: protocolOf(one), port, targetPort: one.target };
  });
  return withPublicMarks(context, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: context.metadata(`${context.objectName}-${suffix}`),
    spec: {
      type,
      selector: context.selector,
      ports: [...new Map(entries.map((one) => [one.name, one])).values()],
      ...(type !== 'ClusterIP' && keepsClientAddress(context, ports) && { externalTrafficPolicy: 'Local' }),
    },
  });
}

/**
 * Otherwise clients get an address of the pods' range, which databases tend to trust. The price is that only nodes with a ready pod
 * accept connections, as with a host port. So ports that are merely kept stay on all nodes that have them now.
 */
function keepsClientAddress(context: ServiceContext, ports: readonly Port[]): boolean {
  return isProduction(context.target) && !ports.every((port) => findKeptPort(context, port)?.isForwardedByNodes);
}

/** Everybody outside the cluster. Where the addresses of pods are unknown: everybody. */
function openingSources({ target }: ServiceContext) {
  const { podCidrs } = target.local ?? {};
  if (podCidrs === undefined || target.forbidsHost) return undefined;
  const [ipv4, ipv6] = [false, true].map((isIpv6) => podCidrs.filter((cidr) => cidr.includes(':') === isIpv6));
  return [{ ipBlock: { cidr: '0.0.0.0/0', except: ipv4 } }, { ipBlock: { cidr: '::/0', except: ipv6 } }];
}

/** The policies of the networks would block clients of published ports. */
function openingOf(
  context: ServiceContext,
  name: string,
  matchLabels: Record<string, string> | undefined,
  opened: readonly ContainerPort[],
): Manifest {
  const ports = opened.map(({ protocol, containerPort }) => ({ protocol, port: containerPort }));
  return policy(context.metadata(name), {
    podSelector: { matchLabels },
    policyTypes: ['Ingress'],
    ingress: [{ from: openingSources(context), ports }],
  });
}
