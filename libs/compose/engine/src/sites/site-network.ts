import { type X509Certificate } from 'node:crypto';
import { withQuery } from '#client';
import {
  lookUpHost,
  readCertificate,
  type SiteRecords,
  siteRecordsPath,
  type SiteVisit,
  siteVisitPath,
  visitSite,
} from '#inspection/sites';
import { ignoring } from '#machinery';
import { type ProjectObjects } from '../state/project-objects';

/** What a visitor on this machine finds of a site. */
export interface SiteNetwork {
  /** Resolves with no address if the name has no record. Rejects if the resolver fails or is silent. */
  lookUp(host: string): Promise<string[]>;
  /** The certificate that port 443 of `address` presents for `host`, unverified. Undefined if no TLS handshake succeeds. */
  readCertificate(host: string, address: string): Promise<X509Certificate | undefined>;
  visit(host: string, address: string): Promise<SiteVisit>;
}

export const machineNetwork: SiteNetwork = { lookUp: lookUpHost, readCertificate, visit: visitSite };

/** What the cluster's resolver finds. Undefined if the cluster cannot be asked. */
export function readRecordsInCluster(objects: ProjectObjects, host: string): Promise<SiteRecords | undefined> {
  return askCluster(objects, siteRecordsPath, host);
}

/** What the cluster's ingress responds. Undefined if the cluster cannot be asked. */
export function visitInCluster(objects: ProjectObjects, host: string): Promise<SiteVisit | undefined> {
  return askCluster(objects, siteVisitPath, host);
}

/** Earlier versions and upstream Kubernetes lack these paths, and forbid unknown paths to all but administrators. */
async function askCluster<T>(
  { client, namespace }: ProjectObjects,
  path: string,
  host: string,
): Promise<T | undefined> {
  const request = client.raw({ method: 'GET', path: withQuery(path, { namespace, host }) });
  return (await ignoring(request, 'NotFound', 'Forbidden')) as T | undefined;
}
