import { readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { type Container, type Pod, type PodSpec, type Service, type ServiceSpec } from '#api';
import { eventually } from './eventually';
import { type KubernetesApi } from './kubernetes-api';

const NAMESPACE = '/api/v1/namespaces/default';
const CONFIG_MAP = 'probe-app';

export interface ProbePodOptions {
  readonly labels?: Readonly<Record<string, string>>;
  /** Default 8080. */
  readonly port?: number;
  /** Whether the readiness probe succeeds from the start. Default true. */
  readonly isReady?: boolean;
  readonly spec?: Partial<PodSpec>;
}

/** Results of `startLoad`. */
export interface LoadResult {
  readonly responses: number;
  /** Number of responses by pod name. */
  readonly by: Readonly<Record<string, number>>;
  readonly failures: readonly string[];
}

/** Creates Services, and pods that run `probe-app.js`, which is a server and a client. */
export class ProbePods {
  constructor(private readonly api: KubernetesApi) {}

  /** Creates the ConfigMap with the program. Must be called before the first pod is created. */
  async install(): Promise<void> {
    const data = { 'app.js': readFileSync(join(__dirname, 'probe-app.js'), 'utf8') };
    await this.api.must('POST', `${NAMESPACE}/configmaps`, { metadata: { name: CONFIG_MAP }, data });
  }

  template({ labels = {}, port = 8080, isReady = true, spec = {} }: ProbePodOptions): Pod {
    const container: Container = {
      name: 'probe',
      image: 'nestor.local/node',
      imagePullPolicy: 'IfNotPresent',
      command: ['node', '/app/app.js'],
      ports: [{ name: 'http', containerPort: port }],
      env: [
        { name: 'PORT', value: String(port) },
        { name: 'READY', value: isReady ? 'yes' : 'no' },
        { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      ],
      readinessProbe: { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 1, failureThreshold: 1 },
      volumeMounts: [{ name: 'app', mountPath: '/app' }],
    };
    const volumes = [{ name: 'app', configMap: { name: CONFIG_MAP } }];
    return { metadata: { labels: { ...labels } }, spec: { containers: [container], volumes, ...spec } };
  }

  async pod(name: string, options: ProbePodOptions = {}): Promise<void> {
    const pod = this.template(options);
    await this.api.must('POST', `${NAMESPACE}/pods`, { ...pod, metadata: { ...pod.metadata, name } });
  }

  async deployment(name: string, replicas: number): Promise<void> {
    const labels = { app: name };
    const strategy = { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } };
    const spec = { replicas, strategy, selector: { matchLabels: labels }, template: this.template({ labels }) };
    await this.api.must('POST', '/apis/apps/v1/namespaces/default/deployments', { metadata: { name }, spec });
  }

  /** Creates a Service. By default its port 80 has the target port `http`. */
  async service(name: string, spec: ServiceSpec): Promise<Service> {
    const ports = [{ name: 'http', port: 80, targetPort: 'http' }];
    return this.api.must('POST', `${NAMESPACE}/services`, { metadata: { name }, spec: { ports, ...spec } });
  }

  /** Waits until the pod runs. Resolves with its address. */
  async address(name: string): Promise<string> {
    return eventually(async () => {
      const { status } = await this.api.must<Pod>('GET', `${NAMESPACE}/pods/${name}`);
      if (status?.podIP === undefined || status.containerStatuses?.[0]?.state?.running === undefined) {
        throw new Error(`${name} does not run: ${JSON.stringify(status)}`);
      }
      return status.podIP;
    }, 30_000);
  }

  /** Addresses of the ready pods with the label, by name. */
  async ready(selector: string): Promise<Map<string, string>> {
    const { items } = await this.api.must<{ items: Pod[] }>('GET', `${NAMESPACE}/pods?labelSelector=${selector}`);
    const ready = items.filter(
      ({ metadata, status }) =>
        metadata?.deletionTimestamp === undefined &&
        status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true,
    );
    return new Map(ready.map(({ metadata, status }) => [metadata?.name ?? '', status?.podIP ?? '']));
  }
}

/** Controls the client in a probe pod, through the pod's address. */
export class Probe {
  constructor(private readonly ip: string) {}

  /** Sends `times` requests on separate connections. Resolves with the responses or error codes. */
  get(url: string, times = 1): Promise<string[]> {
    return this.ask('get', { url, times });
  }

  udp(host: string, port: number): Promise<string> {
    return this.ask('udp', { host, port });
  }

  /** Resolves a name with the C library, which applies the search path. */
  lookup(name: string): Promise<string> {
    return this.ask('lookup', name);
  }

  /** Queries the DNS server for exactly this name. Resolves with the response or the error code of c-ares. */
  resolve(type: 'resolve4' | 'resolve6' | 'resolveSrv' | 'resolveCname' | 'reverse', name: string): Promise<unknown> {
    return this.ask(type, name);
  }

  dnsOverTcp(name: string, server: string): Promise<{ rcode: number; count: number; last: string }> {
    return this.ask('dnsOverTcp', { name, server });
  }

  setReady(value: boolean): Promise<void> {
    return this.ask('setReady', value);
  }

  startLoad(url: string, clients: number, keepAlive = false): Promise<void> {
    return this.ask('startLoad', { url, clients, keepAlive });
  }

  loadSoFar(): Promise<LoadResult> {
    return this.ask('loadSoFar');
  }

  stopLoad(): Promise<LoadResult> {
    return this.ask('stopLoad');
  }

  private ask<T>(task: string, options?: unknown): Promise<T> {
    return new Promise((resolve, reject) => {
      const target = { host: this.ip, port: 8080, method: 'POST', agent: false, timeout: 60_000 };
      const request = http.request(target, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => (text += part));
        response.on('error', reject);
        response.on('end', () => resolve(JSON.parse(text) as T));
      });
      request.on('timeout', () => request.destroy(new Error(`${task} takes too long`)));
      request.on('error', reject);
      request.end(JSON.stringify({ task, options }));
    });
  }
}
