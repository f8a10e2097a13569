/** Traffic of a block device since the start of the container. */
export interface DiskStats {
  /** For example `/dev/sda`, or `8:0` if its name is unknown. */
  readonly device: string;
  readonly readBytes: number;
  readonly writtenBytes: number;
  readonly reads: number;
  readonly writes: number;
}

/** A network interface as the pod sees it. */
export interface InterfaceStats {
  readonly name: string;
  readonly receivedBytes: number;
  readonly receivedPackets: number;
  readonly receiveErrors: number;
  readonly receiveDrops: number;
  readonly sentBytes: number;
  readonly sentPackets: number;
  readonly sendErrors: number;
  readonly sendDrops: number;
}

/** Limits of a control group. An absent limit means that there is none. */
export interface GroupLimits {
  readonly cpuShares: number;
  readonly cpuPeriodMicroseconds: number;
  readonly cpuQuotaMicroseconds?: number;
  readonly memoryBytes?: number;
  /** Without memory. */
  readonly swapBytes?: number;
  readonly memoryReservationBytes?: number;
}

/** What the kernel accounts for in a control group. Values are 0 if it does not account for them on this host. */
export interface GroupDetails {
  /** The path of the group; '' if this process cannot see it. */
  readonly cgroup: string;
  readonly cpuNanoseconds: number;
  readonly cpuUserNanoseconds: number;
  readonly cpuSystemNanoseconds: number;
  readonly cpuPeriods: number;
  readonly cpuThrottledPeriods: number;
  readonly cpuThrottledNanoseconds: number;
  readonly memoryUsageBytes: number;
  readonly memoryMaxUsageBytes: number;
  readonly memoryWorkingSetBytes: number;
  readonly memoryRssBytes: number;
  readonly memoryCacheBytes: number;
  readonly memoryMappedFileBytes: number;
  readonly swapBytes: number;
  readonly pageFaults: number;
  readonly majorPageFaults: number;
  readonly processes: number;
  readonly threads: number;
  readonly disks: readonly DiskStats[];
  readonly limits: GroupLimits;
}

export type GroupStats = ResourceStats & GroupDetails;

/** Where the runtime keeps files of a container. They may be invisible from here. '' if unknown. */
export interface ContainerPaths {
  /** The directory with the files that the container has written, without volumes. */
  readonly writable: string;
  readonly log: string;
}

export interface DetailedContainerStats extends GroupStats {
  readonly id: string;
  readonly name: string;
  readonly image: string;
  /** Absent on simulated nodes. */
  readonly files?: ContainerPaths;
}

/** The usage of a pod with a running sandbox. */
export interface PodStats {
  readonly pod: PodIdentity;
  readonly sandbox: Omit<DetailedContainerStats, 'name'>;
  /** Empty with `hostNetwork`. */
  readonly interfaces: readonly InterfaceStats[];
  /** Running containers. */
  readonly containers: readonly DetailedContainerStats[];
  /** The directories with the files that ended containers have written. Absent if the runtime does not report them. */
  readonly endedLayers?: readonly string[];
}

/** Identifies a pod on this node. Runtimes store it in labels, so that a restarted agent finds its containers. */
export interface PodIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** The number of sandboxes that the pod had before this one. */
  readonly attempt: number;
}

/** Use of resources. Times are milliseconds since the epoch. */
export interface ResourceStats {
  /** When the values were read. */
  readonly timestamp: number;
  /** When the container or the machine started. `cpuNanoseconds` counts from then. */
  readonly startedAt: number;
  readonly cpuNanoseconds: number;
  /** Memory that cannot be reclaimed at once. */
  readonly memoryWorkingSetBytes: number;
  readonly memoryUsageBytes: number;
  readonly memoryRssBytes: number;
}
