import { ApiError, type KubernetesClient } from '../../kubernetes';
import { parseQuantity } from '../../quantity';

export interface UsageSubject {
  kind: 'Pod' | 'Node';
  namespace?: string;
  /** Their usage is added up. */
  names: readonly string[];
  /** The nodes whose agents know the network traffic. */
  nodes: readonly string[];
}

/** Values at the same times; null where a measurement is missing. */
export interface UsageSnapshot {
  /** Seconds since 1970. */
  readonly times: readonly number[];
  /** Cores. */
  readonly cpu: readonly (number | null)[];
  /** Bytes. */
  readonly memory: readonly (number | null)[];
  /** Bytes a second. */
  readonly received: readonly (number | null)[];
  readonly sent: readonly (number | null)[];
  /** Why there are no current values. */
  readonly error?: Error;
  /** Why there is no network traffic. */
  readonly networkError?: Error;
}

interface Sample {
  cpu: number;
  memory: number;
  received?: number;
  sent?: number;
}

interface Metrics {
  metadata: { name: string };
  usage?: { cpu: string; memory: string };
  containers?: { usage: { cpu: string; memory: string } }[];
}

interface Traffic {
  time: string;
  interfaces?: { rxBytes?: number; txBytes?: number }[];
  rxBytes?: number;
  txBytes?: number;
}

interface Summary {
  node: { nodeName: string; network?: Traffic };
  pods: { podRef: { name: string; namespace: string }; network?: Traffic }[];
}

/** The usage of one pod or node, as the dashboard has recorded it. */
interface StoredSample {
  time: string;
  cpu: number;
  memory: number;
  /** Bytes a second; null where it was not measured. */
  received?: number | null;
  sent?: number | null;
}

const empty: UsageSnapshot = { times: [], cpu: [], memory: [], received: [], sent: [] };
/** The interval at which metrics.k8s.io usually has new values. */
const pollMs = 15_000;
/** Enough for a day in this interval. */
const maximumSamples = 6_000;
/** More nodes would take too many requests. */
const maximumNodes = 10;

/** The usage of pods or a node: what the dashboard has stored, and then live values. */
export class UsageSeries {
  private readonly samples = new Map<number, Sample>();
  private readonly listeners = new Set<() => void>();
  private controller: AbortController | undefined;
  private snapshot = empty;
  private traffic: { time: number; received: number; sent: number } | undefined;
  private cancel: (() => void) | undefined;

  constructor(
    private readonly client: KubernetesClient,
    private readonly subject: UsageSubject,
    /** How far back, in seconds. */
    private readonly period: number,
  ) {}

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  readonly getSnapshot = (): UsageSnapshot => this.snapshot;

  start(): void {
    this.controller = new AbortController();
    void this.loadHistory(this.controller.signal);
    void this.poll(this.controller.signal);
  }

  stop(): void {
    this.controller?.abort();
    this.cancel?.();
  }

  private async poll(signal: AbortSignal): Promise<void> {
    const [usage, traffic] = await Promise.allSettled([this.readUsage(signal), this.readTraffic(signal)]);
    if (signal.aborted) return;
    const time = Math.round(this.client.environment.clock.now() / 1000);
    if (usage.status === 'fulfilled' && usage.value !== undefined) {
      const live = { ...usage.value, ...(traffic.status === 'fulfilled' ? traffic.value : {}) };
      this.samples.set(time, { ...this.samples.get(time), ...live });
    }
    this.publish(
      usage.status === 'rejected' ? (usage.reason as Error) : undefined,
      traffic.status === 'rejected' ? (traffic.reason as Error) : undefined,
    );
    this.cancel = this.client.environment.clock.after(pollMs, () => void this.poll(signal));
  }

  /** Undefined until the cluster has measured the subject, which takes two reports of its node. */
  private async readUsage(signal: AbortSignal): Promise<Sample | undefined> {
    const { kind, namespace, names } = this.subject;
    const group = '/apis/metrics.k8s.io/v1beta1';
    const path = kind === 'Node' ? `${group}/nodes` : `${group}/namespaces/${encodeURIComponent(namespace ?? '')}/pods`;
    const { items } = await this.client.request<{ items: Metrics[] }>('GET', path, { signal });
    const wanted = items.filter(({ metadata }) => names.includes(metadata.name));
    if (wanted.length === 0) return undefined;
    const usages = wanted.flatMap(({ usage, containers = [] }) => usage ?? containers.map((one) => one.usage));
    const sum = (resource: 'cpu' | 'memory') =>
      usages.reduce((total, usage) => total + (parseQuantity(usage[resource]) ?? 0), 0);
    return { cpu: sum('cpu'), memory: sum('memory') };
  }

  /** Only the nodes' agents know it. They count bytes, so that two measurements make a rate. */
  private async readTraffic(signal: AbortSignal): Promise<Pick<Sample, 'received' | 'sent'>> {
    const { kind, namespace, names, nodes } = this.subject;
    const summaries = await Promise.all(
      nodes.slice(0, maximumNodes).map((node) =>
        this.client.request<Summary>('GET', `/api/v1/nodes/${encodeURIComponent(node)}/proxy/stats/summary`, {
          signal,
        }),
      ),
    );
    const counters = summaries.flatMap(({ node, pods }) =>
      kind === 'Node'
        ? [node.network]
        : pods
            .filter(({ podRef }) => podRef.namespace === namespace && names.includes(podRef.name))
            .map(({ network }) => network),
    );
    const known = counters.filter((counter) => counter !== undefined);
    if (known.length === 0) return {};
    const sum = (field: 'rxBytes' | 'txBytes') =>
      known.reduce(
        (total, own) => total + (own[field] ?? own.interfaces?.reduce((all, one) => all + (one[field] ?? 0), 0) ?? 0),
        0,
      );
    const before = this.traffic;
    this.traffic = { time: Date.parse(known[0]?.time ?? ''), received: sum('rxBytes'), sent: sum('txBytes') };
    const seconds = before && (this.traffic.time - before.time) / 1000;
    // Counters begin again when a pod is replaced.
    if (!before || !seconds || seconds <= 0 || this.traffic.received < before.received) return {};
    return {
      received: (this.traffic.received - before.received) / seconds,
      sent: Math.max(0, this.traffic.sent - before.sent) / seconds,
    };
  }

  /** The dashboard stores measurements of the last two weeks. Without them, the charts begin now. */
  private async loadHistory(signal: AbortSignal): Promise<void> {
    const { kind, namespace = '', names } = this.subject;
    const query = new URLSearchParams({
      kind,
      namespace,
      name: names.join(','),
      since: `${Math.ceil(this.period / 60)}m`,
    });
    try {
      const response = await this.client.environment.fetch(`/api/history/metrics?${query.toString()}`, {
        signal,
        credentials: 'same-origin',
      });
      if (!response.ok || !response.headers.get('content-type')?.includes('json')) return;
      const { items } = (await response.json()) as { items: StoredSample[] };
      for (const [second, sample] of sumBySecond(items)) {
        // A live sample of the same second is the same usage measured twice.
        this.samples.set(second, { ...sample, ...this.samples.get(second) });
      }
      this.publish(this.snapshot.error, this.snapshot.networkError);
    } catch {
      // The history is optional: the charts then start with live values.
    }
  }

  private publish(error?: Error, networkError?: Error): void {
    const oldest = this.client.environment.clock.now() / 1000 - this.period;
    const times = [...this.samples.keys()].sort((a, b) => a - b);
    for (const time of times.splice(0, Math.max(0, times.length - maximumSamples))) this.samples.delete(time);
    const shown = times.filter((time) => time >= oldest);
    const series = (field: keyof Sample) => shown.map((time) => this.samples.get(time)?.[field] ?? null);
    this.snapshot = {
      times: shown,
      cpu: series('cpu'),
      memory: series('memory'),
      received: series('received'),
      sent: series('sent'),
      error,
      networkError,
    };
    for (const listener of this.listeners) listener();
  }
}

/** The usage of all pods at each second. Traffic that is known for some of them only counts as the metric of all. */
function sumBySecond(items: readonly StoredSample[]): Map<number, Sample> {
  const sums = new Map<number, Sample>();
  for (const { time, cpu, memory, received, sent } of items) {
    const second = Math.round(Date.parse(time) / 1000);
    const sum = sums.get(second) ?? { cpu: 0, memory: 0 };
    sum.cpu += cpu;
    sum.memory += memory;
    if (typeof received === 'number') sum.received = (sum.received ?? 0) + received;
    if (typeof sent === 'number') sum.sent = (sum.sent ?? 0) + sent;
    sums.set(second, sum);
  }
  return sums;
}

/** Whether the cluster has no metrics at all, as opposed to a failed request. */
export function hasNoMetrics(error: Error): boolean {
  return error instanceof ApiError && error.code === 404;
}
