import { type Endpoint, type EndpointSlice, type Service, type ServicePort } from '#api';
import { appendTo, type DeepReadonly, isSameList } from '#machinery';
import {
  candidates,
  decideCluster,
  decideLocal,
  flowEndpoints,
  isPort,
  type CandidateOptions,
} from './endpoint-choice';
import { parseBlock } from './address-block';
import { addressOfFamily, type IpFamily } from './ip';
import { serviceNameLabel } from './labels';
import { type MachineSocket } from './machine-guard';
import { type RuleSet, type ServicePortRule, transportProtocols } from './service-rules';

/** Services with this label are handled by another proxy. */
const PROXY_NAME_LABEL = 'service.kubernetes.io/service-proxy-name';
/** EndpointSlices with this label are only for DNS. */
const HEADLESS_LABEL = 'service.kubernetes.io/headless';

export interface ServiceRulesOptions {
  /** The IP family of the addresses in the rules. Default: IPv4. */
  readonly family?: IpFamily;
  /** Names of the nodes whose pods are on this host. */
  readonly localNodes: ReadonlySet<string>;
  /** Zones of these nodes, for endpoints with topology hints. Default: none. */
  readonly localZones?: ReadonlySet<string>;
  /** Whether the endpoint's pod is about to be stopped although its slice does not say so yet. */
  readonly isWithdrawn?: (endpoint: DeepReadonly<Endpoint>) => boolean;
  /** Whether to omit this external address and port, or this node port. */
  readonly isOffLimits?: ((socket: MachineSocket) => boolean) | undefined;
}

/** The rules of a Service, and what they were computed from. */
interface KnownRules {
  readonly slices: readonly DeepReadonly<EndpointSlice>[];
  /** The nodes and zones of this host. */
  readonly place: string;
  readonly rules: readonly ServicePortRule[];
}

/** Rules of earlier calls. They are reused for objects that are still the same, so that a change costs little with many Services. */
export type ServiceRulesCache = WeakMap<DeepReadonly<Service>, KnownRules>;

/**
 * Computes the rules for all Services with a cluster IP of one family. Any input gives a valid rule set: invalid addresses are omitted,
 * and if two Services claim the same address or node port, the first by namespace and name gets it.
 */
export function computeServiceRules(
  services: readonly DeepReadonly<Service>[],
  endpointSlices: readonly DeepReadonly<EndpointSlice>[],
  options: ServiceRulesOptions,
  cache: ServiceRulesCache = new WeakMap(),
): RuleSet {
  const slicesOf = groupByService(endpointSlices);
  const claims = new Set<string>();
  const { family = 'IPv4' } = options;
  const choice: CandidateOptions = {
    family,
    localNodes: options.localNodes,
    localZones: options.localZones ?? new Set(),
    isWithdrawn: options.isWithdrawn ?? (() => false),
  };
  const { isWithdrawn } = options;
  const place = JSON.stringify([[...choice.localNodes], [...choice.localZones]]);
  const rules: ServicePortRule[] = [];
  for (const [key, service] of sortedByKey(services)) {
    const clusterIp = clusterIpOf(service, family);
    if (clusterIp === undefined) continue;
    const slices = slicesOf.get(key) ?? [];
    let known = cache.get(service);
    const hasWithdrawn =
      isWithdrawn !== undefined && slices.some(({ endpoints }) => endpoints?.some(isWithdrawn) === true);
    if (known?.place !== place || hasWithdrawn || !isSameList(known.slices, slices)) {
      known = {
        slices,
        place,
        rules: (service.spec?.ports ?? []).flatMap((port) => ruleOf(key, service, clusterIp, port, slices, choice)),
      };
      if (hasWithdrawn) cache.delete(service);
      else cache.set(service, known);
    }
    for (const rule of known.rules) rules.push(...withoutClaimed(rule, claims, options));
  }
  return { rules };
}

/** Undefined if this proxy does not handle the Service: it is headless, an ExternalName, or handled by another proxy. */
function clusterIpOf({ metadata, spec }: DeepReadonly<Service>, family: IpFamily): string | undefined {
  if (spec?.type === 'ExternalName' || metadata?.labels?.[PROXY_NAME_LABEL] !== undefined) return undefined;
  const addresses = spec?.clusterIPs ?? [spec?.clusterIP ?? ''];
  return addresses.flatMap((address) => addressOfFamily(address, family) ?? [])[0];
}

function ruleOf(
  key: string,
  { spec = {}, status }: DeepReadonly<Service>,
  clusterIp: string,
  servicePort: DeepReadonly<ServicePort>,
  slices: readonly DeepReadonly<EndpointSlice>[],
  options: CandidateOptions,
): ServicePortRule[] {
  const { name = '', port, nodePort, protocol: upperProtocol = 'TCP' } = servicePort;
  const protocol = transportProtocols.get(upperProtocol);
  if (protocol === undefined || !isPort(port)) return [];

  const balancer = (status?.loadBalancer?.ingress ?? [])
    .filter(({ ipMode }) => (ipMode ?? 'VIP') === 'VIP')
    .flatMap(({ ip = '' }) => addressOfFamily(ip, options.family) ?? []);
  const external = (spec.externalIPs ?? []).flatMap((ip) => addressOfFamily(ip, options.family) ?? []);
  const externalIps = [...new Set([...external, ...balancer])];
  const isExposed = spec.type === 'NodePort' || spec.type === 'LoadBalancer';
  const sources = (spec.loadBalancerSourceRanges ?? []).filter(
    (cidr) => parseBlock(cidr.trim())?.family === options.family,
  );
  const all = candidates(
    slices.filter(({ metadata }) => metadata?.labels?.[HEADLESS_LABEL] === undefined),
    { name, protocol: upperProtocol },
    {
      ...options,
      // The endpoints of such a Service stay ready while their pods terminate.
      isWithdrawn: spec.publishNotReadyAddresses === true ? () => false : options.isWithdrawn,
    },
  );
  const isExternalLocal = spec.externalTrafficPolicy === 'Local';
  const cluster = decideCluster(all);
  const rule: ServicePortRule = {
    name: `${key}/${protocol}/${name}`,
    protocol,
    port,
    clusterIp,
    externalIps,
    ...(isExposed && isPort(nodePort) ? { nodePort } : {}),
    ...(status?.loadBalancer?.ingress?.some(({ hostname }) => hostname === 'localhost') && { isOnLocalhost: true }),
    ...(sources.length > 0
      ? {
          firewall: {
            addresses: externalIps.filter((ip) => balancer.includes(ip)),
            sources: sources.map((s) => s.trim()),
          },
        }
      : {}),
    ...(spec.sessionAffinity === 'ClientIP'
      ? { affinitySeconds: spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 10_800 }
      : {}),
    internal: spec.internalTrafficPolicy === 'Local' ? decideLocal(all) : cluster,
    external: isExternalLocal ? decideLocal(all) : cluster,
    cluster,
    flowEndpoints: flowEndpoints(all),
    keepsExternalSource: isExternalLocal,
  };
  return [rule];
}

/** The rule without the addresses and the node port that belong to an earlier one. Empty if that has the cluster IP and port. */
function withoutClaimed(
  rule: ServicePortRule,
  claims: Set<string>,
  { isOffLimits }: ServiceRulesOptions,
): ServicePortRule[] {
  const { protocol, port, nodePort, externalIps, firewall } = rule;
  const claim = (what: string): boolean => {
    if (claims.has(what)) return false;
    claims.add(what);
    return true;
  };
  if (!claim(`${rule.clusterIp} ${protocol} ${port}`)) return [];
  const claimExternal = (number: number, address?: string): boolean =>
    !isOffLimits?.({ address, port: `${number}/${protocol.toUpperCase()}` }) &&
    claim(`${address ?? 'node'} ${protocol} ${number}`);
  const free = externalIps.filter((ip) => claimExternal(port, ip));
  const hasNodePort = nodePort === undefined || claimExternal(nodePort);
  // The same object again, so that its part of the table need not be compiled again.
  if (free.length === externalIps.length && hasNodePort) return [rule];
  const { nodePort: _, ...others } = rule;
  return [
    {
      ...(hasNodePort ? rule : others),
      externalIps: free,
      ...(firewall === undefined
        ? {}
        : { firewall: { ...firewall, addresses: firewall.addresses.filter((ip) => free.includes(ip)) } }),
    },
  ];
}

function groupByService(slices: readonly DeepReadonly<EndpointSlice>[]): Map<string, DeepReadonly<EndpointSlice>[]> {
  const groups = new Map<string, DeepReadonly<EndpointSlice>[]>();
  for (const slice of slices) {
    const service = slice.metadata?.labels?.[serviceNameLabel];
    if (service === undefined) continue;
    const key = `${slice.metadata?.namespace}/${service}`;
    appendTo(groups, key, slice);
  }
  return groups;
}

function sortedByKey(services: readonly DeepReadonly<Service>[]): [string, DeepReadonly<Service>][] {
  return services
    .map((service): [string, DeepReadonly<Service>] => [
      `${service.metadata?.namespace}/${service.metadata?.name}`,
      service,
    ])
    .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}
