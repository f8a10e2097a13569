import { type SandboxStatus } from '../container-runtime';
import { type GroupStats, type PodStats } from '../stats/pod-stats';
import { type FakeContainer } from './fake-container';

const idle: Omit<GroupStats, 'timestamp' | 'startedAt' | 'cgroup'> = {
  cpuNanoseconds: 0,
  cpuUserNanoseconds: 0,
  cpuSystemNanoseconds: 0,
  cpuPeriods: 0,
  cpuThrottledPeriods: 0,
  cpuThrottledNanoseconds: 0,
  memoryUsageBytes: 0,
  memoryMaxUsageBytes: 0,
  memoryWorkingSetBytes: 0,
  memoryRssBytes: 0,
  memoryCacheBytes: 0,
  memoryMappedFileBytes: 0,
  swapBytes: 0,
  pageFaults: 0,
  majorPageFaults: 0,
  processes: 1,
  threads: 1,
  disks: [],
  limits: { cpuShares: 2, cpuPeriodMicroseconds: 100_000 },
};

/** The usage of a simulated pod: CPU and memory of its running containers, as their behaviour says. */
export function podStatsOf(
  { id, pod, createdAt }: SandboxStatus,
  containers: Iterable<FakeContainer>,
  timestamp: number,
): PodStats {
  const cgroup = (container: string): string => `/kubepods/pod${pod.uid}/${container}`;
  const running = [...containers].filter(({ state }) => state === 'running');
  return {
    pod,
    sandbox: { id, image: 'pause', timestamp, startedAt: createdAt, cgroup: cgroup(id), ...idle },
    interfaces: [],
    containers: running.map((container) => {
      const { memoryBytes } = container.behaviour;
      const { cpuShares = 2, cpuPeriod = 100_000, cpuQuota, memoryLimitBytes } = container.config.resources;
      return {
        id: container.id,
        name: container.config.name,
        image: container.config.image,
        timestamp,
        startedAt: container.startedAt ?? timestamp,
        cgroup: cgroup(container.id),
        ...idle,
        cpuNanoseconds: container.cpuNanoseconds(),
        cpuUserNanoseconds: container.cpuNanoseconds(),
        memoryUsageBytes: memoryBytes,
        memoryMaxUsageBytes: memoryBytes,
        memoryWorkingSetBytes: memoryBytes,
        memoryRssBytes: memoryBytes,
        limits: {
          cpuShares,
          cpuPeriodMicroseconds: cpuPeriod,
          ...(cpuQuota === undefined ? {} : { cpuQuotaMicroseconds: cpuQuota }),
          ...(memoryLimitBytes === undefined ? {} : { memoryBytes: memoryLimitBytes }),
        },
      };
    }),
  };
}
