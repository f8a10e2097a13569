import { randomUUID } from 'node:crypto';
import { type Pod, resources } from '#api';
import { evict, type ObjectClient } from '#client';
import { type CrowdedWorkload, formatRef } from '#diagnosis';
import {
  controllerOf,
  type DeepReadonly,
  ignoring,
  keyOf,
  type KubernetesObject,
  pollUntil,
  systemClock,
  UserError,
} from '#machinery';
import { isPodActive, isPodAvailable, spreadingTaint } from '#pods';

type Replica = DeepReadonly<Pod>;

/** Moves replicas off their shared node. It evicts a pod only while all replicas are available, so it needs no disruption budget. */
export class ReplicaMover {
  private readonly taint = { key: spreadingTaint.key, value: randomUUID(), effect: 'NoSchedule' };

  constructor(
    private readonly client: ObjectClient,
    private readonly workload: CrowdedWorkload,
    private readonly timeoutMs: number,
    private readonly signal: AbortSignal,
    /** Gets a line of text for each step. */
    private readonly report: (line: string) => void,
  ) {}

  /** Resolves when the node has only its share of the replicas, and all replicas are available. */
  async spread(): Promise<void> {
    const { ref, node, pods, otherMachines } = this.workload;
    const share = Math.ceil(pods.length / (1 + (otherMachines ?? 1)));
    // A taint affects other workloads, so it is the second choice. A replicated volume does not move without one.
    let needsTaint = pods[0]!.spec?.volumes?.some((volume) => volume.persistentVolumeClaim) ?? false;
    let left = await this.waitUntilAvailable();
    while (left.length > share) {
      const before = left.length;
      await this.replace(left.at(-1)!, needsTaint);
      left = await this.waitUntilAvailable();
      if (left.length < before) continue;
      if (left.length < pods.length) break;
      if (needsTaint || otherMachines === undefined)
        throw new UserError(
          `the scheduler chose ${node} again; ask an administrator whether another node can take the pod`,
        );
      needsTaint = true;
    }
    this.report(
      `${formatRef(ref)} in ${ref.namespace} is spread: ${node} has ${left.length} of ${pods.length} replicas.`,
    );
  }

  private async replace(pod: Replica, needsTaint: boolean): Promise<void> {
    const { client } = this;
    const { node: name } = this.workload;
    // The node stays schedulable while the budget allows nothing.
    await this.waitForBudget(pod);
    this.signal.throwIfAborted();
    try {
      if (needsTaint) await this.setTaint(true);
      this.report(`Evicting ${keyOf(pod)} from ${name}${needsTaint ? ', which takes no new pods meanwhile' : ''}`);
      const refusal = await evict(client, pod);
      if (refusal !== undefined && refusal.code !== 404) throw refusal;
      await this.waitForReplicas('scheduled', (replica) => Boolean(replica.spec?.nodeName));
    } finally {
      if (needsTaint) await this.setTaint(false);
    }
  }

  /** Ignores the signal, so that an interrupted command removes its taint. */
  private async setTaint(isWanted: boolean): Promise<void> {
    const { client, taint } = this;
    const key = { namespace: '', name: this.workload.node };
    const isDone = await pollUntil(systemClock, { timeoutMs: 30_000, intervalMs: 100 }, async () => {
      const { metadata, spec } = await client.get(resources.nodes, key);
      const others = (spec?.taints ?? []).filter(({ value }) => value !== taint.value);
      if (isWanted && others.some((other) => other.key === taint.key))
        throw new UserError(`another nestor spread has tainted ${key.name}; try again when it ends, or in six minutes`);
      const taints = isWanted ? [...others, taint] : others;
      const patch = { metadata: { resourceVersion: metadata?.resourceVersion }, spec: { taints } };
      return ignoring(client.patch(resources.nodes, key, 'merge', patch), 'Conflict');
    });
    if (!isDone) throw new UserError(`cannot change the taints of ${key.name}, because others keep changing the node`);
  }

  private async waitForBudget(pod: Replica): Promise<void> {
    const isAllowed = async (): Promise<boolean> => {
      await this.waitUntilAvailable();
      const refusal = await evict(this.client, pod, true);
      if (refusal === undefined || refusal.code === 404) return true;
      if (refusal.code !== 429) throw refusal;
      return false;
    };
    if (await isAllowed()) return;
    const what = `a PodDisruptionBudget to allow the eviction of ${keyOf(pod)}; see kubectl get pdb -n ${this.workload.ref.namespace}`;
    this.report(`Waiting for ${what}`);
    await this.waitFor(what, isAllowed);
  }

  private waitUntilAvailable(): Promise<Replica[]> {
    return this.waitForReplicas('available', (pod) => isPodAvailable(pod, this.workload.minReadySeconds, Date.now()));
  }

  /** @returns the replicas that are still on the shared node */
  private waitForReplicas(state: string, hasState: (pod: Replica) => boolean): Promise<Replica[]> {
    const { ref, node, pods } = this.workload;
    const owner = controllerOf(pods[0]!)?.uid;
    const advice = `run nestor why ${formatRef(ref)} -n ${ref.namespace}`;
    return this.waitFor(`${pods.length} ${state} replicas; ${advice}`, async () => {
      const { items } = await this.client.list(resources.pods, { namespace: ref.namespace });
      await this.checkUnchanged();
      const replicas = items.filter((pod) => controllerOf(pod)?.uid === owner && isPodActive(pod));
      const isDone = replicas.length >= pods.length && replicas.every(hasState);
      return isDone && replicas.filter(({ spec }) => spec?.nodeName === node);
    });
  }

  private async checkUnchanged(): Promise<void> {
    const { ref, generation } = this.workload;
    const resource = ref.kind === 'Deployment' ? resources.deployments : resources.statefulSets;
    const { metadata } = await this.client.get<KubernetesObject>(resource, {
      namespace: ref.namespace ?? '',
      name: ref.name,
    });
    if (metadata?.generation !== generation)
      throw new UserError('it was scaled or changed meanwhile; run the command again after its rollout');
  }

  private async waitFor<T>(what: string, check: () => Promise<T | false>): Promise<T> {
    const { timeoutMs, signal } = this;
    const result = await pollUntil(systemClock, { timeoutMs, intervalMs: 500, signal }, check);
    if (result === undefined) throw new UserError(`timed out after ${timeoutMs / 1000} s waiting for ${what}`);
    return result;
  }
}
