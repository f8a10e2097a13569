import { base32 } from '#bus';

/** Use of resources since the start, at a moment. Times are milliseconds since the epoch, by the clock of the node. */
export interface Usage {
  /** When the values were read. */
  readonly time: number;
  /** When the container or the machine started. A later start means that `cpuNanoseconds` began at 0 again. */
  readonly startTime: number;
  /** CPU time used since the start. */
  readonly cpuNanoseconds: number;
  /** Memory that cannot be reclaimed. */
  readonly workingSetBytes: number;
}

export interface ContainerUsage extends Usage {
  readonly namespace: string;
  readonly pod: string;
  readonly podUid: string;
  readonly container: string;
}

/** Bytes that network interfaces have received and sent. The counts begin at 0 again when the machine or pod restarts. */
export interface TrafficCounts {
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export interface PodTraffic extends TrafficCounts {
  readonly namespace: string;
  readonly pod: string;
  readonly podUid: string;
}

export interface NodeTraffic {
  /** When the values were read. */
  readonly time: number;
  readonly machine: TrafficCounts;
  /** Pods with a network of their own. */
  readonly pods: readonly PodTraffic[];
}

/** The usage of a node and its running containers. Reports may be lost: the next one replaces them. */
export interface UsageReport {
  readonly node: string;
  readonly machine: Usage;
  readonly containers: readonly ContainerUsage[];
  /** About once a minute. Absent for simulated nodes. */
  readonly traffic?: NodeTraffic;
}

/** The subject of a node's reports. Without a name: the pattern of all nodes' subjects. */
export function usageSubject(node?: string): string {
  return `nestor.usage.${node === undefined ? '*' : base32(node)}`;
}
