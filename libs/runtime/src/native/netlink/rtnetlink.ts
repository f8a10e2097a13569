import { attribute, bytesOf, ipv6BytesOf, text } from './netlink-attributes';

/** Messages of rtnetlink(7). Numbers are in host byte order, which is little-endian on x86-64 and AArch64. */
const types = { newLink: 16, deleteLink: 17, newAddress: 20, newRoute: 24, newLinkProperty: 108 } as const;
const flags = { request: 0x1, acknowledge: 0x4, replace: 0x100, exclusive: 0x200, create: 0x400 } as const;
const AF_INET = 2;
const AF_INET6 = 10;
/** Usable at once, without duplicate address detection (RFC 4862). */
const IFA_F_NODAD = 2;
/** The gateway is a neighbour, although there is no route to it. */
const RTNH_F_ONLINK = 4;
const IFF_UP = 1;
const NLA_F_NESTED = 0x8000;

/** Attributes of links and of IFLA_LINKINFO (linux/if_link.h). */
const link = {
  address: 1,
  name: 3,
  mtu: 4,
  master: 10,
  info: 18,
  namespaceOfPid: 19,
  properties: 52,
  alternativeName: 53,
} as const;
const info = { kind: 1, data: 2, slaveKind: 4, slaveData: 5 } as const;
const VETH_INFO_PEER = 1;
const IFLA_BRPORT_MODE = 4;
const address = { address: 1, local: 2, broadcast: 4 } as const;
const route = { destination: 1, interface: 4, gateway: 5, source: 7 } as const;

/**
 * A message for the kernel. The sender replaces the four bytes at `interface.offset` with the index of the interface of that
 * name.
 */
export interface LinkMessage {
  readonly bytes: Buffer;
  readonly interface?: { readonly offset: number; readonly name: string };
}

const headerBytes = 16;
/** The offset of the interface index in a message with `struct ifinfomsg` or `struct ifaddrmsg`. */
const indexOffset = headerBytes + 4;

export function addBridge(name: string): LinkMessage {
  const body = [linkHead(), text(link.name, name), nested(link.info, text(info.kind, 'bridge'))];
  return message(types.newLink, flags.create | flags.exclusive, body);
}

/** Creates a veth pair. The peer is `eth0` in the network namespace of a process. */
export function addVeth(name: string, pid: number, mtu?: number): LinkMessage {
  const size = mtu === undefined ? [] : [number(link.mtu, mtu)];
  const peer = [linkHead(), text(link.name, 'eth0'), number(link.namespaceOfPid, pid), ...size];
  const data = nested(info.data, nested(VETH_INFO_PEER, ...peer));
  const body = [linkHead(), text(link.name, name), ...size, nested(link.info, text(info.kind, 'veth'), data)];
  return message(types.newLink, flags.create | flags.exclusive, body);
}

/** Creates a veth pair with both ends in this network namespace. */
export function addPair(name: string, peer: string): LinkMessage {
  const data = nested(info.data, nested(VETH_INFO_PEER, linkHead(), text(link.name, peer)));
  const body = [linkHead(), text(link.name, name), nested(link.info, text(info.kind, 'veth'), data)];
  return message(types.newLink, flags.create | flags.exclusive, body);
}

/** Derives the MAC address from an IPv4 address, so that ARP caches stay valid when a new interface takes over that address. */
export function setMacAddress(name: string, ip: string): LinkMessage {
  const mac = Buffer.from([0x02, 0x6e, ...bytesOf(ip)]);
  return message(types.newLink, 0, [linkHead(), text(link.name, name), attribute(link.address, mac)]);
}

/** Makes an interface a port of a bridge, and sets it up. */
export function attachToBridge(name: string, bridge: string): LinkMessage {
  const body = [linkHead(IFF_UP), number(link.master, 0), text(link.name, name)];
  const offset = headerBytes + 16 + 4;
  return { ...message(types.newLink, 0, body), interface: { offset, name: bridge } };
}

/** Lets a bridge send packets back through the port that they came from. A pod that connects to its own host port needs this. */
export function allowHairpin(name: string): LinkMessage {
  const data = nested(info.slaveData, attribute(IFLA_BRPORT_MODE, Buffer.from([1])));
  return message(types.newLink, 0, [
    linkHead(),
    text(link.name, name),
    nested(link.info, text(info.slaveKind, 'bridge'), data),
  ]);
}

/** Gives an interface a second name. Fails with EEXIST if any interface has it. Needs Linux 5.5. */
export function addAlternativeName(name: string, alternative: string): LinkMessage {
  const properties = nested(link.properties | NLA_F_NESTED, text(link.alternativeName, alternative));
  return message(types.newLinkProperty, flags.create | flags.exclusive, [
    linkHead(),
    text(link.name, name),
    properties,
  ]);
}

export function setUp(name: string): LinkMessage {
  return message(types.newLink, 0, [linkHead(IFF_UP), text(link.name, name)]);
}

export function setMtu(name: string, mtu: number): LinkMessage {
  return message(types.newLink, 0, [linkHead(), text(link.name, name), number(link.mtu, mtu)]);
}

export function deleteLink(name: string): LinkMessage {
  return message(types.deleteLink, 0, [linkHead(), text(link.name, name)]);
}

/** Adds an IPv4 address to an interface, with a route to its network. Succeeds if the address exists. */
export function addAddress(name: string, ip: string, prefixLength: number): LinkMessage {
  const value = bytesOf(ip);
  const all = 0xffff_ffff >>> prefixLength;
  const broadcast = Buffer.alloc(4);
  broadcast.writeUInt32BE((value.readUInt32BE() | (prefixLength === 32 ? 0 : all)) >>> 0);
  const head = Buffer.from([AF_INET, prefixLength, 0, 0, 0, 0, 0, 0]);
  const body = [
    head,
    ...[attribute(address.local, value), attribute(address.address, value), attribute(address.broadcast, broadcast)],
  ];
  return {
    ...message(types.newAddress, flags.create | flags.replace, body),
    interface: { offset: indexOffset, name },
  };
}

/** Adds an IPv6 address to an interface, with a route to its network unless the prefix length is 128. Succeeds if the address exists. */
export function addIpv6Address(name: string, ip: string, prefixLength: number): LinkMessage {
  const head = Buffer.from([AF_INET6, prefixLength, IFA_F_NODAD, 0, 0, 0, 0, 0]);
  const value = ipv6BytesOf(ip);
  const body = [head, attribute(address.local, value), attribute(address.address, value)];
  return {
    ...message(types.newAddress, flags.create | flags.replace, body),
    interface: { offset: indexOffset, name },
  };
}

/** Adds a default route through a gateway of either IP family. For IPv6 the interface needs no route to the gateway. */
export function addDefaultRoute(name: string, gateway: string): LinkMessage {
  const isIpv6 = gateway.includes(':');
  // struct rtmsg: family, lengths, table main, protocol boot, scope universe, unicast
  const head = Buffer.from([isIpv6 ? AF_INET6 : AF_INET, 0, 0, 0, 254, 3, 0, 1, isIpv6 ? RTNH_F_ONLINK : 0, 0, 0, 0]);
  const body = [
    head,
    number(route.interface, 0),
    attribute(route.gateway, isIpv6 ? ipv6BytesOf(gateway) : bytesOf(gateway)),
  ];
  const offset = headerBytes + head.length + 4;
  return { ...message(types.newRoute, flags.create | flags.exclusive, body), interface: { offset, name } };
}

/** Adds the route that the kernel creates with the IPv4 address `source`. Fails with EEXIST if the route is there. */
export function addNetworkRoute(name: string, network: string, prefixLength: number, source: string): LinkMessage {
  // struct rtmsg: family, lengths, table main, protocol kernel, scope link, unicast
  const head = Buffer.from([AF_INET, prefixLength, 0, 0, 254, 2, 253, 1, 0, 0, 0, 0]);
  return routed(
    head,
    [attribute(route.destination, bytesOf(network)), attribute(route.source, bytesOf(source))],
    name,
    flags.exclusive,
  );
}

/** Adds a default route to an interface without a gateway. Succeeds if it exists. */
export function addDefaultRouteBy(name: string, source: string): LinkMessage {
  // struct rtmsg: family, lengths, table main, protocol boot, scope link, unicast
  const head = Buffer.from([AF_INET, 0, 0, 0, 254, 3, 253, 1, 0, 0, 0, 0]);
  return routed(head, [attribute(route.source, bytesOf(source))], name);
}

/**
 * Makes all addresses of a network local (`local` in ip-route(8)), so that this machine accepts connections to them. Succeeds if
 * the route exists.
 */
export function addLocalNetwork(network: string, prefixLength: number, source: string): LinkMessage {
  // struct rtmsg: family, lengths, table local, protocol boot, scope host, local
  const head = Buffer.from([AF_INET, prefixLength, 0, 0, 255, 3, 254, 2, 0, 0, 0, 0]);
  return routed(head, [attribute(route.destination, bytesOf(network)), attribute(route.source, bytesOf(source))], 'lo');
}

/** A route to an interface, which by default replaces an equal one. */
function routed(head: Buffer, attributes: readonly Buffer[], name: string, mode: number = flags.replace): LinkMessage {
  const body = [head, number(route.interface, 0), ...attributes];
  const offset = headerBytes + head.length + 4;
  return { ...message(types.newRoute, flags.create | mode, body), interface: { offset, name } };
}

/** `struct ifinfomsg` without an index, for an interface that is given by name. @param up IFF_UP to set the interface up */
function linkHead(up = 0): Buffer {
  const head = Buffer.alloc(16);
  head.writeUInt32LE(up, 8);
  head.writeUInt32LE(up, 12);
  return head;
}

function message(type: number, more: number, body: readonly Buffer[]): LinkMessage {
  const payload = Buffer.concat(body);
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(headerBytes + payload.length, 0);
  header.writeUInt16LE(type, 4);
  header.writeUInt16LE(flags.request | flags.acknowledge | more, 6);
  return { bytes: Buffer.concat([header, payload]) };
}

function nested(type: number, ...inner: readonly Buffer[]): Buffer {
  return attribute(type, Buffer.concat(inner));
}

function number(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return attribute(type, bytes);
}
