import { type Clock } from '#machinery';
import { indexCondition, lineFilter } from '../query/line-filter';
import { type Level } from '../lines/level';
import { decodeHead } from '../storage/block';
import { type BlockReader, type Candidate, linesOf, type StoredBlock } from '../storage/block-reader';
import { type Search } from './search';
import { selectsLine } from './sources';

export interface HistogramSearch extends Pick<Search, 'query' | 'sources' | 'uncertain' | 'since' | 'below'> {
  readonly until: number;
  readonly buckets: number;
}

export interface Histogram {
  /** Microseconds since the epoch. */
  readonly start: number;
  readonly interval: number;
  /** The number of matching lines by level, for each interval. */
  readonly counts: readonly Partial<Record<Level, number>>[];
  /** The counts are projected from a sample of the lines, since counting all takes too long. */
  readonly isEstimated: boolean;
}

const patienceMs = 800;
const maximumCandidates = 200_000;
const readAtOnce = 16;
/** A prime, with which the sample is spread over the whole time. */
const stride = 7919;

/** Counts matching lines by time and level. */
export async function countLines(blocks: BlockReader, search: HistogramSearch, clock: Clock): Promise<Histogram> {
  const { query, sources, since, until, below, buckets } = search;
  const candidates = await blocks.find(
    { words: indexCondition(query), sources, since, until, below },
    'oldest-first',
    maximumCandidates,
  );
  const start = since ?? candidates[0]?.start ?? until;
  const interval = Math.max(1, Math.ceil((until - start + 1) / buckets));
  const counts = Array.from({ length: buckets }, (): Partial<Record<Level, number>> => ({}));
  const count = counter(search, (time, level) => {
    const bucket = counts[Math.floor((time - start) / interval)];
    if (bucket !== undefined && time >= start && time <= until) bucket[level] = (bucket[level] ?? 0) + 1;
  });
  const order = shuffled(candidates);
  const total = order.reduce((sum, { lines }) => sum + lines, 0);
  const deadline = clock.monotonic() + patienceMs;
  let counted = 0;
  for (let index = 0; index < order.length && clock.monotonic() < deadline; index += readAtOnce) {
    const some = order.slice(index, index + readAtOnce);
    const read = await blocks.read(some.map(({ first }) => first));
    await Promise.all(read.map(count));
    counted += some.reduce((sum, { lines }) => sum + lines, 0);
  }
  const isEstimated = counted < total;
  if (isEstimated) for (const bucket of counts) project(bucket, total / counted);
  return { start, interval, counts, isEstimated };
}

function counter(
  { query, sources, uncertain }: HistogramSearch,
  add: (time: number, level: Level) => void,
): (block: StoredBlock) => Promise<void> {
  const isSelected = selectsLine({ sources, uncertain });
  const hasQuery = query.some((terms) => terms.length > 0);
  const matches = lineFilter(query);
  return async (block) => {
    if (hasQuery) {
      for (const line of await linesOf(block)) {
        if (isSelected(line.source, line.time) && matches(line)) add(line.time, line.level);
      }
      return;
    }
    const head = await decodeHead(block);
    for (let line = 0; line < head.count; line++) {
      const time = head.time(line);
      if (isSelected(head.source(line), time)) add(time, head.level(line));
    }
  };
}

function shuffled(candidates: readonly Candidate[]): Candidate[] {
  const { length } = candidates;
  // With a common divisor, some would be missing.
  const step = length % stride === 0 ? 1 : stride;
  return candidates.map((_, index) => candidates[(index * step) % length]!);
}

function project(counts: Partial<Record<Level, number>>, factor: number): void {
  for (const [level, count] of Object.entries(counts)) counts[level as Level] = Math.round(count * factor);
}
