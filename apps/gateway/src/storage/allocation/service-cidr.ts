import { type Address, type AddressBlock, formatAddress, parseBlock } from '#network';

/** IPv6 ranges are only used up to this offset, because larger numbers would lose precision. */
const MAX_OFFSETS = 2 ** 48;

/** @throws RangeError if it is not a CIDR of a useful size */
export function parseCidr(cidr: string): AddressBlock {
  const block = parseBlock(cidr);
  if (block === undefined || block.last - block.first < 3n) throw new RangeError(`not a usable CIDR: ${cidr}`);
  return block;
}

/** Excludes the network address and, for IPv4, the broadcast address. */
export function contains(range: AddressBlock, { family, value }: Address): boolean {
  return family === range.family && value > range.first && value <= lastUsable(range);
}

/** A free address of the range, chosen at random. Returns undefined if all are taken. */
export function chooseAddress(
  range: AddressBlock,
  isTaken: (address: string) => boolean,
  random: () => number,
): string | undefined {
  const { family, first, last } = range;
  const usable = Math.min(Number(lastUsable(range) - first), MAX_OFFSETS);
  const addressAt = (offset: number): string => formatAddress({ family, value: first + BigInt(offset) });
  const band = Math.min(usable, lowerBandSize(Number(last - first + 1n)));
  const offset = chooseFree(1, usable, band, (candidate) => isTaken(addressAt(candidate)), random);
  return offset === undefined ? undefined : addressAt(offset);
}

function lastUsable({ family, last }: AddressBlock): bigint {
  return family === 'IPv4' ? last - 1n : last;
}

/**
 * Size of the lower part of a range, which is meant for addresses that users choose (KEP-3070, KEP-3668). Allocation
 * uses it only when the upper part is full.
 */
export function lowerBandSize(size: number): number {
  return Math.min(Math.max(16, Math.floor(size / 16)), 256);
}

/**
 * A free number in `[first, first + size)`, chosen at random from the upper band, then from the lower one.
 * @returns undefined if all are taken
 */
export function chooseFree(
  first: number,
  size: number,
  band: number,
  isTaken: (value: number) => boolean,
  random: () => number,
): number | undefined {
  for (const [from, count] of [
    [first + band, size - band],
    [first, band],
  ] as const) {
    if (count <= 0) continue;
    const start = Math.floor(random() * count);
    for (let i = 0; i < count; i++) {
      const candidate = from + ((start + i) % count);
      if (!isTaken(candidate)) return candidate;
    }
  }
  return undefined;
}
