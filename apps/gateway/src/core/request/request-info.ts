/** Attributes of a request derived from its method, path and query, as by upstream's `RequestInfoFactory`. */
export interface RequestInfo {
  /** True for `/api/…` and `/apis/…` paths that name a resource. */
  readonly isResourceRequest: boolean;
  readonly path: string;
  /** `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`, `proxy`; for other paths the method in lower case. */
  readonly verb: string;
  /** `api` or `apis`. */
  readonly prefix: string;
  readonly group: string;
  readonly version: string;
  /** '' for cluster scope or all namespaces. */
  readonly namespace: string;
  readonly resource: string;
  readonly subresource: string;
  readonly name: string;
  /** Path segments, beginning with the resource. */
  readonly parts: readonly string[];
}

/** Path segments after a namespace's name that are subresources of the namespace, not resources in it. */
const namespaceSubresources = new Set(['status', 'finalize']);
const specialVerbs = new Set(['proxy', 'watch']);
const methodVerbs: Readonly<Record<string, string>> = {
  POST: 'create',
  GET: 'get',
  HEAD: 'get',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

/** The attributes of a request. They are derived once, since flow control, the API server and the metrics need them. */
export function infoOf(request: {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  info?: RequestInfo;
}): RequestInfo {
  return (request.info ??= resolveRequestInfo(request.method, request.path, request.query));
}

/** Derives the attributes of a request. `path` is decoded and has no query. */
export function resolveRequestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
  const other: RequestInfo = {
    isResourceRequest: false,
    path,
    verb: method.toLowerCase(),
    prefix: '',
    group: '',
    version: '',
    namespace: '',
    resource: '',
    subresource: '',
    name: '',
    parts: [],
  };
  let parts = splitPath(path);
  if (parts.length < 3) return other;
  const prefix = parts[0] ?? '';
  if (prefix !== 'api' && prefix !== 'apis') return other;
  let group = '';
  if (prefix === 'apis') {
    // /apis/<group>/<version> alone is discovery.
    if (parts.length < 4) return { ...other, prefix };
    group = parts[1] ?? '';
  }
  const versionIndex = prefix === 'apis' ? 2 : 1;
  const version = parts[versionIndex] ?? '';
  parts = parts.slice(versionIndex + 1);

  let verb = methodVerbs[method] ?? '';
  const special = parts[0] ?? '';
  if (specialVerbs.has(special)) {
    if (parts.length < 2) return other;
    verb = special;
    parts = parts.slice(1);
  }

  let namespace = '';
  if (parts[0] === 'namespaces') {
    if (parts.length > 1) {
      namespace = parts[1] ?? '';
      // Any other segment after the namespace's name is a resource in the namespace.
      if (parts.length > 2 && !namespaceSubresources.has(parts[2] ?? '')) parts = parts.slice(2);
    }
  }
  const resource = parts[0] ?? '';
  let name = parts[1] ?? '';
  const subresource = parts[2] ?? '';

  if (name === '' && verb === 'get') verb = 'list';
  if (verb === 'list' || verb === 'watch') {
    if (verb === 'list' && isTrue(query.get('watch'))) verb = 'watch';
    name = name === '' ? nameFromFieldSelector(query.get('fieldSelector')) : name;
  }
  if (name === '' && verb === 'delete') verb = 'deletecollection';
  return {
    isResourceRequest: true,
    path,
    verb,
    prefix,
    group,
    version,
    namespace,
    resource,
    subresource,
    name,
    parts,
  };
}

/** Reads a boolean query parameter as Go does: unknown words are true, an absent parameter is false. */
export function isTrue(value: string | null): boolean {
  return value !== null && value !== '0' && value.toLowerCase() !== 'false';
}

/** A list with a selector for one name is authorized as a request for that name (`resourceNames` of RBAC rules). */
function nameFromFieldSelector(selector: string | null): string {
  const match = /(?:^|,)metadata\.name==?([^,=!\\]+)(?:,|$)/.exec(selector ?? '');
  return match?.[1] ?? '';
}

export function withoutTrailingSlashes(path: string): string {
  let end = path.length;
  while (path[end - 1] === '/') end--;
  return path.slice(0, end);
}

function splitPath(path: string): string[] {
  let start = 0;
  while (path[start] === '/') start++;
  const trimmed = withoutTrailingSlashes(path.slice(start));
  return trimmed === '' ? [] : trimmed.split('/');
}
