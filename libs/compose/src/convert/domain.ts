// `x-nestor.domain`: an Ingress with TLS, and updates that lose no request.
import { type Container, type Ingress, type Service as KubernetesService } from '#api';
import { type Service } from '../load/keys';
import { networkOwnerOf } from '../project';
import { isProduction, type Manifest, type ProjectContext, ServiceContext } from './context';
import { exposedPortsOf, virtualPortsOf } from './names';
import { policy } from './networks';
import { isCopiedFile } from './project-directories';

/** How long a replaced pod keeps serving, until every server has stopped sending it requests. */
const DRAIN_SECONDS = 5;

/** Gives each service with a domain its port and its update order. The cluster of `nestor up` ignores domains. */
export function withDomainDefaults(context: ProjectContext): ProjectContext {
  const { project, target } = context;
  const services = { ...project.services };
  for (const name of project.selected.filter((one) => services[one]?.['x-nestor']?.domain))
    services[name] = isProduction(target)
      ? behindIngress(new ServiceContext(context, name))
      : { ...services[name], 'x-nestor': undefined };
  return { ...context, project: { ...project, services } };
}

function behindIngress(context: ServiceContext): Service {
  const { service, project, name } = context;
  const { ports = [], deploy, 'x-nestor': { domain, port: given } = {} } = service;
  if (service.network_mode) throw context.error('x-nestor', 'a service with network_mode cannot have a domain');
  const rival = project.selected.find((one) => one !== name && project.services[one]?.['x-nestor']?.domain === domain);
  if (rival !== undefined) throw context.error('x-nestor', `${rival} also has the domain ${domain}`);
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
      ([, { volumes, volumes_from: shared }]) =>
        shared?.length || volumes?.some((one) => one.type !== 'tmpfs' && !one.read_only && !isCopiedFile(context, one)),
    );
  if (hasData && deploy?.update_config?.order === undefined)
    context.warn(
      'x-nestor',
      'an update stops the old version first, because it writes to volumes; if two versions can share them, set deploy.update_config.order: start-first',
    );
  return {
    ...service,
    'x-nestor': { domain, port },
    // Otherwise the service would also be public without TLS.
    ports: ports.filter(({ target }) => target !== port),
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
  const { domain: host, port = 0 } = context.service['x-nestor'] ?? {};
  if (host === undefined) return [];
  const { selector, objectName } = context;
  const metadata = context.metadata(`${objectName}-domain`);
  const service: Manifest & KubernetesService = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector, ports: [{ name: 'domain', port }] },
  };
  const backend = { service: { name: metadata.name, port: { name: 'domain' } } };
  const ingress: Manifest & Ingress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata,
    spec: {
      tls: [{ hosts: [host], secretName: `${objectName}-tls` }],
      rules: [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  };
  const opening = policy(metadata, {
    podSelector: { matchLabels: selector },
    policyTypes: ['Ingress'],
    ingress: [{ ports: [{ port }] }],
  });
  return [service, opening, ingress];
}
