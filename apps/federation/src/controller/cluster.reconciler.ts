import { Inject } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  deepEqualSemantic,
  InjectClient,
  InjectClock,
  InjectConfig,
  type Lister,
  InjectLogger,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type ReconcileResult,
  type Watches,
  removeFinalizer,
  writeStatus,
} from '#controller';
import {
  type Cluster,
  clusterFinalizer,
  clusters,
  type ClusterStatus,
  type Condition,
  memberAccount,
} from '#api/federation';
import {
  type Clock,
  type DeepReadonly,
  type Stored,
  findCondition,
  hasFinalizer,
  ignoring,
  isConditionTrue,
  withCondition,
} from '#machinery';
import { type Logger } from '#telemetry';
import { clusterResourceBindings, resourceBindings } from '../api/resources';
import { type ResourceBinding } from '../api/types';
import { type FederationConfig } from '../config';
import { ClusterSummary } from '../members/cluster-summary';
import { isReadyNow, type Observation, observe } from '../members/health';
import { type Members, MembersService, type MemberView } from '../members/members.service';
import { taintsFor } from '../members/taints';

type ClusterView = Stored<Cluster>;
type Health = Omit<Condition, 'lastTransitionTime' | 'type'>;

const probeTimeoutMs = 5_000;
/** Measuring the resources reads all nodes and pods of the member. */
const measureMs = 60_000;
const drainPollMs = 500;

const healthy: Health = {
  status: 'True',
  reason: 'ClusterReady',
  message: 'cluster is healthy and ready to accept workloads',
};
const unhealthy: Health = {
  status: 'False',
  reason: 'ClusterNotReady',
  message: 'cluster is reachable but health endpoint responded without ok',
};
const unreachable: Health = { status: 'False', reason: 'ClusterNotReachable', message: 'cluster is not reachable' };

interface Checks {
  readonly observation: Observation;
  readonly measuredAt: number;
  /** Of the spec that was checked. */
  readonly generation: number | undefined;
}

/** Checks the health of each member cluster, and keeps its status and its taints up to date. */
@Reconciler({ for: clusters, updates: isChanged, name: 'federation_cluster' })
export class ClusterReconciler implements Reconciler<Cluster> {
  private readonly bindings: readonly Lister<ResourceBinding>[];
  private readonly checks = new Map<string, Checks>();

  constructor(
    @Inject(MembersService) private readonly members: Members,
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('federation') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectConfig() private readonly config: FederationConfig,
    @InjectWatches() watches: Watches,
  ) {
    this.bindings = [resourceBindings, clusterResourceBindings].map((each) => watches.handler(each, {}).lister);
  }

  lead(): void {
    this.checks.clear();
  }

  async reconcile(cluster: Stored<Cluster>): Promise<ReconcileResult | void> {
    await this.check(cluster);
    if (cluster.metadata.deletionTimestamp !== undefined) return this.release(cluster);
    return { requeueAfterMs: this.config.statusIntervalMs };
  }

  gone(name: string): void {
    this.checks.delete(name);
    this.members.disconnect(name);
  }

  private async check(cluster: ClusterView): Promise<void> {
    const { clock, client } = this;
    const name = cluster.metadata.name;
    const health = await this.probe(cluster);
    const known = this.checks.get(name);
    const observation = observe(known?.observation, health.status === 'True', clock.monotonic());
    const before = findCondition(cluster.status, 'Ready');
    const wasReady = before === undefined ? undefined : before.status === 'True';
    const isReady = isReadyNow(wasReady, observation, clock.monotonic(), this.config);
    // Until the threshold, the condition stays as it was.
    const condition = before !== undefined && isReady !== observation.isHealthy ? before : { type: 'Ready', ...health };
    const isDue = clock.monotonic() - (known?.measuredAt ?? -Infinity) >= measureMs;
    const measured = observation.isHealthy && isDue ? await this.measure(cluster) : {};
    const measuredAt = observation.isHealthy && isDue ? clock.monotonic() : (known?.measuredAt ?? -Infinity);
    const generation = cluster.metadata.generation;
    if (known === undefined || known.generation !== generation) this.reportTaints(cluster);
    this.checks.set(name, { observation, measuredAt, generation });
    const conditions = withCondition(cluster.status, condition, clock.now());
    const status: DeepReadonly<ClusterStatus> = { ...cluster.status, ...measured, conditions };
    const written = deepEqualSemantic(status, cluster.status)
      ? cluster
      : await writeStatus(client, clusters, cluster, status);
    const taints = taintsFor(cluster.spec.taints ?? [], isReady, clock.now());
    if (taints.length === (cluster.spec.taints ?? []).length) return;
    const { resourceVersion } = written.metadata ?? {};
    await client.patch(clusters, { namespace: '', name }, 'merge', { metadata: { resourceVersion }, spec: { taints } });
    if (!isReady) this.recorder.event(cluster, 'Warning', health.reason, health.message);
  }

  /** Karmada accepts this effect and ignores it too, so its manifests must not be refused. */
  private reportTaints(cluster: ClusterView): void {
    for (const { key, effect } of cluster.spec.taints ?? []) {
      if (effect !== 'PreferNoSchedule') continue;
      const message = `the taint ${key}:PreferNoSchedule has no effect on a cluster; use NoSchedule, or a lower weight in the policy`;
      this.recorder.event(cluster, 'Warning', 'IgnoredTaint', message);
    }
  }

  /** Asks once, without the retries of a client, since the thresholds decide about failures. */
  private async probe(cluster: ClusterView): Promise<Health> {
    try {
      const { connection } = await this.members.connect(cluster);
      const { status } = await connection.get('/readyz', probeTimeoutMs);
      if (status === 200) return healthy;
      // The Secret may have new credentials.
      if (status === 401) await this.members.reconnect(cluster);
      return status === 401
        ? { ...unhealthy, message: 'the cluster rejects the credentials of the federation' }
        : unhealthy;
    } catch (error) {
      this.logger.debug({ err: error, cluster: cluster.metadata.name }, 'a member cluster does not respond');
      return unreachable;
    }
  }

  private async measure(cluster: ClusterView): Promise<ClusterStatus> {
    try {
      const { client } = await this.members.connect(cluster);
      const { gitVersion } = (await client.raw({ method: 'GET', path: '/version' })) as { gitVersion?: string };
      return { kubernetesVersion: gitVersion, ...(await summarize(client)) };
    } catch (error) {
      // The health of a cluster does not depend on it.
      const name = cluster.metadata.name;
      this.logger.warn({ err: error, cluster: name }, 'cannot measure the resources of a member cluster');
      return {};
    }
  }

  /** Ends the membership when no copies are left on the cluster, or at once if it cannot be reached. */
  private async release(cluster: ClusterView): Promise<ReconcileResult | void> {
    const { metadata, spec, status } = cluster;
    const name = metadata.name;
    if (!hasFinalizer(cluster, clusterFinalizer)) return;
    const isReady = isConditionTrue(status, 'Ready');
    if (isReady && this.hasCopies(name)) return { requeueAfterMs: drainPollMs };
    if (isReady) await this.revoke(cluster);
    const { client } = this;
    if (spec.secretRef !== undefined) await ignoring(client.delete(resources.secrets, spec.secretRef), 'NotFound');
    await removeFinalizer(client, clusters, cluster, clusterFinalizer);
  }

  private hasCopies(name: string): boolean {
    return this.bindings.some((lister) =>
      lister
        .list()
        .some(
          ({ spec }) =>
            spec.clusters?.some((each) => each.name === name) === true ||
            spec.gracefulEvictionTasks?.some(({ fromCluster }) => fromCluster === name) === true,
        ),
    );
  }

  /** Deletes the permissions that `join` has created on the member. Its ServiceAccount belongs to them, and is deleted with them. */
  private async revoke(cluster: ClusterView): Promise<void> {
    const { client } = await this.members.connect(cluster);
    const key = { namespace: '', name: memberAccount(cluster.metadata.name) };
    await ignoring(client.delete(resources.clusterRoleBindings, key, { propagationPolicy: 'Background' }), 'NotFound');
  }
}

function isChanged({ metadata }: ClusterView, old: ClusterView): boolean {
  return (
    metadata.generation !== old.metadata.generation || metadata.deletionTimestamp !== old.metadata.deletionTimestamp
  );
}

async function summarize(client: MemberView['client']): Promise<ReturnType<ClusterSummary['result']>> {
  const summary = new ClusterSummary();
  await client.list(resources.nodes, { keep: (node) => (summary.addNode(node), {}) });
  await client.list(resources.pods, { keep: (pod) => (summary.addPod(pod), {}) });
  return summary.result();
}
