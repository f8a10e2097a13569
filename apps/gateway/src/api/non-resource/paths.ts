import {
  type APIGroupDiscoveryList,
  aggregatedDiscoveryDocument,
  aggregatedDiscoveryMediaType,
  apiGroupDocument,
  apiGroupListDocument,
  apiResourceListDocument,
  apiVersionsDocument,
  protobufEncoder,
  type RemoteVersion,
  type ResourceDefinition,
} from '#api';
import { genericServerResponse, getOrCreate } from '#machinery';
import { aggregatedDiscoveryEncoding } from '../../core/request/accept';
import { type ApiResult, type RawResult } from '../../core/request/api-result';
import { protobufMediaType } from '../../core/request/media-types';
import { type PathRoute } from '../../core/request/path-route';
import { withoutTrailingSlashes } from '../../core/request/request-info';
import { type ResourceTable } from '../../core/resources/resource-table';

/** The group versions of extension API servers. The array is the same until something changes. */
export interface RemoteVersions {
  readonly versions: readonly RemoteVersion[];
}

/** Serves legacy and aggregated discovery. */
export function discoveryRoute(table: ResourceTable, remote: RemoteVersions, serverAddress: () => string): PathRoute {
  const aggregated = new Map<string, RawResult>();
  let described: readonly RemoteVersion[] = [];
  let listed: readonly ResourceDefinition[] = [];
  return (request) => {
    const { versions } = remote;
    const path = withoutTrailingSlashes(request.path);
    if (!/^\/apis?(\/|$)/.test(path)) return undefined;
    const [, prefix = '', ...parts] = path.split('/');
    let document: object | undefined;
    if (parts.length === 0) {
      const encoding = aggregatedDiscoveryEncoding(request.header('accept'));
      if (encoding !== undefined) {
        if (described !== versions || listed !== table.definitions) aggregated.clear();
        described = versions;
        listed = table.definitions;
        const key = `${prefix} ${encoding}`;
        const response = getOrCreate(aggregated, key, () => {
          const body = aggregatedDiscoveryDocument(table.definitions, prefix as 'api' | 'apis', versions);
          return aggregatedResponse(body, encoding);
        });
        return request.method === 'GET' ? response : refuseMethod();
      }
      document =
        prefix === 'api' ? apiVersionsDocument(serverAddress()) : apiGroupListDocument(table.definitions, versions);
    } else if (prefix === 'api' && parts.length === 1) {
      document = apiResourceListDocument(table.definitions, '', parts[0] ?? '');
    } else if (prefix === 'apis' && parts.length === 1) {
      document = apiGroupDocument(table.definitions, parts[0] ?? '', versions);
    } else if (prefix === 'apis' && parts.length === 2) {
      document = apiResourceListDocument(table.definitions, parts[0] ?? '', parts[1] ?? '');
    }
    if (document === undefined) {
      // Within a known group upstream responds with a Status instead of plain text.
      if (prefix === 'apis' && table.hasGroup(parts[0] ?? '')) throw genericServerResponse(404);
      return undefined;
    }
    return request.method === 'GET' ? objectDocument(document) : refuseMethod();
  };
}

/** A document that is served as JSON or YAML, like any object. */
export function objectDocument(document: object): ApiResult {
  return { type: 'object', status: 200, object: document };
}

function refuseMethod(): never {
  throw genericServerResponse(405);
}

function aggregatedResponse(list: APIGroupDiscoveryList, encoding: 'json' | 'protobuf'): RawResult {
  const isJson = encoding === 'json';
  const contentType = isJson
    ? aggregatedDiscoveryMediaType
    : aggregatedDiscoveryMediaType.replace('application/json', protobufMediaType);
  return {
    type: 'raw',
    status: 200,
    headers: { 'content-type': contentType },
    body: isJson ? Buffer.from(JSON.stringify(list)) : protobufEncoder().encodeDiscovery(list),
  };
}
