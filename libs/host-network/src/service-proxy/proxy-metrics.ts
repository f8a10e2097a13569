import { metricsIn, type Registry } from '#telemetry';

export interface ProxyMetrics {
  applied(nowMs: number, seconds: number): void;
  failed(): void;
}

/** Metrics with kube-proxy's names. */
export function createProxyMetrics(registry: Registry): ProxyMetrics {
  const { counter, gauge, histogram } = metricsIn(registry);
  const duration = histogram(
    'kubeproxy_sync_proxy_rules_duration_seconds',
    'Time that it took to compute and apply service rules.',
    [0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096, 8.192, 16.384],
  );
  const last = gauge('kubeproxy_sync_proxy_rules_last_timestamp_seconds', 'When service rules were applied last.');
  const failures = counter(
    'kubeproxy_sync_proxy_rules_nftables_sync_failures_total',
    'How often service rules could not be applied.',
  );
  return {
    applied(nowMs, seconds) {
      duration.observe(seconds);
      last.set(nowMs / 1000);
    },
    failed: () => failures.inc(),
  };
}
