import { formatTime } from '#machinery';
import { type Disk } from '#servers-api';

export interface DiskSample {
  readonly time: number;
  readonly usedBytes: number;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/**
 * Extrapolates the growth of a disk by least squares, from all samples or from those of the last day, whichever grows faster. So neither
 * a quiet weekend nor an earlier cleanup hides the growth.
 * @param samples oldest first, ending with the present
 */
export function forecast(samples: readonly DiskSample[], bytes: number): Pick<Disk, 'growthBytesPerDay' | 'fullAt'> {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || last.time - first.time < HOUR_MS) return {};
  const bytesPerMs = Math.max(slope(samples), slope(samples.filter(({ time }) => last.time - time <= DAY_MS)));
  const leftMs = bytesPerMs > 0 ? (bytes - last.usedBytes) / bytesPerMs : Infinity;
  return {
    growthBytesPerDay: Math.round(bytesPerMs * DAY_MS),
    fullAt: leftMs < 365 * DAY_MS ? formatTime(last.time + Math.round(leftMs)) : undefined,
  };
}

function slope(samples: readonly DiskSample[]): number {
  const mean = (term: (sample: DiskSample) => number): number =>
    samples.reduce((sum, sample) => sum + term(sample), 0) / samples.length;
  const [middle, usual] = [mean(({ time }) => time), mean(({ usedBytes }) => usedBytes)];
  const variance = mean(({ time }) => (time - middle) ** 2);
  return variance === 0 ? 0 : mean(({ time, usedBytes }) => (time - middle) * (usedBytes - usual)) / variance;
}
