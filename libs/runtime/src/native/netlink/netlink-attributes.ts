import ipaddr from 'ipaddr.js';

/** Encodes an attribute of a netlink(7) message, padded to four bytes. Its length field excludes the padding. */
export function attribute(type: number, value: Buffer): Buffer {
  const bytes = Buffer.alloc((4 + value.length + 3) & ~3);
  bytes.writeUInt16LE(4 + value.length, 0);
  bytes.writeUInt16LE(type, 2);
  value.copy(bytes, 4);
  return bytes;
}

/** Encodes a null-terminated string attribute. */
export function text(type: number, value: string): Buffer {
  return attribute(type, Buffer.from(`${value}\0`));
}

/** The sixteen bytes of an IPv6 address. Throws if it is invalid. */
export function ipv6BytesOf(ip: string): Buffer {
  return Buffer.from(ipaddr.IPv6.parse(ip).toByteArray());
}

/** The four bytes of an IPv4 address. Throws if it is invalid. */
export function bytesOf(ip: string): Buffer {
  const parts = ip.split('.').map(Number);
  if (parts.length !== 4 || !parts.every((part) => part >= 0 && part <= 255))
    throw new Error(`not an IPv4 address: ${ip}`);
  return Buffer.from(parts);
}
