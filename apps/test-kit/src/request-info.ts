/** A request in the terms of RBAC. All but `verb` are empty if the path names no resource. */
export interface RequestInfo {
  /** `get`, `list`, `watch`, `create`, `update`, `patch`, `delete` or `deletecollection`. */
  readonly verb: string;
  readonly group: string;
  readonly plural: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
}

const RESOURCE_PATH =
  /^\/(?:api|apis\/([^/]+))\/[^/]+(?:\/namespaces\/([^/]+)(?!\/(?:status|finalize)$))?\/([^/]+)(?:\/([^/]+)(?:\/([^/]+).*)?)?$/;

/** The verbs of a method: for one object, and for a collection. */
const VERBS: Readonly<Record<string, readonly [string, string]>> = {
  GET: ['get', 'list'],
  POST: ['create', 'create'],
  PUT: ['update', 'update'],
  PATCH: ['patch', 'patch'],
  DELETE: ['delete', 'deletecollection'],
};

/** @param url path and query */
export function requestInfoOf(method: string, url: string): RequestInfo {
  const [path = '', query = ''] = url.split('?');
  const [, group = '', namespace = '', plural = '', name = '', subresource = ''] = RESOURCE_PATH.exec(path) ?? [];
  const isCollection = plural !== '' && name === '';
  const verb = VERBS[method]?.[Number(isCollection)] ?? method.toLowerCase();
  const isWatch = verb === 'list' && /(^|&)watch=(true|1)(&|$)/i.test(query);
  return { verb: isWatch ? 'watch' : verb, group, plural, subresource, namespace, name };
}
