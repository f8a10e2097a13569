import { metricsIn, type Registry } from '#telemetry';

/** Measurements of a queue. Durations are in milliseconds. */
export interface WorkQueueMetrics {
  added(): void;
  retried(): void;
  depth(length: number): void;
  started(waitedMs: number): void;
  finished(tookMs: number): void;
  /** Sets the function that returns for how long each key has been in work. It is called at each scrape. */
  working(durations: () => readonly number[]): void;
}

type Durations = Parameters<WorkQueueMetrics['working']>[0];

/** The functions that the gauges of a registry call, by the name of the queue. */
const working = new WeakMap<Registry, Map<string, Durations>>();

const buckets = [0.001, 0.01, 0.1, 1, 10, 100];

/** client-go's `workqueue_*` metrics, labelled with the queue's name. May be called again for the same registry. */
export function workQueueMetrics(registry: Registry, name: string): WorkQueueMetrics {
  const { counter, gauge, histogram } = metricsIn(registry, 'workqueue_', ['name']);
  const add = counter('adds_total', 'Keys added').labels({ name });
  const retry = counter('retries_total', 'Keys retried').labels({ name });
  const length = gauge('depth', 'Keys waiting').labels({ name });
  const wait = histogram('queue_duration_seconds', 'Time a key waits', buckets).labels({ name });
  const took = histogram('work_duration_seconds', 'Time a key is in work', buckets).labels({ name });
  return {
    added: () => add.inc(),
    retried: () => retry.inc(),
    depth: (value) => length.set(value),
    started: (ms) => wait.observe(ms / 1000),
    finished: (ms) => took.observe(ms / 1000),
    working: (durations) => void workingQueues(registry).set(name, durations),
  };
}

/** Creates the gauges at the first call for a registry. */
function workingQueues(registry: Registry): Map<string, Durations> {
  const known = working.get(registry);
  if (known !== undefined) return known;
  const queues = new Map<string, Durations>();
  working.set(registry, queues);
  const gauge = (suffix: string, help: string, valueOf: (durations: readonly number[]) => number): void => {
    metricsIn(registry, 'workqueue_').scraped(suffix, help, ['name'], (metric) => {
      for (const [name, durations] of queues) metric.set({ name }, valueOf(durations()) / 1000);
    });
  };
  const sum = (durations: readonly number[]): number => durations.reduce((total, ms) => total + ms, 0);
  gauge('unfinished_work_seconds', 'Time that the keys in work have taken so far', sum);
  const longest = (durations: readonly number[]): number => Math.max(0, ...durations);
  gauge('longest_running_processor_seconds', 'Time that the longest running worker has taken so far', longest);
  return queues;
}
