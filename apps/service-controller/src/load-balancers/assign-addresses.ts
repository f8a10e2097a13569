import { type EndpointSlice, type LoadBalancerIngress, type Node, type Service } from '#api';
import { type DeepReadonly, isConditionTrue, keyOf } from '#machinery';
import { ipFamily, serviceNameLabel } from '#network';

/** Nodes with this label are not used by load balancers. */
const excludedLabel = 'node.kubernetes.io/exclude-from-external-load-balancers';

export interface Assignment {
  readonly ingress: readonly LoadBalancerIngress[];
  /** The ports that it has on the nodes: `80/TCP`. */
  readonly ports?: readonly string[];
  /** Why the Service has no address. */
  readonly problem?: string;
  /** The node that announces the address, if it is one of a pool. */
  readonly announcer?: string;
}

export interface Cluster {
  readonly services: readonly DeepReadonly<Service>[];
  readonly nodes: readonly DeepReadonly<Node>[];
  /** The last assignments of this process. */
  readonly previous?: ReadonlyMap<string, Assignment>;
  /** The EndpointSlices of a Service. */
  readonly slicesOf: (service: DeepReadonly<Service>) => readonly DeepReadonly<EndpointSlice>[];
  /** The endpoints of the API server, which may be on nodes. */
  readonly apiServers?: DeepReadonly<EndpointSlice> | undefined;
  /** The endpoints of the ingress, which may be on nodes. */
  readonly ingresses?: readonly DeepReadonly<EndpointSlice>[];
}

/** Whether this controller assigns the Service's addresses. A class names another controller. */
export function isOurs({ spec, metadata }: DeepReadonly<Service>): boolean {
  return spec?.type === 'LoadBalancer' && !spec.loadBalancerClass && metadata?.deletionTimestamp === undefined;
}

/**
 * Gives the Services of type LoadBalancer the addresses of the nodes, as the load balancer of k3s does: external ones if a node has one, else
 * internal ones. With `externalTrafficPolicy: Local` only nodes with ready endpoints count. All Services share these addresses, so each port
 * stays with the Service that has it, and otherwise goes to the oldest Service that wants it.
 * @returns by `namespace/name`
 */
export function assignNodeAddresses(cluster: Cluster, lowestLocalhostPort?: number): ReadonlyMap<string, Assignment> {
  const { nodes, apiServers, ingresses = [] } = cluster;
  const rank = (service: DeepReadonly<Service>): number => {
    const held = cluster.previous?.get(keyOf(service))?.ports;
    if (listPorts(service).every((port) => held?.includes(port))) return 0;
    return service.status?.loadBalancer?.ingress?.length ? 1 : 2;
  };
  const services = cluster.services.filter(isOurs).sort((a, b) => rank(a) - rank(b) || byAge(a, b));
  // Called for each node that changes, and most clusters have no such Services.
  if (services.length === 0) return new Map();
  // Connections to the servers of the cluster itself must reach them.
  const owners = new Map<string, string>();
  for (const { status } of nodes)
    owners.set(`${status?.daemonEndpoints?.kubeletEndpoint?.Port}/TCP`, 'the cluster itself');
  for (const { port } of apiServers?.ports ?? []) owners.set(`${port}/TCP`, 'the cluster itself');
  const nodeAddresses = new Set(nodes.flatMap(({ status }) => status?.addresses ?? []).map(({ address }) => address));
  for (const { metadata, endpoints, ports } of ingresses) {
    if (!endpoints?.some(({ addresses }) => addresses.some((address) => nodeAddresses.has(address)))) continue;
    const owner = `the ingress (EndpointSlice ${metadata?.namespace}/${metadata?.name})`;
    for (const { port, protocol = 'TCP' } of ports ?? []) owners.set(`${port}/${protocol}`, owner);
  }
  const assignments = new Map<string, Assignment>();
  for (const service of services) {
    const key = keyOf(service);
    const ports = listPorts(service);
    const taken = ports.find((port) => owners.has(port));
    const problem =
      taken === undefined
        ? localhostProblem(service, lowestLocalhostPort)
        : `port ${taken} is used by ${owners.get(taken)}`;
    if (problem !== undefined) {
      assignments.set(key, { ingress: [], problem });
      continue;
    }
    for (const port of ports) owners.set(port, `the load balancer of ${key}`);
    const ingress = addressesOf(usableNodes(service, cluster), service.spec?.ipFamilies).map((ip) => ({
      ip,
      ipMode: 'VIP',
    }));
    assignments.set(key, { ports, ingress: lowestLocalhostPort === undefined ? ingress : [{ hostname: 'localhost' }] });
  }
  return assignments;
}

function listPorts({ spec }: DeepReadonly<Service>): string[] {
  return (spec?.ports ?? []).map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`);
}

/** The node forwards each port of `localhost` to its node port, which hides the client's address. */
function localhostProblem({ spec }: DeepReadonly<Service>, lowestPort: number | undefined): string | undefined {
  if (lowestPort === undefined) return undefined;
  if (spec?.loadBalancerSourceRanges?.length) return 'loadBalancerSourceRanges needs a cluster with root';
  for (const { port, nodePort, protocol } of spec?.ports ?? []) {
    if (port < lowestPort) return `port ${port} needs root or a container engine; use a port from ${lowestPort} on`;
    if (!nodePort || protocol === 'SCTP') return `without root, port ${port} must be TCP or UDP, and have a node port`;
  }
  return undefined;
}

/** The ready nodes that may receive traffic for the Service. */
export function usableNodes(
  service: DeepReadonly<Service>,
  { nodes, slicesOf }: Pick<Cluster, 'nodes' | 'slicesOf'>,
): readonly DeepReadonly<Node>[] {
  const isLocal = service.spec?.externalTrafficPolicy === 'Local';
  const ready = isLocal ? nodesWithEndpoints(slicesOf(service)) : undefined;
  return nodes.filter((node) => isAvailable(node) && ready?.has(node.metadata?.name ?? '') !== false);
}

function isAvailable({ metadata, status }: DeepReadonly<Node>): boolean {
  return metadata?.labels?.[excludedLabel] === undefined && isConditionTrue(status, 'Ready');
}

function nodesWithEndpoints(slices: readonly DeepReadonly<EndpointSlice>[]): ReadonlySet<string> {
  const ready = slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  return new Set(ready.flatMap(({ nodeName }) => nodeName ?? []));
}

function addressesOf(nodes: readonly DeepReadonly<Node>[], families: readonly string[] = ['IPv4']): string[] {
  const all = nodes.flatMap(({ status }) => status?.addresses ?? []);
  return families.flatMap((family) => {
    const ofType = (wanted: string): string[] =>
      all.flatMap(({ type, address }) => (type === wanted && ipFamily(address) === family ? [address] : []));
    const external = ofType('ExternalIP');
    return [...new Set(external.length > 0 ? external : ofType('InternalIP'))].sort();
  });
}

export function byAge({ metadata: a }: DeepReadonly<Service>, { metadata: b }: DeepReadonly<Service>): number {
  const [first, second] = [a, b].map((one) => `${one?.creationTimestamp} ${one?.namespace}/${one?.name}`);
  return (first ?? '') < (second ?? '') ? -1 : 1;
}

export function serviceKeyOf({ metadata }: DeepReadonly<EndpointSlice>): string {
  return `${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}`;
}
