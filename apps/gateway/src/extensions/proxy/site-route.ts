import { type EndpointSlice, type Ingress, resources } from '#api';
import {
  lookUpHost,
  readCertificate,
  type SiteRecords,
  siteRecordsPath,
  type SiteVisit,
  siteVisitPath,
  visitSite,
} from '#inspection/sites';
import { badRequest, type DeepReadonly, forbidden, genericServerResponse, goQuote } from '#machinery';
import { ingressService, isIngressSlice } from '#network';
import { type Authorizer, resourceAttributes } from '../../auth/authz/attributes';
import { jsonResult } from '../../core/request/api-result';
import { type PathRoute } from '../../core/request/path-route';
import { type ResourceTable } from '../../core/resources/resource-table';
import { isProxyable } from './backends';

const HTTPS_PORT = 443;
const MAX_PROBED_ADDRESSES = 16;
/** Each may take 5 s, and the request must end within the gateway's minute. */
const MAX_TRIED_LISTENERS = 6;

/**
 * Looks at a site for a client that cannot resolve or reach it. The client names no address and gets no content: the host must belong to
 * an Ingress that the client may update, and requests go only to the cluster's own ingress.
 */
export function siteRoute(table: ResourceTable, authorizer: Authorizer): PathRoute {
  return async ({ path, method, user, query }) => {
    if (path !== siteRecordsPath && path !== siteVisitPath) return undefined;
    if (method !== 'GET') throw genericServerResponse(405);
    const namespace = query.get('namespace') ?? '';
    const host = query.get('host') ?? '';
    const { group, plural: resource } = resources.ingresses;
    if (!authorizer.authorize(resourceAttributes(user, { verb: 'update', group, resource, namespace })).allowed) {
      const reason = `User "${user.name}" may not update the Ingresses of the namespace ${goQuote(namespace)}`;
      throw forbidden({ group: '', resource: '' }, '', reason);
    }
    if (namespace === '' || !listHosts(table, namespace).includes(host))
      throw badRequest(`no Ingress in the namespace ${goQuote(namespace)} has TLS for the host ${goQuote(host)}`);
    return jsonResult(200, await (path === siteRecordsPath ? readRecords(host) : visitIngress(table, host)));
  };
}

function listHosts(table: ResourceTable, namespace: string): string[] {
  const ingresses = table.require(resources.ingresses);
  return [...ingresses.cache.range(ingresses.keyPrefix(namespace))]
    .flatMap(({ object }) => (object as DeepReadonly<Ingress>).spec?.tls ?? [])
    .flatMap(({ hosts = [] }) => hosts);
}

/** Asks the first replica of the ingress that accepts a connection. */
async function visitIngress(table: ResourceTable, host: string): Promise<SiteVisit> {
  let visit: SiteVisit = { outcome: 'unreachable', reason: 'no ingress runs in the cluster' };
  for (const { address, port } of listListeners(table).slice(0, MAX_TRIED_LISTENERS)) {
    visit = await visitSite(host, address, port);
    if (visit.outcome !== 'unreachable') break;
  }
  return visit;
}

/** The slices do not say which port has TLS, so an ingress with unusual ports is tried on each. */
function listListeners(table: ResourceTable): { address: string; port: number }[] {
  const slices = table.require(resources.endpointSlices);
  return [...slices.cache.range(slices.keyPrefix(ingressService.namespace))]
    .map(({ object }) => object as DeepReadonly<EndpointSlice>)
    .filter(isIngressSlice)
    .flatMap(({ endpoints, ports }) => {
      const address = endpoints?.[0]?.addresses[0];
      const numbers = (ports ?? []).flatMap(({ port, protocol }) => (protocol === 'UDP' ? [] : (port ?? [])));
      const tried = numbers.includes(HTTPS_PORT) ? [HTTPS_PORT] : numbers;
      return address === undefined ? [] : tried.map((port) => ({ address, port }));
    });
}

async function readRecords(host: string): Promise<SiteRecords> {
  const [lookup] = await Promise.allSettled([lookUpHost(host)]);
  if (lookup.status === 'rejected') return { certified: [] };
  // Whoever owns the name chooses the addresses, so this host and its link get no connection.
  const addresses = lookup.value.filter(isProxyable);
  // A machine that has the domain as its own name finds it in /etc/hosts, and learns nothing about the record.
  if (addresses.length === 0 && lookup.value.length > 0) return { certified: [] };
  const probed = addresses.slice(0, MAX_PROBED_ADDRESSES);
  const certificates = await Promise.all(probed.map((address) => readCertificate(host, address)));
  const certified = probed.filter((_, index) => certificates[index]?.checkHost(host) !== undefined);
  return { addresses, certified };
}
