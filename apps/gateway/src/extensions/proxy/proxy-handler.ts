import { type Duplex } from 'node:stream';
import { Injectable } from '@nestjs/common';
import { internalError } from '#machinery';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { type RequestInfo } from '../../core/request/request-info';
import { type ServedResource } from '../../core/resources/served-resource';
import { type Backend } from './backend';
import { Backends } from './backends';
import { forward, forwardUpgrade, type Passage } from './forward';

/** Serves `pods/proxy`, `services/proxy` and `nodes/proxy`: forwards requests of any method to the backend. */
@Injectable()
export class ProxyHandler {
  constructor(private readonly backends: Backends) {}

  /** @throws BadRequest, NotFound, ServiceUnavailable */
  readonly connect = async (request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> => {
    const backend = await this.backends.find(info, resource);
    const passage = passageOf(request, info, backend);
    // Redirect to the path with a slash, on which relative links depend.
    if (passage.path === '' && (request.method === 'GET' || request.method === 'HEAD')) {
      const { query } = passage.wire;
      const location = `${passage.place.prefix}/${query === '' ? '' : `?${query}`}`;
      return { type: 'raw', status: 301, headers: { location }, body: Buffer.alloc(0) };
    }
    return forward({ ...passage, path: passage.path || '/' }, backend);
  };

  /** The same for upgrade requests. Resolves when the connection ends. */
  async upgrade(
    request: ApiRequest,
    info: RequestInfo,
    resource: ServedResource,
    client: Duplex,
    head: Buffer,
  ): Promise<void> {
    const backend = await this.backends.find(info, resource);
    const passage = passageOf(request, info, backend);
    await forwardUpgrade({ ...passage, path: passage.path || '/' }, backend, client, head);
  }
}

/** The part of the request that is forwarded. Its path is '' if the request's path ends with the subresource. */
function passageOf(request: ApiRequest, info: RequestInfo, { authority }: Backend): Passage {
  const { method, wire, signal } = request;
  if (wire === undefined) throw internalError('requests to a proxy need an HTTP connection');
  const { prefix, rest } = splitProxyPath(info);
  const hosts = [authority, ...(wire.headers.host === undefined ? [] : [wire.headers.host])];
  return { method, path: encodePath(rest), place: { prefix: encodePath(prefix), hosts }, wire, signal };
}

/** Divides `/api/v1[/namespaces/<namespace>]/<resource>/<name>/proxy<rest>`. */
export function splitProxyPath({ path, namespace }: RequestInfo): { readonly prefix: string; readonly rest: string } {
  const length = namespace === '' ? 5 : 7;
  const [, prefix = '', rest = ''] = new RegExp(`^((?:/+[^/]+){${length}})(.*)$`, 's').exec(path) ?? [];
  return { prefix, rest };
}

/** Percent-encodes a path as Go does. */
export function encodePath(path: string): string {
  return encodeURI(path).replace(/[?#]/g, encodeURIComponent);
}
