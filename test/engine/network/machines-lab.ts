import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { electedComponents } from '../../../apps/components';
import { ensureDeploymentPki } from '../../../apps/server/src/cluster/keys/deployment-pki';
import { ComponentKeys } from '../../tools/component-keys';
import { eventually } from '../../tools/eventually';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { ProcessGroup } from '../../tools/process-group';
import { NamespaceLab } from './namespace-lab';

const run = promisify(execFile);
const dist = join(__dirname, '../../../dist/apps');
const API_SERVERS = 'https://192.0.2.10:6443';

/**
 * A cluster on three machines, each with its own Docker, and its control plane on a fourth:
 *
 *     switch ─┬─ control 192.0.2.10: broker, store, gateway, controllers, scheduler, name server
 *             ├─ outside 192.0.2.20: not part of the cluster
 *             ├─ host1   192.0.2.11: dockerd, node agent, and an ingress if the test starts it
 *             ├─ host2   192.0.2.12 …
 *             └─ host3
 *
 * Services of type LoadBalancer get 192.0.2.200 or 192.0.2.201.
 */
export class MachinesLab extends NamespaceLab {
  static readonly clusterCidr = '10.244.0.0/16';
  static readonly cluster = 'machines';
  static readonly outsideIp = '192.0.2.20';
  readonly hosts = ['host1', 'host2', 'host3'] as const;
  private readonly group = new ProcessGroup(this.directory);
  private readonly keys = new ComponentKeys(join(this.directory, 'pki'));

  private constructor(
    private readonly backend: string,
    private readonly settings: Readonly<Record<string, string>>,
  ) {
    super();
  }

  /** @param settings environment variables for the gateway, the controllers and the node agents */
  static create(backend: string, settings: Readonly<Record<string, string>> = {}): Promise<MachinesLab> {
    return new MachinesLab(backend, settings).setUp();
  }

  static ipOf(host: string): string {
    return `192.0.2.1${host.slice(-1)}`;
  }

  /** Runs a program on a host and resolves to its output. */
  async on(host: string, ...argv: string[]): Promise<string> {
    return this.machine(host).run(...argv);
  }

  /** Runs kubectl on the control plane's machine. Rejects with its output if it fails. */
  async kubectl(...args: string[]): Promise<string> {
    const [program, ...argv] = await this.kubectlCommand(args);
    return (await run(program, argv, { env: this.clientEnv, maxBuffer: 64 << 20 })).stdout;
  }

  async json<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.kubectl(...args, '-o', 'json')) as T;
  }

  async apply(objects: readonly object[]): Promise<void> {
    const file = join(this.directory, 'objects.json');
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
    await this.kubectl('apply', '-f', file);
  }

  /** Starts a kubectl that runs until the lab is destroyed. */
  async kubectlStream(...args: string[]): Promise<ChildProcess> {
    const [program, ...argv] = await this.kubectlCommand(args);
    return this.keep(spawn(program, argv, { env: this.clientEnv, stdio: ['ignore', 'pipe', 'inherit'] }));
  }

  /** Kills the node agent of a host and starts one with this overlay backend. */
  async restartAgent(host: string, backend: string): Promise<void> {
    await this.group.get(`agent-${host}`).kill();
    // Killing the wrapper process also ends the agent, but a moment later.
    await eventually(async () => {
      if ((await this.on(host, 'ps', '-eo', 'args')).includes('node-agent/main.js')) throw new Error('still there');
    });
    this.startAgent(host, backend);
  }

  /** Starts an ingress on a host. */
  startIngress(host: string): void {
    const env = { API_SERVERS, ...this.keys.client('ingress'), INGRESS_ADDRESSES: MachinesLab.ipOf(host) };
    this.startApp(`ingress-${host}`, this.machine(host).prefix, 'ingress', env);
  }

  /** The last lines of the logs of all processes. */
  logs(lines?: number): string {
    return this.group.logs(lines);
  }

  override async destroy(): Promise<void> {
    await Promise.all(
      [...this.group.processes.values()].map((one) => (one.name.startsWith('agent') ? one.kill() : one.stop())),
    );
    await super.destroy();
  }

  /** Namespaces, processes, mounts and cgroups of the lab that still exist. After `destroy` there must be none. */
  leftovers(): string[] {
    const own = [this.directory, this.namespace('')];
    const isOwn = (text: string): boolean => own.some((name) => text.includes(name));
    const processes = readdirSync('/proc').filter((entry) => /^\d+$/.test(entry));
    return [
      ...readdirSync('/run/netns'),
      ...processes.map((pid) => readIfThere(`/proc/${pid}/cmdline`)),
      ...readFileSync('/proc/self/mounts', 'utf8').split('\n'),
      ...readdirSync('/sys/fs/cgroup').flatMap((hierarchy) => readdirSync(join('/sys/fs/cgroup', hierarchy))),
    ].filter(isOwn);
  }

  protected async build(): Promise<void> {
    await this.addSwitch();
    const addresses = [
      ['control', '192.0.2.10'],
      ['outside', MachinesLab.outsideIp],
      ...this.hosts.map((host) => [host, MachinesLab.ipOf(host)] as const),
    ] as const;
    for (const [name, ip] of addresses) {
      await this.add(name);
      await this.plug(name, ip);
    }
    await this.serve('outside');
    const booting = this.hosts.map((host) => this.bootMachine(host));
    // `allSettled`, so that machines that did boot are known to `destroy` if another one fails.
    for (const result of await Promise.allSettled(booting)) if (result.status === 'rejected') throw result.reason;
    await this.startControlPlane();
    for (const host of this.hosts) this.startAgent(host, this.backend);
  }

  private async startControlPlane(): Promise<void> {
    const { keys } = this;
    await ensureDeploymentPki({
      directory: keys.directory,
      gatewayHosts: ['192.0.2.10'],
      storeHosts: [],
      natsHosts: ['192.0.2.10'],
      nodes: this.hosts,
      server: API_SERVERS,
      serviceAddress: '10.96.0.1',
      clusterDomain: 'cluster.local',
      natsMount: join(keys.directory, 'nats'),
      natsPort: 4222,
    });
    const control = this.within('control');
    const app = (name: string, env: Record<string, string>): void => this.startApp(name, control, name, env);
    this.group
      .add({ name: 'nats', command: [...control, 'nats-server', '-c', keys.file('nats', 'nats.conf')] })
      .start();
    app('store', { STORE_DATA_DIR: join(this.directory, 'store') });
    app('gateway', {
      ...keys.gateway(),
      NATS_URL: 'tls://192.0.2.10:4222',
      STORE_ENDPOINTS: 'http://127.0.0.1:2379',
      ADVERTISE_ADDRESS: '192.0.2.10',
      ...this.settings,
    });
    const settings = { API_SERVERS, LOAD_BALANCER_POOL: '192.0.2.200-192.0.2.201', ...this.settings };
    for (const component of electedComponents()) app(component.name, { ...keys.controller(component), ...settings });
    // The name server needs the API to create its Service.
    await eventually(() => this.kubectl('get', '--raw', '/readyz'), 60_000);
    app('dns', { API_SERVERS, ...keys.client('dns'), LISTEN_ADDRESS: '192.0.2.10:53', CLUSTER_DNS: '10.96.0.10' });
  }

  private startAgent(host: string, backend: string): void {
    const data = join(this.directory, `${host}-data`);
    mkdirSync(data, { recursive: true });
    this.startApp(`agent-${host}`, this.machine(host).prefix, 'node-agent', {
      API_SERVERS,
      ...this.keys.client(`node-${host}`),
      NODE_NAME: host,
      NODE_IP: MachinesLab.ipOf(host),
      DATA_DIR: data,
      CLUSTER_NAME: MachinesLab.cluster,
      CLUSTER_CIDR: MachinesLab.clusterCidr,
      CLUSTER_DNS: '10.96.0.10',
      // A lost node is noticed after this time. Unlike the default Lease, a short one is also renewed while Docker is slow to respond.
      NODE_LEASE_DURATION_SECONDS: '16',
      ...this.settings,
      OVERLAY: backend,
    });
  }

  private startApp(name: string, prefix: [string, ...string[]], app: string, env: Record<string, string>): void {
    this.group.add({ name, command: [...prefix, process.execPath, join(dist, app, 'main.js')], env }).start();
  }

  private async kubectlCommand(args: readonly string[]): Promise<[string, ...string[]]> {
    return [...this.within('control'), await kubectlPath('v36'), ...args];
  }

  private get clientEnv(): NodeJS.ProcessEnv {
    return { PATH: process.env['PATH'], KUBECONFIG: this.keys.file('admin', 'kubeconfig'), HOME: this.directory };
  }
}

/** The content of a file, or '' if it does not exist: processes may end while /proc is read. */
function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
