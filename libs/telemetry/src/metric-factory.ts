import { Counter, Gauge, Histogram, type Registry } from 'prom-client';

type LabelNames = readonly string[];

/**
 * Declares metrics in a registry, with a common prefix and default labels. A name that the registry has already yields the
 * existing metric, because several reconcilers may share it.
 */
export function metricsIn(registry: Registry, prefix = '', defaultLabels: LabelNames = []) {
  const existing = <M>(name: string): M | undefined => registry.getSingleMetric(prefix + name) as M | undefined;
  const options = (name: string, help: string, labelNames = defaultLabels) => ({
    name: prefix + name,
    help,
    labelNames,
    registers: [registry],
  });
  return {
    counter: (name: string, help: string, labelNames?: LabelNames): Counter =>
      existing(name) ?? new Counter(options(name, help, labelNames)),
    gauge: (name: string, help: string, labelNames?: LabelNames): Gauge =>
      existing(name) ?? new Gauge(options(name, help, labelNames)),
    histogram: (name: string, help: string, buckets: number[], labelNames?: LabelNames): Histogram =>
      existing(name) ?? new Histogram({ ...options(name, help, labelNames), buckets }),
    /** A gauge that `collect` updates at each scrape. Throws if the name is taken. */
    scraped: (
      name: string,
      help: string,
      labelNames: LabelNames,
      collect: (gauge: Gauge) => void | Promise<void>,
    ): void => {
      const gauge: Gauge = new Gauge({ ...options(name, help, labelNames), collect: () => collect(gauge) });
    },
  };
}
