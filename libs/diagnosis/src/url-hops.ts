import { type Backend, type Route } from './backends';
import { refOf } from './cause';
import { nameOf } from './cluster-view';
import { type Step } from './connection';
import { type Context } from './context';
import { type Finding, finding, quote } from './finding';
import { type HttpOutcome, isSuccess } from './inspections';
import { type Exchange, exchangeWith, responseEvidence, responseOf, runningContainer } from './observations';
import { servesBelow } from './rules/path-prefixes';
import { backendFinding, failedRequestFinding, type Forwarding, forwardingOf } from './rules/responses';
import { type Of } from './snapshot';

/** The same GET, sent to the URL, to the address of its ingress, or to a pod. */
export type Hop = Omit<Step, 'name'> & { readonly name: 'url' | 'ingress' | 'pod' };

interface Responses {
  readonly direct?: HttpOutcome;
  readonly atIngress?: HttpOutcome;
  readonly atPod?: Exchange;
}

/** A page that asks for credentials, or for another method, is served. */
const isServed = (outcome?: HttpOutcome): boolean =>
  isSuccess(outcome) || [401, 405, 415, 426].includes(outcome?.status ?? 0);

/** Sends a GET at each hop of a URL, and blames the innermost hop that fails. */
export function traceHops(
  context: Context,
  url: URL,
  route: Route,
  backend: Backend,
): { hops: Hop[]; found?: Finding; redirectedTo?: string } {
  const { view } = context;
  const way = forwardingOf(context, route, backend, url);
  if (way !== undefined && runningContainer(way.endpoint) === undefined) return { hops: [] };
  const get = (address?: string) => view.snapshot.inspect?.({ kind: 'url', url: url.href, address })?.response;
  const address = ingressAddress(context, route);
  const direct = get();
  if (isServed(direct)) return { hops: hop('url', url.host, direct) };
  // All three are asked at once, since each may take most of the time limit.
  const atIngress = address === undefined ? undefined : get(address);
  const { finalUrl, isLoop } = (direct?.failure === 'lookup' ? atIngress : direct) ?? {};
  if (finalUrl !== undefined && !isLoop && !isServed(atIngress))
    return {
      hops: [{ name: 'url', result: 'ok', detail: `${url.host}: redirects to ${finalUrl}` }],
      redirectedTo: finalUrl,
    };
  const atPod = way?.request && exchangeWith(view, way.endpoint, way.request);
  const hops = [
    ...hop('url', url.host, direct),
    ...hop('ingress', address, atIngress),
    ...hop('pod', way && `${nameOf(way.endpoint.pod)}:${way.endpoint.port}`, atPod?.response),
  ];
  const inPod =
    way && !isServed(atIngress) ? (backendFinding(context, way, atPod) ?? podFinding(context, way, atPod)) : undefined;
  return { hops, found: inPod ?? frontFinding(route, url, address, { direct, atIngress, atPod }) };
}

function hop(name: Hop['name'], target: string | undefined, outcome: HttpOutcome | undefined): Hop[] {
  if (outcome === undefined) return [];
  const { failure, text, certificateError } = outcome;
  // This machine may have other DNS servers and routes than the visitors.
  const isUnknown = failure === 'lookup' || (name === 'ingress' && failure === 'connect');
  const remark =
    certificateError && name !== 'pod' ? ` (this machine rejects the certificate: ${certificateError})` : '';
  return [
    {
      name,
      result: isServed(outcome) ? 'ok' : isUnknown ? 'unknown' : 'failed',
      detail: `${target}: ${text}${remark}`,
    },
  ];
}

function ingressAddress({ view }: Context, route: Route): string | undefined {
  const [entry] = (route as Of<'Ingress'>).status?.loadBalancer?.ingress ?? [];
  const [parent] = (route as Of<'HTTPRoute'>).spec?.parentRefs ?? [];
  const gateway = parent && view.find('Gateway', parent.namespace ?? route.metadata?.namespace ?? '', parent.name);
  return entry?.ip ?? entry?.hostname ?? gateway?.status?.addresses?.[0]?.value;
}

/** The failures that count only for a URL which somebody expects to work. */
function podFinding(context: Context, way: Forwarding, exchange: Exchange | undefined): Finding | undefined {
  const { route, backend, endpoint, request } = way;
  if (request === undefined || exchange === undefined || isServed(exchange.response)) return undefined;
  const { status, failure } = exchange.response;
  // Port forwarding cannot reach a program that listens only on the pod's own address.
  if (failure === 'protocol' || exchange.remedy !== undefined) return undefined;
  if (status !== 404) return failedRequestFinding(context, endpoint, exchange);
  const prefix = backend.path?.value.replace(/\/+$/, '') ?? '';
  const stripped = { ...request, path: request.path.slice(prefix.length).replace(/^\/?/, '/') };
  const response = prefix ? responseOf(context.view, endpoint, stripped) : undefined;
  const evidence = [...exchange.evidence, ...responseEvidence(stripped, response)];
  const log = context.view.logOf(endpoint.pod, endpoint.container.name);
  if (isSuccess(response) && !servesBelow(prefix, log))
    return finding(
      'path-not-rewritten',
      refOf(route),
      { path: prefix, name: backend.service },
      { severity: 'warning', evidence, field: backend.field },
    );
  const params = { container: endpoint.container.name, path: request.path };
  return finding('path-not-served', endpoint.workload.ref, params, {
    severity: 'warning',
    evidence: [...evidence, ...quote('log', ...log.slice(-2))],
  });
}

function frontFinding(route: Route, url: URL, address: string | undefined, responses: Responses): Finding | undefined {
  const { direct, atIngress, atPod } = responses;
  const isResolved = direct !== undefined && direct.failure !== 'lookup';
  const outer = isResolved || atIngress?.failure === 'connect' ? direct : atIngress;
  if (outer === undefined || outer.failure === 'lookup' || isServed(outer)) return undefined;
  const [ref, host] = [refOf(route), url.hostname];
  const evidence = [
    ...quote('request', `GET ${url.origin}${url.pathname} → ${outer.text}`),
    ...(atPod?.evidence ?? []),
  ];
  const target = route.metadata?.annotations?.['nginx.ingress.kubernetes.io/rewrite-target'];
  if (target !== undefined && !target.includes('$') && (outer.isLoop || outer.status === 404))
    return finding('rewrite-drops-path', ref, { target }, { evidence, field: ['metadata', 'annotations'] });
  if (outer.isLoop) return finding('redirect-loop', ref, { host }, { evidence });
  if (address !== undefined && isServed(atIngress))
    return finding('host-leads-elsewhere', ref, { host, address }, { evidence });
  if (outer.failure === 'connect') return finding('url-unreachable', ref, { host: url.host }, { evidence });
  return finding(isServed(atPod?.response) ? 'route-fails' : 'url-fails', ref, { host }, { evidence });
}
