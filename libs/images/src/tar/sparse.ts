import { TarError } from './header';
import { paxNumber, type PaxRecord } from './pax';

/** A stored part of a sparse file. Everything between the extents is zeros. */
export interface Extent {
  readonly offset: number;
  readonly length: number;
}

/** Limits memory: an extent takes about ten bytes in the archive, and 16 here. */
export const maxExtents = 100_000;

/**
 * Converts the numbers of a map (offset, length, …) to extents. Throws unless they are in order, do not overlap, lie within the
 * file, and add up to the size of the stored content.
 */
export function extentsOf(numbers: readonly number[], realSize: number, storedSize: number): Extent[] {
  if (numbers.length % 2 !== 0 || numbers.length > 2 * maxExtents) throw new TarError('a sparse map is damaged');
  const extents: Extent[] = [];
  let end = 0;
  let sum = 0;
  for (let at = 0; at < numbers.length; at += 2) {
    const [offset = -1, length = -1] = numbers.slice(at, at + 2);
    if (offset < end || length < 0 || offset + length > realSize) throw new TarError('a sparse map is damaged');
    end = offset + length;
    sum += length;
    extents.push({ offset, length });
  }
  if (sum !== storedSize) throw new TarError('a sparse map does not fit the stored content');
  return extents;
}

/** A sparse file in one of GNU's pax formats. */
export interface PaxSparse {
  /** Absent in format 1.0, in which the map precedes the data. */
  readonly map?: readonly number[];
  readonly realSize: number;
  readonly name?: string;
}

export function paxSparse(records: readonly PaxRecord[]): PaxSparse | undefined {
  const values = new Map(records);
  const name = values.get('GNU.sparse.name');
  const named = name === undefined ? {} : { name };
  if (values.get('GNU.sparse.major') === '1') {
    return { realSize: paxNumber(values.get('GNU.sparse.realsize') ?? ''), ...named };
  }
  const size = values.get('GNU.sparse.size');
  if (size === undefined) return undefined;
  const map = values.get('GNU.sparse.map');
  const numbers =
    map === undefined
      ? records.filter(([key]) => key === 'GNU.sparse.offset' || key === 'GNU.sparse.numbytes').map(([, text]) => text)
      : map.split(',').filter((text) => text !== '');
  return { map: numbers.map(paxNumber), realSize: paxNumber(size), ...named };
}

/** Reads the map of format 1.0 and its size in the entry: one decimal number a line, padded to whole blocks. */
export async function readSparseMap(
  readBlock: () => Promise<Buffer>,
): Promise<{ readonly numbers: number[]; readonly bytes: number }> {
  const numbers: number[] = [];
  let bytes = 0;
  let text = '';
  let wanted = Infinity;
  while (numbers.length < wanted) {
    const block = await readBlock();
    bytes += block.length;
    const lines = (text + block.toString('latin1')).split('\n');
    text = lines.pop() ?? '';
    for (const line of lines) {
      if (numbers.length >= wanted) break;
      if (wanted === Infinity) {
        wanted = 2 * paxNumber(line);
        if (wanted > 2 * maxExtents) throw new TarError('a sparse map is too large');
      } else numbers.push(paxNumber(line));
    }
    if (text.length > 32 && numbers.length < wanted) throw new TarError('a sparse map is damaged');
  }
  return { numbers, bytes };
}
