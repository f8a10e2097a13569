import { parseDuration } from '#machinery';

const SECOND = 1_000_000_000n;

export class Duration {
  constructor(readonly nanos: bigint) {}

  /** Reads Go's notation, `1h30m`. */
  static parse(text: string): Duration | undefined {
    const parsed = parseDuration(text);
    if ('error' in parsed || parsed.nanos >= 2n ** 63n || parsed.nanos <= -(2n ** 63n)) return undefined;
    return new Duration(parsed.nanos);
  }

  /** Seconds, as upstream converts durations to text. */
  toString(): string {
    return `${this.nanos < 0n ? '-' : ''}${decimal(this.nanos < 0n ? -this.nanos : this.nanos)}s`;
  }
}

/** Nanoseconds as seconds, without zeros at the end. */
function decimal(nanos: bigint): string {
  const fraction = String(nanos % SECOND)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${nanos / SECOND}${fraction === '' ? '' : `.${fraction}`}`;
}

const RFC_3339 = /^(\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2})(?:\.(\d{1,9})\d*)?(Z|[-+]\d{2}:\d{2})$/;

export class Timestamp {
  /** @param nanos since 1970 */
  constructor(readonly nanos: bigint) {}

  static parse(text: string): Timestamp | undefined {
    const [, seconds = '', fraction = '', zone = ''] = RFC_3339.exec(text) ?? [];
    const milliseconds = Date.parse(`${seconds}${zone}`);
    // JavaScript moves the 30th of February into March.
    const isDay = new Date(`${seconds.slice(0, 10)}T00:00:00Z`).toJSON()?.startsWith(seconds.slice(0, 10)) === true;
    if (seconds === '' || Number.isNaN(milliseconds) || !isDay || seconds.startsWith('0000')) return undefined;
    return new Timestamp(BigInt(milliseconds) * 1_000_000n + BigInt(fraction.padEnd(9, '0')));
  }

  /** @throws RangeError outside of the years 1 to 9999 */
  static of(nanos: bigint): Timestamp {
    const seconds = nanos / SECOND;
    if (nanos < -62_135_596_800_000_000_000n || seconds > 253_402_300_799n) throw new RangeError('timestamp overflow');
    return new Timestamp(nanos);
  }

  get date(): Date {
    return new Date(Number(floorDivide(this.nanos, 1_000_000n)));
  }

  toString(): string {
    const part = this.nanos - floorDivide(this.nanos, SECOND) * SECOND;
    const fraction = decimal(part).slice(1);
    return `${this.date.toISOString().slice(0, 19)}${fraction}Z`;
  }
}

function floorDivide(value: bigint, by: bigint): bigint {
  const quotient = value / by;
  return value < 0n && quotient * by !== value ? quotient - 1n : quotient;
}

const zones = new Map<string, Intl.DateTimeFormat>();
const maximumZones = 100;

/** The local date and time of a time zone, as if it were UTC. @throws RangeError for an unknown zone */
export function inZone(time: Timestamp, zone: string): Date {
  const [, sign = '', hours = '', minutes = ''] = /^([-+]?)(\d{1,2}):(\d{2})$/.exec(zone) ?? [];
  if (hours !== '') {
    const offset = (Number(hours) * 60 + Number(minutes)) * 60_000;
    return new Date(time.date.getTime() + (sign === '-' ? -offset : offset));
  }
  let format = zones.get(zone);
  if (format === undefined) {
    format = new Intl.DateTimeFormat('sv-SE', { timeZone: zone, dateStyle: 'short', timeStyle: 'medium' });
    if (zones.size >= maximumZones) zones.clear();
    zones.set(zone, format);
  }
  const local = new Date(`${format.format(time.date).replace(' ', 'T')}Z`);
  return new Date(local.getTime() + time.date.getUTCMilliseconds());
}
