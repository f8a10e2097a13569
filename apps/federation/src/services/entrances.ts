import { type EndpointSlice, type Node, type Service } from '#api';
import { type DeepReadonly } from '#machinery';
import { addressOfFamily } from '#network';

type Slices = readonly DeepReadonly<EndpointSlice>[];

interface Entrance {
  readonly addresses: readonly string[];
  readonly ports: readonly { readonly name?: string; readonly protocol?: string; readonly port: number }[];
}

/** Whether the Service can be reached from outside its cluster. */
export function isExposed(service: DeepReadonly<Service> | undefined): service is DeepReadonly<Service> {
  return service?.spec?.type === 'NodePort' || service?.spec?.type === 'LoadBalancer';
}

/** The nodes with ready endpoints. Their node ports work with every traffic policy. */
export function nodesWithEndpoints(slices: Slices): readonly string[] {
  const ready = slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  return [...new Set(ready.flatMap(({ nodeName }) => nodeName ?? []))].sort();
}

/**
 * The endpoints through which other clusters reach an exposed Service: the addresses of its load balancer, otherwise its node ports.
 * Without ready pods there are none, so that clients use other clusters.
 * @param nodes the nodes named by `nodesWithEndpoints`
 */
export function entrances(
  service: DeepReadonly<Service>,
  slices: Slices,
  nodes: readonly DeepReadonly<Node>[],
): Slices {
  const isReady = slices.some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false));
  const { addresses, ports } = loadBalancer(service) ?? nodePorts(service, nodes);
  return (['IPv4', 'IPv6'] as const).flatMap((addressType) => {
    const own = addresses.flatMap((address) => addressOfFamily(address, addressType) ?? []);
    if (own.length === 0 || !isReady) return [];
    const endpoints = own.map((address) => ({ addresses: [address], conditions: { ready: true } }));
    const name = `${service.metadata?.name}-${addressType.toLowerCase()}`;
    return [{ metadata: { name }, addressType, endpoints, ports }];
  });
}

function loadBalancer({ spec, status }: DeepReadonly<Service>): Entrance | undefined {
  const addresses = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
  if (addresses.length === 0) return undefined;
  return { addresses, ports: (spec?.ports ?? []).map(({ name, protocol, port }) => portOf(name, protocol, port)) };
}

function nodePorts({ spec }: DeepReadonly<Service>, nodes: readonly DeepReadonly<Node>[]): Entrance {
  return {
    addresses: nodes.flatMap(({ status }) => {
      const ofType = (wanted: string): string[] =>
        (status?.addresses ?? []).flatMap(({ type, address }) => (type === wanted ? [address] : []));
      const external = ofType('ExternalIP');
      return external.length > 0 ? external : ofType('InternalIP');
    }),
    ports: (spec?.ports ?? []).flatMap(({ name, protocol, nodePort }) =>
      nodePort === undefined ? [] : [portOf(name, protocol, nodePort)],
    ),
  };
}

function portOf(name: string | undefined, protocol: string | undefined, port: number): Entrance['ports'][number] {
  return { ...(name === undefined ? {} : { name }), ...(protocol === undefined ? {} : { protocol }), port };
}
