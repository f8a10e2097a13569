import { Counter, type Histogram, type Registry } from 'prom-client';
import { metricsIn } from '#telemetry';
import { type SeatLimits } from './seats';

type Labels = 'priority_level' | 'flow_schema';

/** What a scrape reads about the priority levels. */
export interface LevelStatus {
  readonly name: string;
  readonly limits: SeatLimits;
  readonly occupiedSeats: number;
  readonly executing: number;
  readonly waiting: number;
}

const seconds = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30];

/** Upstream's metrics of flow control. Most are only computed for a scrape, so that requests stay cheap. */
export class FlowMetrics {
  /** Requests that have run, by flow schema and priority level. */
  readonly dispatched = new Map<string, { readonly labels: Record<Labels, string>; count: number }>();
  readonly rejected: Counter<Labels | 'reason'>;
  readonly waited: Histogram<Labels | 'execute'>;

  constructor(registry: Registry, levels: () => Iterable<LevelStatus>) {
    const { counter, histogram, scraped } = metricsIn(registry, 'apiserver_flowcontrol_');
    const labelNames = ['priority_level', 'flow_schema'] as const;
    this.rejected = counter(
      'rejected_requests_total',
      'Number of requests rejected by API Priority and Fairness subsystem',
      [...labelNames, 'reason'],
    );
    this.waited = histogram(
      'request_wait_duration_seconds',
      'Length of time a request spent waiting in its queue',
      seconds,
      [...labelNames, 'execute'],
    );
    const { dispatched } = this;
    new Counter({
      name: 'apiserver_flowcontrol_dispatched_requests_total',
      help: 'Number of requests executed by API Priority and Fairness subsystem',
      labelNames,
      registers: [registry],
      collect() {
        this.reset();
        for (const { labels, count } of dispatched.values()) this.inc(labels, count);
      },
    });
    const gauge = (name: string, help: string, valueOf: (level: LevelStatus) => number): void => {
      scraped(name, help, ['priority_level'], (metric) => {
        metric.reset();
        for (const level of levels()) metric.set({ priority_level: level.name }, valueOf(level));
      });
    };
    const limit = 'number of execution seats available to each priority level';
    gauge(
      'nominal_limit_seats',
      'Nominal number of execution seats configured for each priority level',
      (level) => level.limits.nominal,
    );
    gauge('lower_limit_seats', `Configured lower bound on ${limit}`, (level) => level.limits.lower);
    gauge('upper_limit_seats', `Configured upper bound on ${limit}`, (level) => level.limits.upper);
    gauge(
      'current_executing_seats',
      'Number of seats occupied by the currently executing requests',
      (level) => level.occupiedSeats,
    );
    gauge('current_executing_requests', 'Number of currently executing requests', (level) => level.executing);
    gauge('current_inqueue_requests', 'Number of requests currently pending in queues', (level) => level.waiting);
  }

  countDispatched(schema: string, level: string): void {
    const found = this.dispatched.get(schema);
    if (found?.labels.priority_level === level) found.count++;
    else this.dispatched.set(schema, { labels: { priority_level: level, flow_schema: schema }, count: 1 });
  }
}
