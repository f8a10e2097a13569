import { type Engine } from './engine';
import { type GroupDetails } from '../stats/pod-stats';

interface DiskCount {
  readonly major: number;
  readonly minor: number;
  readonly op: string;
  readonly value: number;
}

interface Response {
  readonly cpu_stats?: {
    readonly cpu_usage?: {
      readonly total_usage?: number;
      readonly usage_in_usermode?: number;
      readonly usage_in_kernelmode?: number;
    };
    readonly throttling_data?: {
      readonly periods?: number;
      readonly throttled_periods?: number;
      readonly throttled_time?: number;
    };
  };
  readonly memory_stats?: {
    readonly usage?: number;
    readonly max_usage?: number;
    readonly stats?: Readonly<Record<string, number>>;
  };
  readonly pids_stats?: { readonly current?: number };
  readonly blkio_stats?: { readonly io_service_bytes_recursive?: readonly DiskCount[] | null };
}

/**
 * The usage that the engine reports, for hosts whose cgroups are not visible to this process. It has no limits. Takes a
 * second on engines before 20.10.
 */
export async function engineUsageOf(engine: Engine, id: string): Promise<GroupDetails> {
  const response = (await engine.call((docker) => docker.containerStats(id))) as Response;
  const { cpu_usage: cpu = {}, throttling_data: throttling = {} } = response.cpu_stats ?? {};
  const { usage = 0, max_usage: maxUsage = 0, stats = {} } = response.memory_stats ?? {};
  // The names come from `memory.stat`, in cgroup v1 with the prefix `total_` for the whole hierarchy.
  const memory = (v1: string, v2: string): number => stats[`total_${v1}`] ?? stats[v2] ?? 0;
  return {
    cgroup: '',
    cpuNanoseconds: cpu.total_usage ?? 0,
    cpuUserNanoseconds: cpu.usage_in_usermode ?? 0,
    cpuSystemNanoseconds: cpu.usage_in_kernelmode ?? 0,
    cpuPeriods: throttling.periods ?? 0,
    cpuThrottledPeriods: throttling.throttled_periods ?? 0,
    cpuThrottledNanoseconds: throttling.throttled_time ?? 0,
    memoryUsageBytes: usage,
    memoryMaxUsageBytes: maxUsage,
    memoryWorkingSetBytes: Math.max(0, usage - memory('inactive_file', 'inactive_file')),
    memoryRssBytes: memory('rss', 'anon'),
    memoryCacheBytes: memory('cache', 'file'),
    memoryMappedFileBytes: memory('mapped_file', 'file_mapped'),
    swapBytes: memory('swap', 'swap'),
    pageFaults: memory('pgfault', 'pgfault'),
    majorPageFaults: memory('pgmajfault', 'pgmajfault'),
    processes: response.pids_stats?.current ?? 0,
    threads: response.pids_stats?.current ?? 0,
    disks: disksOf(response.blkio_stats?.io_service_bytes_recursive ?? []),
    limits: { cpuShares: 0, cpuPeriodMicroseconds: 0 },
  };
}

function disksOf(counts: readonly DiskCount[]): GroupDetails['disks'] {
  const devices = new Set(counts.map(({ major, minor }) => `${major}:${minor}`));
  return [...devices].map((device) => {
    const bytes = (op: string): number =>
      counts.find((count) => `${count.major}:${count.minor}` === device && count.op.toLowerCase() === op)?.value ?? 0;
    return { device, readBytes: bytes('read'), writtenBytes: bytes('write'), reads: 0, writes: 0 };
  });
}
