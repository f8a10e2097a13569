import { type GroupDetails, type MachineStats, type PodStats } from '#runtime';
import { type Family, formatFamilies } from '../instrumentation/exposition';
import { cadvisorMetrics, machineMetrics } from './cadvisor-metrics';
import { type PodUsage, PodUsages } from './pod-usage';
import { resourceMetrics, resourceScrapeError } from './resource-metrics';
import { summaryOf } from './summary';

const second = 1e9;

function group(
  cgroup: string,
  change: Partial<GroupDetails> = {},
): GroupDetails & { timestamp: number; startedAt: number } {
  return {
    timestamp: 60_000,
    startedAt: 1500,
    cgroup,
    cpuNanoseconds: 3 * second,
    cpuUserNanoseconds: 2 * second,
    cpuSystemNanoseconds: second,
    cpuPeriods: 10,
    cpuThrottledPeriods: 4,
    cpuThrottledNanoseconds: second / 2,
    memoryUsageBytes: 100,
    memoryMaxUsageBytes: 120,
    memoryWorkingSetBytes: 80,
    memoryRssBytes: 60,
    memoryCacheBytes: 30,
    memoryMappedFileBytes: 10,
    swapBytes: 5,
    pageFaults: 7,
    majorPageFaults: 1,
    processes: 2,
    threads: 3,
    disks: [{ device: '/dev/sda', readBytes: 4096, writtenBytes: 8192, reads: 1, writes: 2 }],
    limits: {
      cpuShares: 102,
      cpuPeriodMicroseconds: 100_000,
      cpuQuotaMicroseconds: 10_000,
      memoryBytes: 200,
      swapBytes: 50,
    },
    ...change,
  };
}

const eth0 = {
  name: 'eth0',
  receivedBytes: 1,
  receivedPackets: 2,
  receiveErrors: 3,
  receiveDrops: 4,
  sentBytes: 5,
  sentPackets: 6,
  sendErrors: 7,
  sendDrops: 8,
};
const noLimits = { cpuShares: 2, cpuPeriodMicroseconds: 100_000 };
const pod: PodStats = {
  pod: { namespace: 'default', name: 'web', uid: 'u1', attempt: 0 },
  sandbox: { id: 's1', image: 'pause', ...group('/pods/s1', { limits: noLimits, disks: [] }) },
  interfaces: [eth0],
  containers: [{ id: 'c1', name: 'main', image: 'nginx', ...group('/pods/c1') }],
};
const machine: MachineStats = {
  timestamp: 60_000,
  startedAt: 1000,
  cpuNanoseconds: 90 * second,
  memoryUsageBytes: 900,
  memoryWorkingSetBytes: 800,
  memoryRssBytes: 700,
  swapUsageBytes: 10,
  swapCapacityBytes: 100,
};
const measure = (...pods: PodStats[]) => ({ machine, pods: new PodUsages().measure(pods) });
const typesOf = (families: readonly Family[]): Record<string, string> =>
  Object.fromEntries(families.filter(({ samples }) => samples.length > 0).map(({ name, type }) => [name, type]));
const linesOf = (families: readonly Family[]): string[] => formatFamilies(families).split('\n');

test('/metrics/resource has the names and types of the kubelet 1.36', () => {
  const families = [...resourceMetrics(measure(pod)), resourceScrapeError(false)];
  expect(typesOf(families)).toEqual({
    container_cpu_usage_seconds_total: 'counter',
    container_memory_working_set_bytes: 'gauge',
    container_start_time_seconds: 'gauge',
    container_swap_limit_bytes: 'gauge',
    container_swap_usage_bytes: 'gauge',
    node_cpu_usage_seconds_total: 'counter',
    node_memory_working_set_bytes: 'gauge',
    node_swap_usage_bytes: 'gauge',
    pod_cpu_usage_seconds_total: 'counter',
    pod_memory_working_set_bytes: 'gauge',
    pod_swap_usage_bytes: 'gauge',
    resource_scrape_error: 'gauge',
  });
  const lines = linesOf(families);
  expect(lines).toContain('container_cpu_usage_seconds_total{container="main",namespace="default",pod="web"} 3 60000');
  expect(lines).toContain('container_start_time_seconds{container="main",namespace="default",pod="web"} 1.5');
  expect(lines).toContain('pod_cpu_usage_seconds_total{namespace="default",pod="web"} 6 60000');
  expect(lines).toContain('resource_scrape_error 0');
});

test('/metrics/cadvisor has the names and types of cAdvisor', () => {
  const host = { machineId: 'm', systemUuid: 's', bootId: 'b', cpus: 4, memoryBytes: 1000 };
  const families = [...cadvisorMetrics(measure(pod)), ...machineMetrics(host, 100)];
  const names = (prefix: string, suffix: string, ...all: string[]): string[] =>
    all.map((name) => `${prefix}${name}${suffix}`);
  const counters = [
    ...names('container_cpu_', '_seconds_total', 'usage', 'user', 'system', 'cfs_throttled'),
    ...names('container_cpu_cfs_', '_total', 'periods', 'throttled_periods'),
    ...names('container_fs_', '_total', 'reads', 'reads_bytes', 'writes', 'writes_bytes'),
    ...['receive', 'transmit'].flatMap((direction) =>
      names(`container_network_${direction}_`, '_total', 'bytes', 'packets', 'errors', 'packets_dropped'),
    ),
    'container_memory_failures_total',
  ];
  const gauges = [
    ...names('container_', '', 'last_seen', 'start_time_seconds', 'processes', 'threads'),
    ...names('container_memory_', '', 'cache', 'rss', 'swap', 'mapped_file'),
    ...names('container_memory_', '_bytes', 'usage', 'working_set', 'max_usage'),
    ...names('container_spec_cpu_', '', 'period', 'quota', 'shares'),
    ...names('container_spec_memory_', '_bytes', 'limit', 'swap_limit', 'reservation_limit'),
    ...names('machine_', '', 'cpu_cores', 'memory_bytes', 'swap_bytes'),
  ];
  const pairs = [...counters.map((name) => [name, 'counter']), ...gauges.map((name) => [name, 'gauge'])];
  expect(typesOf(families)).toEqual(Object.fromEntries(pairs));
  const lines = linesOf(families);
  const labels = (container: string, id: string, image: string, name: string) =>
    `container="${container}",cpu="total",id="${id}",image="${image}",name="${name}",namespace="default",pod="web"`;
  expect(lines.filter((line) => line.startsWith('container_cpu_usage_seconds_total'))).toEqual([
    'container_cpu_usage_seconds_total{container="",cpu="total",id="/",image="",name="",namespace="",pod=""} 90 60000',
    `container_cpu_usage_seconds_total{${labels('', '/pods/podu1', '', '')}} 6 60000`,
    `container_cpu_usage_seconds_total{${labels('', '/pods/s1', 'pause', 's1')}} 3 60000`,
    `container_cpu_usage_seconds_total{${labels('main', '/pods/c1', 'nginx', 'c1')}} 3 60000`,
  ]);
  expect(lines.filter((line) => /^container_(cpu_cfs_periods|network_receive_bytes)_total/.test(line))).toEqual([
    'container_cpu_cfs_periods_total{container="main",id="/pods/c1",image="nginx",name="c1",namespace="default",pod="web"} 10 60000',
    'container_network_receive_bytes_total{container="",id="/pods/s1",image="pause",interface="eth0",name="s1",namespace="default",pod="web"} 1 60000',
  ]);
});

test('the CPU time of a pod never decreases, although a container restarts', () => {
  const usages = new PodUsages();
  const cpuOf = (stats: PodStats): number | undefined => usages.measure([stats]).get(stats)?.cpuNanoseconds;
  expect(cpuOf(pod)).toBe(6 * second);
  const restarted = { ...pod.containers[0]!, id: 'c2', cpuNanoseconds: second };
  expect(cpuOf({ ...pod, containers: [] })).toBe(6 * second);
  expect(cpuOf({ ...pod, containers: [restarted] })).toBe(7 * second);
  expect(cpuOf({ ...pod, containers: [{ ...restarted, cpuNanoseconds: 2 * second }] })).toBe(8 * second);
});

test('escapes labels', () => {
  const samples = [{ labels: { image: 'a"b\\c\nd' }, value: 1 }];
  expect(formatFamilies([{ name: 'x', type: 'gauge', help: 'X.', samples }])).toBe(
    '# HELP x X.\n# TYPE x gauge\nx{image="a\\"b\\\\c\\nd"} 1\n',
  );
});

test('/stats/summary', () => {
  const measurement = measure(pod);
  const fileSystem = { capacityBytes: 9, availableBytes: 4, usedBytes: 5, inodes: 3, inodesFree: 1, inodesUsed: 2 };
  const common = { podUid: 'u1', ...fileSystem };
  const claim = { ...common, volume: 'data', namespace: 'default', claim: 'web-data', isEphemeral: false };
  const scratch = { ...common, volume: 'tmp', isEphemeral: true };
  const summary = summaryOf({
    nodeName: 'n1',
    now: 60_000,
    memoryBytes: 1000,
    measurement,
    rates: { machine: 5, of: (_pod, name) => (name === 'main' ? 2 : undefined) },
    volumes: [claim, scratch],
    files: new Map([['c1', { rootfs: fileSystem, logs: fileSystem }]]),
    details: { interfaces: [eth0], fileSystem, maxProcesses: 32_768, processes: 100 },
  });
  const time = '1970-01-01T00:01:00Z';
  const network = {
    time,
    name: 'eth0',
    rxBytes: 1,
    rxErrors: 3,
    txBytes: 5,
    txErrors: 7,
    interfaces: [expect.anything()],
  };
  const usage = (stats: PodUsage) => stats.memoryWorkingSetBytes;
  expect([...measurement.pods.values()].map(usage)).toEqual([160]);
  expect(summary).toEqual({
    node: {
      nodeName: 'n1',
      startTime: '1970-01-01T00:00:01Z',
      cpu: { time, usageNanoCores: 5, usageCoreNanoSeconds: 90 * second },
      memory: { time, availableBytes: 200, usageBytes: 900, workingSetBytes: 800, rssBytes: 700 },
      swap: { time, swapAvailableBytes: 90, swapUsageBytes: 10 },
      network,
      fs: { time, ...fileSystem },
      rlimit: { time, maxpid: 32_768, curproc: 100 },
    },
    pods: [
      {
        podRef: { namespace: 'default', name: 'web', uid: 'u1' },
        startTime: '1970-01-01T00:00:01Z',
        containers: [
          {
            name: 'main',
            startTime: '1970-01-01T00:00:01Z',
            cpu: { time, usageNanoCores: 2, usageCoreNanoSeconds: 3 * second },
            memory: {
              time,
              availableBytes: 120,
              usageBytes: 100,
              workingSetBytes: 80,
              rssBytes: 60,
              pageFaults: 7,
              majorPageFaults: 1,
            },
            swap: { time, swapAvailableBytes: 45, swapUsageBytes: 5 },
            rootfs: { time, ...fileSystem },
            logs: { time, ...fileSystem },
          },
        ],
        cpu: { time, usageNanoCores: 2, usageCoreNanoSeconds: 6 * second },
        memory: { time, usageBytes: 200, workingSetBytes: 160, rssBytes: 120 },
        swap: { time, swapUsageBytes: 10 },
        network,
        volume: [
          { time, ...fileSystem, name: 'data', pvcRef: { name: 'web-data', namespace: 'default' } },
          { time, ...fileSystem, name: 'tmp' },
        ],
        'ephemeral-storage': { time, ...fileSystem, usedBytes: 15, inodesUsed: 6 },
        process_stats: { process_count: 4 },
      },
    ],
  });
});
