/** Numbers from the first to the second, inclusive. */
export type Range = readonly [first: number, last: number];

/** The same numbers as sorted ranges that neither overlap nor touch, as nft requires. */
export function mergeRanges(ranges: readonly Range[]): Range[] {
  const merged: Range[] = [];
  for (const [first, last] of [...ranges].sort((a, b) => a[0] - b[0])) {
    const previous = merged.at(-1);
    if (previous !== undefined && first <= previous[1] + 1)
      merged[merged.length - 1] = [previous[0], Math.max(previous[1], last)];
    else merged.push([first, last]);
  }
  return merged;
}

export function formatPorts([first, last]: Range): string {
  return first === last ? String(first) : `${first}-${last}`;
}
