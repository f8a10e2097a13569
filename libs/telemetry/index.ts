/** Logs, metrics, health checks, and the interface of running components. */
export { type HealthCheck, healthResponse } from './src/health';
export { type Latencies, LatencyHistogram } from './src/latency-histogram';
export { type Logger, createLogger, silentLogger } from './src/logger';
export { addHandleGauges, processMetrics, renderMetrics } from './src/process-metrics';
export { type BaseDependencies, type RunningComponent } from './src/running-component';
export { Counter, Gauge, Histogram, Registry } from 'prom-client';
export { metricsIn } from './src/metric-factory';
