import { appendTo, utf8HeaderValue } from '#machinery';
import { type VirtualHost } from '../table/routing-table';
import { CompiledRoute } from './compiled-route';
import { type Request } from './exchange';
import { HostNames } from './host-names';

/** Finds routes by host and path. */
export class Router {
  private readonly hosts = new HostNames<HostRouter>();

  constructor(hosts: readonly VirtualHost[]) {
    for (const host of hosts) this.hosts.set(host.name, new HostRouter(host), host.matchesSubdomains === true);
  }

  /** `name` is in lower case and has no port. `path` is a result of `matchedPath`. */
  find(name: string, path: string, request: Request): CompiledRoute | undefined {
    return this.hosts.find(name)?.find(path, request);
  }
}

type Routes = Map<string, CompiledRoute[]>;

class HostRouter {
  private readonly exact: Routes = new Map();
  private readonly expressions: CompiledRoute[] = [];
  private readonly prefixes: Routes = new Map();
  /** The longest first. */
  private readonly starts: (readonly [start: string, compiled: CompiledRoute])[] = [];

  constructor({ routes }: VirtualHost) {
    for (const route of routes) {
      const { type, value } = route.path;
      const compiled = new CompiledRoute(route);
      // Decoded paths of requests have a character for each byte.
      const bytes = utf8HeaderValue(value);
      if (type === 'expression') this.expressions.push(compiled);
      else if (type === 'exact') appendTo(this.exact, bytes, compiled);
      else if (type === 'start') this.starts.push([bytes, compiled]);
      // `/shop/` and `/shop` are the same prefix.
      else appendTo(this.prefixes, bytes.replace(/\/+$/, ''), compiled);
    }
    this.starts.sort(([a], [b]) => b.length - a.length);
  }

  /** An exact path takes precedence over expressions, these over prefixes, and a longer prefix over a shorter one. */
  find(path: string, request: Request): CompiledRoute | undefined {
    const exact = firstMatch(this.exact.get(path), request);
    if (exact !== undefined) return exact;
    for (const compiled of this.expressions) {
      if (compiled.expression?.test(path) === true && compiled.matches(request)) return compiled;
    }
    const start = this.starts.find(([text]) => path.startsWith(text));
    if (this.prefixes.size === 0) return start?.[1];
    const shortest = start?.[0].length ?? 0;
    for (let end = path.length; end >= shortest; end = end === 0 ? -1 : path.lastIndexOf('/', end - 1)) {
      const found = firstMatch(this.prefixes.get(path.slice(0, end)), request);
      if (found !== undefined) return found;
    }
    return start?.[1];
  }
}

function firstMatch(routes: readonly CompiledRoute[] | undefined, request: Request): CompiledRoute | undefined {
  if (routes === undefined) return undefined;
  for (const compiled of routes) if (compiled.matches(request)) return compiled;
  return undefined;
}
