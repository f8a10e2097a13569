import { Inject, Injectable } from '@nestjs/common';
import { type ContainerStateTerminated, type ContainerStatus, type PodStatus } from '#api';
import { type DeepReadonly, getOrCreate } from '#machinery';
import { Counter, Histogram, type Latencies, LatencyHistogram, type Registry } from '#telemetry';
import { REGISTRY } from '../tokens';

/** Durations in seconds, with the default buckets of Prometheus' client libraries. */
const defaultBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const podStartBuckets = [
  0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 180, 240, 300, 360, 480, 600, 900, 1200, 1800, 2700, 3600,
];
const operationBuckets = Array.from({ length: 14 }, (_, power) => 0.005 * 2.5 ** power);
const storageBuckets = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600];

const containerTypes = [
  ['initContainerStatuses', 'init_container'],
  ['containerStatuses', 'container'],
  ['ephemeralContainerStatuses', 'ephemeral_container'],
] as const;

/** What an agent counts while it works, with the kubelet's names. */
@Injectable()
export class KubeletMetrics {
  /** By operation type. */
  private readonly operations = new Map<string, Latencies>();
  private readonly operationErrors: Counter;
  private readonly operationDuration: LatencyHistogram;
  private readonly workerDuration: LatencyHistogram;
  private readonly podStart: Histogram;
  private readonly relistDuration: Histogram;
  private readonly relistInterval: Histogram;
  private readonly storageDuration: Histogram;
  private readonly evictions: Counter;
  private readonly terminations: Counter;

  constructor(@Inject(REGISTRY) registry: Registry) {
    const registers = [registry];
    const histogram = (name: string, help: string, buckets: number[], ...labelNames: string[]): Histogram =>
      new Histogram({ name, help: `[ALPHA] ${help}`, buckets, labelNames, registers });
    const counter = (name: string, help: string, ...labelNames: string[]): Counter =>
      new Counter({ name, help: `[ALPHA] ${help}`, labelNames, registers });
    const { operations } = this;
    new Counter({
      name: 'kubelet_runtime_operations_total',
      help: '[ALPHA] Cumulative number of runtime operations by operation type.',
      labelNames: ['operation_type'],
      registers,
      collect() {
        this.reset();
        for (const [type, { count }] of operations) this.inc({ operation_type: type }, count);
      },
    });
    this.operationErrors = counter(
      'kubelet_runtime_operations_errors_total',
      'Cumulative number of runtime operation errors by operation type.',
      'operation_type',
    );
    this.operationDuration = new LatencyHistogram(
      'kubelet_runtime_operations_duration_seconds',
      '[ALPHA] Duration in seconds of runtime operations. Broken down by operation type.',
      operationBuckets,
      registry,
    );
    this.workerDuration = new LatencyHistogram(
      'kubelet_pod_worker_duration_seconds',
      '[ALPHA] Duration in seconds to sync a single pod. Broken down by operation type: create, update, or sync',
      defaultBuckets,
      registry,
    );
    this.podStart = histogram(
      'kubelet_pod_start_duration_seconds',
      'Duration in seconds from kubelet seeing a pod for the first time to the pod starting to run',
      podStartBuckets,
    );
    this.relistDuration = histogram(
      'kubelet_pleg_relist_duration_seconds',
      'Duration in seconds for relisting pods in PLEG.',
      defaultBuckets,
    );
    this.relistInterval = histogram(
      'kubelet_pleg_relist_interval_seconds',
      'Interval in seconds between relisting in PLEG.',
      defaultBuckets,
    );
    this.evictions = counter(
      'kubelet_evictions',
      'Cumulative number of pod evictions by eviction signal',
      'eviction_signal',
    );
    this.terminations = counter(
      'kubelet_terminated_containers_total',
      'Cumulative number of container terminations.',
      'container_type',
      'exit_code',
      'reason',
    );
    this.storageDuration = histogram(
      'storage_operation_duration_seconds',
      'Storage operation duration',
      storageBuckets,
      'volume_plugin',
      'operation_name',
      'status',
      'migrated',
    );
  }

  /** A call of the container runtime has ended. */
  runtimeOperation(type: string, seconds: number, hasFailed: boolean): void {
    const labels = { operation_type: type };
    getOrCreate(this.operations, type, () => this.operationDuration.of(labels)).observe(seconds);
    if (hasFailed) this.operationErrors.inc(labels);
  }

  podSync(type: 'create' | 'update' | 'sync', seconds: number): void {
    this.workerDuration.of({ operation_type: type }).observe(seconds);
  }

  podStarted(seconds: number): void {
    this.podStart.observe(seconds);
  }

  /** @param interval seconds since the beginning of the last relist; undefined for the first one */
  relist(seconds: number, interval: number | undefined): void {
    this.relistDuration.observe(seconds);
    if (interval !== undefined) this.relistInterval.observe(interval);
  }

  /** Counts the containers that have ended between two statuses of a pod. */
  podStatusChanged(before: DeepReadonly<PodStatus>, after: DeepReadonly<PodStatus>): void {
    for (const [list, type] of containerTypes) {
      for (const status of after[list] ?? []) {
        const ended = lastEnd(status);
        if (ended === undefined) continue;
        const known = lastEnd(before[list]?.find(({ name }) => name === status.name));
        if (known !== undefined && known.containerID === ended.containerID) continue;
        this.terminations.inc({ container_type: type, exit_code: ended.exitCode, reason: ended.reason ?? '' });
      }
    }
  }

  /** @param signal for example `emptydirfs.limit` */
  podEvicted(signal: string): void {
    this.evictions.inc({ eviction_signal: signal });
  }

  /** @param plugin for example `kubernetes.io/configmap` */
  volumeMount(plugin: string, seconds: number, hasFailed: boolean): void {
    this.storageDuration.observe(
      {
        volume_plugin: plugin,
        operation_name: 'volume_mount',
        status: hasFailed ? 'fail-unknown' : 'success',
        migrated: 'false',
      },
      seconds,
    );
  }
}

function lastEnd(status: DeepReadonly<ContainerStatus> | undefined): ContainerStateTerminated | undefined {
  return status?.state?.terminated ?? status?.lastState?.terminated;
}
