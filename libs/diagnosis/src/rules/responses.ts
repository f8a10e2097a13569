import { type Backend, backendsOf, type Route } from '../backends';
import { refOf } from '../problem';
import { type Context, type Finding, finding, problem, quote } from '../finding';
import { type PodRequest } from '../inspections';
import { closedPortFinding, type Endpoint, endpointOf, type Exchange, exchangeWith } from '../observations';
import { findServicePort } from '../ports';
import { type Of } from '../snapshot';
import { containersInPod } from './container-in-pod';
import { loggedDependencyProblem } from './dependencies';
import { lastWords, logEvidence, problemInLog } from './log-lines';
import { inWorkload } from './workloads';

/** A request as a route forwards it to a pod. */
export interface Forwarding {
  readonly route: Route;
  readonly backend: Backend;
  readonly endpoint: Endpoint;
  /** Absent if the route changes requests, or uses another protocol than HTTP/1. */
  readonly request?: PodRequest;
}

const changesRequests =
  /rewrite|snippet|middlewares|upstream-vhost|passthrough|(permanent|temporal)-redirect|app-root|proxy-ssl/;
const serverErrors = [500, 502, 503, 504];

/** Finds routes whose ready pods do not serve them. It asks only for `/`, which any visitor does, too. */
export function* responseFindings(context: Context): Iterable<Finding> {
  const { view } = context;
  for (const route of [...view.live('Ingress'), ...view.live('HTTPRoute')]) {
    for (const backend of backendsOf(route)) {
      const host = backend.hosts.find((each) => !each.includes('*')) ?? 'localhost';
      const isSecure = Boolean((route as Of<'Ingress'>).spec?.tls?.length);
      const way = forwardingOf(context, route, backend, {
        host,
        protocol: isSecure ? 'https:' : 'http:',
        pathname: '/',
        search: '',
      });
      if (way === undefined) continue;
      const isRoot = (backend.path?.value ?? '/') === '/';
      const exchange = isRoot && way.request ? exchangeWith(view, way.endpoint, way.request) : undefined;
      const found = backendFinding(context, way, exchange);
      if (found !== undefined) yield found;
    }
  }
}

/** Undefined if the backend has no ready pod. */
export function forwardingOf(
  context: Context,
  route: Route,
  backend: Backend,
  url: Pick<URL, 'host' | 'protocol' | 'pathname' | 'search'>,
): Forwarding | undefined {
  const service = context.view.find('Service', backend.namespace, backend.service);
  const port = service && findServicePort(service, backend.port ?? 0);
  const endpoint = port && endpointOf(context, service, port);
  if (endpoint?.protocol !== 'TCP') return undefined;
  const annotations = Object.entries({ ...route.metadata?.annotations, ...service?.metadata?.annotations });
  const named =
    annotations.find(([key]) => /backend-protocol$|serversscheme$/.test(key))?.[1] ?? port?.appProtocol ?? 'http';
  const hasFilters = route.spec?.rules?.some((rule) => 'filters' in rule);
  if (!/^https?$/i.test(named) || hasFilters || annotations.some(([key]) => changesRequests.test(key)))
    return { route, backend, endpoint };
  const headers = { host: url.host, 'x-forwarded-proto': url.protocol.slice(0, -1) };
  const request = { port: endpoint.port, isTls: /^https$/i.test(named), path: url.pathname + url.search, headers };
  return { route, backend, endpoint, request };
}

export function backendFinding(context: Context, way: Forwarding, exchange: Exchange | undefined): Finding | undefined {
  const { endpoint, request } = way;
  const mistake = closedPortFinding(context, endpoint) ?? schemeFinding(context, way, exchange);
  if (mistake !== undefined || exchange === undefined) return mistake;
  const params = { container: endpoint.container.name, host: request?.headers['host'] ?? '' };
  if (exchange.remedy === 'host' && params.host !== 'localhost')
    return finding('host-rejected', endpoint.workload.ref, params, { evidence: exchange.evidence });
  return serverErrors.includes(exchange.response.status ?? 0)
    ? failedRequestFinding(context, endpoint, exchange)
    : undefined;
}

/** Other ingress controllers, and the Gateway API, have more ways to choose TLS than a snapshot shows. */
function followsAnnotation({ view }: Context, route: Route): boolean {
  const name =
    (route as Of<'Ingress'>).spec?.ingressClassName ?? route.metadata?.annotations?.['kubernetes.io/ingress.class'];
  const classes = view.all('IngressClass').filter(({ metadata }) => name === undefined || metadata?.name === name);
  const isKnown = ({ spec }: Of<'IngressClass'>): boolean => /ingress-nginx|nestor/.test(spec?.controller ?? '');
  return route.kind === 'Ingress' && classes.length > 0 && classes.every(isKnown);
}

function schemeFinding(context: Context, way: Forwarding, exchange: Exchange | undefined): Finding | undefined {
  const { route, backend, endpoint, request } = way;
  if (request === undefined || !followsAnnotation(context, route)) return undefined;
  const { readinessProbe, livenessProbe, ports } = endpoint.container;
  const names = [endpoint.port, ports?.find(({ containerPort }) => containerPort === endpoint.port)?.name];
  const probe = [readinessProbe?.httpGet, livenessProbe?.httpGet].find((each) => each && names.includes(each.port));
  const [used, needed] = request.isTls ? ['HTTPS', 'HTTP'] : ['HTTP', 'HTTPS'];
  if (exchange ? exchange.remedy !== 'scheme' : probe?.scheme !== needed) return undefined;
  return finding(
    'backend-protocol-wrong',
    refOf(route),
    { name: backend.service, used, needed },
    {
      // A few programs accept both schemes on one port.
      severity: exchange ? 'critical' : 'warning',
      field: ['metadata', 'annotations'],
      evidence: exchange?.evidence ?? quote('spec', `the pod's probe uses ${needed} on port ${endpoint.port}`),
    },
  );
}

/** Explains a failed request with the error page, and with what the container has logged about it. */
export function failedRequestFinding(context: Context, endpoint: Endpoint, exchange: Exchange): Finding | undefined {
  const { workload, pod, container } = endpoint;
  const subject = containersInPod(workload, pod).find((each) => each.container === container);
  if (subject === undefined) return undefined;
  const log = lastWords(context.view.logOf(pod, container.name));
  const lines = [...log, exchange.response.text];
  const symptom = problem('request-fails', { container: container.name }, { symptomOf: workload.ref });
  const found =
    problemInLog(context.view, lines, subject)?.found ?? loggedDependencyProblem(context, subject, lines, symptom);
  const evidence = [...(found.evidence ?? []), ...exchange.evidence, ...logEvidence(log)];
  return inWorkload(workload, { ...found, evidence }, [refOf(pod)]);
}
