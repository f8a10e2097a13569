import { getOrCreate } from '#machinery';
import { type DetailedContainerStats, type GroupStats, type InterfaceStats, type PodStats } from '#runtime';
import { type Family, gaugeFamily, type Sample } from '../instrumentation/exposition';
import { type HostInfo } from '../node/node-info';
import { type PodUsage } from './pod-usage';
import { type Measurement } from './resource-metrics';

type Labels = Readonly<Record<string, string>>;
type Group = Omit<DetailedContainerStats, 'name'>;
/** Values of a control group, with the label names and values that a metric has of its own. */
type Values<Stats> = (stats: Stats) => number | readonly (readonly [value: number, ...labels: string[]])[] | undefined;

interface Metric<Stats> {
  readonly name: string;
  readonly type: Family['type'];
  readonly help: string;
  /** Names of the labels that only this metric has. */
  readonly labels?: readonly string[];
  readonly values: Values<Stats>;
  /** Set for limits and start times, which are no measurements and so have no timestamp. */
  readonly isStatic?: true;
}

const gauge = <Stats>(name: string, help: string, values: Values<Stats>): Metric<Stats> => ({
  name,
  type: 'gauge',
  help,
  values,
});
const counter = <Stats>(name: string, help: string, values: Values<Stats>, ...labels: string[]): Metric<Stats> => ({
  name,
  type: 'counter',
  help,
  values,
  labels,
});
const staticGauge = <Stats>(name: string, help: string, values: Values<Stats>): Metric<Stats> => ({
  ...gauge(name, help, values),
  isStatic: true,
});

/** Known for every group: the machine, pods, sandboxes and containers. */
type Usage = Pick<
  GroupStats,
  'timestamp' | 'startedAt' | 'cpuNanoseconds' | 'memoryUsageBytes' | 'memoryWorkingSetBytes' | 'memoryRssBytes'
>;

const usageMetrics: readonly Metric<Usage>[] = [
  gauge('container_last_seen', 'Last time a container was seen by the exporter', ({ timestamp }) =>
    Math.floor(timestamp / 1000),
  ),
  staticGauge(
    'container_start_time_seconds',
    'Start time of the container since unix epoch in seconds.',
    ({ startedAt }) => Math.floor(startedAt / 1000),
  ),
  counter(
    'container_cpu_usage_seconds_total',
    'Cumulative cpu time consumed in seconds.',
    ({ cpuNanoseconds }) => [[cpuNanoseconds / 1e9, 'total']],
    'cpu',
  ),
  gauge(
    'container_memory_usage_bytes',
    'Current memory usage in bytes, including all memory regardless of when it was accessed',
    ({ memoryUsageBytes }) => memoryUsageBytes,
  ),
  gauge(
    'container_memory_working_set_bytes',
    'Current working set in bytes.',
    ({ memoryWorkingSetBytes }) => memoryWorkingSetBytes,
  ),
  gauge('container_memory_rss', 'Size of RSS in bytes.', ({ memoryRssBytes }) => memoryRssBytes),
];

const podMetrics: readonly Metric<Omit<PodUsage, keyof Usage>>[] = [
  counter(
    'container_cpu_user_seconds_total',
    'Cumulative user cpu time consumed in seconds.',
    ({ cpuUserNanoseconds }) => cpuUserNanoseconds / 1e9,
  ),
  counter(
    'container_cpu_system_seconds_total',
    'Cumulative system cpu time consumed in seconds.',
    ({ cpuSystemNanoseconds }) => cpuSystemNanoseconds / 1e9,
  ),
  gauge('container_memory_swap', 'Container swap usage in bytes.', ({ swapBytes }) => swapBytes),
  gauge('container_processes', 'Number of processes running inside the container.', ({ processes }) => processes),
  gauge('container_threads', 'Number of threads running inside the container', ({ threads }) => threads),
];

const throttled =
  (value: (stats: Group) => number): Values<Group> =>
  (stats) =>
    stats.limits.cpuQuotaMicroseconds === undefined ? undefined : value(stats);

const perDevice = (name: string, help: string, value: (disk: Group['disks'][number]) => number): Metric<Group> =>
  counter(
    `container_fs_${name}_total`,
    `Cumulative count of ${help}`,
    ({ disks }) => disks.map((disk) => [value(disk), disk.device]),
    'device',
  );

const groupMetrics: readonly Metric<Group>[] = [
  counter(
    'container_cpu_cfs_periods_total',
    'Number of elapsed enforcement period intervals.',
    throttled(({ cpuPeriods }) => cpuPeriods),
  ),
  counter(
    'container_cpu_cfs_throttled_periods_total',
    'Number of throttled period intervals.',
    throttled(({ cpuThrottledPeriods }) => cpuThrottledPeriods),
  ),
  counter(
    'container_cpu_cfs_throttled_seconds_total',
    'Total time duration the container has been throttled.',
    throttled(({ cpuThrottledNanoseconds }) => cpuThrottledNanoseconds / 1e9),
  ),
  gauge('container_memory_cache', 'Number of bytes of page cache memory.', ({ memoryCacheBytes }) => memoryCacheBytes),
  gauge(
    'container_memory_mapped_file',
    'Size of memory mapped files in bytes.',
    ({ memoryMappedFileBytes }) => memoryMappedFileBytes,
  ),
  gauge(
    'container_memory_max_usage_bytes',
    'Maximum memory usage recorded in bytes',
    ({ memoryMaxUsageBytes }) => memoryMaxUsageBytes,
  ),
  counter(
    'container_memory_failures_total',
    'Cumulative count of memory allocation failures.',
    ({ pageFaults, majorPageFaults }) => [
      [pageFaults, 'pgfault', 'hierarchy'],
      [majorPageFaults, 'pgmajfault', 'hierarchy'],
    ],
    'failure_type',
    'scope',
  ),
  perDevice('reads', 'reads completed', ({ reads }) => reads),
  perDevice('reads_bytes', 'bytes read', ({ readBytes }) => readBytes),
  perDevice('writes', 'writes completed', ({ writes }) => writes),
  perDevice('writes_bytes', 'bytes written', ({ writtenBytes }) => writtenBytes),
  staticGauge(
    'container_spec_cpu_period',
    'CPU period of the container.',
    ({ limits }) => limits.cpuPeriodMicroseconds,
  ),
  staticGauge('container_spec_cpu_quota', 'CPU quota of the container.', ({ limits }) => limits.cpuQuotaMicroseconds),
  staticGauge('container_spec_cpu_shares', 'CPU share of the container.', ({ limits }) => limits.cpuShares),
  staticGauge(
    'container_spec_memory_limit_bytes',
    'Memory limit for the container.',
    ({ limits }) => limits.memoryBytes ?? 0,
  ),
  staticGauge(
    'container_spec_memory_swap_limit_bytes',
    'Memory swap limit for the container.',
    ({ limits }) => limits.swapBytes ?? 0,
  ),
  staticGauge(
    'container_spec_memory_reservation_limit_bytes',
    'Memory reservation limit for the container.',
    ({ limits }) => limits.memoryReservationBytes ?? 0,
  ),
];

const perInterface = (
  name: string,
  help: string,
  value: (one: InterfaceStats) => number,
): Metric<readonly InterfaceStats[]> =>
  counter(
    `container_network_${name}_total`,
    `Cumulative count of ${help}`,
    (interfaces) => interfaces.map((one) => [value(one), one.name]),
    'interface',
  );

const networkMetrics: readonly Metric<readonly InterfaceStats[]>[] = [
  perInterface('receive_bytes', 'bytes received', ({ receivedBytes }) => receivedBytes),
  perInterface('receive_packets', 'packets received', ({ receivedPackets }) => receivedPackets),
  perInterface('receive_errors', 'errors encountered while receiving', ({ receiveErrors }) => receiveErrors),
  perInterface('receive_packets_dropped', 'packets dropped while receiving', ({ receiveDrops }) => receiveDrops),
  perInterface('transmit_bytes', 'bytes transmitted', ({ sentBytes }) => sentBytes),
  perInterface('transmit_packets', 'packets transmitted', ({ sentPackets }) => sentPackets),
  perInterface('transmit_errors', 'errors encountered while transmitting', ({ sendErrors }) => sendErrors),
  perInterface('transmit_packets_dropped', 'packets dropped while transmitting', ({ sendDrops }) => sendDrops),
];

/** Collects the samples of each metric from all groups. */
class Families {
  private readonly byName = new Map<string, Family & { readonly samples: Sample[] }>();

  add<Stats>(metrics: readonly Metric<Stats>[], labels: Labels, stats: Stats, time: number): void {
    for (const { name, type, help, labels: own = [], values, isStatic } of metrics) {
      const found = values(stats);
      if (found === undefined) continue;
      const family = getOrCreate(this.byName, name, () => ({ name, type, help, samples: [] }));
      for (const [value, ...texts] of typeof found === 'number' ? [[found] as const] : found) {
        const more = Object.fromEntries(own.map((label, index) => [label, texts[index] ?? '']));
        family.samples.push({ labels: { ...labels, ...more }, value, ...(isStatic ? {} : { time }) });
      }
    }
  }

  all(): readonly Family[] {
    return [...this.byName.values()];
  }
}

const noLabels = { container: '', id: '', image: '', name: '', namespace: '', pod: '' };

/**
 * The metrics of the kubelet's `/metrics/cadvisor`, for the machine, and for each pod, its sandbox and its containers. The
 * rows of pods and of the machine have no image, so that sums with `image!=""` count everything once.
 */
export function cadvisorMetrics({ machine, pods }: Measurement): readonly Family[] {
  const families = new Families();
  families.add(usageMetrics, { ...noLabels, id: '/' }, machine, machine.timestamp);
  for (const [{ pod, sandbox, interfaces, containers }, usage] of pods) {
    const ofPod = { ...noLabels, namespace: pod.namespace, pod: pod.name };
    const parent = sandbox.cgroup.slice(0, sandbox.cgroup.lastIndexOf('/'));
    // On Docker, only pods with pod-level resources have a cgroup of their own.
    const id = parent.endsWith(`/pod${pod.uid}`) ? parent : `${parent}/pod${pod.uid}`;
    families.add(usageMetrics, { ...ofPod, id }, usage, usage.timestamp);
    families.add(podMetrics, { ...ofPod, id }, usage, usage.timestamp);
    const ofSandbox = labelsOf(ofPod, sandbox);
    families.add(networkMetrics, ofSandbox, interfaces, sandbox.timestamp);
    const groups = [
      [ofSandbox, sandbox] as const,
      ...containers.map((one) => [labelsOf(ofPod, one, one.name), one] as const),
    ];
    for (const [labels, group] of groups) {
      families.add(usageMetrics, labels, group, group.timestamp);
      families.add(podMetrics, labels, group, group.timestamp);
      families.add(groupMetrics, labels, group, group.timestamp);
    }
  }
  return families.all();
}

function labelsOf(ofPod: Labels, { id, cgroup, image }: PodStats['sandbox'], container = ''): Labels {
  return { ...ofPod, container, id: cgroup === '' ? `/${id}` : cgroup, image, name: id };
}

export function containerScrapeError(hasFailed: boolean): Family {
  const help = '1 if there was an error while getting container metrics, 0 otherwise';
  return gaugeFamily('container_scrape_error', help, [{ value: hasFailed ? 1 : 0 }]);
}

/** The node's CPUs, memory and swap space. */
export function machineMetrics(
  host: Pick<HostInfo, 'machineId' | 'systemUuid' | 'bootId' | 'cpus' | 'memoryBytes'>,
  swapBytes: number,
): readonly Family[] {
  const labels = { machine_id: host.machineId, system_uuid: host.systemUuid, boot_id: host.bootId };
  return [
    gaugeFamily('machine_cpu_cores', 'Number of logical CPU cores.', [{ labels, value: host.cpus }]),
    gaugeFamily('machine_memory_bytes', 'Amount of memory installed on the machine.', [
      { labels, value: host.memoryBytes },
    ]),
    gaugeFamily('machine_swap_bytes', 'Amount of swap memory available on the machine.', [
      { labels, value: swapBytes },
    ]),
  ];
}
