// Reads the `KEY=value` lines of a form. It guesses nothing: what could mean two things is an error at its line.

export type EntryMistake =
  | 'noEntry'
  | 'barePem'
  | 'duplicate'
  | 'openQuote'
  | 'afterQuote'
  | 'comment'
  | 'openPem'
  | 'looseBase64';

/** It has no part of the text, which may be a secret. */
export class EntryError extends Error {
  /** @param line from 1 */
  constructor(
    readonly mistake: EntryMistake,
    readonly line: number,
  ) {
    super(`line ${line}: ${mistake}`);
  }
}

const ignoredLine = /^\s*(#.*)?$/s;
const assignment = /^\s*(?:export\s+)?([-._a-zA-Z0-9]+)\s*=(.*)$/s;
const pemBegin = /^\s*-----BEGIN [^-]+-----\s*$/;
const pemEnd = /^\s*-----END [^-]+-----\s*$/;
const quotedValue = /^(?:"((?:\\.|[^"\\])*)"|'([^']*)')([^\n]*)/s;
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$' };

/**
 * The keys and values of a text in the syntax of `.env` files, without interpolation. A value of several lines is either in quotes, or
 * consists of PEM blocks.
 * @throws EntryError
 */
export function parseEntries(text = ''): Map<string, string> {
  // `\s` also matches a byte order mark.
  const lines = text.split(/\r\n?|\n/);
  const entries = new Map<string, string>();
  let index = 0;
  while (index < lines.length) {
    const line = lines[index] ?? '';
    if (ignoredLine.test(line)) {
      index += 1;
      continue;
    }
    const [, key, rest = ''] = assignment.exec(line) ?? [];
    if (key === undefined) throw new EntryError(pemBegin.test(line) ? 'barePem' : 'noEntry', index + 1);
    if (isEndOfBase64(line.trim(), lines[index - 1])) throw new EntryError('looseBase64', index + 1);
    if (entries.has(key)) throw new EntryError('duplicate', index + 1);
    const { value, length } = readValue([rest, ...lines.slice(index + 1)], index + 1);
    entries.set(key, value);
    index += length;
  }
  return entries;
}

/** The padding of base64 makes its last line look like a key without a value. As a key, that part of a secret would be shown to all. */
function isEndOfBase64(line: string, above = ''): boolean {
  if (!/^[A-Za-z0-9]+==?$/.test(line) || line.length % 4 !== 0) return false;
  const hasMixedCase = /[a-z]/.test(line) && /[A-Z]/.test(line);
  return hasMixedCase || line.endsWith('==') || /=[A-Za-z0-9+/]{60,}$/.test(above.trim());
}

interface ReadValue {
  value: string;
  /** How many lines it takes. */
  length: number;
}

/** @param lines the text from the equals sign on, which is in the line `number` */
function readValue(lines: readonly string[], number: number): ReadValue {
  const [first = ''] = lines;
  if (/^\s*["']/.test(first)) return readQuoted(lines, number);
  const start = first.trim() === '' ? lines.findIndex((line) => line.trim() !== '') : 0;
  if (pemBegin.test(lines[start] ?? '')) return readPem(lines, start, number);
  // Compose cuts such a comment off, and `docker run --env-file` keeps it.
  if (/\s#/.test(first)) throw new EntryError('comment', number);
  return { value: first.trim(), length: 1 };
}

function readQuoted(lines: readonly string[], number: number): ReadValue {
  const [whole, double, single = '', after = ''] = quotedValue.exec(lines.join('\n').trimStart()) ?? [];
  if (whole === undefined) throw new EntryError('openQuote', number);
  const length = whole.split('\n').length;
  // A quote that a later line seems to close is more likely one that was left open.
  if (!ignoredLine.test(after)) throw new EntryError(length > 1 ? 'openQuote' : 'afterQuote', number);
  const value = double?.replace(/\\(.)/g, (sequence, letter: string) => escapes[letter] ?? sequence) ?? single;
  return { value, length };
}

/** A chain has several blocks. The line break after the last one stays, because OpenSSH reads no key without it. */
function readPem(lines: readonly string[], start: number, number: number): ReadValue {
  const blocks: string[] = [];
  let begin = start;
  let end = start;
  while (pemBegin.test(lines[begin] ?? '')) {
    const after = begin;
    end = lines.findIndex((line, index) => index > after && /-----(BEGIN|END) /.test(line));
    if (!pemEnd.test(lines[end] ?? '')) throw new EntryError('openPem', number + begin);
    blocks.push(...lines.slice(begin, end + 1).map((line) => line.trim()));
    const last = end;
    begin = lines.findIndex((line, index) => index > last && !ignoredLine.test(line));
  }
  const lineBreak = end < lines.length - 1 ? '\n' : '';
  return { value: blocks.join('\n') + lineBreak, length: end + 1 };
}
