import { createHash } from 'node:crypto';
import { type Node, type Service } from '#api';
import { type DeepReadonly, keyOf } from '#machinery';
import { announcerOf, listNodeIps } from '#network';
import { type AddressPool } from './address-pool';
import { type Assignment, byAge, type Cluster, isOurs, usableNodes } from './assign-addresses';

/**
 * Gives Services of type LoadBalancer addresses of the pool. One node announces the addresses of a Service: the current one as long as it can, else the one
 * with the highest hash, which spreads the addresses and changes few of them when nodes come and go.
 * @returns by `namespace/name`
 */
export function assignPoolAddresses(pool: AddressPool, cluster: Cluster): ReadonlyMap<string, Assignment> {
  const services = cluster.services.filter(isOurs).sort(byAge);
  const addresses = pool.assign(services, listNodeIps(cluster.nodes));
  return new Map(
    services.map((service): [string, Assignment] => {
      const key = keyOf(service);
      const ips = addresses.get(key) ?? [];
      const [first] = ips;
      if (first === undefined) return [key, { ingress: [], problem: problemOf(service, pool) }];
      const announcer = chooseNode(service, first, usableNodes(service, cluster));
      return [
        key,
        { ingress: ips.map((ip) => ({ ip, ipMode: 'VIP' })), ...(announcer === undefined ? {} : { announcer }) },
      ];
    }),
  );
}

function chooseNode(
  service: DeepReadonly<Service>,
  ip: string,
  nodes: readonly DeepReadonly<Node>[],
): string | undefined {
  const names = nodes.map((node) => node.metadata?.name ?? '');
  const current = announcerOf(service);
  if (current !== undefined && names.includes(current)) return current;
  const hash = (name: string): string => createHash('sha256').update(`${ip} ${name}`).digest('hex');
  return names.map((name) => ({ name, hash: hash(name) })).sort((a, b) => (a.hash < b.hash ? 1 : -1))[0]?.name;
}

function problemOf({ spec }: DeepReadonly<Service>, pool: AddressPool): string {
  const wanted = spec?.loadBalancerIP ?? '';
  if (wanted === '') return 'the address pool has no free address';
  return pool.has(wanted) ? `${wanted} is used by another Service or a node` : `${wanted} is not in the address pool`;
}
