import { type CoreEndpointPort, type EndpointAddress, type EndpointSubset } from '#api';
import { compareText, getOrCreate } from '#machinery';

/** One address with one port. Headless Services without ports have none. */
export interface AddressOnPort {
  readonly address: EndpointAddress;
  readonly isReady: boolean;
  readonly port?: CoreEndpointPort;
}

/** Upstream's limit for one object. */
export const MAX_ADDRESSES = 1000;

/**
 * Builds subsets in their canonical form: ports with the same addresses in the same state share a subset, and everything is sorted, so that equal sets
 * are deeply equal.
 */
export function repackSubsets(all: readonly AddressOnPort[]): EndpointSubset[] {
  const byPort = new Map<string, { port?: CoreEndpointPort; addresses: Map<string, AddressOnPort> }>();
  for (const one of all) {
    const entry = getOrCreate(byPort, JSON.stringify(one.port ?? null), () => ({
      port: one.port,
      addresses: new Map(),
    }));
    const id = `${one.address.ip} ${one.address.targetRef?.uid ?? ''}`;
    // A duplicate address is ready if one of them is.
    if (!entry.addresses.has(id) || one.isReady) entry.addresses.set(id, one);
  }
  const subsets = new Map<string, { ports: CoreEndpointPort[]; addresses: AddressOnPort[] }>();
  for (const { port, addresses } of byPort.values()) {
    const id = [...addresses].map(([address, { isReady }]) => `${address} ${isReady}`).sort();
    const subset = getOrCreate(subsets, id.join(), () => ({ ports: [], addresses: [...addresses.values()] }));
    if (port !== undefined) subset.ports.push(port);
  }
  return [...subsets.values()].map(toSubset).sort((a, b) => compareText(sortKey(a), sortKey(b)));
}

/** Omits addresses over the limit, in proportion from each subset: first those that are not ready. */
export function truncateSubsets(subsets: readonly EndpointSubset[]): {
  subsets: EndpointSubset[];
  isTruncated: boolean;
} {
  const count = (list: readonly unknown[] | undefined): number => list?.length ?? 0;
  const ready = subsets.reduce((sum, { addresses }) => sum + count(addresses), 0);
  const notReady = subsets.reduce((sum, { notReadyAddresses }) => sum + count(notReadyAddresses), 0);
  if (ready + notReady <= MAX_ADDRESSES) return { subsets: [...subsets], isTruncated: false };
  const cutsReady = ready > MAX_ADDRESSES;
  const room = cutsReady ? MAX_ADDRESSES : MAX_ADDRESSES - ready;
  const total = cutsReady ? ready : notReady;
  let left = room;
  return {
    isTruncated: true,
    subsets: subsets.map((subset) => {
      const list = (cutsReady ? subset.addresses : subset.notReadyAddresses) ?? [];
      const share = list.slice(0, Math.min(left, Math.ceil((list.length / total) * room)));
      left -= share.length;
      if (cutsReady) return { ...withoutNotReady(subset), addresses: share };
      return share.length === 0 ? withoutNotReady(subset) : { ...subset, notReadyAddresses: share };
    }),
  };
}

function withoutNotReady({ notReadyAddresses: _, ...rest }: EndpointSubset): EndpointSubset {
  return rest;
}

function toSubset({ ports, addresses }: { ports: CoreEndpointPort[]; addresses: AddressOnPort[] }): EndpointSubset {
  const list = (isReady: boolean): EndpointAddress[] =>
    addresses
      .filter((one) => one.isReady === isReady)
      .map(({ address }) => address)
      .sort((a, b) => compareText(a.ip, b.ip) || compareText(a.targetRef?.uid, b.targetRef?.uid));
  const [ready, notReady] = [list(true), list(false)];
  return {
    ...(ready.length > 0 ? { addresses: ready } : {}),
    ...(notReady.length > 0 ? { notReadyAddresses: notReady } : {}),
    ...(ports.length > 0 ? { ports: ports.sort((a, b) => compareText(portKey(a), portKey(b))) } : {}),
  };
}

function sortKey({ ports = [], addresses = [], notReadyAddresses = [] }: EndpointSubset): string {
  return [...ports.map(portKey), ...[...addresses, ...notReadyAddresses].map(({ ip }) => ip)].join();
}

function portKey({ name = '', protocol = 'TCP', port }: CoreEndpointPort): string {
  return `${name} ${protocol} ${String(port).padStart(5, '0')}`;
}
