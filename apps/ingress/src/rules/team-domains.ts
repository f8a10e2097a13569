import { parseKey } from '#machinery';
import { type TeamDomains } from '#teams';
import { type RoutingTable, type VirtualHost } from '../table/routing-table';

/**
 * Keeps the requests for a team's domains from all other namespaces. Admission refuses their rules for these hosts, but a wildcard or a default
 * backend would still get the hosts that the team does not serve at the moment.
 */
export function reserveTeamDomains(table: RoutingTable, domains: TeamDomains): RoutingTable {
  if (domains.owners.size === 0 && domains.dashboard === undefined) return table;
  const enclosing = (domain: string): string =>
    domain.startsWith('*.') ? domain.slice(2) : domain.replace(/^[^.]+/, '*');
  const reserved = [...domains.owners]
    // Within another domain of the same team, the team's own wildcards may apply.
    .filter(([domain, team]) => domains.ownerOf(enclosing(domain)) !== team)
    .flatMap(([domain]) => (domain.startsWith('*') ? domain : [domain, `*.${domain}`]))
    .concat(domains.dashboard ?? []);
  const restrict = (hosts: readonly VirtualHost[]): VirtualHost[] => {
    const served = new Set(
      hosts.flatMap(({ name, matchesSubdomains }) => (matchesSubdomains || !name.startsWith('*') ? name : [])),
    );
    return [
      ...[...new Set(reserved)]
        .filter((name) => !served.has(name))
        .map((name) => ({ name, matchesSubdomains: true, routes: [] })),
      ...hosts.map((host) => ({
        ...host,
        routes: host.routes.filter(({ owner }) => !domains.isForeign(parseKey(owner).namespace, host.name)),
      })),
    ];
  };
  const listeners = table.listeners.map((listener) => ({
    ...listener,
    hosts: restrict(listener.hosts),
    ...(listener.streams?.length && { streams: restrict(listener.streams) }),
  }));
  return { ...table, listeners };
}
