import { type Pod } from '#api';
import { type Clock, type DeepReadonly, type LabelMatcher, Semaphore } from '#machinery';
import { type Logger } from '#telemetry';
import { CounterRate } from './counter-rate';
import { readMetric } from './metric-reading';
import { type ScrapeTarget } from './scrape-target';

export interface MetricValue {
  /** Milliseconds since the epoch. */
  readonly time: number;
  readonly value: number;
}

interface Followed {
  readonly rate: CounterRate;
  askedAt: number;
  readAt: number;
  value: MetricValue | undefined;
  reading?: Promise<void> | undefined;
}

export interface PodMetricsReaderOptions {
  readonly scrape: (url: URL) => Promise<string>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A pod is asked at most this often for the same metric. */
const freshMs = 10_000;
const forgottenMs = 5 * 60_000;
const concurrentScrapes = 16;
/** Limit for pairs of a metric and a page whose last values are kept. */
const maximumFollowed = 20_000;

/**
 * Reads metrics that pods serve in Prometheus' format. It connects to a pod only when a client asks for one of its metrics. The first
 * request for a counter has no result, since a rate needs two readings.
 */
export class PodMetricsReader {
  private readonly followed = new Map<string, Followed>();
  private cleanedAt = 0;
  private readonly semaphore = new Semaphore(concurrentScrapes);

  constructor(private readonly options: PodMetricsReaderOptions) {}

  /** The sum of the series of a metric that `labels` selects, on all pages of a pod. */
  async read(
    pod: DeepReadonly<Pod>,
    targets: readonly ScrapeTarget[],
    metric: string,
    labels: LabelMatcher,
  ): Promise<MetricValue | undefined> {
    const own = `${pod.metadata?.uid} ${metric} ${labels.toString()}`;
    const found = await Promise.all(targets.map((target) => this.readTarget(own, target, metric, labels)));
    const values = found.filter((value) => value !== undefined);
    if (values.length === 0) return undefined;
    return {
      time: Math.min(...values.map(({ time }) => time)),
      value: values.reduce((sum, { value }) => sum + value, 0),
    };
  }

  private async readTarget(
    key: string,
    target: ScrapeTarget,
    metric: string,
    labels: LabelMatcher,
  ): Promise<MetricValue | undefined> {
    const now = this.options.clock.monotonic();
    const one = this.follow(`${key} ${target.url.href}`, now);
    if (one === undefined) return undefined;
    one.askedAt = now;
    if (now - one.readAt >= Math.max(freshMs, target.intervalMs ?? 0)) {
      one.reading ??= this.semaphore
        .run(() => this.update(one, target, metric, labels))
        .finally(() => {
          one.reading = undefined;
        });
    }
    await one.reading;
    return one.value;
  }

  private follow(key: string, now: number): Followed | undefined {
    const known = this.followed.get(key);
    if (known !== undefined) return known;
    if (now - this.cleanedAt > forgottenMs) {
      this.cleanedAt = now;
      for (const [other, { askedAt }] of this.followed) if (now - askedAt > forgottenMs) this.followed.delete(other);
    }
    if (this.followed.size >= maximumFollowed) return undefined;
    const added: Followed = { rate: new CounterRate(), askedAt: now, readAt: -Infinity, value: undefined };
    this.followed.set(key, added);
    return added;
  }

  private async update(
    one: Followed,
    { url, relabel }: ScrapeTarget,
    metric: string,
    labels: LabelMatcher,
  ): Promise<void> {
    const { scrape, clock, logger } = this.options;
    one.value = undefined;
    one.readAt = clock.monotonic();
    try {
      const found = readMetric(await scrape(url), metric, labels, relabel);
      if (found === undefined) return;
      if (found.isCounter) one.rate.add(one.readAt, found.value);
      const value = found.isCounter ? one.rate.perSecond : found.value;
      one.value = value === undefined ? undefined : { time: clock.now(), value };
    } catch (error) {
      logger.debug({ err: error, url: url.href }, 'cannot read the metrics of a pod');
    }
  }
}
