import ipaddr from 'ipaddr.js';
import { isIpv4 } from './ipv4';

export type IpFamily = 'IPv4' | 'IPv6';

/** The family of an address, or undefined if the text is invalid. Octal and short forms of IPv4 and zones of IPv6 are invalid. */
export function ipFamily(text: string): IpFamily | undefined {
  if (isIpv4(text)) return 'IPv4';
  return text.includes(':') && !text.includes('%') && ipaddr.IPv6.isValid(text) ? 'IPv6' : undefined;
}

/** The canonical text of an address (RFC 5952 for IPv6), or undefined if it is invalid. */
export function canonicalIp(text: string): string | undefined {
  const family = ipFamily(text);
  return family === 'IPv6' ? ipaddr.IPv6.parse(text).toRFC5952String() : family === 'IPv4' ? text : undefined;
}

/** The canonical text of an address of this family, or undefined if it is invalid or of the other one. */
export function addressOfFamily(text: string, family: IpFamily): string | undefined {
  if (family === 'IPv4') return isIpv4(text) ? text : undefined;
  return text.includes(':') ? canonicalIp(text) : undefined;
}

/** The 4 or 16 bytes of an address in network order, or undefined if it is invalid. */
export function ipBytes(text: string): readonly number[] | undefined {
  return ipFamily(text) === undefined ? undefined : ipaddr.parse(text).toByteArray();
}

/** The canonical text for 4 or 16 bytes, or undefined for another length. Inverse of `ipBytes`. */
export function ipOfBytes(bytes: Uint8Array): string | undefined {
  if (bytes.length !== 4 && bytes.length !== 16) return undefined;
  const address = ipaddr.fromByteArray([...bytes]);
  return address instanceof ipaddr.IPv6 ? address.toRFC5952String() : address.toString();
}

/** The address for a reverse name in lower case, or undefined if it is invalid. Inverse of `reverseName`. */
export function addressOfReverseName(name: string): string | undefined {
  if (name.endsWith('.in-addr.arpa')) {
    const address = name.slice(0, -'.in-addr.arpa'.length).split('.').reverse().join('.');
    return isIpv4(address) ? address : undefined;
  }
  if (!name.endsWith('.ip6.arpa')) return undefined;
  const nibbles = name.slice(0, -'.ip6.arpa'.length).split('.').reverse();
  if (nibbles.length !== 32 || nibbles.some((nibble) => !/^[0-9a-f]$/.test(nibble))) return undefined;
  return canonicalIp(nibbles.join('').replace(/(.{4})(?!$)/g, '$1:'));
}
