import { formatTime } from '#machinery';
import { type GroupStats, type InterfaceStats, type MachineStats, type PodStats } from '#runtime';
import { type ContainerFiles } from './container-files';
import { type FileSystemUsage } from './file-systems';
import { type CpuRates } from './node-usage';
import { type PodUsage } from './pod-usage';
import { type Measurement } from './resource-metrics';
import { type ClaimUsage, type VolumeUsage } from './volume-usage';

/** What is known of the machine besides its CPU and memory. Absent on simulated nodes. */
export interface MachineDetails {
  readonly interfaces: readonly InterfaceStats[];
  readonly fileSystem?: FileSystemUsage;
  readonly maxProcesses: number;
  readonly processes: number;
}

export interface SummarySource {
  readonly nodeName: string;
  readonly now: number;
  readonly memoryBytes: number;
  readonly measurement: Measurement;
  readonly rates: CpuRates;
  readonly volumes: readonly (VolumeUsage | ClaimUsage)[];
  /** By ID of the container. */
  readonly files: ReadonlyMap<string, ContainerFiles>;
  readonly details?: MachineDetails;
}

/** `/stats/summary` with the kubelet's schema (`k8s.io/kubelet/pkg/apis/stats/v1alpha1`). */
export function summaryOf(source: SummarySource): object {
  const { nodeName, now, memoryBytes, measurement, rates, details } = source;
  const { machine, pods } = measurement;
  const time = formatTime(now);
  return {
    node: {
      nodeName,
      startTime: formatTime(machine.startedAt),
      cpu: cpuOf(machine, rates.machine),
      memory: memoryOf(machine, memoryBytes),
      swap: swapOf(machine.timestamp, machine.swapUsageBytes, machine.swapCapacityBytes),
      ...(details === undefined ? {} : detailsOf(details, time)),
    },
    // A pod that has ended may still have its sandbox.
    pods: [...pods]
      .filter(([{ containers }]) => containers.length > 0)
      .map(([stats, usage]) => podOf(stats, usage, source)),
  };
}

function detailsOf({ interfaces, fileSystem, maxProcesses, processes }: MachineDetails, time: string): object {
  return {
    network: networkOf(interfaces, time),
    ...(fileSystem === undefined ? {} : { fs: { time, ...fileSystem } }),
    rlimit: { time, maxpid: maxProcesses, curproc: processes },
  };
}

function podOf(stats: PodStats, usage: PodUsage, source: SummarySource): object {
  const { rates, now, files } = source;
  const { pod, interfaces, containers } = stats;
  const time = formatTime(now);
  const known = containers.map(({ name }) => rates.of(stats, name)).filter((rate) => rate !== undefined);
  const rate = known.length === 0 ? undefined : known.reduce((sum, one) => sum + one, 0);
  const volumes = source.volumes.filter(({ podUid }) => podUid === pod.uid);
  const filesOf = (id: string): Record<string, object> =>
    Object.fromEntries(Object.entries(files.get(id) ?? {}).map(([name, used]) => [name, { time, ...used }]));
  const ephemeral = [
    ...containers.flatMap(({ id }) => Object.values(files.get(id) ?? {}) as FileSystemUsage[]),
    ...volumes.filter(({ isEphemeral }) => isEphemeral),
  ];
  return {
    podRef: { name: pod.name, namespace: pod.namespace, uid: pod.uid },
    startTime: formatTime(usage.startedAt),
    containers: containers.map((container) => ({
      name: container.name,
      startTime: formatTime(container.startedAt),
      cpu: cpuOf(container, rates.of(stats, container.name)),
      memory: {
        ...memoryOf(container, container.limits.memoryBytes),
        pageFaults: container.pageFaults,
        majorPageFaults: container.majorPageFaults,
      },
      swap: swapOf(container.timestamp, container.swapBytes, container.limits.swapBytes),
      ...filesOf(container.id),
    })),
    cpu: cpuOf(usage, rate),
    memory: memoryOf(usage),
    swap: swapOf(usage.timestamp, usage.swapBytes),
    ...(interfaces.length === 0 ? {} : { network: networkOf(interfaces, time) }),
    ...(volumes.length === 0 ? {} : { volume: volumes.map((one) => volumeOf(one, time)) }),
    ...(ephemeral.length === 0 ? {} : { 'ephemeral-storage': { time, ...sumOf(ephemeral) } }),
    process_stats: { process_count: usage.processes },
  };
}

function cpuOf({ timestamp, cpuNanoseconds }: Pick<GroupStats, 'timestamp' | 'cpuNanoseconds'>, rate?: number): object {
  return {
    time: formatTime(timestamp),
    ...(rate === undefined ? {} : { usageNanoCores: rate }),
    usageCoreNanoSeconds: cpuNanoseconds,
  };
}

function memoryOf(stats: MachineStats | GroupStats | PodUsage, limitBytes?: number): object {
  const { timestamp, memoryUsageBytes, memoryWorkingSetBytes, memoryRssBytes } = stats;
  return {
    time: formatTime(timestamp),
    ...(limitBytes === undefined ? {} : { availableBytes: Math.max(0, limitBytes - memoryWorkingSetBytes) }),
    usageBytes: memoryUsageBytes,
    workingSetBytes: memoryWorkingSetBytes,
    rssBytes: memoryRssBytes,
  };
}

function swapOf(timestamp: number, usedBytes: number, limitBytes?: number): object {
  return {
    time: formatTime(timestamp),
    ...(limitBytes === undefined ? {} : { swapAvailableBytes: Math.max(0, limitBytes - usedBytes) }),
    swapUsageBytes: usedBytes,
  };
}

/** As the kubelet's: the values of `eth0`, if there is one, are also the values of the whole. */
function networkOf(all: readonly InterfaceStats[], time: string): object {
  const interfaces = all.map(({ name, receivedBytes, receiveErrors, sentBytes, sendErrors }) => ({
    name,
    rxBytes: receivedBytes,
    rxErrors: receiveErrors,
    txBytes: sentBytes,
    txErrors: sendErrors,
  }));
  return { time, ...(interfaces.find(({ name }) => name === 'eth0') ?? { name: '' }), interfaces };
}

function volumeOf(usage: VolumeUsage | ClaimUsage, time: string): object {
  const { podUid: _pod, isEphemeral: _kind, volume: name, ...rest } = usage;
  if (!('claim' in rest)) return { time, ...rest, name };
  const { claim, namespace, ...fileSystem } = rest;
  return { time, ...fileSystem, name, pvcRef: { name: claim, namespace } };
}

/** What all of them use, on the file system of the first. */
function sumOf(all: readonly FileSystemUsage[]): object {
  const { capacityBytes, availableBytes, inodes, inodesFree } = all[0]!;
  const sum = (valueOf: (one: FileSystemUsage) => number): number =>
    all.reduce((total, one) => total + valueOf(one), 0);
  return {
    capacityBytes,
    availableBytes,
    usedBytes: sum(({ usedBytes }) => usedBytes),
    inodes,
    inodesFree,
    inodesUsed: sum(({ inodesUsed }) => inodesUsed),
  };
}
