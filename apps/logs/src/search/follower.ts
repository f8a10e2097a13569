import { type Clock, delay } from '#machinery';
import { belongsTo } from '#teams';
import { lineFilter } from '../query/line-filter';
import { type BlockReader, linesOf, type StoredLine } from '../storage/block-reader';
import { type LogEntry, toEntries } from './entry';
import { type Membership } from './log-access';
import { type Selection } from './parameters';
import { type Sources, selectsSource } from './sources';

const pollMs = 300;
/** Without new lines, so that the client and proxies know that the connection works. */
const silenceMs = 30_000;

export interface FollowedLines {
  readonly entries: readonly LogEntry[];
  /** Number of the line after which to continue if the connection is lost. */
  readonly next: number;
}

interface FollowContext {
  readonly blocks: BlockReader;
  readonly sources: Sources;
  readonly clock: Clock;
  /** Undefined for a user who may read the logs of all namespaces. */
  readonly membership?: Membership;
}

/**
 * Yields matching lines as they are stored, from the one with the given number on, and an empty list now and then. Reads no further than its
 * consumer. For a member, it ends at the first line of a later namespace with the same name.
 */
export async function* followLines(
  { blocks, sources, clock, membership }: FollowContext,
  { query, sources: selection, since = -Infinity, until = Infinity }: Selection,
  from: number,
  signal: AbortSignal,
): AsyncGenerator<FollowedLines> {
  const matches = lineFilter(query);
  const isSelected = selectsSource(selection);
  let spokenAt = clock.monotonic();
  for (let next = from; !signal.aborted;) {
    const end = await blocks.nextNumber();
    const read = end > next ? await blocks.from(next, end) : [];
    for (const block of read) {
      const lines = await linesOf(block);
      await sources.load(lines.map(({ source }) => source));
      const matching = lines.filter((line) => {
        const source = sources.get(line.source);
        const isNew = line.number >= next && line.time >= since && line.time <= until;
        return isNew && source !== undefined && isSelected(source) && matches(line);
      });
      const found = membership === undefined ? matching : await keepOwnLines(matching, sources, membership);
      if (found === undefined) return;
      next = block.first + lines.length;
      if (found.length === 0) continue;
      spokenAt = clock.monotonic();
      yield { entries: await toEntries(found, sources), next };
    }
    if (end > next) continue;
    if (clock.monotonic() - spokenAt >= silenceMs) {
      spokenAt = clock.monotonic();
      yield { entries: [], next };
    }
    await delay(clock, pollMs, signal).catch(() => undefined);
  }
}

/** Undefined if the member's namespace is gone, so that lines without its UID may be another team's. */
async function keepOwnLines(
  lines: readonly StoredLine[],
  sources: Sources,
  membership: Membership,
): Promise<readonly StoredLine[] | undefined> {
  const { incarnation } = membership;
  const uidOf = (line: StoredLine) => sources.get(line.source)?.namespace_uid;
  if (lines.every((line) => incarnation.some(({ uid }) => uid === uidOf(line)))) return lines;
  if (!(await membership.isCurrent())) return undefined;
  return lines.filter((line) => belongsTo(incarnation, { namespaceUid: uidOf(line), time: line.time / 1000 }));
}
