import { type Condition, type Service } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { canonicalIp } from './ip';

/**
 * Condition of a Service whose load balancer address comes from the pool. Its message names the node that announces the address by ARP
 * and IPv6 neighbour discovery. It is in the status and not in an annotation, because users who may edit Services must not choose that node.
 */
const ANNOUNCED = 'nestor.dev/Announced';

/** The node that announces the Service's address. */
export function announcerOf({ status }: DeepReadonly<Service>): string | undefined {
  return findCondition(status, ANNOUNCED)?.message;
}

/** The conditions of a Service whose address this node announces; undefined: none does. */
export function conditionsWithAnnouncer(
  { status }: DeepReadonly<Service>,
  node: string | undefined,
  lastTransitionTime: string,
): readonly DeepReadonly<Condition>[] {
  const others = (status?.conditions ?? []).filter(({ type }) => type !== ANNOUNCED);
  if (node === undefined) return others;
  return [...others, { type: ANNOUNCED, status: 'True', reason: 'NodeChosen', message: node, lastTransitionTime }];
}

/** The load balancers' addresses that these nodes announce, sorted. */
export function announcedAddresses(
  services: readonly DeepReadonly<Service>[],
  nodes: ReadonlySet<string>,
): readonly string[] {
  const owned = services.filter((service) => nodes.has(announcerOf(service) ?? ''));
  const addresses = owned.flatMap(({ status }) =>
    (status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => canonicalIp(ip) ?? []),
  );
  return [...new Set(addresses)].sort();
}
