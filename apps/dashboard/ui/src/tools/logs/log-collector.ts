import { type KubernetesClient, type KubernetesObject } from '../../kubernetes';
import { type PodSpec } from '../common/workload';
import { ContainerLog, type LogOptions } from './container-log';
import { type LogBuffer } from './log-buffer';
import { type LogSource } from './log-line';

interface ContainerStatus {
  name: string;
  containerID?: string;
  restartCount?: number;
  state?: { running?: object; terminated?: { containerID?: string } };
  lastState?: { terminated?: { exitCode?: number } };
}

export interface LoggingPod extends KubernetesObject {
  spec: PodSpec;
  status?: {
    containerStatuses?: ContainerStatus[];
    initContainerStatuses?: ContainerStatus[];
    ephemeralContainerStatuses?: ContainerStatus[];
  };
}

/** More logs at once would overload browser and nodes. */
const maximumLogs = 50;
/** Logs of deleted pods that are still read to their end. */
const maximumEnding = 50;
const colors = 8;

/** Follows the logs of a changing set of pods. */
export class LogCollector {
  private readonly logs = new Map<string, ContainerLog>();
  /** The logs of deleted pods until their last lines have come. */
  private readonly ending = new Set<ContainerLog>();
  private readonly colorOfPod = new Map<string, number>();
  private nextColor = 0;

  constructor(
    private readonly client: KubernetesClient,
    private readonly buffer: LogBuffer,
    private readonly options: LogOptions & { container?: string },
    private readonly onFailure: (source: LogSource, message: string) => void,
  ) {}

  /** @returns how many containers have a log, of which at most fifty are followed */
  update(pods: readonly LoggingPod[]): number {
    const wanted = pods.flatMap((pod) =>
      statusesOf(pod).flatMap((status) => {
        if (this.options.container !== undefined && this.options.container !== status.name) return [];
        const instance = this.options.previous ? previousInstance(status) : instanceOf(status);
        if (instance === undefined) return [];
        const state = { instance, isRunning: status.state?.running !== undefined };
        return [{ key: `${pod.metadata.uid}/${status.name}`, pod, container: status.name, state }];
      }),
    );
    const present = new Set(wanted.map(({ key }) => key));
    for (const [key, log] of this.logs) {
      if (present.has(key)) continue;
      this.logs.delete(key);
      this.ending.add(log);
      log.finish(() => this.ending.delete(log));
    }
    for (const { key, pod, container, state } of wanted) {
      if (this.logs.has(key) || this.logs.size < maximumLogs) this.logOf(key, pod, container).update(state);
    }
    // A node that does not respond never ends its logs.
    for (const log of this.ending) {
      if (this.ending.size <= maximumEnding) break;
      log.stop();
      this.ending.delete(log);
    }
    const names = new Set(pods.map(({ metadata }) => metadata.name));
    for (const name of this.colorOfPod.keys()) if (!names.has(name)) this.colorOfPod.delete(name);
    return wanted.length;
  }

  stop(): void {
    for (const log of [...this.logs.values(), ...this.ending]) log.stop();
    this.logs.clear();
    this.ending.clear();
  }

  private logOf(key: string, { metadata, spec }: LoggingPod, container: string): ContainerLog {
    let log = this.logs.get(key);
    if (log === undefined) {
      const pod = metadata.name ?? '';
      const color = this.colorOfPod.get(pod) ?? this.nextColor++ % colors;
      this.colorOfPod.set(pod, color);
      // Pods of a workload have the same beginning of their name.
      const { generateName = '' } = metadata;
      const suffix = pod.startsWith(generateName) ? pod.slice(generateName.length) : pod;
      const shortName = [metadata.labels?.['compose.nestor.dev/service'], suffix].filter(Boolean).join('-');
      const label = spec.containers.length > 1 || spec.initContainers ? `${shortName}/${container}` : shortName;
      const target = {
        add: this.buffer.add.bind(this.buffer),
        fail: this.onFailure,
      };
      const source = { pod, container, label, color };
      log = new ContainerLog(this.client, metadata.namespace ?? '', source, this.options, target);
      this.logs.set(key, log);
    }
    return log;
  }
}

function statusesOf({ status = {} }: LoggingPod): ContainerStatus[] {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = status;
  return [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
}

/** While a container waits for its restart, the API serves the log of its last run. */
function instanceOf({ containerID, restartCount, state, lastState }: ContainerStatus): string | undefined {
  const hasRun = state?.running ?? state?.terminated ?? lastState?.terminated;
  return hasRun ? (containerID ?? String(restartCount ?? 0)) : undefined;
}

/** The containers that have ended and wait for their restart. */
export function waitingContainers(pods: readonly LoggingPod[]): { name: string; exitCode: number }[] {
  return pods.flatMap(statusesOf).flatMap(({ name, state, lastState }) => {
    const last = state?.running || state?.terminated ? undefined : lastState?.terminated;
    return last ? { name, exitCode: last.exitCode ?? 0 } : [];
  });
}

function previousInstance({ restartCount = 0, lastState }: ContainerStatus): string | undefined {
  return lastState?.terminated || restartCount > 0 ? `before ${restartCount}` : undefined;
}

/** All containers that any of the pods has, in their order. */
export function containerNames(pods: readonly LoggingPod[]): string[] {
  const names = pods.flatMap(({ spec }) =>
    [...(spec.initContainers ?? []), ...spec.containers, ...(spec.ephemeralContainers ?? [])].map(({ name }) => name),
  );
  return [...new Set(names)];
}
