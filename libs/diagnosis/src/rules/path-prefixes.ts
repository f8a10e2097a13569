import { type Backend, backendsOf } from '../backends';
import { refOf } from '../problem';
import { type Context, type Finding, finding, quote } from '../finding';

interface LoggedRequest {
  readonly path: string;
  readonly status: number;
  readonly line: string;
}

/** The Common Log Format, and the access logs of Uvicorn, Django, Flask and morgan. */
const accessLine = /\b(?:GET|HEAD|POST) (\/[^\s?"]*)\S*(?: HTTP\/[\d.]+)?"? (\d{3})\b/;
/** An API may have nothing at its root, so one or two failed requests prove nothing. */
const toleratedFailures = 2;

/** Finds Ingresses and HTTPRoutes that forward a path such as `/shop` unchanged to a backend that only serves `/`. */
export function* pathPrefixFindings(context: Context): Iterable<Finding> {
  const { view } = context;
  for (const route of [...view.live('Ingress'), ...view.live('HTTPRoute')]) {
    for (const backend of backendsOf(route)) {
      const prefix = backend.path?.value.replace(/\/+$/, '');
      if (!prefix) continue;
      const failure = failureBelow(prefix, logOfBackend(context, backend));
      if (failure === undefined) continue;
      const details = { severity: 'warning', field: backend.field, evidence: quote('log', failure.line) } as const;
      yield finding('path-not-rewritten', refOf(route), { path: prefix, name: backend.service }, details);
    }
  }
}

function logOfBackend({ view, workloads }: Context, { namespace, service }: Backend): string[] {
  const selector = view.find('Service', namespace, service)?.spec?.selector;
  const pods = workloads.selectedBy(namespace, selector).flatMap((workload) => workload.pods);
  return pods.flatMap((pod) => (pod.spec?.containers ?? []).flatMap(({ name }) => view.logOf(pod, name)));
}

function requestsIn(log: readonly string[]): LoggedRequest[] {
  return log.flatMap((line) => {
    const [, path, status] = accessLine.exec(line) ?? [];
    return path === undefined ? [] : { path, status: Number(status), line };
  });
}

export function servesBelow(prefix: string, log: readonly string[]): boolean {
  return requestsIn(log).some(({ path, status }) => `${path}/`.startsWith(`${prefix}/`) && status !== 404);
}

/** A request which shows that the server does not know the prefix. If the route removed the prefix, the log would not have it. */
function failureBelow(prefix: string, log: readonly string[]): LoggedRequest | undefined {
  const requests = requestsIn(log);
  const below = requests.filter(({ path }) => `${path}/`.startsWith(`${prefix}/`));
  if (servesBelow(prefix, log)) return undefined;
  const withoutPrefix = ({ path }: LoggedRequest): string => path.slice(prefix.length) || '/';
  const served = new Set(requests.filter(({ status }) => status === 200).map(({ path }) => path));
  const servedWithoutPrefix = below.findLast((request) => served.has(withoutPrefix(request)));
  if (servedWithoutPrefix !== undefined) return servedWithoutPrefix;
  // nginx names the file or directory that it has looked for.
  const lacksDirectory = log.some((line) => /\(2: No such file/.test(line) && line.includes(prefix));
  const isProven = lacksDirectory || below.length > toleratedFailures;
  return isProven ? below.findLast((request) => withoutPrefix(request) === '/') : undefined;
}
