import { type HostAlias, type PodSpec, type Service as KubernetesService, type ServicePort } from '#api';
import { appendTo, isDns1035Label, isDns1123Label, isDns1123Subdomain } from '#machinery';
import { dnsAliasesAnnotation, localhostPortAnnotation } from '#network';
import { objectName } from '../labels';
import { parseAssignment, parsePortRange } from '../load/short-syntax';
import { dependenciesOf, networksOf, type Project } from '../project';
import { type Manifest, mayLackNestor, type ServiceContext } from './context';
import { localhostPortOf } from './http-port';

/** A name by which others find a service, and the key that gives it. */
interface Alias {
  readonly name: string;
  readonly key: string;
}

function aliasesOf(project: Project, name: string): Alias[] {
  const { container_name: container, hostname, networks = {} } = project.services[name] ?? {};
  const links = Object.values(project.services).flatMap((service) => service.links ?? []);
  const aliases = [
    { name, key: 'name' },
    { name: container, key: 'container_name' },
    { name: hostname, key: 'hostname' },
    ...Object.values(networks).flatMap(({ aliases = [] }) =>
      aliases.map((alias) => ({ name: alias, key: 'networks' })),
    ),
    ...links.filter((link) => link.startsWith(`${name}:`)).map((link) => ({ name: link.split(':')[1], key: 'links' })),
  ];
  return aliases.flatMap(({ name: alias, key }) => (alias ? [{ name: alias.toLowerCase(), key }] : []));
}

/** The other services that have this name, or whose Service has it. */
function rivalsFor({ project, name }: ServiceContext, alias: string): string[] {
  const all = Object.keys(project.services);
  const hasName = (other: string): boolean =>
    objectName(other, all) === alias || aliasesOf(project, other).some((one) => one.name === alias);
  return all.filter((other) => other !== name && hasName(other));
}

/**
 * Headless Services resolve to the pods themselves, so every port works. Each name that a Service can have gets one. The others, and
 * names that services share, are in an annotation that Nestor's DNS reads.
 */
export function nameServicesOf(context: ServiceContext): Manifest[] {
  const { project, service, target } = context;
  const names = new Set([context.objectName]);
  const annotated = new Set<string>();
  for (const { name, key } of aliasesOf(project, context.name)) {
    if (names.has(name) || annotated.has(name)) continue;
    const rivals = rivalsFor(context, name);
    if (rivals.length === 0 && isDns1035Label(name).length === 0) {
      names.add(name);
      continue;
    }
    annotated.add(name);
    const stranger = rivals.find(
      (other) => networksOf(project.services[other] ?? {}).join() !== networksOf(service).join(),
    );
    if (stranger !== undefined) context.note(key, `${name} also resolves to ${stranger}, on all networks`);
    if (mayLackNestor(target))
      context.note(key, `only Nestor resolves ${name}; on other clusters, use ${context.objectName}`);
  }
  if (target.local !== undefined && !service.container_name)
    annotated.add(`${project.name}-${context.name}-1`.toLowerCase());
  const annotations: Record<string, string> =
    annotated.size === 0 ? {} : { [dnsAliasesAnnotation]: [...annotated].join(',') };
  const httpPort = localhostPortOf(context);
  if (httpPort !== undefined) annotations[localhostPortAnnotation] = String(httpPort);
  reportChangingAddress(context);
  return [...names].map((name) => nameService(context, name, name === context.objectName ? annotations : {}));
}

/** The ports of the cluster IP that stands for a service whose versions overlap. Empty if its name resolves to its pods. */
export function virtualPortsOf(context: ServiceContext): ServicePort[] {
  const { deploy } = context.service;
  if (deploy?.endpoint_mode !== 'vip' || deploy.update_config?.order !== 'start-first') return [];
  const ports = exposedPortsOf(context).map(({ containerPort: port, protocol }) => ({
    name: `${protocol.toLowerCase()}-${port}`,
    port,
    protocol,
  }));
  return [...new Map(ports.map((port) => [port.name, port])).values()];
}

function reportChangingAddress(context: ServiceContext): void {
  const {
    project,
    name,
    service: { deploy },
  } = context;
  if (virtualPortsOf(context).length > 0) return;
  const hasClients = Object.values(project.services).some((other) => name in dependenciesOf(other));
  if (deploy?.endpoint_mode === 'vip')
    context.note(
      'deploy.endpoint_mode',
      'without expose and order: start-first, the name resolves to all replicas, as with dnsrr',
    );
  else if (hasClients && deploy?.update_config?.order === 'start-first' && deploy.endpoint_mode === undefined)
    context.note(
      'deploy.update_config',
      'each update changes the address, which nginx resolves only once; to keep it, set expose and deploy.endpoint_mode: vip',
    );
}

function nameService(
  context: ServiceContext,
  name: string,
  annotations: Record<string, string>,
): Manifest & KubernetesService {
  const { deploy } = context.service;
  const ports = virtualPortsOf(context);
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...context.metadata(name), annotations },
    spec: {
      ...(ports.length > 0 ? { ports } : { clusterIP: 'None' }),
      // Docker resolves a container as soon as it runs. Swarm's rolling updates leave out unhealthy ones.
      publishNotReadyAddresses: deploy?.update_config === undefined,
      selector: context.selector,
    },
  };
}

/** `expose` only documents ports. Ranges are left out. */
export function exposedPortsOf(context: ServiceContext): { containerPort: number; protocol: string }[] {
  return (context.service.expose ?? []).flatMap((entry) => {
    const [ports = '', protocol = 'tcp'] = entry.split('/');
    const range = parsePortRange(ports);
    if (range === undefined) context.note('expose', `"${entry}" is no port, and has no effect`);
    if (range === undefined || range.first !== range.last) return [];
    return [{ containerPort: range.first, protocol: protocol.toUpperCase() }];
  });
}

/** The host name and the resolver of a service's pods. */
export function podNamesOf(context: ServiceContext): Partial<PodSpec> {
  const { dns_search: searches, dns_opt: options = [] } = context.service;
  const option = (text: string) => ({ name: text.split(':')[0], value: text.split(':')[1] });
  return {
    ...hostnameOf(context),
    hostAliases: hostAliasesOf(context),
    dnsConfig: { searches, options: options.map(option) },
  };
}

function hostnameOf(context: ServiceContext): Partial<PodSpec> {
  const { hostname, network_mode: mode } = context.service;
  if (!hostname) return {};
  if (mode === 'host') {
    context.note('hostname', "with network_mode: host, the container has the node's name");
    return {};
  }
  if (isDns1123Label(hostname).length === 0) return { hostname };
  if (hostname.length <= 64 && isDns1123Subdomain(hostname).length === 0) {
    if (mayLackNestor(context.target)) context.note('hostname', 'a host name with dots needs Kubernetes 1.35');
    return { hostnameOverride: hostname };
  }
  context.note('hostname', `Kubernetes refuses this name, so the container calls itself ${objectName(hostname)}`);
  return { hostname: objectName(hostname) };
}

function hostAliasesOf(context: ServiceContext): HostAlias[] {
  const byAddress = new Map<string, string[]>();
  for (const [name, given] of (context.service.extra_hosts ?? []).map(parseAssignment)) {
    const address = given === 'host-gateway' ? context.target.local?.hostAddress : given;
    if (!address) context.note('extra_hosts', `${name} is left out, because the address of host-gateway is unknown`);
    else if (isDns1123Subdomain(name.toLowerCase()).length > 0)
      context.note('extra_hosts', `${name} is left out, because Kubernetes refuses this name`);
    else appendTo(byAddress, address, name.toLowerCase());
  }
  return [...byAddress].map(([ip, hostnames]) => ({ ip, hostnames }));
}
