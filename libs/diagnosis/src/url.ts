import { isPodActive } from '#pods';
import { type Backend, backendsOf, matchesHost, type Route } from './backends';
import { causesOf, formatRef, type ObjectRef, type Problem, type ProblemId, refKey, refOf } from './problem';
import { withLastChange } from './changes';
import { type Context, contextOf, type Finding, finding, quote } from './finding';
import { causesIn } from './diagnose';
import { inspectingOnly } from './observations';
import { findServiceByHost, hasLocalhostName, stoppedLocalhostName, unknownLocalhostName } from './localhost-name';
import { nearName } from './near-names';
import {
  closedHostPort,
  findHostPortOwners,
  findPublishingServices,
  localPortOf,
  unpublishedPort,
} from './published-port';
import { toCause } from './root-causes';
import { hasReadyEndpoints } from './rules/services';
import { type Of, type Snapshot } from './snapshot';
import { type Hop, traceHops } from './url-hops';

export interface UrlTrace {
  /** The Ingress or HTTPRoute and the Service that serve the URL, or else what publishes its port. Empty if nothing does. */
  readonly route: readonly ObjectRef[];
  readonly hops: readonly Hop[];
  readonly causes: readonly Problem[];
}

interface Candidate {
  readonly route: Route;
  readonly backend: Backend;
}

const symptoms: ReadonlySet<ProblemId> = new Set([
  'request-fails',
  'connection-fails',
  'url-unreachable',
  'route-fails',
  'url-fails',
  'url-fails-sometimes',
]);
const mostRedirects = 3;
const portCauses = /^(target-port-|listens-on-other-port)/;
const tlsCauses = /^(tls-|certificate-)/;

/** Follows a URL to the rule and the Service that serve it, and returns the causes on that way. */
export function traceUrl(snapshot: Snapshot, url: URL, redirects = 0): UrlTrace {
  const context = contextOf(snapshot);
  const { view } = context;
  const all = [...view.live('Ingress'), ...view.live('HTTPRoute')].flatMap((route) =>
    backendsOf(route).map((backend) => ({ route, backend })),
  );
  const ofHost = all.filter((candidate) => hostScore(candidate, url.hostname) > 0);
  const [chosen] = ofHost
    .filter(({ backend }) => matchesPath(backend, url.pathname))
    .sort((a, b) => hostScore(b, url.hostname) - hostScore(a, url.hostname) || pathScore(b) - pathScore(a));
  const named = findServiceByHost(context, url);
  const hasOwnRule = ofHost.some(({ backend }) => backend.hosts.length > 0);
  if (named !== undefined && hasLocalhostName(named) && !hasOwnRule) return traceName(snapshot, context, named);
  if (ofHost.length === 0 && url.hostname.endsWith('.localhost') && (named !== undefined || all.length === 0))
    return { route: [], hops: [], causes: [toCause(unknownLocalhostName(context, url))] };
  const port = localPortOf(url);
  const atPort = port === undefined ? undefined : tracePort(snapshot, context, url, port, chosen);
  if (atPort !== undefined && (atPort.route.length > 0 || ofHost.length === 0)) return atPort;
  if (chosen === undefined) return { route: [], hops: [], causes: [toCause(unrouted(url, all, ofHost))] };

  const route = refOf(chosen.route);
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    namespace: chosen.backend.namespace,
    name: chosen.backend.service,
  };
  const { hops, found: atHop, redirectedTo } = traceHops(context, url, chosen.route, chosen.backend);
  if (redirectedTo !== undefined && redirects < mostRedirects) {
    const next = traceUrl(snapshot, new URL(redirectedTo), redirects + 1);
    return { ...next, route: next.route.length > 0 ? next.route : [route, service], hops: [...hops, ...next.hops] };
  }
  const causes = causesIn(contextOf(inspectingOnly(snapshot, [service.namespace])));
  const ofService = causesOf(causes, service).filter((cause) => !isInOtherService(context, cause, service));
  const onTheWay = causesOf(causes, route).filter(
    (cause) => ofService.includes(cause) || isInFront(cause, chosen, url),
  );
  const more = [missingTls(chosen.route, url), ofService.length === 0 ? emptyService(context, service) : undefined];
  const known = [...onTheWay, ...more.flatMap((found) => (found ? toCause(found) : []))];
  // The rules have asked the pod for `/`, which says nothing about this URL.
  const relevant = known.filter(({ id }) => id !== 'request-fails');
  return { route: [route, service], hops, causes: atHop ? withFailedHop(context, atHop, relevant, causes) : relevant };
}

/**
 * The causes behind a port of this machine. It gets no request, because it need not speak HTTP.
 * @param rule matches the URL. It wins unless it is for all hosts and a pod has the port, because an ingress may have any port
 */
function tracePort(
  snapshot: Snapshot,
  context: Context,
  url: URL,
  port: number,
  rule: Candidate | undefined,
): UrlTrace | undefined {
  if (rule !== undefined && rule.backend.hosts.length > 0) return undefined;
  const owners = [...findHostPortOwners(context, port), ...(rule ? [] : findPublishingServices(context, port))];
  const [first] = owners;
  if (first === undefined) return { route: [], hops: [], causes: [toCause(unpublishedPort(context, url, port))] };
  const atPort = first.kind === 'Service' ? emptyService(context, first) : closedHostPort(context, port);
  return traceOwners(snapshot, owners, atPort);
}

function traceName(snapshot: Snapshot, context: Context, service: Of<'Service'>): UrlTrace {
  const ref = refOf(service);
  const workloads = context.workloads.selectedBy(ref.namespace ?? '', service.spec?.selector);
  const atPort = stoppedLocalhostName(context, service) ?? emptyService(context, ref);
  return traceOwners(snapshot, [ref, ...workloads.map((workload) => workload.ref)], atPort);
}

/** @param atPort counts only if the owners have no cause that explains it */
function traceOwners(snapshot: Snapshot, owners: readonly ObjectRef[], atPort: Finding | undefined): UrlTrace {
  const namespaces = owners.map(({ namespace = '' }) => namespace);
  const all = causesIn(contextOf(inspectingOnly(snapshot, namespaces)));
  const causes = [...new Set(owners.flatMap((owner) => causesOf(all, owner)))];
  const isExplained = causes.some(
    ({ id, severity }) => id === atPort?.id || id === 'compose-service-stopped' || severity === 'critical',
  );
  return {
    route: owners.slice(0, 1),
    hops: [],
    causes: atPort && !isExplained ? [toCause(atPort), ...causes] : causes,
  };
}

/** Whether a cause is a wrong port of another Service in front of the same pods. */
function isInOtherService({ view, workloads }: Context, { id, object }: Problem, service: ObjectRef): boolean {
  if (!portCauses.test(id) || refKey(object) === refKey(service)) return false;
  const [own = [], others = []] = [service, object].map(({ namespace = '', name }) =>
    workloads.selectedBy(namespace, view.find('Service', namespace, name)?.spec?.selector),
  );
  return own.some((workload) => others.includes(workload));
}

/** A failed request is the cause only if nothing on its way, or behind its pod, explains it. */
function withFailedHop(
  context: Context,
  found: Finding,
  onTheWay: readonly Problem[],
  all: readonly Problem[],
): Problem[] {
  const behind = found.symptomOf?.kind === 'Service' ? causesOf(all, found.symptomOf) : [];
  const others = [...new Set([...onTheWay, ...behind])].filter(
    ({ id }) => id !== found.id && !(portCauses.test(id) && portCauses.test(found.id)),
  );
  const own = withLastChange(context, toCause(found));
  if (!symptoms.has(found.id)) return [own, ...others];
  return others.some(({ severity }) => severity === 'critical') ? others : [...others, own];
}

/** Whether a cause in a route or its Gateway concerns this URL, and not only another rule. */
function isInFront({ id, object, params }: Problem, { route, backend }: Candidate, url: URL): boolean {
  if (tlsCauses.test(id)) return url.protocol === 'https:';
  if (refKey(object) !== refKey(refOf(route))) return object.kind === 'Gateway';
  if (id === 'path-not-rewritten') return params['path'] === backend.path?.value.replace(/\/+$/, '');
  if (id === 'service-port-missing' && params['port'] !== backend.port) return false;
  return (id !== 'backend-service-missing' && id !== 'service-port-missing') || params['name'] === backend.service;
}

/** 0 if the rule is not for the host. An exact host wins over a wildcard, and that over a rule for all hosts. */
function hostScore({ route, backend: { hosts } }: Candidate, host: string): number {
  if (hosts.length === 0) return 1;
  if (hosts.includes(host)) return 3;
  // In the Gateway API a wildcard stands for any number of labels.
  const isBelow = (pattern: string): boolean =>
    route.kind === 'HTTPRoute' && pattern.startsWith('*.') && host.endsWith(pattern.slice(1));
  return hosts.some((pattern) => matchesHost(pattern, host) || isBelow(pattern)) ? 2 : 0;
}

function pathScore({ backend: { path } }: Candidate): number {
  return path === undefined ? -1 : path.value.length * 2 + Number(path.type === 'Exact');
}

function matchesPath({ path }: Backend, requested: string): boolean {
  if (path === undefined) return true;
  if (path.type === 'Exact') return path.value === requested;
  if (path.type.endsWith('Prefix')) return `${requested}/`.startsWith(path.value.replace(/\/*$/, '/'));
  // Controllers differ in their regular expressions, so only the literal beginning is compared.
  return requested.startsWith(path.value.replace(/^\^/, '').replace(/\/?[.([*?+$\\].*/, ''));
}

function unrouted(
  { hostname: host, pathname: path, href }: URL,
  all: readonly Candidate[],
  ofHost: readonly Candidate[],
): Finding {
  const [closest] = ofHost;
  if (closest === undefined) {
    const suggestion = nearName(
      host,
      all.flatMap(({ backend }) => backend.hosts),
    );
    return finding('host-not-routed', { apiVersion: '', kind: 'URL', name: href }, { host }, { suggestion });
  }
  const evidence = quote(
    'spec',
    ...ofHost
      .slice(0, 10)
      .map(({ route, backend }) => `${formatRef(refOf(route))}: ${backend.path?.value} (${backend.path?.type})`),
  );
  const suggestion = nearName(
    path,
    ofHost.flatMap(({ backend }) => backend.path?.value ?? []),
  );
  return finding('path-not-routed', refOf(closest.route), { host, path }, { evidence, suggestion });
}

function missingTls(route: Route, { protocol, hostname: host }: URL): Finding | undefined {
  if (protocol !== 'https:' || route.kind !== 'Ingress') return undefined;
  const { tls = [] } = (route as Of<'Ingress'>).spec ?? {};
  // Without any entry, a default certificate or a load balancer may serve TLS.
  if (tls.length === 0 || tls.some(({ hosts = [host] }) => hosts.some((pattern) => matchesHost(pattern, host))))
    return undefined;
  return finding('tls-not-configured', refOf(route), { host }, { severity: 'warning', field: ['spec', 'tls'] });
}

function emptyService({ view, workloads }: Context, ref: ObjectRef): Finding | undefined {
  const service = view.find('Service', ref.namespace ?? '', ref.name);
  if (service === undefined || hasReadyEndpoints(view, service) !== false) return undefined;
  const hasPods = workloads
    .selectedBy(ref.namespace ?? '', service.spec?.selector)
    .some(({ pods }) => pods.some(isPodActive));
  return finding(hasPods ? 'pods-starting' : 'service-without-endpoints', ref, {});
}
