import { goNumber, goQuote } from './go-text';
import { goJsonKind } from './go-types';
import { type JsonValue } from './objects';
import { canonicalQuantity, QuantityError } from './quantity';

/** The value has the wrong type or format. The message is Go's. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

/** Whether the number fits `int32`, or the 64 bits of the other formats. Bigints are integers beyond 2^53. */
export function isIntegerOf(value: number | bigint, format: string): boolean {
  if (typeof value === 'bigint') return format !== 'int32' && BigInt.asIntN(64, value) === value;
  return format === 'int32' ? (value | 0) === value : Number.isSafeInteger(value);
}

/** Validates base64 as Go's `StdEncoding` does, and returns it in canonical form. */
export function decodeBase64(text: string): string {
  const compact = text.replace(/[\r\n]/g, '');
  const bad = /[^A-Za-z0-9+/=]/.exec(compact);
  const padding = compact.indexOf('=');
  let position = bad?.index ?? -1;
  if (position < 0 && padding >= 0 && !/^=?=?$/.test(compact.slice(padding))) position = padding;
  if (position < 0 && compact.length % 4 !== 0) position = compact.length - (compact.length % 4);
  if (position >= 0) throw new DecodeError(`illegal base64 data at input byte ${position}`);
  return Buffer.from(compact, 'base64').toString('base64');
}

const timePattern = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)$/;
/** Matches valid UTC timestamps with second or microsecond precision. Excludes February 29, which needs a leap year check. */
const canonicalTime =
  /^\d{4}-(?!02-(?:29|3)|(?:0[469]|11)-31)(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{6})?Z$/;
const timeLayout = '2006-01-02T15:04:05Z07:00';

/** Converts an RFC 3339 time to UTC with the precision of `metav1.Time` (seconds) or `metav1.MicroTime` (microseconds). */
export function decodeTime(value: unknown, micro: boolean): string {
  if (typeof value !== 'string')
    throw new DecodeError(`json: cannot unmarshal ${goJsonKind(value)} into Go value of type string`);
  if (value.length === (micro ? 27 : 20) && canonicalTime.test(value)) return value;
  const match = timePattern.exec(value);
  const milliseconds = match === null ? NaN : Date.parse(value.replace(',', '.'));
  if (match === null || Number.isNaN(milliseconds)) throw new DecodeError(timeError(value, match !== null));
  // `Date.parse` moves February 30 into March.
  if (new Date(value.slice(0, 10)).getUTCDate() !== Number(match[3])) throw new DecodeError(timeError(value, true));
  const seconds = new Date(milliseconds).toISOString().slice(0, 19);
  return micro ? `${seconds}.${(match[7] ?? '').slice(0, 6).padEnd(6, '0')}Z` : `${seconds}Z`;
}

/** The parts of the layout in the order in which Go parses them. */
const timeParts: readonly (readonly [layout: string, pattern: RegExp])[] = [
  ['2006', /^\d{4}/],
  ['-', /^-/],
  ['01', /^\d\d/],
  ['-', /^-/],
  ['02', /^\d\d/],
  ['T', /^T/],
  ['15', /^\d\d/],
  [':', /^:/],
  ['04', /^\d\d/],
  [':', /^:/],
  ['05', /^\d\d(?:[.,]\d+)?/],
  ['Z07:00', /^(?:Z|[+-]\d\d:\d\d)/],
];

function timeError(value: string, outOfRange: boolean): string {
  const head = `parsing time ${goQuote(value)}`;
  if (outOfRange) return `${head}: day out of range`;
  let rest = value;
  for (const [layout, pattern] of timeParts) {
    const match = pattern.exec(rest);
    if (match === null) return `${head} as "${timeLayout}": cannot parse ${goQuote(rest)} as "${layout}"`;
    rest = rest.slice(match[0].length);
  }
  return `${head}: extra text: ${goQuote(rest)}`;
}

export function decodeQuantity(value: JsonValue): string {
  try {
    return canonicalQuantity(typeof value === 'object' || typeof value === 'boolean' ? JSON.stringify(value) : value);
  } catch (error) {
    throw error instanceof QuantityError ? new DecodeError(error.message) : error;
  }
}

export function decodeIntOrString(value: JsonValue): number | string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number' && isIntegerOf(value, 'int32')) return value;
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  const shown = isNumber ? `number ${goNumber(value)}` : goJsonKind(value);
  throw new DecodeError(`json: cannot unmarshal ${shown} into Go value of type int32`);
}
