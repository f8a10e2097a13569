import { type IncomingMessage } from 'node:http';
import { type Duplex, Readable } from 'node:stream';
import { ApiError, badRequest, encodeJson, genericServerResponse, serviceUnavailable } from '#machinery';
import { unreachableReason } from '../proxy/backend';
import { bodyFraming, forwardedHeaders, forwardUpgrade, type Passage, returnedHeaders } from '../proxy/forward';
import { encodePath } from '../proxy/proxy-handler';
import { type ApiRequest, type WireRequest } from '../../core/request/api-request';
import { type ApiResult, jsonResult, textResult } from '../../core/request/api-result';
import { isTrue, withoutTrailingSlashes } from '../../core/request/request-info';
import { type ServerRequest } from './extension-server';
import { readBody } from '../proxy/read-body';
import { identityHeaders, withoutIdentity } from './identity-headers';
import { isAvailable, type RemoteApi } from './remote-apis';

/** Discovery should be fast, so that one slow server does not stop kubectl. */
const discoveryMs = 5000;
const redirected = 'the backend attempted to redirect this request, which is not permitted';

/**
 * Forwards a request to an extension API server. The body of the response is not buffered, except for callers on the bus.
 * Errors are served in plain text, as upstream does.
 */
export async function forwardToServer(request: ApiRequest, { apiService, server }: RemoteApi): Promise<ApiResult> {
  if (!isAvailable(apiService)) return failure(request, 503, 'service unavailable');
  refuseDots(request.path);
  if (request.wire === undefined && isWatch(request)) throw badRequest('extension APIs cannot be watched on the bus');
  try {
    if (server.isSimulated()) return simulatedResponse(request);
    const response = await server.send(outgoing(request));
    const status = response.statusCode ?? 502;
    if (status >= 300 && status < 400 && status !== 304) {
      response.destroy();
      return failure(request, 502, redirected, '');
    }
    if (request.wire === undefined) return await buffered(request, response);
    return {
      type: 'stream',
      status,
      headers: returnedHeaders(response),
      body: response,
      endsOnStop: isWatch(request),
    };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.code !== 503) return failure(request, error.code, error.message);
    return failure(request, 503, `error trying to reach service: ${unreachableReason(error)}`);
  }
}

/** The same for upgrade requests. Resolves when the connection ends. @throws ServiceUnavailable */
export async function upgradeToServer(
  request: ApiRequest,
  wire: WireRequest,
  { apiService, server }: RemoteApi,
  client: Duplex,
  head: Buffer,
): Promise<void> {
  if (!isAvailable(apiService)) throw serviceUnavailable('service unavailable');
  refuseDots(request.path);
  const { method, signal } = request;
  const [endpoint] = server.endpoints();
  const backend = {
    scheme: 'https',
    authority: endpoint!.authority,
    connect: () => server.connect(endpoint!, signal),
  } as const;
  await forwardUpgrade({ method, signal, ...passageOf(request, wire) }, backend, client, head);
}

function isDiscovery({ path }: ApiRequest): boolean {
  return withoutTrailingSlashes(path).split('/').length === 4;
}

function simulatedResponse(request: ApiRequest): ApiResult {
  if (!isDiscovery(request)) return failure(request, 503, 'the pods of this API are simulated');
  const groupVersion = withoutTrailingSlashes(request.path).slice('/apis/'.length);
  return jsonResult(200, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: [] });
}

function outgoing(request: ApiRequest): ServerRequest {
  const { method, signal, wire = wireOf(request) } = request;
  const passage = passageOf(request, wire);
  const hasBody = wire.headers['transfer-encoding'] !== undefined || Number(wire.headers['content-length'] ?? 0) > 0;
  return {
    method,
    path: `${passage.path}${wire.query === '' ? '' : `?${wire.query}`}`,
    headers: { ...forwardedHeaders(passage), ...bodyFraming(wire) },
    signal: isDiscovery(request) ? AbortSignal.any([signal, AbortSignal.timeout(discoveryMs)]) : signal,
    ...(hasBody ? { body: wire.body } : {}),
  };
}

type Forwarded = Pick<Passage, 'path' | 'place' | 'wire' | 'ownHeaders'>;

function passageOf({ path, user }: ApiRequest, wire: WireRequest): Forwarded {
  return {
    path: encodePath(path),
    place: { prefix: '', hosts: [] },
    wire: { ...wire, headers: withoutIdentity(wire.headers) },
    ownHeaders: identityHeaders(user),
  };
}

/** The HTTP form of a request from the bus. */
function wireOf(request: ApiRequest): WireRequest {
  const { query, body } = request;
  const bytes = body.value === undefined ? undefined : Buffer.from(encodeJson(body.value));
  const known = ['accept', 'content-type', 'user-agent'].flatMap((name) => {
    const value = request.header(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    headers: {
      ...(bytes === undefined ? {} : { 'content-type': 'application/json', 'content-length': String(bytes.length) }),
      ...Object.fromEntries(known),
    },
    query: query.toString(),
    remoteAddress: undefined,
    body: Readable.from(bytes === undefined ? [] : [bytes]),
  };
}

/** The whole response, for callers on the bus. @throws BadRequest for watches and for responses that are too large */
async function buffered(request: ApiRequest, response: IncomingMessage): Promise<ApiResult> {
  const { maximumListBytes = Infinity } = request;
  const type = response.headers['content-type'] ?? '';
  const body = await readBody(response, maximumListBytes).catch((error: unknown) => {
    throw error instanceof RangeError ? badRequest(error.message) : error;
  });
  return { type: 'raw', status: response.statusCode ?? 502, headers: { 'content-type': type }, body };
}

/** Clients get plain text, as from upstream. Callers on the bus expect an `ApiError`. */
function failure({ wire }: ApiRequest, code: number, message: string, end = '\n'): ApiResult {
  if (wire !== undefined) return textResult(code, `${message}${end}`);
  throw new ApiError({ ...genericServerResponse(code).status, message });
}

function isWatch({ method, query }: ApiRequest): boolean {
  return method === 'GET' && isTrue(query.get('watch'));
}

/** A server might resolve such segments, and serve another resource than the one that was authorized. @throws BadRequest */
function refuseDots(path: string): void {
  if (path.split('/').some((segment) => segment === '.' || segment === '..')) {
    throw badRequest('the path contains . or ..');
  }
}
