/** A resource is written as kubectl does: `pods`, `deployments.apps`. */
export interface ObjectAddress {
  resource: string;
  /** Absent for objects of the cluster, such as nodes. */
  namespace?: string | undefined;
  name: string;
  tab?: string | undefined;
}

/** A Helm release. */
export interface ReleaseAddress {
  namespace: string;
  name: string;
  tab?: string | undefined;
}

/** A Compose project. */
export type ProjectAddress = Omit<ReleaseAddress, 'tab'>;

export type Route =
  | { page: 'list'; resource: string }
  | ({ page: 'object' } & ObjectAddress)
  | ({ page: 'project' } & ProjectAddress)
  | ({ page: 'release' } & ReleaseAddress)
  | { page: (typeof pages)[keyof typeof pages] | 'unknown' };

const pages = {
  '': 'overview',
  kinds: 'kinds',
  create: 'create',
  logs: 'logs',
  history: 'history',
  'control-plane': 'control-plane',
  servers: 'servers',
  backups: 'backups',
  volumes: 'volumes',
  map: 'map',
  domains: 'domains',
  teams: 'teams',
  helm: 'releases',
  compose: 'compose',
  'port-forwards': 'port-forwards',
  login: 'sign-in',
} as const;

/** No namespace has this name. It keeps the place of the namespace in the addresses of cluster-wide objects. */
const noNamespace = '-';

const join = (...segments: string[]) => `/${segments.map(encodeURIComponent).join('/')}`;

export function objectPath({ resource, namespace, name, tab }: ObjectAddress): string {
  return join('resources', resource, namespace ?? noNamespace, name, ...(tab ? [tab] : []));
}

export function releasePath({ namespace, name, tab }: ReleaseAddress): string {
  return join('helm', namespace, name, ...(tab ? [tab] : []));
}

export function projectPath({ namespace, name }: ProjectAddress): string {
  return join('compose', namespace, name);
}

export function listPath(resource: string, query: Record<string, string | undefined> = {}): string {
  const parameters = Object.entries(query).filter((entry): entry is [string, string] => !!entry[1]);
  const search = new URLSearchParams(parameters).toString();
  return join('resources', resource) + (search ? `?${search}` : '');
}

export function parsePath(path: string): Route {
  const [first = '', ...segments] = path
    .replace(/^\/|\/$/g, '')
    .split('/')
    .map(decode);
  if (segments.length === 0 && Object.hasOwn(pages, first)) return { page: pages[first as keyof typeof pages] };
  if (first === 'resources') return resourceRoute(segments);
  if (first === 'compose') return projectRoute(segments);
  return first === 'helm' ? releaseRoute(segments) : { page: 'unknown' };
}

function resourceRoute([resource, namespace, name, tab, ...rest]: string[]): Route {
  if (!resource || rest.length > 0) return { page: 'unknown' };
  if (namespace === undefined) return { page: 'list', resource };
  if (!name) return { page: 'unknown' };
  return { page: 'object', resource, namespace: namespace === noNamespace ? undefined : namespace, name, tab };
}

function releaseRoute([namespace, name, tab, ...rest]: string[]): Route {
  return namespace && name && rest.length === 0 ? { page: 'release', namespace, name, tab } : { page: 'unknown' };
}

function projectRoute([namespace, name, ...rest]: string[]): Route {
  return namespace && name && rest.length === 0 ? { page: 'project', namespace, name } : { page: 'unknown' };
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
