import { shortEscapes } from '#machinery';
import { sizeOf, typeName } from '../values/values';
import { checkLength } from '../values/weights';
import { type Functions } from './declarations';
import { format } from './format';

/** The standard functions, and upstream's string extension in version 2. Positions count code points. */
export function addStrings(functions: Functions): void {
  functions
    .add('(string).contains(string): bool', 'contains_string', (text: string, part: string) => text.includes(part))
    .add('(string).startsWith(string): bool', 'starts_with_string', (text: string, start: string) =>
      text.startsWith(start),
    )
    .add('(string).endsWith(string): bool', 'ends_with_string', (text: string, end: string) => text.endsWith(end))
    .add('(string).charAt(int): string', 'string_char_at_int', (text: string, index: bigint) => {
      const characters = [...text];
      return characters[position(index, characters.length)] ?? '';
    })
    .add('(string).indexOf(string): int', 'string_index_of_string', (text: string, part: string) =>
      indexOf(text, part, 0n),
    )
    .add(
      '(string).indexOf(string, int): int',
      'string_index_of_string_int',
      (text: string, part: string, from: bigint) => indexOf(text, part, from),
    )
    .add('(string).lastIndexOf(string): int', 'string_last_index_of_string', (text: string, part: string) =>
      inCodePoints(text, text.lastIndexOf(part)),
    )
    .add(
      '(string).lastIndexOf(string, int): int',
      'string_last_index_of_string_int',
      (text: string, part: string, from: bigint) => search(text, part, from, 'lastIndexOf'),
    )
    .add('(string).lowerAscii(): string', 'string_lower_ascii', (text: string) =>
      text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()),
    )
    .add('(string).upperAscii(): string', 'string_upper_ascii', (text: string) =>
      text.replace(/[a-z]+/g, (letters) => letters.toUpperCase()),
    )
    .add(
      '(string).replace(string, string): string',
      'string_replace_string_string',
      (text: string, from: string, to: string) => replace(text, from, to, -1n),
    )
    .add('(string).replace(string, string, int): string', 'string_replace_string_string_int', replace)
    .add('(string).split(string): list<string>', 'string_split_string', (text: string, separator: string) =>
      split(text, separator, -1n),
    )
    .add('(string).split(string, int): list<string>', 'string_split_string_int', split)
    .add('(string).substring(int): string', 'string_substring_int', (text: string, start: bigint) => {
      const characters = [...text];
      return characters.slice(position(start, characters.length)).join('');
    })
    .add('(string).substring(int, int): string', 'string_substring_int_int', substring)
    .add('(string).trim(): string', 'string_trim', trim)
    .add('(string).format(list<dyn>): string', 'string_format', format)
    .add('strings.quote(string): string', 'strings_quote', quote)
    .add('(list<string>).join(): string', 'list_join', (list: readonly unknown[]) => join(list, ''))
    .add('(list<string>).join(string): string', 'list_join_string', join)
    .add('jsonpatch.escapeKey(string): string', 'string_jsonpatch_escapeKey_string', (key: string) =>
      key.replace(/~/g, '~0').replace(/\//g, '~1'),
    );
}

/** @throws RangeError */
function position(index: bigint, length: number): number {
  if (index < 0n || index > length) throw new RangeError(`index out of range: ${index}`);
  return Number(index);
}

function indexOf(text: string, part: string, from: bigint): bigint {
  return search(text, part, from, 'indexOf');
}

/** Like cel-go, finds an empty part at any position, also outside of the text. */
function search(text: string, part: string, from: bigint, method: 'indexOf' | 'lastIndexOf'): bigint {
  if (part === '') return from;
  if (from < 0n) throw new RangeError(`index out of range: ${from}`);
  const characters = [...text];
  if (from >= characters.length) return -1n;
  return inCodePoints(text, text[method](part, characters.slice(0, Number(from)).join('').length));
}

function inCodePoints(text: string, index: number): bigint {
  return index < 0 ? -1n : BigInt(sizeOf(text.slice(0, index)));
}

/** Unlike JavaScript, Go trims U+0085 and keeps U+FEFF. */
function trim(text: string): string {
  const start = text.search(/\P{White_Space}/u);
  if (start < 0) return '';
  let end = text.length;
  while (/\p{White_Space}/u.test(text.charAt(end - 1))) end -= 1;
  return text.slice(start, end);
}

function substring(text: string, start: bigint, end: bigint): string {
  if (start > end) throw new RangeError(`invalid substring range. start: ${start}, end: ${end}`);
  const characters = [...text];
  return characters.slice(position(start, characters.length), position(end, characters.length)).join('');
}

/** @param count a negative one replaces all */
function replace(text: string, from: string, to: string, count: bigint): string {
  const parts = from === '' ? ['', ...text, ''] : text.split(from);
  checkLength(
    text.length + Math.min(parts.length - 1, count < 0n ? Infinity : Number(count)) * (to.length - from.length),
  );
  if (count < 0n || count >= parts.length - 1) return parts.join(to);
  const head = parts.slice(0, Number(count) + 1).join(to);
  return [head, ...parts.slice(Number(count) + 1)].join(from);
}

/** @param limit number of parts; a negative one does not limit them */
function split(text: string, separator: string, limit: bigint): readonly string[] {
  if (limit === 0n) return [];
  const parts = separator === '' ? [...text] : text.split(separator);
  if (limit < 0n || parts.length <= limit) return parts;
  const last = Number(limit) - 1;
  return [...parts.slice(0, last), parts.slice(last).join(separator)];
}

function join(list: readonly unknown[], separator: string): string {
  const wrong = list.find((item) => typeof item !== 'string');
  if (wrong !== undefined) throw new RangeError(`join: invalid input of type ${typeName(wrong)}`);
  checkLength(list.length * separator.length);
  return list.join(separator);
}

function quote(text: string): string {
  // oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
  return `"${text.replace(/[\x07-\r\\"]/g, (character) => shortEscapes[character] ?? character)}"`;
}
