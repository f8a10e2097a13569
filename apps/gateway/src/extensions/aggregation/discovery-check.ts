import { aggregateApiResources, type APIResource } from '#api';
import { goQuote } from '#machinery';
import { type Backend, unreachableReason } from '../proxy/backend';
import { type FetchedDocument, fetchDocument } from './fetch-document';
import { type RemoteApi } from './remote-apis';
import { type Availability } from './service-check';

/** Endpoints that are asked at the same time. */
const maximumEndpoints = 5;
const maximumBytes = 4 << 20;

/** An unavailable API would keep every namespace from being deleted. */
const simulated = { status: 'True', reason: 'Passed', message: 'the pods are simulated, so the API has no resources' };

export interface DiscoveryCheck {
  readonly availability: Availability;
  /** The resources of the API in the form of aggregated discovery, if it is available. */
  readonly resources?: readonly object[];
}

/** Asks the server for the resources of its API. It is available if one of its endpoints answers. */
export async function checkDiscovery({ apiService, server }: RemoteApi): Promise<DiscoveryCheck> {
  const { group = '', version = '' } = apiService.spec ?? {};
  const path = `/apis/${group}/${version}`;
  const failures: string[] = [];
  const ask = async (endpoint: Backend): Promise<FetchedDocument> => {
    const url = `https://${endpoint.authority}${path}`;
    try {
      const document = await fetchDocument(server, path, maximumBytes, endpoint);
      if (document.status >= 200 && document.status < 300) return document;
      failures.push(`failing or missing response from ${url}: bad status from ${url}: ${document.status}`);
    } catch (error) {
      failures.push(`failing or missing response from ${url}: Get ${goQuote(url)}: ${unreachableReason(error)}`);
    }
    throw new Error('no response');
  };
  try {
    if (server.isSimulated()) return { availability: simulated, resources: [] };
    const { body } = await Promise.any(server.endpoints().slice(0, maximumEndpoints).map(ask));
    const availability = { status: 'True', reason: 'Passed', message: 'all checks passed' };
    return { availability, resources: resourcesIn(body) };
  } catch (error) {
    const message = failures.at(-1) ?? unreachableReason(error);
    return { availability: { status: 'False', reason: 'FailedDiscoveryCheck', message } };
  }
}

/** The resources of an APIResourceList. None if it is malformed: the API can be used, but clients cannot discover it. */
function resourcesIn(body: Buffer): readonly object[] {
  try {
    const { resources } = JSON.parse(body.toString('utf8')) as { resources?: readonly APIResource[] };
    return Array.isArray(resources) ? aggregateApiResources(resources) : [];
  } catch {
    return [];
  }
}
