import { type UserInfo } from '#kinds';
import { scaleTimeout } from '#machinery';
import { type Backend } from '../proxy/backend';
import { readBody } from '../proxy/read-body';
import { type ExtensionServer } from './extension-server';
import { identityHeaders } from './identity-headers';

/** The user as which the gateway itself calls extension API servers. */
const aggregator: UserInfo = { name: 'system:kube-aggregator', groups: ['system:masters'] };
const timeoutMs = scaleTimeout(5000);

export interface FetchedDocument {
  readonly status: number;
  readonly body: Buffer;
}

/**
 * Reads a document of an extension API server: discovery or OpenAPI.
 * @throws ServiceUnavailable if the server does not respond within 5 s, RangeError if the document is too large
 */
export async function fetchDocument(
  server: ExtensionServer,
  path: string,
  maximumBytes: number,
  endpoint?: Backend,
): Promise<FetchedDocument> {
  const headers = { accept: 'application/json', 'user-agent': 'kube-apiserver', ...identityHeaders(aggregator) };
  const signal = AbortSignal.timeout(timeoutMs);
  const response = await server.send({ method: 'GET', path, headers, signal }, endpoint);
  return { status: response.statusCode ?? 502, body: await readBody(response, maximumBytes) };
}
