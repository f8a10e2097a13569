import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type ClosableObjectClient, createHttpClient } from '#client';
import { freePlanIndex, networkPlan } from '#cluster';
import { type InformerDump } from '#controller';
import { removeNetworkPolicies, removeOverlay, removeServiceRules } from '#host-network';
import { systemClock } from '#machinery';
import { hostAddresses } from '#process';
import { connectToDocker, purgeNative } from '#runtime';
import { silentLogger } from '#telemetry';
import { components, electedComponents } from '../../../apps/components';
import { ensureDeploymentPki } from '../../../apps/server/src/cluster/keys/deployment-pki';
import { ComponentKeys } from '../../tools/component-keys';
import { freePorts } from '../../tools/free-ports';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { ProcessGroup } from '../../tools/process-group';
import { etcdCommand } from './etcd-command';

const run = promisify(execFile);
const dist = join(__dirname, '../../../dist/apps');
/** Another suite may have taken a port between the choice of a free one and its use. */
const TAKEN = /address already in use|EADDRINUSE/i;

/** Apps with leader election. */
const allElected = components.filter(({ isElected }) => isElected);
const optionalComponents = allElected.filter((component) => !electedComponents().includes(component));
export const electedApps = electedComponents().map(({ name }) => name);

/** Apps with leader election that only start if a test sets their number of replicas. Deployments do not need them. */
const optionalApps: readonly string[] = [
  'statefulset-controller',
  'daemonset-controller',
  'job-controller',
  'cronjob-controller',
  'volume-controller',
  'autoscaler',
  ...optionalComponents.map(({ name }) => name),
];
export const requiredApps = electedApps.filter((name) => !optionalApps.includes(name));

export interface ProcessClusterOptions {
  readonly runtime?: 'docker' | 'native' | 'fake';
  /** Number of node agents. Default 2. */
  readonly agents?: number;
  /** Number of replicas by app. Default 1 for store and dns, 0 for controllers that Deployments do not need, 2 for all others. */
  readonly replicas?: Readonly<Partial<Record<string, number>>>;
  /** The store: our own or a real etcd. In both cases the process is called `store`. */
  readonly store?: 'nestor' | 'etcd';
  /** Number of members of our own store. Default 1, which is called `store`; otherwise they are `store-0`, `store-1` … */
  readonly storeMembers?: number;
  /** Number of NATS servers in a mesh, on 127.0.0.1 and the addresses after it. Default 1. They are called `nats`, `nats-1` … */
  readonly brokers?: number;
  /** Whether each process only starts when those before it are ready, which takes longer but needs less of the machine. */
  readonly oneByOne?: boolean;
  /** Whether to start a `load-balancer` for the gateways. */
  readonly loadBalancer?: boolean;
  /** Additional environment variables by app (`node-controller`) or process (`node-controller-1`). */
  readonly env?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/**
 * A cluster with a separate process for each component, most of them twice, and a real broker: `nats`, `store`, `gateway-0`, `scheduler-1` … Each
 * can be killed, stopped, paused and restarted. Logs are in `directory`.
 */
export class ProcessCluster extends ProcessGroup {
  /** Base URLs of the gateways. */
  readonly servers: string[] = [];
  /** Client URLs of the store's members. */
  readonly storeEndpoints: string[] = [];
  /** Base URL of the load balancer; '' if there is none. */
  balancer = '';

  /** Part of the names of networks and rules that agents create on the machine. */
  readonly clusterName = randomBytes(4).toString('hex');

  /** Address ranges that nothing else on the machine uses, such as pods that another suite has left behind. */
  readonly network = networkPlan({ plan: freePlanIndex() });

  /** Data directories of the agents. */
  readonly dataDirectories: readonly string[];

  private readonly keys = new ComponentKeys(join(this.directory, 'pki'));

  private constructor(private readonly options: ProcessClusterOptions) {
    super();
    const { agents = 2 } = options;
    this.dataDirectories = Array.from({ length: agents }, (_, index) => join(this.directory, `agent-${index}`));
  }

  /** Resolves when every process is ready. */
  static async start(options: ProcessClusterOptions = {}): Promise<ProcessCluster> {
    for (let attempt = 1; ; attempt++) {
      const cluster = new ProcessCluster(options);
      try {
        await cluster.plan();
        await cluster.startProcesses();
        return cluster;
      } catch (error) {
        const isTaken = [...cluster.processes.values()].some((one) => !one.isRunning && TAKEN.test(one.log));
        await cluster.stop();
        if (attempt === 2 || !isTaken) throw error;
      }
    }
  }

  kill = (name: string): Promise<void> => this.get(name).kill();
  stopProcess = (name: string): Promise<number | null> => this.get(name).stop();
  pause = (name: string): void => this.get(name).pause();
  cont = (name: string): void => this.get(name).cont();

  /** Kills a process with SIGKILL and starts it again. Resolves when it is ready. */
  async restart(name: string): Promise<void> {
    await this.kill(name);
    this.get(name).start();
    await this.get(name).ready();
  }

  private async startProcesses(): Promise<void> {
    for (const one of this.processes.values()) {
      one.start();
      // Members of the store are only ready together.
      if (this.options.oneByOne === true && !one.name.startsWith('store')) await this.runningReady();
    }
    await this.ready();
  }

  private async runningReady(): Promise<void> {
    const running = [...this.processes.values()].filter((one) => one.isRunning);
    await Promise.all(running.map((one) => one.ready()));
  }

  /** Stops all processes, `nats` and `store` last, and removes the files. */
  override async stop(): Promise<void> {
    const isLate = (name: string): boolean => /^(nats|store)(-\d+)?$/.test(name);
    const all = [...this.processes.values()];
    for (const one of all) one.cont();
    await Promise.all(all.filter(({ name }) => !isLate(name) && !name.startsWith('gateway')).map((one) => one.stop()));
    await Promise.all(all.filter(({ name }) => name.startsWith('gateway')).map((one) => one.stop()));
    await Promise.all(all.filter(({ name }) => isLate(name)).map((one) => one.stop()));
    if ((this.options.runtime ?? 'fake') !== 'fake') await this.removeFromHost();
    await super.stop();
  }

  /** Runs kubectl with the first gateway. Rejects with its output if it fails. */
  async kubectl(...args: string[]): Promise<string> {
    return this.kubectlAt(0, ...args);
  }

  async kubectlAt(gateway: number, ...args: string[]): Promise<string> {
    const { stdout } = await run(await kubectlPath('v36'), args, { env: this.clientEnv(gateway), maxBuffer: 64 << 20 });
    return stdout;
  }

  /** A client with administrator permissions. @param server default: the first gateway */
  client(server = this.servers[0] ?? '', options: { readonly deadlineMs?: number } = {}): ClosableObjectClient {
    const pem = (name: string): string => readFileSync(this.pki('authority', name), 'utf8');
    const [ca, cert, key] = [pem('ca.crt'), pem('admin.crt'), pem('admin.key')];
    const common = { clock: systemClock, random: Math.random, userAgent: 'test/1' };
    return createHttpClient({ server, ca, cert, key, ...common, ...options });
  }

  /** Path of a file in a component's folder. */
  pki(folder: string, name: string): string {
    return this.keys.file(folder, name);
  }

  async kubectlStream(gateway: number, ...args: string[]): Promise<ChildProcess> {
    return spawn(await kubectlPath('v36'), args, { env: this.clientEnv(gateway), stdio: ['ignore', 'pipe', 'pipe'] });
  }

  /** The contents of a process's informers, by resource. */
  async informers(name: string): Promise<Readonly<Record<string, InformerDump>>> {
    return JSON.parse((await this.get(name).get('/debug/informers')).text) as Record<string, InformerDump>;
  }

  /** The name of the process that leads an app, from the identity in its lease and the logs. */
  async leaderOf(app: string): Promise<string> {
    const holder = await this.kubectl(
      'get',
      'lease',
      app,
      '-n',
      'kube-system',
      '-o',
      'jsonpath={.spec.holderIdentity}',
    );
    const found = [...this.processes.values()].find(
      ({ name, log }) => name.startsWith(`${app}-`) && log.includes(holder),
    );
    if (holder === '' || found === undefined) throw new Error(`${app} has no leader`);
    return found.name;
  }

  /** Removes containers and networks, which agents leave running when they stop. */
  private async removeFromHost(): Promise<void> {
    if (this.options.runtime === 'docker') {
      const docker = connectToDocker();
      await docker.purgeCluster(this.clusterName).finally(() => docker.close());
    }
    for (const directory of this.dataDirectories) {
      const options = { directory: join(directory, 'native'), cluster: this.clusterName, clock: systemClock };
      await purgeNative(options).catch((error: NodeJS.ErrnoException) => {
        // The agents share the cluster's cgroup, which only the last purge can remove.
        if (error.code !== 'EBUSY' || directory === this.dataDirectories.at(-1)) throw error;
      });
    }
    const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
    const own = mounts.map((line) => line.split(' ')[1] ?? '').filter((path) => path.startsWith(`${this.directory}/`));
    for (const path of own.reverse()) await run('umount', [path]);
    const network = { cluster: this.clusterName, clusterCidr: this.network.clusterCidr, logger: silentLogger() };
    await removeServiceRules(network);
    await removeNetworkPolicies(network);
    await removeOverlay(network);
  }

  private clientEnv(gateway: number): NodeJS.ProcessEnv {
    return { ...process.env, KUBECONFIG: join(this.directory, `kubeconfig-${gateway}`), HOME: this.directory };
  }

  /** Creates keys, chooses ports, and lists the processes in order of dependence. */
  private async plan(): Promise<void> {
    const { runtime = 'fake', storeMembers = 1, brokers = 1 } = this.options;
    const address = hostAddresses()[0] ?? '127.0.0.1';
    const { keys } = this;
    const gateways = this.replicas('gateway', 2);
    const brokerHosts = Array.from({ length: brokers }, (_, index) => `127.0.0.${index + 1}`);
    const [natsPort = 0, routePort = 0, balancerPort, ...ports] = await freePorts(3 + storeMembers + gateways);
    const [storePorts, gatewayPorts] = [ports.slice(0, storeMembers), ports.slice(storeMembers)];
    const agentNames = this.dataDirectories.map((_, index) => `node-${index}`);
    this.storeEndpoints.push(...storePorts.map((port) => `https://127.0.0.1:${port}`));
    this.servers.push(...gatewayPorts.map((port) => `https://127.0.0.1:${port}`));
    await ensureDeploymentPki({
      directory: keys.directory,
      gatewayHosts: [address],
      storeHosts: [],
      natsHosts: brokerHosts,
      nodes: agentNames,
      server: this.servers[0] ?? '',
      serviceAddress: this.network.apiService,
      clusterDomain: 'cluster.local',
      natsMount: join(keys.directory, 'nats'),
      natsPort,
      ...(brokers > 1 && { natsMesh: { port: routePort, hosts: brokerHosts } }),
    });
    this.addBrokers(brokerHosts);

    // The gateways report the address of NATS to the components.
    const API_SERVERS = this.servers.join(',');
    if (this.options.store === 'etcd') await this.addEtcd(storePorts[0] ?? 0);
    else await this.addStore(storePorts);
    for (const [index, port] of gatewayPorts.entries()) {
      await this.addApp('gateway', `gateway-${index}`, {
        ...keys.gateway(),
        NATS_URL: brokerHosts.map((host) => `tls://${host}:${natsPort}`).join(','),
        GATEWAY_URLS: API_SERVERS,
        STORE_ENDPOINTS: this.storeEndpoints.join(','),
        LISTEN_ADDRESS: `0.0.0.0:${port}`,
        ADVERTISE_ADDRESS: address,
        PROXY_CLIENT_CERT_FILE: keys.file('gateway', 'front-proxy-client.crt'),
        PROXY_CLIENT_KEY_FILE: keys.file('gateway', 'front-proxy-client.key'),
        REQUESTHEADER_CLIENT_CA_FILE: keys.file('gateway', 'front-proxy-ca.crt'),
      });
      const admin = readFileSync(keys.file('admin', 'kubeconfig'), 'utf8');
      const content = admin.replace(this.servers[0] ?? '', this.servers[index] ?? '');
      writeFileSync(join(this.directory, `kubeconfig-${index}`), content, { mode: 0o600 });
    }
    if (this.options.loadBalancer === true) {
      this.balancer = `https://127.0.0.1:${balancerPort}`;
      const BACKENDS = gatewayPorts.map((port) => `127.0.0.1:${port}`).join(',');
      const LISTEN_ADDRESS = `127.0.0.1:${balancerPort}`;
      await this.addApp('load-balancer', 'load-balancer', {
        BACKENDS,
        LISTEN_ADDRESS,
        API_SERVERS,
        ...keys.client('load-balancer'),
      });
    }
    for (const component of allElected) {
      const app = component.name;
      for (let index = 0; index < this.replicas(app, optionalApps.includes(app) ? 0 : 2); index++) {
        const name = `${app}-${index}`;
        await this.addApp(app, name, { API_SERVERS, ...keys.controller(component), REPLICA: name });
      }
    }
    if (this.replicas('dns', 1) > 0) {
      await this.addApp('dns', 'dns', { API_SERVERS, ...keys.client('dns'), LISTEN_ADDRESS: '127.0.0.1:0' });
    }
    for (const [index, nodeName] of agentNames.entries()) {
      const dataDir = this.dataDirectories[index] ?? '';
      mkdirSync(dataDir);
      // Pods that run as other users need to traverse the directory.
      chmodSync(this.directory, 0o711);
      await this.addApp('node-agent', `node-agent-${index}`, {
        API_SERVERS,
        ...keys.client(`node-${nodeName}`),
        NODE_NAME: nodeName,
        NODE_IP: address,
        RUNTIME: runtime,
        DATA_DIR: dataDir,
        CLUSTER_NAME: this.clusterName,
        LISTEN_ADDRESS: '0.0.0.0:0',
      });
    }
  }

  private addBrokers(hosts: readonly string[]): void {
    const common = this.pki('nats', 'nats.conf');
    if (hosts.length === 1) return void this.add({ name: 'nats', command: ['nats-server', '-c', common] });
    for (const [index, host] of hosts.entries()) {
      const name = index === 0 ? 'nats' : `nats-${index}`;
      const file = join(this.directory, `${name}.conf`);
      writeFileSync(file, readFileSync(common, 'utf8').replaceAll('0.0.0.0', host));
      this.add({ name, command: ['nats-server', '-c', file] });
    }
  }

  private async addStore(ports: readonly number[]): Promise<void> {
    const peerPorts = ports.length === 1 ? [] : await freePorts(ports.length);
    const names = ports.length === 1 ? ['store'] : ports.map((_, index) => `store-${index}`);
    const members = peerPorts.map((port, index) => `${names[index]}=https://127.0.0.1:${port}`);
    for (const [index, name] of names.entries()) {
      const peers = {
        STORE_NAME: name,
        STORE_CLIENT_URLS: `https://127.0.0.1:${ports[index]}`,
        STORE_PEER_LISTEN_ADDRESS: `127.0.0.1:${peerPorts[index]}`,
        STORE_INITIAL_CLUSTER: members.join(','),
        PEER_CERT_FILE: this.pki('store', 'tls.crt'),
        PEER_KEY_FILE: this.pki('store', 'tls.key'),
        PEER_CA_FILE: this.pki('store', 'ca.crt'),
      };
      await this.addApp('store', name, {
        STORE_DATA_DIR: join(this.directory, name),
        LISTEN_ADDRESS: `127.0.0.1:${ports[index]}`,
        ...this.keys.serving('store'),
        ...(members.length === 0 ? {} : peers),
      });
    }
  }

  private async addEtcd(port: number): Promise<void> {
    const [peerPort = 0, healthPort] = await freePorts(2);
    const health = `127.0.0.1:${healthPort}`;
    const pki = (name: string): string => this.pki('store', name);
    const directory = join(this.directory, 'etcd');
    const command = etcdCommand({ directory, port, peerPort, health, pki });
    this.add({ name: 'store', command, health: `http://${health}`, readyPath: '/health' });
  }

  private replicas(app: string, otherwise: number): number {
    return this.options.replicas?.[app] ?? otherwise;
  }

  private async addApp(app: string, name: string, env: Record<string, string>): Promise<void> {
    const [port] = await freePorts(1);
    const more = { ...this.options.env?.[app], ...this.options.env?.[name] };
    const health = `127.0.0.1:${port}`;
    const ranges = { CLUSTER_CIDR: this.network.clusterCidr, SERVICE_CIDR: this.network.serviceCidr };
    const settings = { HEALTH_ADDRESS: health, ...ranges, ...env, ...more };
    const command = [process.execPath, join(dist, app, 'main.js')] as const;
    this.add({ name, command, env: settings, health: `http://${health}` });
  }
}
