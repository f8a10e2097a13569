import { parseDuration } from './duration';

/** A schedule that cannot be parsed. */
export class CronScheduleError extends Error {}

/** When a CronJob runs. Each set has the numbers that match, with Sunday as day 0 of the week. */
export type CronSchedule =
  | {
      readonly kind: 'fields';
      readonly minutes: ReadonlySet<number>;
      readonly hours: ReadonlySet<number>;
      readonly daysOfMonth: ReadonlySet<number>;
      readonly months: ReadonlySet<number>;
      readonly daysOfWeek: ReadonlySet<number>;
      /** If both day fields are restricted, a day needs to match only one of them. */
      readonly matchesEitherDay: boolean;
    }
  | { readonly kind: 'interval'; readonly milliseconds: number };

/** Parses five fields or a descriptor such as `@daily`. Throws a CronScheduleError with the text of robfig/cron, which upstream uses. */
export function parseCronSchedule(schedule: string): CronSchedule {
  if (schedule.startsWith('@')) return parseDescriptor(schedule);
  const words = schedule.trim() === '' ? [] : schedule.trim().split(/\s+/);
  if (words.length !== fields.length) {
    throw new CronScheduleError(`expected exactly 5 fields, found ${words.length}: [${words.join(' ')}]`);
  }
  const parsed = fields.map((field, index) => parseField(words[index] ?? '', field));
  const [minutes, hours, daysOfMonth, months, daysOfWeek] = parsed.map(({ numbers }) => numbers) as [
    Set<number>,
    Set<number>,
    Set<number>,
    Set<number>,
    Set<number>,
  ];
  const matchesEitherDay = parsed[2]?.isStar === false && parsed[4]?.isStar === false;
  return { kind: 'fields', minutes, hours, daysOfMonth, months, daysOfWeek, matchesEitherDay };
}

interface Field {
  readonly low: number;
  readonly high: number;
  readonly names: readonly string[];
}

const monthNames = ['', 'jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const dayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

const fields: readonly Field[] = [
  { low: 0, high: 59, names: [] },
  { low: 0, high: 23, names: [] },
  { low: 1, high: 31, names: [] },
  { low: 1, high: 12, names: monthNames },
  { low: 0, high: 6, names: dayNames },
];

const descriptors: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
};

function parseDescriptor(text: string): CronSchedule {
  if (Object.hasOwn(descriptors, text)) return parseCronSchedule(descriptors[text]!);
  const every = /^@every (.*)$/s.exec(text)?.[1];
  if (every === undefined) throw new CronScheduleError(`unrecognized descriptor: ${text}`);
  const parsed = parseDuration(every);
  if ('error' in parsed) {
    throw new CronScheduleError(`failed to parse duration ${text}: time: ${parsed.error}`);
  }
  // Whole seconds, and at least one.
  const seconds = Math.max(1, Number(parsed.nanos / 1_000_000_000n));
  return { kind: 'interval', milliseconds: seconds * 1000 };
}

interface ParsedField {
  readonly numbers: Set<number>;
  /** `*` or `?` without a step. */
  readonly isStar: boolean;
}

function parseField(text: string, field: Field): ParsedField {
  const ranges = text
    .split(',')
    .filter((part) => part !== '')
    .map((part) => parseRange(part, field));
  return {
    numbers: new Set(ranges.flatMap(({ numbers }) => [...numbers])),
    isStar: ranges.some(({ isStar }) => isStar),
  };
}

/** Parses `*`, `5` or `1-5`, each optionally with `/step`. */
function parseRange(text: string, field: Field): ParsedField {
  const [range = '', step, ...moreSteps] = text.split('/');
  const [from = '', to, ...moreBounds] = range.split('-');
  const isStar = from === '*' || from === '?';
  let low = field.low;
  let high = field.high;
  if (!isStar) {
    low = numberOf(from, field);
    const end = to === undefined ? low : numberOf(to, field);
    if (moreBounds.length > 0) throw new CronScheduleError(`too many hyphens: ${text}`);
    high = to === undefined && step !== undefined ? field.high : end;
  }
  if (moreSteps.length > 0) throw new CronScheduleError(`too many slashes: ${text}`);
  const stride = step === undefined ? 1 : parseNumber(step);
  if (low < field.low) throw new CronScheduleError(`beginning of range (${low}) below minimum (${field.low}): ${text}`);
  if (high > field.high) throw new CronScheduleError(`end of range (${high}) above maximum (${field.high}): ${text}`);
  if (low > high) throw new CronScheduleError(`beginning of range (${low}) beyond end of range (${high}): ${text}`);
  if (stride === 0) throw new CronScheduleError(`step of range should be a positive number: ${text}`);
  const numbers = new Set<number>();
  for (let number = low; number <= high; number += stride) numbers.add(number);
  return { numbers, isStar: isStar && stride === 1 };
}

function numberOf(text: string, { names }: Field): number {
  const named = names.indexOf(text.toLowerCase());
  return text !== '' && named >= 0 ? named : parseNumber(text);
}

function parseNumber(text: string): number {
  if (!/^[+-]?\d+$/.test(text)) {
    const quoted = JSON.stringify(text);
    throw new CronScheduleError(`failed to parse int from ${text}: strconv.Atoi: parsing ${quoted}: invalid syntax`);
  }
  const value = Number(text);
  if (value < 0) throw new CronScheduleError(`negative number (${value}) not allowed: ${text}`);
  return value;
}
