import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { type DaemonSet, resources } from '#api';
import { type ClosableObjectClient, createHttpClient, type ObjectClient } from '#client';
import { systemClock } from '#machinery';
import { eventually } from '../../tools/eventually';
import { type HostCommand, ServersLab, START_MS } from '../servers-lab';
import { type FaultName, faults } from './faults';
import { Probe } from './probe';
import { Tunnels } from './tunnels';

export const SERVERS = ['host1', 'host2', 'host3'];
export const WORKER = 'host4';
export const VIRTUAL_ADDRESS = '10.0.0.10';
export const INIT_FLAGS = `--runtime native --virtual-address ${VIRTUAL_ADDRESS}`;
const RECOVERY_MS = 120_000;
const LEDGER = 'ledger';
const namespace = 'default';
const labels = { app: 'web' };

/** In seconds from the start of a fault. */
export interface Outage {
  /** The longest time without an acknowledged write: through either of the other servers, and through the virtual address. */
  readonly apiGap: number;
  readonly virtualAddressGap: number;
  /** Until the pod of a new Deployment is scheduled. */
  readonly controllers: number;
  /** Until the host's pod is no ready endpoint. */
  readonly endpoints: number;
}

export async function httpGet(address: string, path: string, timeoutMs = 10_000): Promise<string> {
  const request = get(`http://${address}${path}`, { agent: false, signal: AbortSignal.timeout(timeoutMs) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode} ${body}`);
  return body;
}

/** Three servers and a worker, with a pod of a Service on each. The worker sends requests to the Service, and writes through each address of the API. */
export class LoadedCluster {
  /** By server, and by the virtual address. */
  readonly writers = new Map<string, Probe>();
  requests: Probe | undefined;
  private readonly addresses = new Map<string, string>();
  private readonly clients = new Map<string, ClosableObjectClient>();
  private readonly acknowledged: string[] = [];
  private tunnels: Tunnels | undefined;
  private worker: { readonly command: string; readonly running: HostCommand } | undefined;
  private count = 0;

  constructor(readonly lab: ServersLab) {}

  /** The worker gets the address of the first server only. */
  async joinWorker(): Promise<void> {
    const command = `exec ${await this.lab.workerCommand()} --data-dir /var/lib/nestor`;
    this.worker = { command, running: this.lab.start(WORKER, command) };
    await this.worker.running.printed(/has joined/);
  }

  /** Resolves when the worker renews its Lease again. @param via a server that runs */
  async restartWorker(via: string): Promise<void> {
    const { command, running } = this.worker!;
    const renewal = async (): Promise<unknown> =>
      (await this.api(via).get(resources.leases, { namespace: 'kube-node-lease', name: WORKER })).spec?.renewTime;
    await running.stop();
    const last = await eventually(renewal);
    this.worker = { command, running: this.lab.start(WORKER, command) };
    await eventually(async () => expect(await renewal()).not.toBe(last), RECOVERY_MS);
  }

  api(target: string): ObjectClient {
    return this.clients.get(target)!;
  }

  /** Creates the API clients with the administrator's current certificate. */
  connect(): void {
    const kubeconfig = readFileSync(this.lab.path('host1', 'kubeconfig'), 'utf8');
    const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
      Buffer.from(new RegExp(`${name}-data"?: "?([^"\\s]+)`).exec(kubeconfig)?.[1] ?? '', 'base64'),
    );
    const common = { ca, cert, key, clock: systemClock, random: Math.random, userAgent: 'load/1', deadlineMs: 2_000 };
    for (const [target, address] of this.addresses) {
      void this.clients.get(target)?.close();
      this.clients.set(target, createHttpClient({ ...common, server: `https://${address}`, connections: 16 }));
    }
  }

  async startLoad(): Promise<void> {
    const tunnels = (this.tunnels = await Tunnels.from(this.lab, WORKER));
    for (const host of SERVERS) this.addresses.set(host, await tunnels.to(`${ServersLab.ipOf(host)}:6443`));
    this.addresses.set(VIRTUAL_ADDRESS, await tunnels.to(`${VIRTUAL_ADDRESS}:6443`));
    this.connect();
    const api = this.api('host1');
    await eventually(() => api.patch(resources.namespaces, { namespace: '', name: LEDGER }, 'apply', ledger, apply));
    await eventually(() => api.patch(resources.daemonSets, { namespace, name: 'web' }, 'apply', daemonSet, apply));
    const { spec } = await eventually(() =>
      api.patch(resources.services, { namespace, name: 'web' }, 'apply', service, apply),
    );
    await this.untilAllServe();
    const web = await tunnels.to(`${spec?.clusterIP}:80`);
    this.requests = new Probe(() => httpGet(web, '/', 3_000));
    for (const target of this.addresses.keys()) this.writers.set(target, new Probe(() => this.write(target)));
    await this.untilRecovered();
  }

  /** Resolves when all servers are healthy, all pods are endpoints, and nothing fails. */
  async untilRecovered(): Promise<void> {
    await Promise.all([...this.writers.values()].map((writer) => writer.untilSteady(RECOVERY_MS)));
    await this.untilAllServe();
    await this.lab.waitUntilHealthy('host1');
    await this.requests?.untilSteady(RECOVERY_MS);
  }

  /** Begins a fault, and resolves when the others have taken over. The caller ends it with `restore`. */
  async fail(host: string, fault: FaultName): Promise<Outage & { restore(): Promise<unknown> }> {
    const others = SERVERS.filter((other) => other !== host);
    const api = this.api(others[0]!);
    const start = performance.now();
    const restore = await faults[fault](this.lab, host);
    const timed = async (done: Promise<unknown>): Promise<number> => (await done, (performance.now() - start) / 1000);
    const [controllers, endpoints] = await Promise.all([
      timed(this.schedulePod(api)),
      timed(eventually(async () => expect(await readyNodes(api)).not.toContain(host), RECOVERY_MS)),
    ]);
    const writer = (target: string): Probe => this.writers.get(target)!;
    await Promise.all([...others, VIRTUAL_ADDRESS].map((target) => writer(target).untilSteady(RECOVERY_MS)));
    await this.requests?.untilSteady(RECOVERY_MS);
    const apiGap = Math.max(...others.map((other) => writer(other).longestGap(start)));
    return { apiGap, virtualAddressGap: writer(VIRTUAL_ADDRESS).longestGap(start), controllers, endpoints, restore };
  }

  holdersOfVirtualAddress(): Promise<string[]> {
    return this.lab.holdersOf(VIRTUAL_ADDRESS, SERVERS);
  }

  /** Checks the writes that were acknowledged since the last call, and deletes them. Resolves with those that a server does not have. */
  async lostWrites(): Promise<string[]> {
    const names = this.acknowledged.splice(0);
    const lost = new Set<string>();
    for (const host of SERVERS) {
      const { items } = await eventually(() => this.api(host).list(resources.configMaps, { namespace: LEDGER }));
      const stored = new Set(items.map(({ metadata }) => metadata?.name));
      for (const name of names) if (!stored.has(name)) lost.add(name);
    }
    // On a busy machine, new writes would pile up faster than these are deleted, and each call would take longer.
    for (const writer of this.writers.values()) writer.isPaused = true;
    for (let at = 0; at < names.length; at += 8) {
      const remove = (name: string) => this.api('host1').delete(resources.configMaps, { namespace: LEDGER, name });
      // They only keep the store small, so one that stays does no harm.
      await Promise.allSettled(names.slice(at, at + 8).map(remove));
    }
    for (const writer of this.writers.values()) writer.isPaused = false;
    return [...lost];
  }

  async stopLoad(): Promise<void> {
    await Promise.all([...this.writers.values(), this.requests].map(async (probe) => probe?.stop()));
  }

  async close(): Promise<void> {
    await this.stopLoad();
    await Promise.all([...this.clients.values()].map((client) => client.close()));
    this.tunnels?.close();
  }

  logs(): string {
    return `${this.lab.logs(15)}\n── ${WORKER}\n${this.worker?.running.output.slice(-4000)}`;
  }

  private async untilAllServe(): Promise<void> {
    await eventually(async () => expect(await readyNodes(this.api('host1'))).toEqual([...SERVERS, WORKER]), START_MS);
  }

  private async write(target: string): Promise<void> {
    const name = `write-${this.count++}`;
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } };
    await this.api(target).raw({ method: 'POST', path: `/api/v1/namespaces/${LEDGER}/configmaps`, body });
    this.acknowledged.push(name);
  }

  /** Needs the Deployment controller, the ReplicaSet controller and the scheduler. */
  private async schedulePod(api: ObjectClient): Promise<void> {
    const name = `check-${this.count++}`;
    const matchLabels = { app: name };
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: {
        selector: { matchLabels },
        template: { metadata: { labels: matchLabels }, spec: { ...pod, nodeSelector } },
      },
    };
    await eventually(
      () => api.patch(resources.deployments, { namespace, name }, 'apply', deployment, apply),
      RECOVERY_MS,
    );
    await eventually(async () => {
      const { items } = await api.list(resources.pods, { namespace, labelSelector: `app=${name}` });
      expect(items[0]?.spec?.nodeName).toBe(WORKER);
    }, RECOVERY_MS);
    await eventually(() => api.deleteCollection(resources.deployments, { namespace }));
  }
}

async function readyNodes(api: ObjectClient): Promise<string[]> {
  const labelSelector = 'kubernetes.io/service-name=web';
  const { items } = await api.list(resources.endpointSlices, { namespace, labelSelector });
  const endpoints = items.flatMap((slice) => slice.endpoints ?? []);
  return endpoints.flatMap(({ conditions, nodeName = '' }) => (conditions?.ready ? [nodeName] : [])).sort();
}

const apply = { fieldManager: 'load' };
const nodeSelector = { 'kubernetes.io/hostname': WORKER };
const ledger = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: LEDGER } };
const pod = {
  terminationGracePeriodSeconds: 3,
  containers: [
    {
      name: 'web',
      image: 'nestor.local/node',
      imagePullPolicy: 'IfNotPresent',
      command: ['node', '-e', "require('http').createServer((_, response) => response.end('ok')).listen(8080)"],
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 },
    },
  ],
};
const daemonSet: DaemonSet = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
};
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
};
