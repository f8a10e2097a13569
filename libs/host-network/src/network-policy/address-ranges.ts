import { type IPBlock } from '#api';
import { type DeepReadonly } from '#machinery';
import { type AddressBlock, formatAddress, type IpFamily, parseBlock } from '#network';

/** Addresses from the first to the last, as numbers. */
type Range = Pick<AddressBlock, 'first' | 'last'>;

/**
 * The addresses of one family in several blocks without their exceptions, as sorted ranges that neither overlap nor touch, as
 * nft requires: `10.0.0.0-10.0.0.9`. Undefined if these are all addresses.
 */
export function addressRanges(blocks: readonly DeepReadonly<IPBlock>[], family: IpFamily): string[] | undefined {
  const ofFamily = (cidr: string): Range[] => {
    const block = parseBlock(cidr);
    return block?.family === family ? [block] : [];
  };
  const ranges = merge(
    blocks.flatMap(({ cidr, except = [] }) => subtract(ofFamily(cidr), merge(except.flatMap(ofFamily)))),
  );
  const all = ofFamily(family === 'IPv4' ? '0.0.0.0/0' : '::/0')[0];
  if (ranges[0]?.first === all?.first && ranges[0]?.last === all?.last) return undefined;
  return ranges.map(({ first, last }) => {
    const [from, to] = [first, last].map((value) => formatAddress({ family, value }));
    return from === to ? String(from) : `${from}-${to}`;
  });
}

function merge(ranges: readonly Range[]): Range[] {
  const merged: Range[] = [];
  for (const range of [...ranges].sort((a, b) => (a.first < b.first ? -1 : a.first > b.first ? 1 : 0))) {
    const previous = merged.at(-1);
    if (previous === undefined || range.first > previous.last + 1n) merged.push(range);
    else if (range.last > previous.last) merged[merged.length - 1] = { first: previous.first, last: range.last };
  }
  return merged;
}

/** @param holes sorted, without overlaps */
function subtract(ranges: readonly Range[], holes: readonly Range[]): Range[] {
  return ranges.flatMap((range) => {
    const rest: Range[] = [];
    let { first } = range;
    for (const hole of holes) {
      if (hole.last < first || hole.first > range.last) continue;
      if (hole.first > first) rest.push({ first, last: hole.first - 1n });
      first = hole.last + 1n;
    }
    return first <= range.last ? [...rest, { first, last: range.last }] : rest;
  });
}
