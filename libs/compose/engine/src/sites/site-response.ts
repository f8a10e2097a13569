// Finds out whether a site responds: at the cluster's ingress, and from this machine if that can reach it.
import { type Deployment, resources } from '#api';
import { type SiteVisit } from '#inspection/sites';
import { type DeepReadonly, delay } from '#machinery';
import { serviceOf } from '../state/project-objects';
import { type ApiSession } from '../state/session';
import { type SiteNetwork, visitInCluster } from './site-network';

const POLL_MS = 500;
/** How long the ingress may take to learn of a ready pod, and that pod to serve its first page. */
const GRACE_MS = 15_000;
/** The longest wait for a service's first ready pod, which `up -d` has not awaited yet. */
const START_MS = 180_000;
const MAX_VISITED_ADDRESSES = 3;
/** What a proxy responds for a backend that does not. */
const gatewayErrors = [502, 503, 504];

export type SiteResponse =
  | { readonly outcome: 'responds' | 'stopped' }
  /** This machine cannot reach the site, and the cluster cannot be asked. */
  | { readonly outcome: 'unknown' }
  /** `unreachable`: neither the cluster nor this machine gets a connection to the ingress. */
  | { readonly outcome: 'fails' | 'unreachable'; readonly reason: string };

export interface ResponseCheck {
  readonly host: string;
  /** The service behind the host, as in `serviceLabel`. */
  readonly service: string | undefined;
  /** Where this machine looks for the site. */
  readonly addresses: readonly string[];
  /** Whether the host's certificate exists. An ingress that presents another one does not serve the host. */
  readonly hasCertificate: boolean;
  readonly limitMs: number;
}

/** Repeats a request that fails, while the service starts and for a moment after that. */
export async function waitForResponse(
  { objects, reporter }: ApiSession,
  network: SiteNetwork,
  { host, service, addresses, hasCertificate, limitMs }: ResponseCheck,
): Promise<SiteResponse> {
  const { clock } = objects;
  const startedAt = clock.monotonic();
  let graceEndsAt = startedAt + GRACE_MS;
  let reachable = addresses.slice(0, MAX_VISITED_ADDRESSES);
  const visitFromHere = async (): Promise<SiteVisit | undefined> => {
    const visits = await Promise.all(reachable.map((address) => network.visit(host, address)));
    // Without the certificate, it may be the page of a company's firewall.
    const isOfSite = visits.map((visit) => visit.outcome !== 'unreachable' && visit.hasCertificate);
    reachable = reachable.filter((_, index) => isOfSite[index]);
    return visits.find((_, index) => isOfSite[index]);
  };
  const line = reporter.startProgress();
  try {
    for (;;) {
      const [inCluster, fromHere] = await Promise.all([visitInCluster(objects, host), visitFromHere()]);
      const response = combineVisits(inCluster, fromHere, hasCertificate);
      if (response.outcome === 'responds') return response;
      const workloads: readonly DeepReadonly<Deployment>[] = await objects.list(resources.deployments);
      const backend = workloads.find((one) => serviceOf(one) === service);
      if (backend?.spec?.replicas === 0) return { outcome: 'stopped' };
      if (response.outcome === 'unknown' || (response.outcome === 'unreachable' && !hasCertificate)) return response;
      const now = clock.monotonic();
      if (backend !== undefined && !backend.status?.readyReplicas) graceEndsAt = now + GRACE_MS;
      if (now >= graceEndsAt || now - startedAt >= Math.min(limitMs, START_MS)) return response;
      line.show(() => `Waiting for https://${host} to respond`);
      await delay(clock, POLL_MS);
    }
  } finally {
    line.end();
  }
}

/** The cluster's visit proves that the release responds, and not a former host. The visit from here also covers a CDN. */
function combineVisits(
  inCluster: SiteVisit | undefined,
  fromHere: SiteVisit | undefined,
  hasCertificate: boolean,
): SiteResponse {
  const reason = describeFailure(inCluster, hasCertificate) ?? describeFailure(fromHere, hasCertificate);
  if (reason !== undefined) return { outcome: 'fails', reason };
  if (inCluster?.outcome === 'response' || fromHere !== undefined) return { outcome: 'responds' };
  return inCluster === undefined ? { outcome: 'unknown' } : { outcome: 'unreachable', reason: inCluster.reason };
}

/** Any other status is the application's own, also 401 and 404. */
function describeFailure(visit: SiteVisit | undefined, hasCertificate: boolean): string | undefined {
  if (visit === undefined || visit.outcome === 'unreachable') return undefined;
  if (hasCertificate && !visit.hasCertificate) return 'the ingress does not serve this host';
  if (visit.outcome === 'silent') return visit.reason;
  return gatewayErrors.includes(visit.status) ? `a request gets the status ${visit.status}` : undefined;
}
