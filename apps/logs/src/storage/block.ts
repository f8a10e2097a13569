import { constants, deflateRaw, inflateRaw } from 'node:zlib';
import { promisify } from 'node:util';
import { inBatches } from '#machinery';
import { type Level, levelOf, levels } from '../lines/level';
import { type LogLine, type Stream } from '../lines/log-line';
import { addWords } from '../query/words';

const compress = promisify(deflateRaw);
const decompress = promisify(inflateRaw);

/** A line and the row of its container in the table `source`. */
export interface SourceLine extends LogLine {
  readonly source: number;
}

/** Lines that are stored together. */
export interface Block {
  readonly lines: number;
  /** The earliest and the latest time, in microseconds. */
  readonly start: number;
  readonly end: number;
  readonly sources: readonly number[];
  /** What the index has of the lines. */
  readonly words: readonly string[];
  /** Compressed times, sources, levels and streams of the lines. */
  readonly head: Buffer;
  /** Compressed texts. */
  readonly content: Buffer;
}

/** The properties of a block's lines except for their texts, each as a column. */
export interface BlockHead {
  readonly count: number;
  time(line: number): number;
  source(line: number): number;
  level(line: number): Level;
  stream(line: number): Stream;
}

/** Measured: larger blocks need less space and make writing faster, smaller ones make reading single lines faster. */
export const maximumLines = 4096;
const maximumCharacters = 4 * 2 ** 20;
/** PostgreSQL limits a `tsvector` to 1 MiB. */
const maximumWordCharacters = 250_000;
/** In the index of blocks that have more words than fit. It is a candidate for each search. */
export const incompleteIndex = '*';

/** Divides lines into blocks, in their order. */
export async function toBlocks(lines: readonly SourceLine[]): Promise<Block[]> {
  const blocks: Block[] = [];
  for (const part of inBatches(lines, ({ text }) => text.length, maximumCharacters, maximumLines))
    blocks.push(await encode(part));
  return blocks;
}

async function encode(lines: readonly SourceLine[]): Promise<Block> {
  const { length } = lines;
  const start = lines.reduce((least, { time }) => Math.min(least, time), Infinity);
  const times = new Float64Array(length);
  const sources = new Uint32Array(length);
  const flags = new Uint8Array(length);
  for (const [index, { time, source, text, stream }] of lines.entries()) {
    times[index] = time - start;
    sources[index] = source;
    flags[index] = levels.indexOf(levelOf(text)) * 2 + (stream === 'stderr' ? 1 : 0);
  }
  const text = lines.map((line) => line.text).join('\n');
  const columns = Buffer.concat([times, sources, flags].map(({ buffer }) => Buffer.from(buffer)));
  const [head, content] = await Promise.all([
    compress(columns, { level: constants.Z_BEST_SPEED }),
    compress(text, { level: constants.Z_BEST_SPEED }),
  ]);
  return {
    lines: length,
    start,
    end: start + times.reduce((most, time) => Math.max(most, time), 0),
    sources: [...new Set(sources)],
    words: wordsOf(text),
    head,
    content,
  };
}

function wordsOf(text: string): string[] {
  const words = new Set<string>();
  addWords(text, words);
  const kept: string[] = [];
  let characters = 0;
  for (const word of words) {
    characters += word.length;
    if (characters > maximumWordCharacters) return [...kept, incompleteIndex];
    kept.push(word);
  }
  return kept;
}

export async function decodeHead({ start, head }: Pick<Block, 'start' | 'head'>): Promise<BlockHead> {
  const bytes = await decompress(head);
  const count = bytes.length / 13;
  const { buffer } = new Uint8Array(bytes);
  const times = new Float64Array(buffer, 0, count);
  const sources = new Uint32Array(buffer, count * 8, count);
  const flags = new Uint8Array(buffer, count * 12, count);
  return {
    count,
    time: (line) => start + (times[line] ?? 0),
    source: (line) => sources[line] ?? 0,
    level: (line) => levels[(flags[line] ?? 0) >> 1] ?? 'unknown',
    stream: (line) => ((flags[line] ?? 0) % 2 === 1 ? 'stderr' : 'stdout'),
  };
}

/** The texts of the lines. */
export async function decodeContent({ content }: Pick<Block, 'content'>): Promise<string[]> {
  return (await decompress(content)).toString('utf8').split('\n');
}
