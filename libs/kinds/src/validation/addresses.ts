import net from 'node:net';
import { field, type FieldError, type FieldPath, isInRange, isValidPortName } from '#machinery';
import { invalids } from './checks';

/** Parses like Go's `ParseIPSloppy`: accepts leading zeros, which stored addresses may have, but no zones. */
export function isAddress(text: string): boolean {
  return net.isIP(withoutLeadingZeros(text)) !== 0 && !text.includes('%');
}

/** Removes them from an IPv4 address, also at the end of an IPv6 address (`::ffff:10.0.0.01`). */
export function withoutLeadingZeros(text: string): string {
  const start = text.lastIndexOf(':') + 1;
  const last = text.slice(start);
  return last.includes('.') ? text.slice(0, start) + last.replace(/\b0+(?=\d)/g, '') : text;
}

export function isIpv6(text: string): boolean {
  return text.includes(':');
}

export function isCidr(value: string): boolean {
  const [host = '', bits = '', ...rest] = value.split('/');
  return rest.length === 0 && isAddress(host) && /^\d+$/.test(bits) && Number(bits) <= (isIpv6(host) ? 128 : 32);
}

/** Whether a range is a smaller part of another one. Both must be valid. */
export function isStrictSubset(range: string, whole: string): boolean {
  const [first = '', bits = ''] = range.split('/');
  const [network = '', networkBits = ''] = whole.split('/');
  if (isIpv6(range) !== isIpv6(whole) || Number(bits) <= Number(networkBits)) return false;
  const family = isIpv6(whole) ? 'ipv6' : 'ipv4';
  const list = new net.BlockList();
  list.addSubnet(withoutLeadingZeros(network), Number(networkBits), family);
  return list.check(withoutLeadingZeros(first), family);
}

/** Loopback, link-local and similar ranges, with upstream's error texts. */
const specialRanges: readonly (readonly [string, ...(readonly [string, number, 'ipv4' | 'ipv6'])[]])[] = [
  ['may not be unspecified (0.0.0.0 or ::)', ['0.0.0.0', 32, 'ipv4'], ['::', 128, 'ipv6']],
  ['may not be in the loopback range (127.0.0.0/8, ::1/128)', ['127.0.0.0', 8, 'ipv4'], ['::1', 128, 'ipv6']],
  [
    'may not be in the link-local range (169.254.0.0/16, fe80::/10)',
    ['169.254.0.0', 16, 'ipv4'],
    ['fe80::', 10, 'ipv6'],
  ],
  [
    'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)',
    ['224.0.0.0', 24, 'ipv4'],
    ['ff02::', 16, 'ipv6'],
  ],
];

const special = specialRanges.map(([text, ...subnets]) => {
  const list = new net.BlockList();
  for (const [host, bits, family] of subnets) list.addSubnet(host, bits, family);
  return { text, list };
});

/** Rejects addresses that are only valid on this host or link. */
export function nonSpecialAddress(value: string, path: FieldPath): FieldError[] {
  if (!isAddress(value)) return [];
  const plain = withoutLeadingZeros(value);
  return special
    .filter(({ list }) => list.check(plain, isIpv6(plain) ? 'ipv6' : 'ipv4'))
    .map(({ text }) => field.invalid(path, value, text));
}

export function portNumberOrName(port: number | string | undefined, path: FieldPath): FieldError[] {
  if (typeof port === 'string') return invalids(isValidPortName(port), path, port);
  return invalids(isInRange(port ?? 0, 1, 65535), path, port ?? 0);
}
