import { type OverlayBackend, type OverlayDevice, type OverlayPlan, type OverlayRoute } from './overlay';

/** The current overlay configuration of a host's kernel. */
export interface OverlayState extends OverlayPlan {
  readonly device?: OverlayDevice & { readonly mtu: number; readonly isUp: boolean };
}

/** Lines for `ip -batch` and then for `bridge -batch`. */
export interface OverlayChanges {
  readonly ip: readonly string[];
  readonly bridge: readonly string[];
}

/** Protocol number that marks the overlay's routes (rtnetlink(7): numbers above 4 are for applications). */
export const OVERLAY_ROUTE_PROTOCOL = 78;

const overheads: Readonly<Record<OverlayBackend, number>> = {
  // The IPv4, UDP and VXLAN headers and the inner Ethernet header (RFC 7348).
  vxlan: 50,
  // WireGuard's own default, which leaves room for an outer IPv6 header.
  wireguard: 80,
  'host-gw': 0,
};

/** The MTU for pods, given the MTU between the hosts. */
export function overlayMtu(backend: OverlayBackend, underlayMtu: number): number {
  return underlayMtu - overheads[backend];
}

/**
 * The commands that change the current state to the wanted one. Entries are deleted before others are added, since a podCIDR may
 * move to another host.
 * @param name of the overlay's device
 * @param underlayMtu of the interface that leads to the other hosts
 */
export function overlayChanges(
  is: OverlayState,
  wanted: OverlayPlan,
  { name, underlayMtu }: { readonly name: string; readonly underlayMtu: number },
): OverlayChanges {
  const mtu = overlayMtu('vxlan', underlayMtu);
  const isNew = wanted.device !== undefined && (is.device === undefined || !isSameTunnel(is.device, wanted.device));
  const isGone = is.device !== undefined && (wanted.device === undefined || isNew);
  // Deleting the device also deletes its routes and entries.
  const has = isGone
    ? { ...is, neighbours: [], forwarding: [], routes: is.routes.filter(({ device }) => device !== name) }
    : is;

  const ip: string[] = [];
  if (isGone) ip.push(`link del ${name}`);
  if (wanted.device !== undefined) ip.push(...deviceLines(isNew ? undefined : is.device, wanted.device, mtu));
  for (const route of missing(has.routes, wanted.routes, routeKey)) ip.push(`route del ${routeText(route)}`);
  for (const { ip: address } of missing(has.neighbours, wanted.neighbours, ({ ip: key }) => key)) {
    ip.push(`neigh del ${address} dev ${name}`);
  }
  for (const { ip: address, mac } of missing(
    wanted.neighbours,
    has.neighbours,
    (entry) => `${entry.ip} ${entry.mac}`,
  )) {
    ip.push(`neigh replace ${address} lladdr ${mac} dev ${name} nud permanent`);
  }
  for (const route of missing(wanted.routes, has.routes, routeKey)) ip.push(...routeLines(route));

  const fdbKey = (entry: OverlayPlan['forwarding'][number]): string => `${entry.mac} ${entry.ip}`;
  const bridge = [
    ...missing(has.forwarding, wanted.forwarding, fdbKey).map(
      ({ mac, ip: dst }) => `fdb del ${mac} dev ${name} dst ${dst}`,
    ),
    ...missing(wanted.forwarding, has.forwarding, fdbKey).map(
      ({ mac, ip: dst }) => `fdb replace ${mac} dev ${name} dst ${dst} self permanent`,
    ),
  ];
  return { ip, bridge };
}

/** Whether the device can be kept: the identifier, port and address of a tunnel are immutable. */
function isSameTunnel(a: OverlayDevice, b: OverlayDevice): boolean {
  return a.vni === b.vni && a.port === b.port && a.localIp === b.localIp;
}

function deviceLines(is: OverlayState['device'], wanted: OverlayDevice, mtu: number): string[] {
  const { name, mac, vni, port, localIp } = wanted;
  const lines: string[] = [];
  if (is === undefined) {
    const tunnel = `id ${vni} dstport ${port} local ${localIp} nolearning`;
    lines.push(`link add ${name} mtu ${mtu} address ${mac} type vxlan ${tunnel}`, `link set ${name} addrgenmode none`);
  } else {
    if (is.mac !== mac) lines.push(`link set ${name} address ${mac}`);
    if (is.mtu !== mtu) lines.push(`link set ${name} mtu ${mtu}`);
  }
  lines.push(...addressLines(is?.address, wanted.address, `/32 dev ${name}`));
  // Without duplicate address detection, the address can be used at once.
  lines.push(...addressLines(is?.ipv6Address, wanted.ipv6Address, `/128 dev ${name}`, ' nodad'));
  if (is?.isUp !== true) lines.push(`link set ${name} up`);
  return lines;
}

function addressLines(is = '', wanted = '', where: string, flags = ''): string[] {
  if (is === wanted) return [];
  return [
    ...(is === '' ? [] : [`addr del ${is}${where}`]),
    ...(wanted === '' ? [] : [`addr add ${wanted}${where}${flags}`]),
  ];
}

function routeLines(route: OverlayRoute): string[] {
  const line = `route replace ${routeText(route)}`;
  if (route.device === undefined || !route.gateway.includes(':')) return [line];
  // Despite `onlink`, Linux 6.1 refuses an IPv6 gateway whose best route leads to another device, here the pods' bridge.
  const toGateway = `${route.gateway}/128 dev ${route.device}`;
  return [`route replace ${toGateway}`, line, `route del ${toGateway}`];
}

function routeText({ destination, gateway, device }: OverlayRoute): string {
  const way = device === undefined ? `via ${gateway}` : `via ${gateway} dev ${device} onlink`;
  return `${destination} ${way} proto ${OVERLAY_ROUTE_PROTOCOL}`;
}

function routeKey({ destination, gateway, device = '' }: OverlayRoute): string {
  return `${destination} ${gateway} ${device}`;
}

/** The entries of `a` that are not in `b`. */
function missing<T>(a: readonly T[], b: readonly T[], key: (entry: T) => string): T[] {
  const known = new Set(b.map(key));
  return a.filter((entry) => !known.has(key(entry)));
}
