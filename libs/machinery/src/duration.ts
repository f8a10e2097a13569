import { goQuote } from './go-text';

const second = 1_000_000_000n;
const goUnits: ReadonlyMap<string, bigint> = new Map([
  ['ns', 1n],
  ['us', 1000n],
  ['µs', 1000n],
  ['μs', 1000n],
  ['ms', 1_000_000n],
  ['s', second],
  ['m', 60n * second],
  ['h', 3600n * second],
]);
const unitsWithDays = new Map([...goUnits, ['d', 86_400n * second]]);

/** Parses a duration as Go's `time.ParseDuration` does, without its limit of 292 years. `error` has Go's text. */
export function parseDuration(text: string, units = goUnits): { nanos: bigint } | { error: string } {
  let rest = text.replace(/^[+-]/, '');
  let nanos = 0n;
  if (rest === '0') return { nanos };
  do {
    const [part = '', whole = '', fraction = '', unit = ''] = /^(\d*)\.?(\d*)([^\d.]*)/.exec(rest) ?? [];
    const size = units.get(unit);
    if (whole === '' && fraction === '') return { error: `invalid duration ${goQuote(text)}` };
    if (unit === '') return { error: `missing unit in duration ${goQuote(text)}` };
    if (size === undefined) return { error: `unknown unit ${goQuote(unit)} in duration ${goQuote(text)}` };
    nanos += (BigInt(whole + fraction) * size) / 10n ** BigInt(fraction.length);
    rest = rest.slice(part.length);
  } while (rest !== '');
  return { nanos: text.startsWith('-') ? -nanos : nanos };
}

/** Milliseconds of a duration in Go's syntax, or with days: `1m30s`, `2.5s`, `7d`. Undefined if it is invalid or has a sign. */
export function durationMs(text: string): number | undefined {
  const parsed = parseDuration(text, unitsWithDays);
  return 'error' in parsed || /^[+-]/.test(text) ? undefined : Number(parsed.nanos) / 1e6;
}

/** Formats a duration as Go does, rounded to milliseconds: `250ms`, `10s`, `1m0.25s`, `1h0m0s`. */
export function formatDuration(milliseconds: number): string {
  const ms = Math.round(milliseconds);
  if (ms < 1000) return ms === 0 ? '0s' : `${ms}ms`;
  const minutes = Math.floor(ms / 60_000);
  const seconds = `${(ms % 60_000) / 1000}s`;
  if (minutes === 0) return seconds;
  return minutes < 60 ? `${minutes}m${seconds}` : `${Math.floor(minutes / 60)}h${minutes % 60}m${seconds}`;
}
