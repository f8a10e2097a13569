import { type Moment, type Span } from './timeline';

/** The unit for a duration below each limit, and the size of its last digit. */
const scales = [
  { belowMs: 1000, unit: 'ms', unitMs: 1, digitMs: 1 },
  { belowMs: 100_000, unit: 's', unitMs: 1000, digitMs: 100 },
  { belowMs: 600_000, unit: 's', unitMs: 1000, digitMs: 1000 },
  { belowMs: 7_200_000, unit: 'min', unitMs: 60_000, digitMs: 60_000 },
  { belowMs: Infinity, unit: 'h', unitMs: 3_600_000, digitMs: 360_000 },
];

/** `12 ms`, `≤ 0.4 s` or `4.1–5.2 s`. A range is rounded outwards, so that it still contains the true value. */
export function formatSpan({ minMs, maxMs }: Span): string {
  const isWide = maxMs - minMs >= 100;
  const { unit, unitMs, digitMs } = scales.find(({ belowMs }) => Math.max(maxMs, isWide ? 1000 : 0) < belowMs)!;
  const text = (digits: number): string => ((digits * digitMs) / unitMs).toFixed(digitMs < unitMs ? 1 : 0);
  if (maxMs - minMs < digitMs) return `${text(Math.round((minMs + maxMs) / 2 / digitMs))} ${unit}`;
  const low = Math.floor(minMs / digitMs);
  const high = Math.ceil(maxMs / digitMs);
  return low === 0 ? `≤ ${text(high)} ${unit}` : `${text(low)}–${text(high)} ${unit}`;
}

/** The local time of day. It has milliseconds only if they are known, and begins with `~` if even the second is not known. */
export function formatMoment({ earliest, latest, clockErrorMs }: Moment): string {
  const date = new Date(earliest);
  const time = date.toTimeString().slice(0, 8);
  if (clockErrorMs !== undefined || Math.floor(earliest / 1000) !== Math.floor(latest / 1000)) return `~${time}`;
  return earliest === latest ? `${time}.${String(date.getMilliseconds()).padStart(3, '0')}` : time;
}
