import { type Counter, type Gauge, type Histogram, metricsIn, type Registry } from '#telemetry';

export type Action = 'scale_up' | 'scale_down' | 'none';
/** `spec` if the autoscaler's own fields are the cause. */
export type ErrorKind = 'spec' | 'internal' | 'none';

const subsystem = 'horizontal_pod_autoscaler_controller';
const buckets = Array.from({ length: 15 }, (_, exponent) => 0.001 * 2 ** exponent);
const actions = "The label 'action' should be either 'scale_down', 'scale_up', or 'none'.";
const errors = "'spec', 'internal', or 'none'.";
const firstError =
  'Note that if both spec and internal errors happen during a reconciliation, the first one to occur is reported in `error` label.';
const metricType = "The label 'metric_type' corresponds to HPA.spec.metrics[*].type";

/** Upstream's metrics of the HorizontalPodAutoscaler controller. */
export class HorizontalMetrics {
  private readonly reconciliations: Counter;
  private readonly reconciliationDuration: Histogram;
  private readonly computations: Counter;
  private readonly computationDuration: Histogram;
  private readonly desiredReplicas: Gauge;

  /** @param count the current number of autoscalers */
  constructor(registry: Registry, count: () => number) {
    const labels = ['action', 'error'];
    const { counter, gauge, histogram, scraped } = metricsIn(registry, `${subsystem}_`);
    this.reconciliations = counter(
      'reconciliations_total',
      `Number of reconciliations of HPA controller. ${actions} Also, the label 'error' should be either ${errors} ${firstError}`,
      labels,
    );
    this.reconciliationDuration = histogram(
      'reconciliation_duration_seconds',
      `The time(seconds) that the HPA controller takes to reconcile once. ${actions} Also, the label 'error' should be either ${errors} ${firstError}`,
      buckets,
      labels,
    );
    this.computations = counter(
      'metric_computation_total',
      `Number of metric computations. ${actions} Also, the label 'error' should be either ${errors} ${metricType}`,
      [...labels, 'metric_type'],
    );
    this.computationDuration = histogram(
      'metric_computation_duration_seconds',
      `The time(seconds) that the HPA controller takes to calculate one metric. ${actions} The label 'error' should be either ${errors} ${metricType}`,
      buckets,
      [...labels, 'metric_type'],
    );
    scraped('num_horizontal_pod_autoscalers', 'Current number of controlled HPA objects.', [], (metric) =>
      metric.set(count()),
    );
    this.desiredReplicas = gauge('desired_replicas', 'Current desired replica count for HPA objects.', [
      'namespace',
      'hpa_name',
    ]);
  }

  reconciled(action: Action, error: ErrorKind, milliseconds: number): void {
    this.reconciliations.inc({ action, error });
    this.reconciliationDuration.observe({ action, error }, milliseconds / 1000);
  }

  computed(type: string, action: Action, error: ErrorKind, milliseconds: number): void {
    const labels = { action, error, metric_type: type };
    this.computations.inc(labels);
    this.computationDuration.observe(labels, milliseconds / 1000);
  }

  desired(namespace: string, name: string, replicas: number): void {
    this.desiredReplicas.set({ namespace, hpa_name: name }, replicas);
  }

  forget(namespace: string, name: string): void {
    this.desiredReplicas.remove({ namespace, hpa_name: name });
  }
}
