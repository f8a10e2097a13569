import { type JsonObject, type KubernetesObject } from '#machinery';
import { splitProxyPath } from '../extensions/proxy/proxy-handler';
import { type ApiRequest } from '../core/request/api-request';
import { isTrue, type RequestInfo } from '../core/request/request-info';
import { type ServedResource } from '../core/resources/served-resource';
import { type AdmissionChain } from './admission';

const switches = ['stdin', 'stdout', 'stderr', 'tty'];

export interface AdmittedConnection {
  /** The client's query, with the changes of mutating webhooks. */
  readonly query: URLSearchParams;
  readonly warnings: readonly string[];
}

/**
 * Admits a connection to a pod, Service or node: `exec`, `attach`, `portforward` or `proxy`. Webhooks and policies see
 * it as the operation CONNECT on an object such as PodExecOptions.
 * @throws ApiError if it is denied
 */
export async function admitConnection(
  admission: Pick<AdmissionChain, 'connect'>,
  request: ApiRequest,
  info: RequestInfo,
  resource: ServedResource,
): Promise<AdmittedConnection> {
  const { subresource, namespace, name } = info;
  const kind = resource.definition.subresources.find((known) => known.name === subresource)?.kind;
  const warnings: string[] = [];
  const object = { kind, apiVersion: 'v1', ...optionsOf(request.query, info) } as KubernetesObject;
  await admission.connect({
    operation: 'CONNECT',
    ...{ resource, subresource, namespace, name, object },
    user: request.user,
    dryRun: false,
    old: undefined,
    ...(request.audit === undefined ? {} : { audit: request.audit }),
    warn: (text) => warnings.push(text),
  });
  return { query: subresource === 'proxy' ? request.query : queryOf(object as unknown as JsonObject), warnings };
}

function optionsOf(query: URLSearchParams, info: RequestInfo): JsonObject {
  if (info.subresource === 'proxy') {
    const { rest } = splitProxyPath(info);
    return rest === '' ? {} : { path: rest };
  }
  if (info.subresource === 'portforward') {
    const ports = query.getAll('ports').flatMap((list) => list.split(','));
    return ports.length === 0 ? {} : { ports: ports.map(Number) };
  }
  const container = query.get('container') ?? '';
  const command = query.getAll('command');
  return {
    ...Object.fromEntries(switches.filter((name) => isTrue(query.get(name))).map((name) => [name, true])),
    ...(container === '' ? {} : { container }),
    ...(command.length === 0 ? {} : { command }),
  };
}

function queryOf({ kind: _kind, apiVersion: _apiVersion, ...options }: JsonObject): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(options)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      query.append(name, typeof one === 'string' ? one : JSON.stringify(one));
    }
  }
  return query;
}
