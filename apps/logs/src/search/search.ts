import { type Clock } from '#machinery';
import { indexCondition, lineFilter } from '../query/line-filter';
import { type Query } from '../query/parse-query';
import {
  type BlockReader,
  type BlockSelection,
  linesOf,
  type StoredBlock,
  type StoredLine,
} from '../storage/block-reader';
import { type SelectedSources, selectsLine } from './sources';

/** The order of lines is by time, then by number. */
export type Place = Pick<StoredLine, 'time' | 'number'>;

export interface Search extends SelectedSources, Pick<BlockSelection, 'since' | 'until'> {
  readonly query: Query;
  /** Only lines with lower numbers, so that lines that are stored meanwhile do not appear. */
  readonly below: number;
  readonly limit: number;
  readonly order: 'oldest-first' | 'newest-first';
  /** Continue after this line. */
  readonly after?: Place;
}

export interface SearchResult {
  readonly lines: readonly StoredLine[];
  /** Where to continue. Undefined if there is nothing more. */
  readonly next?: Place;
}

/** After this time, a search responds with what it has found so far. */
const patienceMs = 5_000;
/** How many blocks to read at once: few for the first lines, more if they do not match. */
const readAtOnce = { first: 2, most: 32 };
const maximumCandidates = 50_000;
/** Of the lines in a response, unless it has a single line. Lines can have more than a million characters. */
const maximumCharacters = 8 * 2 ** 20;

/** Finds stored lines. If they are long, it returns fewer than `limit`. */
export async function findLines(blocks: BlockReader, search: Search, clock: Clock): Promise<SearchResult> {
  const { limit, order, query, after, since, until, ...selection } = search;
  const sign = order === 'oldest-first' ? 1 : -1;
  const compare = (a: Place, b: Place): number => sign * (a.time - b.time || a.number - b.number);
  const [from, to] = sign > 0 ? [after?.time ?? since, until] : [since, after?.time ?? until];
  const condition = { ...selection, words: indexCondition(query), since: from, until: to };
  const candidates = await blocks.find(condition, order, maximumCandidates);
  const matchesIn = matcher(search, compare);
  const keepFirst = (lines: StoredLine[]): void => {
    lines.sort(compare);
    // One more shows that there is another page.
    lines.splice(fittingLines(lines, limit) + 1);
  };
  const deadline = clock.monotonic() + patienceMs;
  const found: StoredLine[] = [];
  const seen = new Set<number>();
  let readers = readAtOnce.first;
  let index = 0;
  let isSettled = false;
  for (; index < candidates.length && clock.monotonic() <= deadline; index += readers) {
    const { start, end } = candidates[index]!;
    const last = found[fittingLines(found, limit)];
    // Lines of the remaining blocks come after those that were found.
    isSettled = last !== undefined && sign * ((sign > 0 ? start : end) - last.time) > 0;
    if (isSettled) break;
    if (index > 0) readers = Math.min(readers * 2, readAtOnce.most);
    const read = await blocks.read(candidates.slice(index, index + readers).map(({ first }) => first));
    for (const block of read) {
      if (seen.has(block.first)) continue;
      seen.add(block.first);
      found.push(...(await matchesIn(block)));
      if (fittingLines(found, Infinity) < found.length) keepFirst(found);
    }
    keepFirst(found);
  }
  isSettled ||= index >= candidates.length && candidates.length < maximumCandidates;
  if (isSettled) return firstOf(found, limit);
  // Lines of the remaining blocks may be before some of those that were found.
  const rest = candidates[index] ?? candidates.at(-1)!;
  const border = sign > 0 ? rest.start : rest.end;
  const before = found.filter(({ time }) => sign * (border - time) > 0);
  return { next: { time: border, number: sign > 0 ? -1 : Number.MAX_SAFE_INTEGER }, ...firstOf(before, limit) };
}

function firstOf(lines: readonly StoredLine[], limit: number): SearchResult {
  const count = fittingLines(lines, limit);
  return lines.length > count ? { lines: lines.slice(0, count), next: lines[count - 1]! } : { lines };
}

/** How many of the first lines fit into a response. */
function fittingLines(lines: readonly StoredLine[], limit: number): number {
  let characters = 0;
  const tooMany = lines.findIndex(({ text }, index) => (characters += text.length) > maximumCharacters && index > 0);
  return Math.min(limit, tooMany < 0 ? lines.length : tooMany);
}

function matcher(
  { query, sources, uncertain, since = -Infinity, until = Infinity, below, after }: Search,
  compare: (a: Place, b: Place) => number,
): (block: StoredBlock) => Promise<StoredLine[]> {
  const isSelected = selectsLine({ sources, uncertain });
  const matches = lineFilter(query);
  return async (block) => {
    const lines = await linesOf(block);
    return lines.filter(
      (line) =>
        line.time >= since &&
        line.time <= until &&
        line.number < below &&
        isSelected(line.source, line.time) &&
        (after === undefined || compare(line, after) > 0) &&
        matches(line),
    );
  };
}
