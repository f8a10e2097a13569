import {
  type Deployment,
  type V2HorizontalPodAutoscaler,
  type V2HorizontalPodAutoscalerSpec,
  allResources,
  apiGroupDocument,
  apiResourceListDocument,
  resources,
} from '#api';
import { type ObjectClient, type RawCall } from '#client';
import { type JsonValue, formatTime, genericServerResponse, parseKey, parseLabelSelector } from '#machinery';
import { FakeCluster, ObjectBuilder, apiError, deployment, pod, startReconciler } from '#testing';
import { UsageService } from '../usage/usage.service';
import { HorizontalReconciler } from './horizontal.reconciler';

type ApiResponse = JsonValue | object | undefined;

/** The pods of a Deployment, their metrics, and an autoscaler. Metrics APIs whose values are undefined are not served. */
export class AutoscalingLab {
  readonly cluster = new FakeCluster();
  /** CPU usage of each pod in thousandths of a core, and memory in MiB. Pods that are not listed have no metrics. */
  usage: Record<string, { readonly cpu?: number; readonly memory?: number }> | undefined = {};
  /** By resource and name of the metric: `pods/hits`, `services/hits`, `metrics/hits` (of the namespace). */
  custom: Record<string, string | Record<string, string>> | undefined;
  external: Record<string, string[]> | undefined;
  /** Serves requests for custom and external metrics instead. */
  metricsServer: ((path: string) => Promise<ApiResponse>) | undefined;
  /** For the reports of node agents. */
  readonly ownUsage = new UsageService(this.cluster.clock);
  /** Requests for metrics, in order. */
  readonly requests: string[] = [];
  private run = this.start();

  /** The client's responses to requests by path. */
  readonly raw = async ({ method, path, body }: RawCall): Promise<never> => {
    const isForServer = /^\/apis\/(?:custom|external)\./.test(path);
    if (isForServer && this.metricsServer !== undefined) return (await this.metricsServer(path)) as never;
    const [place = '', query = ''] = decodeURI(path).split('?');
    const response =
      method === 'PUT' ? this.setScale(place, body as { spec: { replicas: number } }) : this.read(place, query);
    if (response === undefined) throw genericServerResponse(404);
    return response as never;
  };

  constructor(spec: Partial<V2HorizontalPodAutoscalerSpec> = {}) {
    this.cluster.add(deployment('web').replicas(0), autoscaler('web', spec));
  }

  /** Resizes the Deployment, and makes its pods `web-0`, `web-1` … ready for 10 minutes. */
  runPods(count: number, cpu?: number): this {
    const old = this.cluster.list(resources.pods);
    for (const { metadata } of old) this.cluster.remove(resources.pods, `default/${metadata?.name}`);
    const since = formatTime(this.cluster.clock.now() - 600_000);
    this.usage ??= {};
    for (let index = 0; index < count; index++) {
      const name = `web-${index}`;
      const built = pod(name).labels({ app: 'web' }).requests({ cpu: '100m', memory: '100Mi' }).ready(since);
      this.cluster.add(built.with(({ status }) => (status!.startTime = since)));
      if (cpu !== undefined) this.usage[name] = { cpu };
    }
    this.cluster.edit(resources.deployments, 'default/web', (object: Deployment) => {
      object.spec!.replicas = count;
      object.status = { replicas: count };
    });
    return this;
  }

  restart(): void {
    this.run.stop();
    this.run = this.start();
  }

  stop(): void {
    this.run.stop();
  }

  /** Waits for the next pass of each autoscaler, after 15 seconds by default. */
  async pass(seconds = 15): Promise<void> {
    await this.cluster.clock.advance(seconds * 1000);
    await this.run.settled();
  }

  get replicas(): number | undefined {
    return this.cluster.get(resources.deployments, 'default/web')?.spec?.replicas;
  }

  get status() {
    return this.cluster.get(resources.horizontalPodAutoscalers, 'default/web')?.status;
  }

  /** `AbleToScale=True ReadyForNewScale: recommended size matches current size` */
  get conditions(): string[] {
    return (this.status?.conditions ?? []).map(
      ({ type, status, reason, message }) => `${type}=${status} ${reason}: ${message}`,
    );
  }

  private start() {
    const dependencies = this.cluster.dependencies();
    const client: ObjectClient = { ...dependencies.client, raw: (call) => this.raw(call) };
    return startReconciler(this.cluster, HorizontalReconciler, {
      ...dependencies,
      client,
      providers: [[UsageService, this.ownUsage]],
    });
  }

  private read(path: string, query: string): ApiResponse {
    const [, , group = '', version = '', , namespace = '', resource = '', name = '', last = ''] = path.split('/');
    if (group.endsWith('metrics.k8s.io')) this.requests.push(query === '' ? path : `${path}?${query}`);
    if (group === 'metrics.k8s.io') return this.podUsage(namespace, query);
    if (group === 'custom.metrics.k8s.io') {
      if (this.custom === undefined) return undefined;
      return version === '' ? { versions: [{ version: 'v1beta2' }] } : this.customValues(resource, name, last);
    }
    if (group === 'external.metrics.k8s.io') {
      const values = this.external?.[resource];
      return values && { items: values.map((value) => ({ value })) };
    }
    if (path === '/api/v1') return apiResourceListDocument(allResources, '', 'v1');
    if (version === '') return apiGroupDocument(allResources, group);
    return resource === ''
      ? apiResourceListDocument(allResources, group, version)
      : this.scaleOf(`${namespace}/${name}`);
  }

  private scaleOf(key: string): ApiResponse {
    const found = this.cluster.get(resources.deployments, key);
    if (found === undefined) throw apiError(404, 'NotFound', `deployments.apps "${parseKey(key).name}" not found`);
    const selector = Object.entries(found.spec?.selector.matchLabels ?? {}).map((pair) => pair.join('='));
    return {
      metadata: found.metadata,
      spec: found.spec?.replicas === 0 ? {} : { replicas: found.spec?.replicas },
      status: { replicas: found.status?.replicas ?? 0, selector: selector.join(',') },
    };
  }

  private setScale(path: string, { spec }: { spec: { replicas: number } }): ApiResponse {
    const [, , , , , namespace, , name] = path.split('/');
    const change = (object: Deployment): number => (object.spec!.replicas = spec.replicas);
    this.cluster.edit(resources.deployments, `${namespace}/${name}`, change);
    return {};
  }

  private podUsage(namespace: string, query: string): ApiResponse {
    if (this.usage === undefined) return undefined;
    const selector = parseLabelSelector(decodeURIComponent(query.replace('labelSelector=', '')));
    const pods = this.cluster
      .list(resources.pods)
      .filter(({ metadata }) => metadata?.namespace === namespace && selector.matches(metadata.labels));
    const items = pods.flatMap(({ metadata }) => {
      const { cpu, memory } = this.usage?.[metadata?.name ?? ''] ?? {};
      if (cpu === undefined && memory === undefined) return [];
      const usage = {
        ...(cpu !== undefined && { cpu: `${cpu}m` }),
        ...(memory !== undefined && { memory: `${memory}Mi` }),
      };
      return [{ metadata, timestamp: this.time(), window: '15s', containers: [{ name: 'main', usage }] }];
    });
    return { items };
  }

  private customValues(resource: string, name: string, metric: string): ApiResponse {
    const key = resource === 'metrics' ? `metrics/${name}` : `${resource}/${metric}`;
    const values = this.custom?.[key];
    if (values === undefined) return undefined;
    const entries = typeof values === 'string' ? [[name, values]] : Object.entries(values);
    const timestamp = this.time();
    return { items: entries.map(([described, value]) => ({ describedObject: { name: described }, timestamp, value })) };
  }

  private time(): string {
    return formatTime(this.cluster.clock.now());
  }
}

/** An autoscaler of the Deployment `web` with a target of 50% CPU and one to ten replicas. */
export function autoscaler(
  name: string,
  spec: Partial<V2HorizontalPodAutoscalerSpec> = {},
): ObjectBuilder<V2HorizontalPodAutoscaler> {
  return new ObjectBuilder<V2HorizontalPodAutoscaler>({
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name, namespace: 'default' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      minReplicas: 1,
      maxReplicas: 10,
      metrics: [
        { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } },
      ],
      ...spec,
    },
  });
}
