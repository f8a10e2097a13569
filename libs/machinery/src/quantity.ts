/** The notation that a quantity was written in, and is formatted in. */
export type QuantityFormat = 'DecimalSI' | 'BinarySI' | 'DecimalExponent';

/** `resource.Quantity`: an exact fixed-point number. Immutable. */
export interface Quantity {
  /** The value in units of 10⁻⁹, the smallest that a quantity can express. */
  readonly nanos: bigint;
  readonly format: QuantityFormat;
  /** The original text, if upstream keeps it. It is not always canonical (`001`). */
  readonly text?: string;
}

const nano = 1_000_000_000n;
const maxInt64 = (1n << 63n) - 1n;

const suffixes: Readonly<Record<string, readonly [base: 2 | 10, exponent: number, format: QuantityFormat]>> = {
  n: [10, -9, 'DecimalSI'],
  u: [10, -6, 'DecimalSI'],
  m: [10, -3, 'DecimalSI'],
  '': [10, 0, 'DecimalSI'],
  k: [10, 3, 'DecimalSI'],
  M: [10, 6, 'DecimalSI'],
  G: [10, 9, 'DecimalSI'],
  T: [10, 12, 'DecimalSI'],
  P: [10, 15, 'DecimalSI'],
  E: [10, 18, 'DecimalSI'],
  Ki: [2, 10, 'BinarySI'],
  Mi: [2, 20, 'BinarySI'],
  Gi: [2, 30, 'BinarySI'],
  Ti: [2, 40, 'BinarySI'],
  Pi: [2, 50, 'BinarySI'],
  Ei: [2, 60, 'BinarySI'],
};

const decimalSuffixes = new Map([...entriesOf('DecimalSI')].map(([suffix, exponent]) => [exponent, suffix]));
const binarySuffixes = new Map([...entriesOf('BinarySI')].map(([suffix, exponent]) => [exponent, suffix]));

function* entriesOf(format: QuantityFormat): Generator<[string, number]> {
  for (const [suffix, [, exponent, of]] of Object.entries(suffixes)) if (of === format) yield [suffix, exponent];
}

/** Larger exponents are rejected, which upstream accepts: evaluating them would take too much memory. */
const maximumExponent = 1000;

const errorTexts = {
  format: "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
  numeric: 'unable to parse numeric part of quantity',
  suffix: "unable to parse quantity's suffix",
};

/** The text is not a quantity; the message is upstream's. */
export class QuantityError extends Error {
  override readonly name = 'QuantityError';
}

/** Cache of parsed quantities by input text. The same few values, such as `100m`, are parsed many times for each pod. */
const parsed = new Map<string, Quantity>();
const maximumParsed = 1000;
/** Longer inputs are not cached, which bounds the cache's memory. */
const maximumParsedLength = 12;

/** Parses a quantity from JSON, where it is a string or a number. Throws `QuantityError`. */
export function parseQuantity(input: string | number | bigint): Quantity {
  const text = typeof input === 'number' ? numberText(input) : String(input);
  const known = parsed.get(text);
  if (known !== undefined) return known;
  const quantity = parseText(text.trim());
  if (parsed.size >= maximumParsed) parsed.clear();
  if (text.length <= maximumParsedLength) parsed.set(text, quantity);
  return quantity;
}

/** Arithmetic on a million digits takes seconds. */
const maximumLength = 1024;

function parseText(text: string): Quantity {
  if (text.length > maximumLength) throw new QuantityError(`quantities must have at most ${maximumLength} characters`);
  if (text === '0') return { nanos: 0n, format: 'DecimalSI', text };
  const match = /^([+-]?)0*(\d*)(?:(\.)(\d*))?([eEinumkKMGTP]*[-+]?\d*)$/.exec(text);
  if (text === '' || match === null) throw new QuantityError(errorTexts.format);
  const [, sign = '', digits = '', , fraction = '', suffixText = ''] = match;
  const [base, exponent, format] = interpretSuffix(suffixText);
  const whole = digits === '' ? '0' : digits;
  const negative = sign === '-';
  const shifted = whole + fraction;
  const unscaled = BigInt(shifted);

  const amount = base === 2 ? unscaled << BigInt(exponent) : unscaled;
  const scale = (base === 2 ? 0 : exponent) - fraction.length;
  const magnitude = toNanos(amount, scale);
  if (isKept(unscaled, shifted, whole.length, fraction.length, base, exponent, scale)) {
    return { nanos: negative ? -magnitude : magnitude, format, text };
  }
  if (base === 10) return { nanos: negative ? -magnitude : magnitude, format };
  // There are no binary suffixes for values below 1. Upstream limits larger values to int64.
  const capped = magnitude > maxInt64 * nano ? maxInt64 * nano : magnitude;
  return { nanos: negative ? -capped : capped, format: capped > 0n && capped < nano ? 'DecimalSI' : 'BinarySI' };
}

/** The text of a JSON number. Integers are never in exponent notation. */
function numberText(input: number): string {
  if (!Number.isFinite(input)) throw new QuantityError(errorTexts.format);
  return Number.isInteger(input) ? BigInt(input).toString() : String(input);
}

function interpretSuffix(text: string): readonly [base: 2 | 10, exponent: number, format: QuantityFormat] {
  const known = Object.hasOwn(suffixes, text) ? suffixes[text] : undefined;
  if (known !== undefined) return known;
  if (!/^[eE][+-]?\d+$/.test(text)) throw new QuantityError(errorTexts.suffix);
  const exponent = Number(text.slice(1));
  if (Math.abs(exponent) > maximumExponent) throw new QuantityError(errorTexts.suffix);
  return [10, exponent, 'DecimalExponent'];
}

/** Rounds away from zero to 10⁻⁹. */
function toNanos(amount: bigint, scale: number): bigint {
  const shift = scale + 9;
  return shift >= 0 ? amount * 10n ** BigInt(shift) : divideUp(amount, 10n ** BigInt(-shift));
}

function divideUp(amount: bigint, divisor: bigint): bigint {
  const quotient = amount / divisor;
  if (amount % divisor === 0n) return quotient;
  return amount < 0n ? quotient - 1n : quotient + 1n;
}

/**
 * Whether upstream's fast path keeps the original text. It does so for some texts that are not canonical, such as `1.500` and
 * `001`.
 */
function isKept(
  unscaled: bigint,
  shifted: string,
  wholeLength: number,
  fractionLength: number,
  base: 2 | 10,
  exponent: number,
  scale: number,
): boolean {
  if (unscaled > maxInt64) return false;
  if (base === 2) {
    const precision = 15 - wholeLength - Math.trunc((exponent * 3) / 10) - 1;
    return fractionLength === 0 && precision >= 0 && (unscaled & 7n) !== 0n && unscaled << BigInt(exponent) <= maxInt64;
  }
  return (
    wholeLength + fractionLength <= 18 &&
    scale >= -9 &&
    scale % 3 === 0 &&
    !shifted.endsWith('000') &&
    shifted[0] !== '0'
  );
}

/** The text of a quantity. `parseQuantity(formatQuantity(q))` has the same value. */
export function formatQuantity(quantity: Quantity): string {
  if (quantity.text !== undefined) return quantity.text;
  const { nanos, format } = quantity;
  if (nanos === 0n) return '0';
  if (format === 'BinarySI' && nanos % nano === 0n) {
    const whole = nanos / nano;
    if (whole <= -1024n || whole >= 1024n) return formatBinary(whole);
  }
  return formatDecimal(nanos, format === 'BinarySI' ? 'DecimalSI' : format);
}

function formatBinary(whole: bigint): string {
  let [mantissa, exponent] = [whole, 0];
  while (exponent < 60 && mantissa % 1024n === 0n) [mantissa, exponent] = [mantissa / 1024n, exponent + 10];
  return `${mantissa}${binarySuffixes.get(exponent) ?? ''}`;
}

function formatDecimal(nanos: bigint, format: QuantityFormat): string {
  let [mantissa, exponent] = [nanos, -9];
  while (mantissa % 1000n === 0n) [mantissa, exponent] = [mantissa / 1000n, exponent + 3];
  const suffix = format === 'DecimalSI' ? decimalSuffixes.get(exponent) : undefined;
  return `${mantissa}${suffix ?? (exponent === 0 ? '' : `e${exponent}`)}`;
}

/** The text that the API returns for a quantity in a request. Throws `QuantityError`. */
export function canonicalQuantity(input: string | number | bigint): string {
  // Fast path for the most common quantities, which are canonical already.
  if (typeof input === 'string' && /^[1-9]\d{0,2}(?:m|Ki|Mi|Gi)?$/.test(input)) return input;
  return formatQuantity(parseQuantity(input));
}

/** A comparator for `Array.sort`. */
export function compareQuantities(a: Quantity, b: Quantity): number {
  return a.nanos < b.nanos ? -1 : a.nanos > b.nanos ? 1 : 0;
}

/** The sum, in the format of `a` unless that is zero. */
export function addQuantities(a: Quantity, b: Quantity): Quantity {
  return { nanos: a.nanos + b.nanos, format: a.nanos === 0n ? b.format : a.format };
}

export function subtractQuantities(a: Quantity, b: Quantity): Quantity {
  return { nanos: a.nanos - b.nanos, format: a.nanos === 0n ? b.format : a.format };
}

export const zeroQuantity: Quantity = { nanos: 0n, format: 'DecimalSI' };

/** `count` of a unit: `quantityOf(5)`, `quantityOf(250, -3)` is 250m. */
export function quantityOf(count: number | bigint, exponent = 0, format: QuantityFormat = 'DecimalSI'): Quantity {
  return { nanos: toNanos(BigInt(count), exponent), format };
}

/** Upstream's `Value()`: whole units, rounded away from zero. */
export function wholeValue(quantity: Quantity): bigint {
  return divideUp(quantity.nanos, nano);
}

/** Upstream's `MilliValue()`: thousandths, rounded away from zero. */
export function milliValue(quantity: Quantity): bigint {
  return divideUp(quantity.nanos, 1_000_000n);
}

/** The nearest double. Use it for display and ratios only. */
export function quantityToNumber(quantity: Quantity): number {
  const whole = quantity.nanos / nano;
  return Number(whole) + Number(quantity.nanos - whole * nano) / 1e9;
}

/** Rounds away from zero to a multiple of 10^exponent. Keeps the original text if the value does not change. */
export function roundQuantityUp(quantity: Quantity, exponent: number): Quantity {
  const unit = 10n ** BigInt(exponent + 9);
  if (quantity.nanos % unit === 0n && quantity.text !== undefined && !quantity.text.includes('.')) return quantity;
  return { nanos: divideUp(quantity.nanos, unit) * unit, format: quantity.format };
}

export function formatQuantities(amounts: Iterable<readonly [string, Quantity]>): Record<string, string> {
  return Object.fromEntries([...amounts].map(([name, amount]) => [name, formatQuantity(amount)]));
}
