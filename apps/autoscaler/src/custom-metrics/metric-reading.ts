import { type LabelMatcher } from '#machinery';
import { seriesNames } from '../prometheus/series';
import { readSeries } from './prometheus-text';
import { type ScrapeTarget } from './scrape-target';

/** The sum of a metric's series in one scrape. */
export interface Reading {
  readonly isCounter: boolean;
  readonly value: number;
}

/** Finds a metric by the default names of prometheus-adapter, in the series that `labels` selects. */
export function readMetric(
  text: string,
  metric: string,
  labels: LabelMatcher,
  relabel?: ScrapeTarget['relabel'],
): Reading | undefined {
  const candidates = seriesNames(metric);
  const names = candidates.map(({ name }) => name);
  const sums = new Map<string, number>();
  // Relabeling may change names.
  for (const series of readSeries(text, relabel === undefined ? names : undefined)) {
    const found = relabel === undefined ? series : relabel(series);
    if (found === undefined || !names.includes(found.name) || !labels.matches(found.labels)) continue;
    sums.set(found.name, (sums.get(found.name) ?? 0) + found.value);
  }
  const found = candidates.find(({ name }) => sums.has(name));
  return found === undefined ? undefined : { isCounter: found.isCounter, value: sums.get(found.name) ?? 0 };
}
