import { getOrCreate } from '#machinery';
import { expressionError, literal, literalStart } from '../table/expression';
import { type Canary, type PathMatch, type Route, type VirtualHost } from '../table/routing-table';
import { type HostSettings } from './annotations/settings';
import { type Problem } from './cluster-objects';

export interface HostRoute {
  readonly route: Route;
  /** Whether the Ingress makes all paths of its host regular expressions, as `use-regex` does. */
  readonly usesExpressions: boolean;
}

/** Settings for a host, with the key of the Ingress that has them. */
type OwnedSettings = HostSettings & { readonly owner: string };

/** What a TLS connection that is passed through would bypass. */
const protections = [
  'isDenied',
  'allowedClients',
  'deniedClients',
  'basicAuth',
  'externalAuth',
  'clientCertificate',
  'rateLimits',
] as const satisfies readonly (keyof Route)[];

export function isAcmeChallenge({ value }: PathMatch): boolean {
  return value.startsWith('/.well-known/acme-challenge');
}

/**
 * Collects the routes of all hosts. The first route for a host and path wins, and its namespace owns the host. What an Ingress says about a whole
 * host applies to all routes if its namespace owns the host, and otherwise to the routes of its namespace.
 */
export class HostRules {
  private readonly hosts = new Map<string, Map<string, HostRoute>>();
  private readonly settings = new Map<string, OwnedSettings[]>();
  /** The Ingresses that list each host under `spec.tls`. */
  private readonly tlsOwners = new Map<string, string[]>();

  /** @param report gets the key of an Ingress */
  constructor(private readonly report: (owner: string, problem: Problem) => void) {}

  /** @returns the route that has the same host and path already */
  add(host: string, added: HostRoute): Route | undefined {
    const routes = getOrCreate(this.hosts, host, () => new Map<string, HostRoute>());
    const key = keyOfPath(added.route.path);
    const other = routes.get(key)?.route;
    if (other === undefined) routes.set(key, added);
    return other;
  }

  /**
   * Adds a canary to a route.
   * @param canaryFor gets the owner of the route
   * @returns false if there is no such route in the canary's namespace, or if it has a canary
   */
  addCanary(host: string, path: PathMatch, owner: string, canaryFor: (main: string) => Canary): boolean {
    const routes = this.hosts.get(host);
    // The main Ingress may have no annotation that makes its path a prefix of characters.
    const found =
      routes?.get(keyOfPath(path)) ??
      (path.type === 'start' ? routes?.get(keyOfPath({ ...path, type: 'prefix' })) : undefined);
    if (found === undefined || found.route.canary !== undefined || !isSameNamespace(found.route.owner, owner))
      return false;
    routes?.set(keyOfPath(found.route.path), {
      ...found,
      route: { ...found.route, canary: canaryFor(found.route.owner) },
    });
    return true;
  }

  configure(host: string, owner: string, settings: HostSettings): void {
    const { isDenied, clientCertificate, aliases, redirectsWww, passesTls } = settings;
    // Each route is compared with all settings of its host, and most Ingresses have none.
    if (!isDenied && clientCertificate === undefined && aliases.length === 0 && !redirectsWww && !passesTls) return;
    this.settings.set(host, [...(this.settings.get(host) ?? []), { ...settings, owner }]);
  }

  /** Redirects the host's clients to HTTPS, even if it gets no certificate. */
  demandTls(host: string, owner: string): void {
    this.tlsOwners.set(host, [...(this.tlsOwners.get(host) ?? []), owner]);
  }

  /** The object with the first route of a host. */
  ownerOf(host: string): string | undefined {
    return this.hosts.get(host)?.values().next().value?.route.owner;
  }

  /** The aliases of a host, and the name that redirects to it. */
  otherNamesOf(host: string): readonly string[] {
    const names = (this.settings.get(host) ?? []).flatMap(({ aliases, redirectsWww }) =>
      redirectsWww ? [...aliases, wwwPartner(host)] : aliases,
    );
    return names.filter((name) => !this.hosts.has(name));
  }

  /**
   * @param hasCertificate whether clients can use a host with TLS
   * @returns also the hosts whose TLS connections are passed through
   */
  all(hasCertificate: (host: string) => boolean): Record<'hosts' | 'streams', readonly VirtualHost[]> {
    const hosts = new Map<string, VirtualHost>();
    for (const [name, found] of this.hosts) hosts.set(name, this.virtualHost(name, found, hasCertificate(name)));
    const streams: VirtualHost[] = [];
    for (const host of [...hosts.values()]) {
      for (const settings of this.settings.get(host.name) ?? []) {
        for (const other of this.otherHosts(host, settings)) {
          if (!hosts.has(other.name)) hosts.set(other.name, other);
          else if (
            !isSameNamespace(hosts.get(other.name)?.routes[0]?.owner, settings.owner) ||
            this.hosts.has(other.name)
          ) {
            const message = `host "${other.name}" has rules of its own: it does not lead to "${host.name}"`;
            this.report(settings.owner, { reason: 'ConflictingRule', message });
          }
        }
        if (settings.passesTls) streams.push(...this.stream(host, settings));
      }
    }
    return { hosts: [...hosts.values()], streams };
  }

  private virtualHost(name: string, found: ReadonlyMap<string, HostRoute>, hasCertificate: boolean): VirtualHost {
    const all = this.settings.get(name) ?? [];
    const appliesTo = (owner: string, route: Route): boolean =>
      isSameNamespace(owner, route.owner) || isSameNamespace(owner, this.ownerOf(name));
    const configured = [...found.values()].map(({ route, usesExpressions }) => {
      if (isAcmeChallenge(route.path)) return { route, usesExpressions };
      const applying = all.filter(({ owner }) => appliesTo(owner, route));
      const usesTls = hasCertificate || this.tlsOwners.get(name)?.some((owner) => appliesTo(owner, route));
      const changed: Route = {
        ...route,
        redirectsToHttps: route.redirectsToHttps ?? (usesTls || undefined),
        isDenied: route.isDenied ?? (applying.some(({ isDenied }) => isDenied) || undefined),
        // An Ingress cannot turn off what another one demands for the host.
        clientCertificate: [route, ...applying].find(asksForCertificate)?.clientCertificate ?? route.clientCertificate,
      };
      return { route: changed, usesExpressions };
    });
    const clientCa = configured.map(({ route }) => route).find(asksForCertificate)?.clientCertificate?.ca;
    const routes = this.withExpressions(configured).map((route): Route => {
      if (!asksForCertificate(route) || route.clientCertificate?.ca.id === clientCa?.id) return route;
      const message = `requests are refused: another Ingress has a different auth-tls-secret for host "${name}"`;
      this.report(route.owner, { reason: 'ConflictingRule', message });
      return { ...route, isDenied: true };
    });
    return { name, routes, clientCa };
  }

  /**
   * As in ingress-nginx: if one Ingress uses expressions, all paths of the host are expressions, and the longest comes first. Here this is so for
   * Ingresses of the same namespace only, so that nobody can change the meaning of another's paths.
   */
  private withExpressions(found: readonly HostRoute[]): readonly Route[] {
    const namespaces = new Set(found.filter((one) => one.usesExpressions).map(({ route }) => namespaceOf(route.owner)));
    const isExpression = ({ route }: HostRoute): boolean => namespaces.has(namespaceOf(route.owner));
    const expressions = found
      .filter(isExpression)
      .sort((a, b) => b.route.path.value.length - a.route.path.value.length)
      .map((one) => this.asExpression(one));
    return [...expressions, ...found.filter((one) => !isExpression(one)).map(({ route }) => route)];
  }

  private asExpression({ route, usesExpressions }: HostRoute): Route {
    const withPath = (value: string): Route => ({ ...route, path: { type: 'expression', value } });
    const { value } = route.path;
    const error = expressionError(`^${value}`);
    if (error === undefined) return withPath(value);
    if (!usesExpressions) return withPath(literal(value));
    // Otherwise a shorter rule, which may be public, would serve its paths.
    const start = literalStart(value);
    const message = `requests for paths that start with "${start}" are refused: path "${value}" is invalid: ${error}`;
    this.report(route.owner, { reason: 'InvalidPath', message });
    return { ...withPath(literal(start)), isDenied: true };
  }

  /** The hosts for the aliases, and for the redirect from or to `www.`. */
  private otherHosts(host: VirtualHost, { owner, aliases, redirectsWww }: OwnedSettings): readonly VirtualHost[] {
    const isOwner = isSameNamespace(owner, this.ownerOf(host.name));
    const routes = host.routes.filter((route) => isOwner || isSameNamespace(route.owner, owner));
    const others = aliases
      .filter((name) => name !== host.name)
      .map((name): VirtualHost => ({ ...host, name, routes, matchesSubdomains: true }));
    const limits = host.routes[0]?.limits;
    if (!redirectsWww || host.name.startsWith('*') || limits === undefined) return others;
    const redirect = { status: 308, host: host.name };
    const route: Route = { owner, path: { type: 'prefix', value: '/' }, limits, backends: [], redirect };
    return [...others, { name: wwwPartner(host.name), routes: [route] }];
  }

  private stream({ name, routes }: VirtualHost, { owner }: OwnedSettings): readonly VirtualHost[] {
    const root = routes.find((route) => route.owner === owner && route.path.value === '/');
    const isProtected = routes.some((route) => protections.some((key) => route[key] !== undefined));
    const isOwn = name !== '*' && isSameNamespace(owner, this.ownerOf(name));
    if (root !== undefined && isOwn && !isProtected) return [{ name, routes: [root] }];
    const why = isProtected
      ? 'it would bypass the access rules of the host'
      : 'it needs a rule for the path / of a named host that belongs to this namespace';
    const message = `ssl-passthrough has no effect for host "${name}", and the ingress ends TLS: ${why}`;
    this.report(owner, { reason: 'IgnoredAnnotation', message });
    return [];
  }
}

function asksForCertificate({ clientCertificate }: Pick<Route, 'clientCertificate'>): boolean {
  return clientCertificate !== undefined && clientCertificate.mode !== 'off';
}

function wwwPartner(host: string): string {
  return host.startsWith('www.') ? host.slice(4) : `www.${host}`;
}

/** A prefix of path elements is the same with and without a slash at its end. Both kinds of prefixes conflict with each other. */
function keyOfPath({ type, value }: PathMatch): string {
  return type === 'exact' ? `exact ${value}` : `prefix ${type === 'start' ? value : value.replace(/\/+$/, '')}`;
}

/** @param first `namespace/name` */
function isSameNamespace(first: string | undefined, second: string | undefined): boolean {
  return namespaceOf(first) === namespaceOf(second);
}

function namespaceOf(key: string | undefined): string | undefined {
  return key?.slice(0, key.indexOf('/'));
}
