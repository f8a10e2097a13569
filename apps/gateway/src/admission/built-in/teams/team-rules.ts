import { type Ingress, type Pod, type Service } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { announcerOf } from '#network';
import { hostPortsOf, isPodTerminal } from '#pods';
import { type TeamDomains } from '#teams';
import { type PodView } from '../pod-security/pod-checks';

export type AnyObject = DeepReadonly<KubernetesObject>;

/** The fields with host names in Gateways, ListenerSets and routes. */
interface GatewayObject {
  readonly spec?: { readonly hostnames?: string[]; readonly listeners?: { readonly hostname?: string }[] };
}

/** The hosts that an Ingress or an object of the Gateway API routes or wants a certificate for. `*` stands for all. */
export function claimedHosts(object: AnyObject): string[] {
  if (object.kind !== 'Ingress') {
    const { hostnames = [], listeners = [] } = (object as GatewayObject).spec ?? {};
    const hosts = [...hostnames, ...listeners.map(({ hostname }) => hostname || '*')];
    return hosts.length > 0 ? hosts : ['*'];
  }
  const { rules = [], tls = [], defaultBackend } = (object as Ingress).spec ?? {};
  const annotation = (name: string): string =>
    object.metadata?.annotations?.[`nginx.ingress.kubernetes.io/${name}`]?.trim().toLowerCase() ?? '';
  const routed = rules.map(({ host }) => host || '*');
  const redirected = /^[1t]/.test(annotation('from-to-www-redirect')) ? routed : [];
  return [
    ...routed,
    ...tls.flatMap(({ hosts = [] }) => hosts),
    ...(annotation('server-alias').match(/[^\s,]+/g) ?? []),
    ...redirected.map((host) => (host.startsWith('www.') ? host.slice(4) : `www.${host}`)),
    ...(defaultBackend === undefined ? [] : ['*']),
  ];
}

/** A team may use only its own domains, and nobody else may use those. */
export function hostViolations(route: AnyObject, domains: TeamDomains): string[] {
  const team = domains.teamOfNamespace(route.metadata?.namespace);
  return [...new Set(claimedHosts(route))].flatMap((host) => {
    if (host === domains.dashboard)
      return domains.isForeign(route.metadata?.namespace, host)
        ? `the host ${host} belongs to the dashboard; choose another host`
        : [];
    const owner = domains.ownerOf(host);
    if (owner === team) return [];
    if (owner !== undefined)
      return `the host ${host} belongs to the team ${owner}; choose another host, or a namespace of that team`;
    if (host === '*')
      return `the team ${team} may not serve all hosts; name a host in each rule, and use the path / instead of a defaultBackend`;
    return `the host ${host} is not in a domain of the team ${team}; an administrator can add it with: nestor team set ${team} --domain '${host}'`;
  });
}

/** These classes would preempt the pods of other teams, and are never evicted. */
export function priorityViolations(pod: PodView | undefined): string[] {
  const name = pod?.spec?.priorityClassName;
  return name?.startsWith('system-') ? [`a team may not use the priority class ${name}; remove priorityClassName`] : [];
}

/** @param neighbours returns the Services and pods of all namespaces */
export function serviceViolations(service: AnyObject, neighbours: () => readonly AnyObject[]): string[] {
  const violations = ((service as Service).spec?.externalIPs ?? []).map(
    (ip) => `a team may not take the traffic for ${ip}; remove externalIPs, and use the type LoadBalancer`,
  );
  const wanted = new Set(publishedPorts(service));
  const others = wanted.size === 0 ? [] : neighbours();
  // With an address pool, each load balancer has an address of its own.
  if (others.some((other) => other.kind === 'Service' && announcerOf(other))) return violations;
  for (const other of others.filter(({ metadata }) => metadata?.namespace !== service.metadata?.namespace)) {
    for (const port of publishedPorts(other).filter((one) => wanted.has(one)))
      violations.push(`the namespace ${other.metadata?.namespace} already publishes port ${port}; choose another port`);
  }
  return violations;
}

/** The ports that a pod or a load balancer takes on the addresses of nodes. */
function publishedPorts(object: AnyObject): string[] {
  const format = ({ port, protocol = 'TCP' }: { port: number; protocol?: string }): string => `${port}/${protocol}`;
  if (object.kind === 'Pod') return isPodTerminal(object) ? [] : hostPortsOf(object as Pod).map(format);
  const { type, loadBalancerClass, ports = [] } = (object as Service).spec ?? {};
  return type === 'LoadBalancer' && !loadBalancerClass ? ports.map(format) : [];
}
