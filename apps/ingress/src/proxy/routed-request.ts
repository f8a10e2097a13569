import { type Route } from '../table/routing-table';
import { replaceVariables, type RequestVariable, type RouteVariables } from '../table/variables';
import { type CompiledRoute } from './compiled-route';
import { cookiesOf, type Exchange, fieldOf, type Request, schemeOf } from './exchange';
import { type Forwarding } from './forwarding';
import { hostOf, percentEncode } from './request-path';

type Lookup = (routed: RoutedRequest) => string;

const query: Lookup = ({ request: { target } }) => (target.includes('?') ? target.slice(target.indexOf('?') + 1) : '');
const authority: Lookup = ({ request }) => request.authority;
const host: Lookup = ({ request }) => hostOf(request.authority);
const scheme: Lookup = ({ request }) => schemeOf(request.origin);
const address: Lookup = ({ request }) => request.origin.clientAddress;
const port: Lookup = ({ request }) => String(request.origin.port);
const id: Lookup = ({ request, generatedId }) => fieldOf(request.fields, 'x-request-id') ?? generatedId;

/** No value has a line break: the parsers refuse them, and decoded paths are encoded again. */
const lookups: Readonly<Record<RequestVariable, Lookup>> = {
  args: query,
  best_http_host: authority,
  binary_remote_addr: address,
  escaped_request_uri: ({ request }) => percentEncode(request.target, /[^\w.~-]/g),
  host,
  http_host: authority,
  is_args: (routed) => (query(routed) === '' ? '' : '?'),
  pass_access_scheme: scheme,
  pass_port: port,
  proxy_add_x_forwarded_for: (routed) =>
    [fieldOf(routed.request.fields, 'x-forwarded-for') ?? [], address(routed)].flat().join(', '),
  query_string: query,
  remote_addr: address,
  req_id: id,
  request_id: ({ generatedId }) => generatedId,
  request_method: ({ request }) => request.method,
  request_uri: ({ request }) => request.target,
  scheme,
  server_name: host,
  server_port: port,
  uri: ({ path }) => percentEncode(path),
};

/** A request whose route is known, with what the route's policies note about it. */
export class RoutedRequest {
  readonly request: Request;
  readonly route: Route;
  /** Values of `Set-Cookie` from the authentication service. */
  authCookies: readonly string[] = [];
  /** The value of `Set-Cookie` that keeps the client at its endpoint. */
  affinityCookie: string | undefined;
  /** Called once, when the request is over. */
  onRelease: (() => void) | undefined;
  /** By the monotonic clock. It is only set for the access log. */
  startedAt = 0;
  forwarding: Forwarding | undefined;

  /** @param path as of `matchedPath` */
  constructor(
    readonly exchange: Exchange,
    readonly compiled: CompiledRoute,
    readonly path: string,
    readonly generatedId: string,
  ) {
    this.request = exchange.request;
    this.route = compiled.route;
  }

  /**
   * Replaces the variables of nginx in a text of the route.
   * @param groups for `$1` and so on. Default: the groups of the path's expression
   */
  expand(template: string, groups?: readonly string[]): string {
    const { variables } = this.route;
    if (variables === undefined) return template;
    return replaceVariables(template, (name) => {
      if (!/^\d$/.test(name)) return this.valueOf(name, variables);
      groups ??= this.compiled.expression?.groups(this.path)?.map((group) => percentEncode(group));
      return groups?.[Number(name)] ?? '';
    });
  }

  release(): void {
    const { onRelease } = this;
    this.onRelease = undefined;
    onRelease?.();
  }

  private valueOf(name: string, variables: RouteVariables): string {
    if (Object.hasOwn(lookups, name)) return lookups[name as RequestVariable](this);
    if (Object.hasOwn(variables, name)) return variables[name as keyof RouteVariables];
    const { fields } = this.request;
    const key = name.slice(name.indexOf('_') + 1);
    if (name.startsWith('http_')) return fieldOf(fields, key.replaceAll('_', '-')) ?? '';
    // nginx compares the names of cookies and parameters without regard to case.
    const pairs = name.startsWith('arg_') ? query(this).split('&') : cookiesOf(fields);
    return pairs.find((pair) => pair.toLowerCase().startsWith(`${key}=`))?.slice(key.length + 1) ?? '';
  }
}
