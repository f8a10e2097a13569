import { goQuote } from '#machinery';
import { plain, Uint } from '../values/numbers';
import { Duration, Timestamp } from '../values/times';
import { isMap, keysOf, typeName, TypeValue, valueOf } from '../values/values';
import { readUtf8, textOf } from './conversions';

interface Verb {
  /** Names of the types that it takes. */
  readonly types: readonly string[];
  readonly refusal: string;
  print(value: unknown, precision: number): string;
}

const integers = ['int', 'uint'];
const hex: Verb = {
  types: [...integers, 'string', 'bytes'],
  refusal: 'only integers, byte buffers, and strings can be formatted as hex',
  print: (value) =>
    typeof value === 'string' || value instanceof Uint8Array ? Buffer.from(value).toString('hex') : digits(value, 16),
};

/** The verbs of cel-go's string extension in version 2, which Kubernetes uses. */
const verbs: ReadonlyMap<string, Verb> = new Map(
  Object.entries<Verb>({
    s: {
      types: [
        ...[...integers, 'double', 'bool', 'string', 'bytes', 'list', 'map', 'type', 'null_type'],
        ...['google.protobuf.Duration', 'google.protobuf.Timestamp'],
      ],
      refusal:
        'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
      print: plainText,
    },
    d: { types: integers, refusal: 'decimal clause can only be used on integers', print: textOf },
    f: {
      types: ['double', 'string'],
      refusal: 'fixed-point clause can only be used on doubles',
      print: localized(fixed),
    },
    e: {
      types: ['double', 'string'],
      refusal: 'scientific clause can only be used on doubles',
      // cel-go takes the precision for the width.
      print: (value, width) => localized(scientific)(value, 6).padStart(width),
    },
    b: {
      types: [...integers, 'bool'],
      refusal: 'only integers and bools can be formatted as binary',
      print: (value) => (typeof value === 'boolean' ? String(Number(value)) : digits(value, 2)),
    },
    o: { types: integers, refusal: 'octal clause can only be used on integers', print: (value) => digits(value, 8) },
    x: hex,
    X: { ...hex, print: (value) => hex.print(value, 0).toUpperCase() },
  }),
);

/** Replaces `%s`, `%d`, `%f`, `%e`, `%b`, `%o`, `%x` and `%X` with the values. @throws RangeError */
export function format(text: string, values: readonly unknown[]): string {
  return replaceClauses(text, values.length, (verb, index, precision) => {
    const value = values[index];
    const isText = typeof value === 'string' && verb.types[0] === 'double' && !/^(?:NaN|-?Infinity)$/.test(value);
    if (isText || !verb.types.includes(typeName(value))) throw refusal(verb, typeName(value));
    return verb.print(value, precision);
  });
}

/** Checks a constant format against the names of its arguments' types. @returns the problem, and the argument that has it */
export function formatProblem(text: string, given: readonly string[]): { message: string; index?: number } | undefined {
  let used = 0;
  let refused: number | undefined;
  try {
    replaceClauses(text, given.length, (verb, index) => {
      const type = given[index] ?? 'dyn';
      used += 1;
      if (type === 'dyn' || verb.types.includes(type)) return '';
      refused = index;
      throw refusal(verb, type);
    });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return { message: error.message, ...(refused === undefined ? {} : { index: refused }) };
  }
  if (used === given.length) return undefined;
  return { message: `too many arguments supplied to string.format (expected ${used}, got ${given.length})` };
}

function replaceClauses(
  text: string,
  count: number,
  print: (verb: Verb, index: number, precision: number) => string,
): string {
  let next = 0;
  return text.replace(/%(?:\.(\d+))?([^]?)/gu, (clause, precision: string | undefined, letter: string) => {
    if (clause === '%%') return '%';
    if (next >= count) throw new RangeError(`index ${next} out of range`);
    if (letter === '') throw new RangeError('unexpected end of string');
    const verb = verbs.get(letter);
    if (verb === undefined) {
      throw new RangeError(`could not parse formatting clause: unrecognized formatting clause "${letter}"`);
    }
    return print(verb, next++, Math.min(Number(precision ?? 6), 100));
  });
}

function refusal(verb: Verb, type: string): RangeError {
  return new RangeError(`error during formatting: ${verb.refusal}, was given ${type}`);
}

function digits(value: unknown, base: number): string {
  return plain(value as bigint | Uint).toString(base);
}

/** cel-go prints doubles for readers of American English. */
function localized(print: (value: number, precision: number) => string): Verb['print'] {
  return (value, precision) => {
    const number = Number(value);
    return Number.isFinite(number) ? print(number, precision) : String(number).replace('Infinity', '∞');
  };
}

function fixed(value: number, precision: number): string {
  const magnitude = Math.abs(value);
  let text = magnitude < 1e21 ? magnitude.toFixed(precision) : `${BigInt(magnitude)}${(0).toFixed(precision).slice(1)}`;
  // JavaScript rounds an exact half up, Go to the even digit.
  if (precision < 20 && magnitude < 1e21) {
    const exact = magnitude.toFixed(100);
    const cut = exact.indexOf('.') + 1 + precision;
    const down = exact.slice(0, cut).replace(/\.$/, '');
    if (/^50*$/.test(exact.slice(cut)) && /[02468]$/.test(down)) text = down;
  }
  return `${value < 0 || Object.is(value, -0) ? '-' : ''}${text.replace(/^\d+/, (whole) => whole.replace(/\B(?=(?:\d{3})+$)/g, ','))}`;
}

function scientific(value: number): string {
  const [mantissa, exponent = ''] = value.toExponential(6).split('e');
  const raised = [...exponent.slice(1).padStart(2, '0')].map((digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)]).join('');
  return `${mantissa}×10${exponent.startsWith('-') ? '⁻' : ''}${raised}`;
}

function plainText(value: unknown): string {
  if (value === null || value === undefined) return 'null';
  if (value instanceof TypeValue) return value.name;
  if (value instanceof Uint8Array) return readUtf8(value);
  if (Array.isArray(value)) return `[${value.map(literalText).join(', ')}]`;
  if (!isMap(value)) return textOf(value);
  const entries = keysOf(value).map((key) => [literalText(key), literalText(valueOf(value, key))] as const);
  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map((entry) => entry.join(':')).join(', ')}}`;
}

/** Within lists and maps, values look as in an expression. */
function literalText(value: unknown): string {
  if (typeof value === 'string') return goQuote(value);
  if (value instanceof Uint8Array) return `b${goQuote(readUtf8(value))}`;
  if (value instanceof Timestamp) return `timestamp("${textOf(value)}")`;
  if (value instanceof Duration) return `duration("${textOf(value)}")`;
  if (typeof value === 'number')
    return Number.isFinite(value) ? fixed(value, 6).replaceAll(',', '') : `"${textOf(value)}"`;
  if (verbs.get('s')?.types.includes(typeName(value)) === true) return plainText(value);
  throw new RangeError(`error during formatting: no formatting function for ${typeName(value)}`);
}
