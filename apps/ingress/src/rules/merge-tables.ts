import { type Listener, listenerKey, type RoutingTable, type VirtualHost } from '../table/routing-table';

/** Joins two tables. Where both have routes for a host and path, the routes of the first come first. */
export function mergeTables(first: RoutingTable, second: RoutingTable): RoutingTable {
  const datagramListeners = [...(first.datagramListeners ?? []), ...(second.datagramListeners ?? [])];
  const listeners = new Map(first.listeners.map((listener) => [listenerKey(listener), listener]));
  for (const listener of second.listeners) {
    const known = listeners.get(listenerKey(listener));
    listeners.set(listenerKey(listener), known === undefined ? listener : mergeListeners(known, listener));
  }
  return {
    listeners: [...listeners.values()],
    datagramListeners,
    backends: { ...first.backends, ...second.backends },
  };
}

function mergeListeners(first: Listener, second: Listener): Listener {
  const { certificates, streams } = first;
  return {
    ...second,
    ...first,
    hosts: mergeHosts(first.hosts, second.hosts),
    // The last stream for a name applies.
    ...(streams === undefined ? {} : { streams: [...(second.streams ?? []), ...streams] }),
    ...(certificates === undefined ? {} : { certificates: [...certificates, ...(second.certificates ?? [])] }),
  };
}

function mergeHosts(first: readonly VirtualHost[], second: readonly VirtualHost[]): readonly VirtualHost[] {
  // Wildcards for one label and for several are different hosts.
  const keyOf = ({ name, matchesSubdomains = false }: VirtualHost): string =>
    name.startsWith('*.') ? `${name} ${matchesSubdomains}` : name;
  const hosts = new Map(first.map((host) => [keyOf(host), host]));
  for (const host of second) {
    const known = hosts.get(keyOf(host));
    hosts.set(keyOf(host), known === undefined ? host : { ...known, routes: [...known.routes, ...host.routes] });
  }
  return [...hosts.values()];
}
