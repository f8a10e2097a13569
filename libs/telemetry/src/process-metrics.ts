import { collectDefaultMetrics, Gauge, type Metric, Registry } from 'prom-client';

/** The Kubernetes version that all components implement. */
const version = { major: '1', minor: '36', git_version: 'v1.36.2' };

/** Gauges whose names Prometheus reserves for counters. Only the health port has them. */
const misnamed = ['nodejs_active_handles_total', 'nodejs_active_requests_total', 'nodejs_active_resources_total'];

const handleGauges: Metric[] = [];
let registry: Registry | undefined;
let isSamplingLag = false;

/**
 * The metrics that all components of this process share: `process_*`, `nodejs_*` and `kubernetes_build_info`. Measuring begins with the first
 * call.
 */
export function processMetrics(): Registry {
  const metrics = ensureRegistry();
  if (isSamplingLag) return metrics;
  isSamplingLag = true;
  for (const { name } of metrics.getMetricsAsArray())
    if (name.startsWith('nodejs_eventloop_lag')) metrics.removeSingleMetric(name);
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- prom-client has no types for this module
  (require('prom-client/lib/metrics/eventLoopLag') as (to: Registry) => void)(metrics);
  return metrics;
}

function ensureRegistry(): Registry {
  if (registry !== undefined) return registry;
  registry = new Registry();
  // Sampling the lag of the event loop wakes the process 100 times a second, so it waits for the first reader. prom-client has no switch for it.
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: 2 ** 31 - 1 });
  for (const name of misnamed) {
    const gauge = registry.getSingleMetric(name);
    if (gauge !== undefined) handleGauges.push(gauge);
    registry.removeSingleMetric(name);
  }
  const labels = {
    ...version,
    git_commit: '',
    git_tree_state: 'clean',
    build_date: '1970-01-01T00:00:00Z',
    go_version: process.version,
    compiler: 'node',
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  };
  const info = new Gauge({
    name: 'kubernetes_build_info',
    help: "A metric with a constant '1' value labeled by major, minor, git version, git commit, git tree state, build date, Go version, and compiler from which Kubernetes was built, and platform on which it is running.",
    labelNames: Object.keys(labels),
    aggregator: 'first',
    registers: [registry],
  });
  info.set(labels, 1);
  return registry;
}

/** Adds the metrics of the process that only the health port has. */
export function addHandleGauges(to: Registry): void {
  ensureRegistry();
  for (const gauge of handleGauges) to.registerMetric(gauge);
}

/** The metrics of a component and the metrics of its process, in Prometheus' text format. */
export async function renderMetrics(component: Registry): Promise<string> {
  return `${await component.metrics()}${await processMetrics().metrics()}`;
}
