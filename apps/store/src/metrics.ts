import { type status } from '@grpc/grpc-js';
import { type Clock, getOrCreate } from '#machinery';
import { type KeyValueStore, type LocalStore } from '#store';
import { type Counter, type Gauge, type Histogram, metricsIn, type Registry } from '#telemetry';
import { codeName } from './status';
import { registerStoreMetrics } from './store-metrics';

export interface CallMetrics {
  received(bytes: number): void;
  sent(bytes: number): void;
  /** Call once, with the final status code. */
  ended(code: status): void;
}

export const METRICS = Symbol('StoreServerMetrics');

export interface StoreServerMetrics {
  call(path: string, type: 'unary' | 'server_stream' | 'bidi_stream'): CallMetrics;
  readonly watchStreams: Gauge;
  readonly watchers: Gauge;
  readonly slowWatchers: Gauge;
  readonly healthy: Counter;
  readonly unhealthy: Counter;
}

/** Upper bounds in seconds. */
const buckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Metrics with the names of etcd and go-grpc-prometheus, so that their dashboards work. */
export function createStoreServerMetrics(
  registry: Registry,
  store: KeyValueStore & Partial<LocalStore>,
  clock: Clock,
): StoreServerMetrics {
  const { counter, gauge, histogram } = metricsIn(registry);
  const labelNames = ['grpc_type', 'grpc_service', 'grpc_method'] as const;
  const started = counter('grpc_server_started_total', 'Calls started.', labelNames);
  const received = counter('grpc_server_msg_received_total', 'Messages received.', labelNames);
  const sent = counter('grpc_server_msg_sent_total', 'Messages sent.', labelNames);
  const handled = counter('grpc_server_handled_total', 'Calls ended, by status code.', [...labelNames, 'grpc_code']);
  const handling = histogram('grpc_server_handling_seconds', 'How long calls took.', buckets, labelNames);
  registerStoreMetrics(registry, store);
  const receivedBytes = counter(
    'etcd_network_client_grpc_received_bytes_total',
    'Bytes of messages received from clients.',
  );
  const sentBytes = counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes of messages sent to clients.');
  const methods = new Map<string, (startedAt: number) => CallMetrics>();

  const method = (path: string, type: string): ((startedAt: number) => CallMetrics) => {
    const [, service = '', name = ''] = path.split('/');
    const labels = { grpc_type: type, grpc_service: service, grpc_method: name };
    const [startedCalls, receivedMessages, sentMessages, duration] = [started, received, sent, handling].map((metric) =>
      metric.labels(labels),
    ) as [Counter.Internal, Counter.Internal, Counter.Internal, Histogram.Internal<(typeof labelNames)[number]>];
    const codes = new Map<status, Counter.Internal>();
    const ended = (code: status): Counter.Internal => {
      return getOrCreate(codes, code, () => handled.labels({ ...labels, grpc_code: codeName(code) }));
    };
    return (startedAt) => {
      startedCalls.inc();
      return {
        received(bytes) {
          receivedMessages.inc();
          receivedBytes.inc(bytes);
        },
        sent(bytes) {
          sentMessages.inc();
          sentBytes.inc(bytes);
        },
        ended(code) {
          ended(code).inc();
          duration.observe((clock.monotonic() - startedAt) / 1000);
        },
      };
    };
  };
  return {
    call(path, type) {
      const known = getOrCreate(methods, path, () => method(path, type));
      return known(clock.monotonic());
    },
    watchStreams: gauge('etcd_debugging_mvcc_watch_stream_total', 'Open watch streams.'),
    watchers: gauge('etcd_debugging_mvcc_watcher_total', 'Open watches.'),
    slowWatchers: gauge('etcd_debugging_mvcc_slow_watcher_total', 'Watches whose client does not keep up.'),
    healthy: counter('etcd_server_health_success', 'Successful /health checks.'),
    unhealthy: counter('etcd_server_health_failures', 'Failed /health checks.'),
  };
}
