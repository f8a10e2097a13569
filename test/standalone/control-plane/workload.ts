import { type PodTemplateSpec, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { type KubernetesObject } from '#machinery';
import { type Random } from '#testing';
import { type Ledger } from './checks/ledger';

const { daemonSets, deployments, jobs, namespaces, pods, services, statefulSets } = resources;

/** One thing that a user does. It rejects with the client's error. */
export type Action = (client: ObjectClient) => Promise<unknown>;

/**
 * What users do to a cluster. They never delete a pod by force, or a node: Kubernetes then allows two pods with one identity.
 */
export class Workload {
  constructor(
    private readonly random: Random,
    private readonly ledger: Ledger,
  ) {}

  readonly actions: readonly Action[] = [
    (client) => this.applySet(client, deployments, 'web', { replicas: this.random.below(5) }),
    (client) => {
      const podManagementPolicy = this.random.one(['OrderedReady', 'Parallel']);
      const spec = { replicas: this.random.between(1, 3), podManagementPolicy };
      return this.applySet(client, statefulSets, podManagementPolicy.toLowerCase(), spec);
    },
    (client) => this.applySet(client, daemonSets, 'daemon', {}),
    (client) => this.createJob(client),
    (client) => this.createJob(client),
    (client) => {
      // In half of the cases both Services request the same cluster IP, which the allocator may give to only one.
      const clusterIP = this.random.chance(0.5) ? `10.96.0.${this.random.between(2, 4)}` : undefined;
      return Promise.all([this.applyService(client, clusterIP), this.applyService(client, clusterIP)]);
    },
    (client) => this.deleteOne(client, services),
    (client) => this.deleteOne(client, pods),
    (client) => this.evictPod(client),
    (client) => this.deleteOne(client, this.random.one([deployments, statefulSets, daemonSets, jobs, jobs])),
    (client) => this.changeNamespace(client),
  ];

  /** Gives the first faults pods with identities to work on. */
  begin(client: ObjectClient): Promise<unknown> {
    return this.applySet(client, statefulSets, 'parallel', { replicas: 3, podManagementPolicy: 'Parallel' });
  }

  private apply(client: ObjectClient, resource: Resource<KubernetesObject>, name: string, spec: object) {
    const { group, version, kind } = resource;
    const metadata = { namespace: this.random.chance(0.2) ? 'team' : 'default', name };
    const object = { apiVersion: group === '' ? version : `${group}/${version}`, kind, metadata, spec };
    return client.patch(resource, metadata, 'apply', object, { fieldManager: 'user', force: true });
  }

  private applySet(client: ObjectClient, resource: Resource<KubernetesObject>, app: string, spec: object) {
    const template = createTemplate(app, this.random.between(1, 2), 'Always', { 'termination-delay': '3s' });
    return this.apply(client, resource, app, { ...spec, selector: { matchLabels: { app } }, template });
  }

  private createJob(client: ObjectClient) {
    const { random } = this;
    const behaviour = { 'exit-after': `${random.between(100, 5_000)}ms`, 'exit-code': random.chance(0.2) ? '1' : '0' };
    const spec = {
      completions: random.between(1, 5),
      parallelism: random.between(1, 3),
      completionMode: random.chance(0.25) ? ('Indexed' as const) : ('NonIndexed' as const),
      backoffLimit: 2,
      ...(random.chance(0.7) && { ttlSecondsAfterFinished: 5 }),
      template: createTemplate('batch', 1, 'Never', behaviour),
    };
    return client.create(jobs, { metadata: { namespace: 'default', name: `batch-${random.below(4)}` }, spec });
  }

  private applyService(client: ObjectClient, clusterIP: string | undefined) {
    const { random } = this;
    return this.apply(client, services, `service-${random.below(6)}`, {
      type: random.one(['ClusterIP', 'NodePort']),
      selector: { app: random.one(['web', 'parallel', 'nothing']) },
      ports: [{ port: 80 }],
      ...(clusterIP && { clusterIP }),
    });
  }

  private async deleteOne(client: ObjectClient, resource: Resource<KubernetesObject>): Promise<void> {
    const key = this.pick(resource);
    const propagationPolicy = this.random.one(['Background', 'Foreground'] as const);
    if (key !== undefined) await client.delete(resource, key, { propagationPolicy });
  }

  private async evictPod(client: ObjectClient): Promise<void> {
    const metadata = this.pick(pods);
    if (metadata === undefined) return;
    await client.createSubresource(pods, metadata, 'eviction', { apiVersion: 'policy/v1', kind: 'Eviction', metadata });
  }

  private async changeNamespace(client: ObjectClient): Promise<void> {
    if (this.random.chance(0.3)) return client.delete(namespaces, { namespace: '', name: 'team' });
    await client.create(namespaces, { metadata: { name: 'team' } });
    const metadata = { namespace: 'team', name: 'limits' };
    await client.create(resources.resourceQuotas, { metadata, spec: { hard: { pods: '50' } } });
    const budget = { maxUnavailable: 1, selector: { matchLabels: { app: 'web' } } };
    await client.create(resources.podDisruptionBudgets, { metadata, spec: budget });
  }

  private pick(resource: Resource<KubernetesObject>) {
    const keys = this.ledger.list(resource).map(({ metadata: { namespace = '', name } }) => ({ namespace, name }));
    return this.random.pick(keys.filter(({ name }) => name !== 'kubernetes'));
  }
}

function createTemplate(
  app: string,
  version: number,
  restartPolicy: 'Always' | 'Never',
  behaviour: Record<string, string>,
): PodTemplateSpec {
  const annotations = Object.entries(behaviour).map(([name, value]) => [`nestor.dev/fake-${name}`, value] as const);
  // By default, pods would stay on a lost node for longer than any fault lasts.
  const tolerations = ['not-ready', 'unreachable'].map(
    (state) =>
      ({ key: `node.kubernetes.io/${state}`, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 2 }) as const,
  );
  return {
    metadata: { labels: { app }, annotations: Object.fromEntries(annotations) },
    spec: { restartPolicy, tolerations, containers: [{ name: 'main', image: `${app}:${version}` }] },
  };
}
