import { Inject, Injectable } from '@nestjs/common';
import { type ControllerDependencies } from '#controller';
import { type Clock } from '#machinery';
import { type Counter, type Histogram, metricsIn, type Registry } from '#telemetry';
import { type QueuedPod } from './scheduling-queue';
import { DEPENDENCIES } from './tokens';

export type AttemptResult = 'scheduled' | 'unschedulable' | 'error';

/** `start`, `start` · 2, …: `count` bounds of a histogram. */
function doubling(start: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => Number((start * 2 ** index).toPrecision(12)));
}

/** Pods with more attempts have the label `15+`. */
const countedAttempts = 15;

/** Upstream's metric names. */
@Injectable()
export class SchedulerMetrics {
  private readonly attempts: Histogram;
  private readonly results: Counter;
  private readonly algorithm: Histogram;
  private readonly untilScheduled: Histogram;
  private readonly neededAttempts: Histogram;
  private readonly victims: Histogram;
  private readonly preemptions: Counter;
  private readonly registry: Registry;
  private readonly clock: Clock;

  constructor(@Inject(DEPENDENCIES) { metrics: registry, clock }: Pick<ControllerDependencies, 'metrics' | 'clock'>) {
    this.registry = registry;
    this.clock = clock;
    const { counter, histogram } = metricsIn(registry);
    this.results = counter(
      'scheduler_schedule_attempts_total',
      "Number of attempts to schedule pods, by the result. 'unschedulable' means a pod could not be scheduled, while 'error' means an internal scheduler problem.",
      ['result', 'profile'],
    );
    this.algorithm = histogram(
      'scheduler_scheduling_algorithm_duration_seconds',
      'Scheduling algorithm latency in seconds',
      doubling(0.001, 15),
    );
    this.untilScheduled = histogram(
      'scheduler_pod_scheduling_sli_duration_seconds',
      'E2e latency for a pod being scheduled, from the time the pod enters the scheduling queue and might involve multiple scheduling attempts.',
      doubling(0.01, 20),
      ['attempts'],
    );
    this.neededAttempts = histogram(
      'scheduler_pod_scheduling_attempts',
      'Number of attempts to successfully schedule a pod.',
      doubling(1, 5),
    );
    this.attempts = histogram(
      'scheduler_scheduling_attempt_duration_seconds',
      'Scheduling attempt latency in seconds (scheduling algorithm + binding)',
      doubling(0.001, 15),
      ['result', 'profile'],
    );
    this.preemptions = counter(
      'scheduler_preemption_attempts_total',
      'Total preemption attempts in the cluster till now',
    );
    this.victims = histogram(
      'scheduler_preemption_victims',
      'Number of selected preemption victims',
      [1, 2, 4, 8, 16, 32, 64],
    );
  }

  /** Starts a timer. Call the returned function with the result of the attempt. */
  attempt(profile: string, { attempts, firstAttemptAt }: QueuedPod): (result: AttemptResult) => void {
    const start = this.clock.monotonic();
    return (result) => {
      const now = this.clock.monotonic();
      this.attempts.observe({ profile, result }, (now - start) / 1000);
      this.results.inc({ profile, result });
      if (result !== 'scheduled') return;
      const label = attempts >= countedAttempts ? `${countedAttempts}+` : String(attempts);
      this.untilScheduled.observe({ attempts: label }, (now - firstAttemptAt) / 1000);
      this.neededAttempts.observe(attempts);
    };
  }

  /** Measures how long it takes to choose a node. */
  measureAlgorithm<T>(choose: () => T): T {
    const start = this.clock.monotonic();
    const decision = choose();
    this.algorithm.observe((this.clock.monotonic() - start) / 1000);
    return decision;
  }

  /** @param victims number of pods to evict; 0 if that would not help */
  preemption(victims: number): void {
    this.preemptions.inc();
    if (victims > 0) this.victims.observe(victims);
  }

  observeQueue(counts: () => Record<'active' | 'backoff' | 'unschedulable' | 'gated', number>): void {
    const { scraped } = metricsIn(this.registry);
    scraped('scheduler_pending_pods', 'Number of pending pods, by the queue type', ['queue'], (metric) => {
      for (const [queue, count] of Object.entries(counts())) metric.set({ queue }, count);
    });
  }
}
