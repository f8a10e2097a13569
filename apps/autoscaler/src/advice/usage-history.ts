import { type Pod } from '#api';
import { type DeepReadonly, getOrCreate, parseQuantity, quantityToNumber } from '#machinery';
import { type PodUsage } from '../usage/usage-store';
import { ContainerHistory } from './container-history';
import { type Workload, workloadOf } from '#pods';
import { type Incarnation } from '#teams';

type PodView = DeepReadonly<Pod>;

export interface WorkloadHistory {
  readonly namespace: string;
  readonly workload: Workload;
  readonly containers: ReadonlyMap<string, ContainerHistory>;
  /** The most recently created pod of the workload. */
  readonly pod: PodView;
}

interface Entry extends WorkloadHistory {
  readonly namespaceUid: string;
  readonly containers: Map<string, ContainerHistory>;
  pod: PodView;
  seenAt: number;
}

/** As long as the Vertical Pod Autoscaler. */
const keepMs = 8 * 24 * 3600_000;
/** How many workloads without pods are remembered. Clusters for tests may have thousands of Jobs a day. */
const mostAbsent = 1000;

/** The usage of all workloads since the start of this process, and for eight days after their last pod. */
export class UsageHistory {
  /** The workloads that were seen last come last. */
  private readonly entries = new Map<string, Entry>();
  /** IDs of containers that were killed for lack of memory, by pod and container, so that each counts once. */
  private killed = new Map<string, string>();

  constructor(private readonly incarnationOf: (namespace: string) => Incarnation) {}

  /** Adds the present usage of all pods. @param now by a monotonic clock */
  observe(pods: readonly PodView[], usageOf: (pod: PodView) => PodUsage | undefined, now: number): void {
    const uids = new Set(pods.map(({ metadata }) => metadata?.uid ?? ''));
    const killed = new Map<string, string>();
    const seen = new Set<Entry>();
    for (const pod of pods) {
      const usage = usageOf(pod);
      const entry = usage && this.touch(pod, now);
      if (usage === undefined || entry === undefined) continue;
      seen.add(entry);
      this.add(entry, pod, usage);
      this.addKilled(entry, pod, killed);
    }
    this.killed = killed;
    for (const { containers } of this.entries.values()) for (const one of containers.values()) one.keep(uids);
    for (const [key, entry] of this.entries) {
      if (this.entries.size <= seen.size + mostAbsent && now - entry.seenAt <= keepMs) break;
      if (!seen.has(entry)) this.entries.delete(key);
    }
  }

  /** The workloads of a namespace's present incarnation. Without a namespace: those of all incarnations, and the latest one of each name. */
  list(namespace?: string): readonly WorkloadHistory[] {
    const all = [...this.entries.values()];
    if (namespace === undefined)
      return [...new Map(all.map((entry) => [keyOf(entry.namespace, entry.workload), entry])).values()];
    const uids = this.incarnationOf(namespace).map(({ uid }) => uid);
    return all.filter((entry) => entry.namespace === namespace && uids.includes(entry.namespaceUid));
  }

  /** Undefined while the pod's namespace is not known. */
  private touch(pod: PodView, now: number): Entry | undefined {
    const { namespace = '', creationTimestamp = '' } = pod.metadata ?? {};
    const workload = workloadOf(pod);
    const uids = this.incarnationOf(namespace).map(({ uid }) => uid);
    // A restored namespace continues the history that it had before.
    const namespaceUid = uids.find((uid) => this.entries.has(keyOf(uid, workload))) ?? uids[0];
    if (namespaceUid === undefined) return undefined;
    const key = keyOf(namespaceUid, workload);
    const entry = this.entries.get(key) ?? {
      namespace,
      namespaceUid,
      workload,
      containers: new Map(),
      pod,
      seenAt: now,
    };
    if ((entry.pod.metadata?.creationTimestamp ?? '') <= creationTimestamp) entry.pod = pod;
    entry.seenAt = now;
    this.entries.delete(key);
    this.entries.set(key, entry);
    return entry;
  }

  private add({ containers }: Entry, pod: PodView, usage: PodUsage): void {
    for (const { name, time, cpuNanocores, memoryBytes } of usage.containers) {
      const history = getOrCreate(containers, name, () => new ContainerHistory());
      const requestedCores = requestOf(pod, name, 'cpu');
      history.add(pod.metadata?.uid ?? '', { time, cpuCores: cpuNanocores / 1e9, memoryBytes, requestedCores });
    }
  }

  private addKilled({ containers }: Entry, pod: PodView, killed: Map<string, string>): void {
    for (const { name, lastState } of pod.status?.containerStatuses ?? []) {
      const { reason, containerID = '', finishedAt = '' } = lastState?.terminated ?? {};
      if (reason !== 'OOMKilled') continue;
      const uid = pod.metadata?.uid ?? '';
      const key = `${uid}/${name}`;
      killed.set(key, containerID);
      if (this.killed.get(key) === containerID) continue;
      containers.get(name)?.killedForMemory(uid, requestOf(pod, name, 'memory'), Date.parse(finishedAt));
    }
  }
}

/** @param namespace its name or its UID */
function keyOf(namespace: string, { apiVersion, kind, name }: Workload): string {
  return [namespace, apiVersion, kind, name].join('/');
}

/** In cores or bytes; 0 if the container requests nothing. */
function requestOf(pod: PodView, container: string, resource: string): number {
  const { resources } = pod.spec?.containers.find(({ name }) => name === container) ?? {};
  return quantityToNumber(parseQuantity(resources?.requests?.[resource] ?? 0));
}
