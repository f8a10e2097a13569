// `x-nestor.domain`: an Ingress with TLS, and updates that lose no request.
import { type Container, type Ingress, type Service as KubernetesService } from '#api';
import { type Service } from '../load/keys';
import { networkOwnerOf } from '../project';
import { isProduction, type Manifest, type ProjectContext, ServiceContext } from './context';
import { exposedPortsOf, virtualPortsOf } from './names';
import { policy } from './networks';
import { isNamedPublic } from './port-marks';
import { isCopiedFile } from './project-directories';

/** How long a replaced pod keeps serving, until every server has stopped sending it requests. */
const DRAIN_SECONDS = 5;
/** Docker has no such limits. The ingress's own, 1 MiB and 60 s, would refuse photos and end quiet WebSockets. */
const DEFAULT_BODY_BYTES = 100 * 2 ** 20;
const DEFAULT_TIMEOUT_MS = 3_600_000;
/** The ingress would ignore a much larger value. */
const MAX_BODY_BYTES = 512 * 2 ** 30;
const MAX_TIMEOUT_MS = 24 * 3_600_000;

/** Gives each service with a domain its port and its update order. The cluster of `nestor up` takes only the port. */
export function withDomainDefaults(context: ProjectContext): ProjectContext {
  const { project, target } = context;
  const services = { ...project.services };
  for (const name of project.selected.filter((one) => services[one]?.['x-nestor']))
    services[name] = isProduction(target)
      ? behindIngress(new ServiceContext(context, name))
      : { ...services[name], 'x-nestor': { port: services[name]?.['x-nestor']?.port } };
  return { ...context, project: { ...project, services } };
}

function listHosts(service: Service | undefined): string[] {
  const { domain = [], redirect_from: redirected = [] } = service?.['x-nestor'] ?? {};
  return [...domain, ...redirected];
}

function checkDomainKeys(context: ServiceContext): void {
  const { service, project, name } = context;
  const { max_body_size: bodyBytes = 0, timeout = DEFAULT_TIMEOUT_MS } = service['x-nestor'] ?? {};
  if (service.network_mode) throw context.error('x-nestor', 'a service with network_mode cannot have a domain');
  if (bodyBytes > MAX_BODY_BYTES)
    throw context.error('x-nestor', 'max_body_size must be at most 512g, or 0 for no limit');
  if (timeout < 1000 || timeout > MAX_TIMEOUT_MS) throw context.error('x-nestor', 'timeout must be from 1s to 24h');
  const hosts = listHosts(service);
  for (const [index, host] of hosts.entries()) {
    if (hosts.indexOf(host) < index) throw context.error('x-nestor', `${host} is in both domain and redirect_from`);
    const rival = project.selected.find((one) => one !== name && listHosts(project.services[one]).includes(host));
    if (rival !== undefined) throw context.error('x-nestor', `${rival} also has the domain ${host}`);
  }
}

function behindIngress(context: ServiceContext): Service {
  const { service, project, name } = context;
  const { ports = [], deploy, 'x-nestor': { domain: [domain] = [], port: given } = {} } = service;
  if (domain === undefined) {
    // On a laptop, `port` is the port behind the service's name below `localhost`.
    const { public: _marks, port: _port, domain: _none, ...ofDomain } = service['x-nestor'] ?? {};
    const unused = Object.keys(ofDomain);
    if (unused.length > 0) context.note('x-nestor', `${unused.join(', ')} has no effect without a domain`);
    return { ...service, 'x-nestor': { ...service['x-nestor'], domain: undefined } };
  }
  checkDomainKeys(context);
  const known = new Set([
    ...ports.map(({ target }) => target),
    ...exposedPortsOf(context).map((one) => one.containerPort),
  ]);
  const port = given ?? (known.size === 1 ? [...known][0] : undefined);
  if (port === undefined)
    throw context.error('x-nestor', `add the key port, with the container's HTTP port for ${domain}`);
  const hasData = Object.entries(project.services)
    .filter(([member]) => networkOwnerOf(project.services, member) === name)
    .some(
      ([member, { volumes, volumes_from: shared }]) =>
        shared?.length ||
        context.target.imageVolumes?.get(member)?.length ||
        volumes?.some((one) => one.type !== 'tmpfs' && !one.read_only && !isCopiedFile(context, one)),
    );
  return {
    ...service,
    'x-nestor': { ...service['x-nestor'], port },
    // Otherwise the service would also be public without TLS.
    ports: ports.filter((one) => one.target !== port || isNamedPublic(service, one)),
    deploy: { ...deploy, update_config: { order: hasData ? 'stop-first' : 'start-first', ...deploy?.update_config } },
  };
}

/** The port through which an Ingress or a cluster IP sends requests to a service. */
function servedPortOf(context: ServiceContext): number | undefined {
  const { domain, port } = context.service['x-nestor'] ?? {};
  return domain ? port : virtualPortsOf(context).find(({ protocol }) => protocol === 'TCP')?.port;
}

export function drainSecondsOf(context: ServiceContext): number {
  return servedPortOf(context) === undefined ? 0 : DRAIN_SECONDS;
}

/** A pod gets requests only when it listens, and serves them until the last one has arrived. */
export function withHandover(context: ServiceContext, container: Container): Container {
  const port = servedPortOf(context);
  if (port === undefined) return container;
  const { readinessProbe = { tcpSocket: { port }, periodSeconds: 2 }, lifecycle } = container;
  return {
    ...container,
    readinessProbe,
    lifecycle: { ...lifecycle, preStop: lifecycle?.preStop ?? { sleep: { seconds: DRAIN_SECONDS } } },
  };
}

export function domainObjectsOf(context: ServiceContext): Manifest[] {
  const {
    domain: domains,
    redirect_from: redirected = [],
    port = 0,
    max_body_size: bodyBytes = DEFAULT_BODY_BYTES,
    timeout = DEFAULT_TIMEOUT_MS,
    compression = true,
  } = context.service['x-nestor'] ?? {};
  if (domains === undefined) return [];
  const { selector, objectName } = context;
  const metadata = context.metadata(`${objectName}-domain`);
  const service: Manifest & KubernetesService = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector, ports: [{ name: 'domain', port }] },
  };
  const backend = { service: { name: metadata.name, port: { name: 'domain' } } };
  const limits = {
    'nginx.ingress.kubernetes.io/proxy-body-size': String(bodyBytes),
    'nginx.ingress.kubernetes.io/proxy-read-timeout': String(Math.ceil(timeout / 1000)),
  };
  const ingress = (name: string, hosts: string[], annotations = {}): Manifest & Ingress => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { ...metadata, name, annotations: { ...limits, ...annotations } },
    spec: {
      tls: [{ hosts, secretName: `${objectName}-tls` }],
      rules: hosts.map((host) => ({ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } })),
    },
  });
  // `from-to-www-redirect` would claim a www host for each of the domains.
  const redirect = ingress(`${objectName}-redirect`, redirected, {
    'nginx.ingress.kubernetes.io/permanent-redirect': `https://${domains[0]}$request_uri`,
    'nginx.ingress.kubernetes.io/permanent-redirect-code': '308',
  });
  const opening = policy(metadata, {
    podSelector: { matchLabels: selector },
    policyTypes: ['Ingress'],
    ingress: [{ ports: [{ port }] }],
  });
  const site = ingress(metadata.name, domains, { 'ingress.nestor.dev/compression': String(compression) });
  return [service, opening, site, ...(redirected.length > 0 ? [redirect] : [])];
}
