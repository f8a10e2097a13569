import { checkInt, checkUint, plain, Uint } from '../values/numbers';
import { Duration, inZone, Timestamp } from '../values/times';
import { typeName, TypeValue } from '../values/values';
import { type Functions } from './declarations';

/** Functions that convert between types, and the functions of timestamps and durations. */
export function addConversions(functions: Functions): void {
  const same = (value: unknown): unknown => value;
  const text = (value: unknown): string => textOf(value);
  functions
    .add('dyn(A): dyn', 'to_dyn', same)
    .add('type(A): type<A>', 'type', (value: unknown) => new TypeValue(typeName(value)))
    .add('bool(bool): bool', 'bool_to_bool', same)
    .add('bool(string): bool', 'string_to_bool', readBool)
    .add('bytes(bytes): bytes', 'bytes_to_bytes', same)
    .add('bytes(string): bytes', 'string_to_bytes', (value: string) => Uint8Array.from(Buffer.from(value)))
    .add('double(double): double', 'double_to_double', same)
    .add('double(int): double', 'int64_to_double', Number)
    .add('double(uint): double', 'uint64_to_double', ({ value }: Uint) => Number(value))
    .add('double(string): double', 'string_to_double', readDouble)
    .add('duration(duration): duration', 'duration_to_duration', same)
    .add('duration(string): duration', 'string_to_duration', (value: string) =>
      required(Duration.parse(value), value, 'google.protobuf.Duration'),
    )
    .add('int(int): int', 'int64_to_int64', same)
    .add('int(double): int', 'double_to_int64', (value: number) => checkInt(wholePart(value)))
    .add('int(duration): int', 'duration_to_int64', ({ nanos }: Duration) => nanos)
    .add('int(timestamp): int', 'timestamp_to_int64', ({ date }: Timestamp) =>
      BigInt(Math.floor(date.getTime() / 1000)),
    )
    .add('int(uint): int', 'uint64_to_int64', ({ value }: Uint) => checkInt(value))
    .add('int(string): int', 'string_to_int64', (value: string) => checkInt(readInteger(value, 'int')))
    .add('string(string): string', 'string_to_string', same)
    .add('string(bool): string', 'bool_to_string', text)
    .add('string(bytes): string', 'bytes_to_string', readUtf8)
    .add('string(double): string', 'double_to_string', text)
    .add('string(duration): string', 'duration_to_string', text)
    .add('string(int): string', 'int64_to_string', text)
    .add('string(timestamp): string', 'timestamp_to_string', text)
    .add('string(uint): string', 'uint64_to_string', text)
    .add('timestamp(timestamp): timestamp', 'timestamp_to_timestamp', same)
    .add('timestamp(int): timestamp', 'int64_to_timestamp', (value: bigint) => Timestamp.of(value * 1_000_000_000n))
    .add('timestamp(string): timestamp', 'string_to_timestamp', (value: string) =>
      required(Timestamp.parse(value), value, 'google.protobuf.Timestamp'),
    )
    .add('uint(uint): uint', 'uint64_to_uint64', same)
    .add('uint(double): uint', 'double_to_uint64', (value: number) => checkUint(wholePart(value)))
    .add('uint(int): uint', 'int64_to_uint64', checkUint)
    .add('uint(string): uint', 'string_to_uint64', (value: string) => checkUint(readInteger(value, 'uint')));
  addTimeParts(functions);
}

/** The text of a scalar as `string()` and `format` write it. */
export function textOf(value: unknown): string {
  if (value instanceof Uint) return String(value.value);
  return typeof value === 'number' ? goDouble(value) : String(value);
}

/** Go's shortest notation, with an exponent for very small and very large numbers. */
function goDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  const exponent = value === 0 ? 0 : Number(value.toExponential().split('e')[1]);
  if (exponent >= -4 && exponent < 6) return Object.is(value, -0) ? '-0' : String(value);
  return value.toExponential().replace(/e([-+])(\d)$/, 'e$10$2');
}

function required<T>(found: T | undefined, text: string, type: string): T {
  if (found === undefined) throw new RangeError(`type conversion error from 'string' to '${type}': ${text}`);
  return found;
}

function readBool(text: string): boolean {
  if (/^(?:1|t|T|true|TRUE|True)$/.test(text)) return true;
  if (/^(?:0|f|F|false|FALSE|False)$/.test(text)) return false;
  throw new RangeError(`type conversion error from 'string' to 'bool'`);
}

function readDouble(text: string): number {
  const value = Number(text.replace(/^[-+]?inf(?:inity)?$/i, (word) => `${word.startsWith('-') ? '-' : ''}Infinity`));
  if (
    text.trim() === '' ||
    /^0[box]/i.test(text) ||
    text !== text.trim() ||
    (Number.isNaN(value) && !/^nan$/i.test(text))
  ) {
    throw new RangeError(`strconv.ParseFloat: parsing ${JSON.stringify(text)}: invalid syntax`);
  }
  return value;
}

function readInteger(text: string, type: 'int' | 'uint'): bigint {
  if (/^[-+]?\d+$/.test(text) && (type === 'int' || /^\d/.test(text))) return BigInt(text.replace(/^\+/, ''));
  const name = type === 'int' ? 'ParseInt' : 'ParseUint';
  throw new RangeError(`strconv.${name}: parsing ${JSON.stringify(text)}: invalid syntax`);
}

function wholePart(value: number): bigint {
  if (!Number.isFinite(value) || value <= -(2 ** 63)) throw new RangeError('integer overflow');
  return BigInt(Math.trunc(value));
}

export function readUtf8(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (error) {
    throw new RangeError('invalid UTF-8 in bytes, cannot convert to string', { cause: error });
  }
}

const DAY = 86_400_000;
/** The parts of a date. Months and `getDayOfMonth` begin at 0. */
const dateParts: Readonly<Record<string, readonly [id: string, part: (date: Date) => number]>> = {
  getFullYear: ['year', (date) => date.getUTCFullYear()],
  getMonth: ['month', (date) => date.getUTCMonth()],
  getDayOfYear: ['day_of_year', (date) => Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0)) / DAY)],
  getDayOfMonth: ['day_of_month', (date) => date.getUTCDate() - 1],
  getDate: ['day_of_month_1_based', (date) => date.getUTCDate()],
  getDayOfWeek: ['day_of_week', (date) => date.getUTCDay()],
  getHours: ['hours', (date) => date.getUTCHours()],
  getMinutes: ['minutes', (date) => date.getUTCMinutes()],
  getSeconds: ['seconds', (date) => date.getUTCSeconds()],
  getMilliseconds: ['milliseconds', (date) => date.getUTCMilliseconds()],
};
const durationUnits: Readonly<Record<string, bigint>> = {
  getHours: 3_600_000_000_000n,
  getMinutes: 60_000_000_000n,
  getSeconds: 1_000_000_000n,
  getMilliseconds: 1_000_000n,
};

function addTimeParts(functions: Functions): void {
  for (const [name, [id, part]] of Object.entries(dateParts)) {
    functions
      .add(`(timestamp).${name}(): int`, `timestamp_to_${id}`, ({ date }: Timestamp) => BigInt(part(date)))
      .add(`(timestamp).${name}(string): int`, `timestamp_to_${id}_with_tz`, (time: Timestamp, zone: string) =>
        BigInt(part(inZone(time, zone))),
      );
  }
  for (const [name, unit] of Object.entries(durationUnits)) {
    functions.add(`(duration).${name}(): int`, `duration_to_${dateParts[name]?.[0]}`, ({ nanos }: Duration) =>
      plain(nanos / unit),
    );
  }
}
