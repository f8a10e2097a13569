import { type DataSource } from 'typeorm';
import { type Level } from '../lines/level';
import { type LogLine } from '../lines/log-line';
import { type Block, decodeContent, decodeHead } from './block';

export interface StoredBlock extends Pick<Block, 'start' | 'head' | 'content'> {
  /** Number of the first line. */
  readonly first: number;
}

export interface StoredLine extends LogLine {
  /** Lines are numbered in the order in which they were stored. */
  readonly number: number;
  readonly source: number;
  readonly level: Level;
}

/** What blocks must have to be read. */
export interface BlockSelection {
  /** A `tsquery` for the index of words. Undefined selects all blocks. */
  readonly words?: string;
  /** Ids of containers in the table `source`. Undefined selects all containers. */
  readonly sources?: readonly number[];
  /** Microseconds since the epoch. */
  readonly since?: number;
  readonly until?: number;
  /** Only lines with lower numbers. */
  readonly below: number;
}

/** A block that may have matching lines. */
export interface Candidate {
  readonly first: number;
  readonly lines: number;
  readonly start: number;
  readonly end: number;
}

/** Reads blocks from the database. */
export class BlockReader {
  constructor(private readonly database: DataSource) {}

  /** The number that the next line will have. */
  async nextNumber(): Promise<number> {
    const [row]: { next_line: string }[] = await this.database.query('SELECT next_line FROM progress');
    return Number(row?.next_line ?? 0);
  }

  /** Finds blocks that may have matching lines, sorted by start time for `oldest-first` and by end time for `newest-first`. */
  async find(
    { words, sources, since, until, below }: BlockSelection,
    order: 'oldest-first' | 'newest-first',
    limit: number,
  ): Promise<Candidate[]> {
    const given = [
      ['first < ?', below],
      ["words @@ (?::tsquery || '''*'''::tsquery)", words],
      ['sources && ?::integer[]', sources],
      ['end_time >= ?', since],
      ['start_time <= ?', until],
    ].filter(([, value]) => value !== undefined) as [string, unknown][];
    const conditions = given.map(([condition], index) => condition.replace('?', `$${index + 1}`));
    // Without MATERIALIZED, PostgreSQL may read all blocks in their order instead of the index of words.
    const rows: Readonly<Record<'first' | 'lines' | 'start_time' | 'end_time', string>>[] = await this.database.query(
      `WITH found AS MATERIALIZED (SELECT first, lines, start_time, end_time FROM block WHERE ${conditions.join(' AND ')})
       SELECT * FROM found ORDER BY ${order === 'oldest-first' ? 'start_time, first' : 'end_time DESC, first DESC'}
       LIMIT ${limit}`,
      given.map(([, value]) => value),
    );
    return rows.map((row) => ({
      first: Number(row.first),
      lines: Number(row.lines),
      start: Number(row.start_time),
      end: Number(row.end_time),
    }));
  }

  /** Some of the blocks with lines from the given number on, in their order. */
  async from(number: number, below: number): Promise<StoredBlock[]> {
    const first = 'coalesce((SELECT max(first) FROM block WHERE first <= $1), 0)';
    return this.query(`first >= ${first} AND first < $2 ORDER BY first LIMIT 16`, [number, below]);
  }

  /** The blocks that begin with the given numbers. One that was merged with its predecessors is replaced by the merged one. */
  async read(firsts: readonly number[]): Promise<StoredBlock[]> {
    const blocks = await this.query('first = ANY($1)', [firsts]);
    if (blocks.length === firsts.length) return blocks;
    const found = new Map(blocks.map((block) => [block.first, block]));
    for (const first of firsts) {
      if (found.has(first)) continue;
      const [merged] = await this.query('first < $1 ORDER BY first DESC LIMIT 1', [first]);
      if (merged !== undefined) found.set(merged.first, merged);
    }
    return [...found.values()];
  }

  private async query(condition: string, parameters: readonly unknown[]): Promise<StoredBlock[]> {
    const rows: { first: string; start_time: string; head: Buffer; content: Buffer }[] = await this.database.query(
      `SELECT first, start_time, head, content FROM block WHERE ${condition}`,
      [...parameters],
    );
    return rows.map(({ first, start_time: start, head, content }) => ({
      first: Number(first),
      start: Number(start),
      head,
      content,
    }));
  }
}

export async function linesOf(block: StoredBlock): Promise<StoredLine[]> {
  const [head, texts] = await Promise.all([decodeHead(block), decodeContent(block)]);
  return texts.map((text, index) => ({
    time: head.time(index),
    number: block.first + index,
    source: head.source(index),
    stream: head.stream(index),
    level: head.level(index),
    text,
  }));
}
