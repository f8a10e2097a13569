import { type Backend, type Route } from './backends';
import { type Evidence, refOf } from './problem';
import { nameOf } from './cluster-view';
import { type Step } from './connection';
import { type Context, type Finding, finding, quote } from './finding';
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

const mostAssets = 4;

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
  if (isServed(direct)) return { hops: hop('url', url.host, direct), found: assetFinding(context, route, url, direct) };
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
  const inFront = frontFinding(route, url, address, { direct, atIngress, atPod });
  if (isServed(atIngress)) return { hops, found: inFront ?? assetFinding(context, route, url, atIngress, address) };
  const inPod = way && (backendFinding(context, way, atPod) ?? podFinding(context, way, atPod));
  const inLog = way && inFront?.id === 'url-fails' ? loggedFinding(context, way, atIngress ?? direct) : undefined;
  return { hops, found: inPod ?? inLog ?? inFront };
}

/** Asks for the first scripts and style sheets of a page, as a browser would. Other origins are left alone. */
function assetFinding(
  { view }: Context,
  route: Route,
  url: URL,
  page?: HttpOutcome,
  address?: string,
): Finding | undefined {
  const base = new URL(page?.finalUrl ?? url);
  const failed = (page?.assets ?? [])
    .flatMap((link) => (URL.canParse(link, base.href) ? new URL(link, base) : []))
    .filter(({ origin }) => origin === base.origin)
    .slice(0, mostAssets)
    .map(({ href, pathname }) => ({
      pathname,
      ...view.snapshot.inspect?.({ kind: 'url', url: href, address })?.response,
    }))
    // A redirect to a page is probably a login.
    .find(({ status = 0, assets, finalUrl }) => status === 404 || status >= 500 || (assets && finalUrl === undefined));
  if (failed === undefined) return undefined;
  const evidence = quote('request', `GET ${failed.pathname} → ${failed.text}${failed.assets ? ', an HTML page' : ''}`);
  return (
    (failed.assets && rewriteFinding(route, evidence)) ??
    finding('page-asset-fails', refOf(route), { path: failed.pathname }, { severity: 'warning', evidence })
  );
}

function rewriteFinding(route: Route, evidence: readonly Evidence[]): Finding | undefined {
  const target = route.metadata?.annotations?.['nginx.ingress.kubernetes.io/rewrite-target'];
  if (target === undefined || target.includes('$')) return undefined;
  return finding('rewrite-drops-path', refOf(route), { target }, { evidence, field: ['metadata', 'annotations'] });
}

/** What the log of a pod says about a request that could not be repeated there. */
function loggedFinding(context: Context, { endpoint }: Forwarding, response?: HttpOutcome): Finding | undefined {
  const found =
    response && failedRequestFinding(context, endpoint, { response, evidence: quote('request', response.text) });
  return found?.id === 'request-fails' ? undefined : found;
}

function hop(name: Hop['name'], target: string | undefined, outcome: HttpOutcome | undefined): Hop[] {
  if (outcome === undefined) return [];
  const { failure, text, certificateError } = outcome;
  // This machine may have other DNS servers and routes than the visitors.
  const isUnknown = failure === 'lookup' || (name === 'ingress' && failure === 'connect');
  const isDoubtful = isServed(outcome) && (outcome.status ?? 0) > 401;
  const remark =
    certificateError && name !== 'pod' ? ` (this machine rejects the certificate: ${certificateError})` : '';
  return [
    {
      name,
      result: isUnknown || isDoubtful ? 'unknown' : isServed(outcome) ? 'ok' : 'failed',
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
  const rewritten = outer.isLoop || outer.status === 404 ? rewriteFinding(route, evidence) : undefined;
  if (rewritten !== undefined) return rewritten;
  if (outer.isLoop) return finding('redirect-loop', ref, { host }, { evidence });
  if (isServed(atIngress) && (outer.status ?? 0) >= 500)
    return finding('url-fails-sometimes', ref, { host }, { evidence });
  if (address !== undefined && isServed(atIngress))
    return finding('host-leads-elsewhere', ref, { host, address }, { evidence });
  if (outer.failure === 'connect') return finding('url-unreachable', ref, { host: url.host }, { evidence });
  return finding(isServed(atPod?.response) ? 'route-fails' : 'url-fails', ref, { host }, { evidence });
}
