import { type MachineStats, type PodStats } from '#runtime';
import { type Family, gaugeFamily, type Sample } from '../instrumentation/exposition';
import { type PodUsage } from './pod-usage';

/** What was measured for one scrape. */
export interface Measurement {
  readonly machine: MachineStats;
  readonly pods: ReadonlyMap<PodStats, PodUsage>;
}

type Usage = Pick<PodUsage, 'cpuNanoseconds' | 'memoryWorkingSetBytes' | 'swapBytes'>;

/** The metrics of the kubelet's `/metrics/resource`. */
export function resourceMetrics({ machine, pods }: Measurement): readonly Family[] {
  const ofPods = (valueOf: (usage: PodUsage) => number): Sample[] =>
    [...pods].map(([{ pod }, usage]) => ({
      labels: { namespace: pod.namespace, pod: pod.name },
      value: valueOf(usage),
      time: usage.timestamp,
    }));
  const ofContainers = (valueOf: (stats: PodStats['containers'][number]) => number | undefined): Sample[] =>
    [...pods.keys()].flatMap(({ pod, containers }) =>
      containers.flatMap((stats) => {
        const value = valueOf(stats);
        const labels = { container: stats.name, namespace: pod.namespace, pod: pod.name };
        return value === undefined ? [] : [{ labels, value, time: stats.timestamp }];
      }),
    );
  const ofNode = (value: number): Sample[] => [{ value, time: machine.timestamp }];
  /** The node, containers and pods have the same three metrics. */
  const usage = (of: string, samples: (valueOf: (usage: Usage) => number) => Sample[]): Family[] => [
    {
      name: `${of}_cpu_usage_seconds_total`,
      type: 'counter',
      help: `[STABLE] Cumulative cpu time consumed by the ${of} in core-seconds`,
      samples: samples(({ cpuNanoseconds }) => cpuNanoseconds / 1e9),
    },
    gaugeFamily(
      `${of}_memory_working_set_bytes`,
      `[STABLE] Current working set of the ${of} in bytes`,
      samples(({ memoryWorkingSetBytes }) => memoryWorkingSetBytes),
    ),
    gaugeFamily(
      `${of}_swap_usage_bytes`,
      swapHelp(of === 'node' ? 'swap usage of the node' : `amount of the ${of} swap usage`),
      samples(({ swapBytes }) => swapBytes),
    ),
  ];
  return [
    ...usage('node', (valueOf) => ofNode(valueOf({ ...machine, swapBytes: machine.swapUsageBytes }))),
    ...usage('container', ofContainers),
    ...usage('pod', ofPods),
    gaugeFamily(
      'container_start_time_seconds',
      '[STABLE] Start time of the container since unix epoch in seconds',
      ofContainers(({ startedAt }) => startedAt / 1000).map(({ labels, value }) => ({ labels, value })),
    ),
    gaugeFamily(
      'container_swap_limit_bytes',
      swapHelp('amount of the container swap limit'),
      ofContainers(({ limits }) => limits.swapBytes),
    ),
  ];
}

function swapHelp(what: string): string {
  return `[ALPHA] Current ${what} in bytes. Reported only on non-windows systems`;
}

/** Whether the values above could be measured. */
export function resourceScrapeError(hasFailed: boolean): Family {
  const help = '[STABLE] 1 if there was an error while getting container metrics, 0 otherwise';
  return gaugeFamily('resource_scrape_error', help, [{ value: hasFailed ? 1 : 0 }]);
}
