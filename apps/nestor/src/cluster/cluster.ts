import { hostname } from 'node:os';
import { join } from 'node:path';
import { resources } from '#api';
import { type Bus, createInProcessBus, createNatsBus } from '#bus';
import { alwaysLeader, type BusInformerFactory, createInformerFactory } from '#controller';
import { hostNetworkError, podNetworkOptions } from '#host-network';
import { type Clock, delay, hasReason, nodeNameOf, systemClock, Semaphore } from '#machinery';
import { kubeletClientRequest } from '#pki';
import { ensureNodeNetwork, nodeAddress, resolverAddress } from '#runtime';
import {
  ClientFactory,
  ComponentDependencies,
  hostAddresses,
  hostIpv6Address,
  ineffectiveSettings,
  readSettings,
  type Setting,
  type SettingsTable,
  settingsWith,
  users,
} from '#process';
import { Registry, type RunningComponent } from '#telemetry';
import { components, electedComponents, federationComponents } from '../../../components';
import { component as dashboard } from '../../../dashboard/component';
import { announceDns, createDns } from '../../../dns';
import { createGateway, type RunningGateway } from '../../../gateway';
import { component as ingress } from '../../../ingress/component';
import { component as logs } from '../../../logs/component';
import { createNodeAgent, nodeConfigOf, nodeSettings } from '../../../node-agent';
import { type ClusterIdentity, type ClusterPki } from './cluster-state';
import { DatabaseOnDemand } from './database-on-demand';
import { type ClusterOptions } from './cluster-options';
import { gatewayConfigOf } from './gateway-config';
import { type IngressPorts, startIngress } from './start-ingress';
import { type NetworkHooks, overlayBackend, startNetwork } from './start-network';
import { stopComponents } from './stop-components';
import { freePort } from './free-ports';
import { type NetworkPlan, networkPlan } from './network-plan';
import { chooseRuntime, type RuntimeChoice } from './runtime-choice';

export { ensureNodeIdentity, type NodeIdentity } from '../../../node-agent';
export { removeNetworkPolicies, removeOverlay, removeServiceRules } from '#host-network';

export interface RunningCluster extends RunningComponent {
  readonly server: string;
  readonly runtime: string;
  readonly notes: readonly string[];
  /** Node agents by node name. */
  readonly agents: ReadonlyMap<string, RunningComponent>;
  /** The caches that the components share. */
  readonly informers: BusInformerFactory;
  /** Whether no component has pending work; see `RunningComponent`. */
  isIdle(): boolean;
  /** The machine's address that nodes, endpoints and certificates have. */
  readonly hostIp: string;
  problems(): readonly string[];
  /** The writes that components are retrying, with the reasons. */
  refusedWrites(): readonly string[];
  /** Starts the log service, if it does not run yet. */
  startLogs(): Promise<void>;
  /** Starts the ingress. Resolves with its ports. */
  startIngress(ports: IngressPorts): Promise<IngressPorts>;
  /** Starts the log service and the dashboard. Resolves with the URL of the dashboard. */
  startDashboard(): Promise<string>;
}

const READY_TIMEOUT_MS = 30_000;
const REFUSED_TIMEOUT_MS = 2_000;
const POLL_MS = 10;
const DNS_PORT = 53;
/** How many node agents start at a time: each waits for several answers of the API. */
const CONCURRENT_AGENTS = 64;
/** The default port of the Kubernetes Dashboard. If it is in use, the system picks a free one. */
const DASHBOARD_PORT = 8443;

/**
 * The composition root: starts every component in one process, dependencies first, and stops them in reverse order.
 * Resolves when the cluster can run pods. It also resolves if it cannot, as long as the API serves: `notes`, `problems` and
 * `refusedWrites` then have the reasons.
 */
export async function startCluster(options: ClusterOptions): Promise<RunningCluster> {
  const components: RunningComponent[] = [];
  // In real time: the clock of a test may stand still.
  const stop = (): Promise<void> => stopComponents(components, systemClock, options.logger);
  try {
    const started = await new Composition(options, components).start();
    const isIdle = (): boolean => components.every((component) => component.isIdle?.() !== false);
    return { ...started, name: 'cluster', isIdle, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** The settings of components that `nestor up` takes from environment variables. */
function environmentTable(): SettingsTable {
  const settings = components.flatMap((component) => Object.entries<Setting>(component.settings));
  const isKnown = (name: string): boolean =>
    Object.hasOwn(nodeSettings, name) ||
    /^(?:ADMISSION|AUTHENTICATION|PROMETHEUS|DATABASE|FEDERATION|INGRESS|LOAD_BALANCER|LOGS|OIDC|AUDIT|ENCRYPTION)_/.test(
      name,
    );
  return Object.fromEntries(settings.filter(([name]) => isKnown(name)));
}

/** @throws SettingsError for invalid variables */
export function settingsFromEnvironment(env: NodeJS.ProcessEnv): Readonly<Record<string, unknown>> {
  return readSettings(environmentTable(), env);
}

/** Notes on variables that are set and have no effect. */
export function ineffectiveVariables(env: NodeJS.ProcessEnv): string[] {
  return ineffectiveSettings(environmentTable(), env);
}

class Composition {
  private readonly clock: Clock;
  private readonly random = Math.random;
  private readonly nodeNames: readonly string[];
  private readonly agents = new Map<string, RunningComponent>();
  private readonly hostIp: string;
  /** Why pods cannot reach other networks. Only set without root, when the node has a network namespace. */
  private networkProblem: string | undefined;
  private readonly notes: string[] = [];
  private isDnsPending = false;
  /** Absent until the log service is wanted. */
  private logs: Promise<void> | undefined;

  constructor(
    private readonly options: ClusterOptions,
    /** Started components, in the order of their start. */
    private readonly components: RunningComponent[],
  ) {
    this.clock = options.clock ?? systemClock;
    const { nodes, nodeName = machineName, relay } = options;
    this.hostIp = relay === undefined ? (hostAddresses()[0] ?? '127.0.0.1') : nodeAddress;
    this.nodeNames = Array.from({ length: nodes }, (_, index) => nodeName(index));
  }

  async start(): Promise<Omit<RunningCluster, 'name' | 'isIdle' | 'stop'>> {
    const { state, progress, nodes, logger } = this.options;
    const { clock, random } = this;
    const identity = await state.identity(nodes);
    const plan = networkPlan(identity.plan, identity.podPrefix, this.options.isDualStack);
    if (nodes > plan.maxNodes) {
      this.notes.push(
        `${nodes - plan.maxNodes} nodes stay NotReady: the addresses of this cluster, ${plan.clusterCidr}, are enough for ${plan.maxNodes}. A new data directory gets a range that fits.`,
      );
    }
    progress('loading keys and state');
    if (this.options.relay !== undefined) this.networkProblem = await ensureNodeNetwork(plan);
    const [pki, [choice, networkError]] = await Promise.all([this.startPki(plan), this.chooseRuntime(identity, plan)]);
    this.notes.push(...choice.notes);
    const bus = await this.startBus();
    const gateway = await this.startGateway(plan, pki, bus);
    const server = `https://127.0.0.1:${gateway.port}`;
    await state.announce(pki, server);
    pki.certificates.admin.onRenewed(() => {
      state
        .announce(pki, server)
        .catch((error: unknown) => logger.error({ err: error }, 'cannot write the renewed kubeconfig'));
    });

    progress('starting controllers');
    const clients = new ClientFactory({ bus, clock, random });
    const informers = this.startInformers(bus, clients);
    const postgres = this.add(new DatabaseOnDemand({ directory: join(state.root, 'postgres'), clock, logger }));
    const dependencies = this.add(
      new ComponentDependencies({
        bus,
        clients,
        informers,
        clock,
        random,
        logger,
        serving: { keyPair: pki.certificates.components, caPem: pki.ca.certificatePem },
        postgres,
        // The lock on the data directory ensures that no other instance runs.
        elector: alwaysLeader,
        metrics: () => new Registry(),
      }),
    );
    // Nodes whose ports no other machine reaches have no addresses for load balancers.
    const isUnreachable = choice.hasRealPods && (networkError !== undefined || this.options.relay !== undefined);
    const chosen = this.knownSettings(plan, pki, server);
    if (isUnreachable && chosen['LOAD_BALANCER_POOL'] !== undefined) {
      this.notes.push('LOAD_BALANCER_POOL has no effect: other machines cannot reach Services of this one');
    }
    const known = {
      ...chosen,
      ...(isUnreachable ? { LOAD_BALANCER_ADDRESSES: 'none', LOAD_BALANCER_POOL: undefined } : {}),
    };
    await Promise.all([this.startControllers(known, dependencies), choice.prepare()]);

    progress(`starting ${nodes === 1 ? 'a node' : `${nodes} nodes`} on ${choice.name}`);
    if (choice.hasRealPods) await this.startDns(plan, dependencies);
    const hooks = choice.hasRealPods ? await this.startNetwork(identity, plan, dependencies, networkError) : {};
    await this.startAgents(plan, pki, dependencies, choice, hooks);
    const missing = this.followReadiness(informers, choice);
    await this.waitUntilReady(missing, clients);
    const startLogs = (): Promise<void> => this.startLogs(known, dependencies);
    if (await hasLogs(clients)) {
      startLogs().catch((error: unknown) => logger.error({ err: error }, 'the log service does not start'));
    }
    const startDashboard = async (): Promise<string> => {
      await startLogs();
      return this.startDashboard({ ...known, CLUSTER_NAME: identity.name }, dependencies);
    };
    return {
      server,
      runtime: choice.name,
      notes: this.notes,
      hostIp: this.hostIp,
      problems: () => [...this.components.flatMap((component) => component.problems?.() ?? []), ...missing()],
      refusedWrites: () => clients.refusedWrites.list(),
      agents: this.agents,
      informers,
      startLogs,
      startDashboard,
      startIngress: (ports) =>
        startIngress(ports, {
          component: ingress,
          hasRealPods: choice.hasRealPods,
          relay: this.options.relay,
          known,
          dependencies,
          add: (component) => this.add(component),
        }),
    };
  }

  private add<T extends RunningComponent>(component: T): T {
    this.components.push(component);
    this.options.signal.throwIfAborted();
    return component;
  }

  private async startPki(plan: NetworkPlan): Promise<ClusterPki> {
    const { state, logger } = this.options;
    const pki = await state.pki(plan, this.nodeNames[0] ?? machineName(0), { clock: this.clock, logger });
    return this.add({ name: 'certificates', ...pki });
  }

  private async startBus(): Promise<Bus> {
    const { bus: given, logger } = this.options;
    if (typeof given === 'object') return given;
    const bus =
      given === undefined
        ? createInProcessBus({ clock: this.clock, random: this.random, logger })
        : await createNatsBus({ servers: [given], name: 'nestor', logger });
    this.add({ name: 'bus', stop: () => bus.close() });
    return bus;
  }

  private async startGateway(plan: NetworkPlan, pki: ClusterPki, bus: Bus): Promise<RunningGateway> {
    const { state, host = '0.0.0.0', logger } = this.options;
    const port = await this.announcePort();
    const opened = await state.openStore({ clock: this.clock, logger });
    this.add({ name: 'store', stop: () => opened.close() });
    const { store } = opened;
    const config = gatewayConfigOf(this.options, plan, pki, { host, port, hostIp: this.hostIp });
    return this.add(await createGateway(config, { store, bus, logger, clock: this.clock, random: this.random }));
  }

  /** Without root, opens the API port in the host's network and forwards it to the same port in this namespace. */
  private async announcePort(): Promise<number> {
    const { relay, port } = this.options;
    if (relay === undefined) return port;
    const opened = await relay.open('tcp', { ip: '0.0.0.0', port }, { ip: '127.0.0.1', port: 0 });
    this.add({ name: 'api port', stop: () => Promise.resolve(opened.close()) });
    return opened.port;
  }

  private startInformers(bus: Bus, clients: ClientFactory): BusInformerFactory {
    const { clock, random } = this;
    const client = clients.as(users.informers, 'kube-controller-manager');
    const informers = createInformerFactory({ bus, client, clock, random, logger: this.options.logger });
    this.add({ name: 'informers', stop: () => informers.stop() });
    return informers;
  }

  /** Settings that depend on this cluster. All others have their defaults. */
  private knownSettings(plan: NetworkPlan, pki: ClusterPki, server: string): Readonly<Record<string, unknown>> {
    return {
      ...this.options.settings,
      API_SERVERS: [server],
      CLUSTER_CIDR: plan.ipv6 === undefined ? [plan.clusterCidr] : [plan.clusterCidr, plan.ipv6.clusterCidr],
      TLS_CA_FILE: pki.ca.certificatePem,
      SIGNING_KEY_FILE: pki.ca.keyPem,
      SERVICE_ACCOUNT_KEY_FILE: pki.serviceAccountKeyPem,
      // In a user namespace, the first address is not the one that the gateway reaches.
      ...(this.options.relay === undefined ? {} : { ADVERTISE_ADDRESS: this.hostIp }),
    };
  }

  private async startControllers(
    known: Readonly<Record<string, unknown>>,
    dependencies: ComponentDependencies,
  ): Promise<void> {
    const needed = this.options.isFederation === true ? federationComponents : electedComponents;
    for (const component of needed) {
      this.add(await component.create(settingsWith(component.settings, known), dependencies));
    }
  }

  private startLogs(known: Readonly<Record<string, unknown>>, dependencies: ComponentDependencies): Promise<void> {
    this.logs ??= logs.create(settingsWith(logs.settings, known), dependencies).then(
      (component) => void this.add(component),
      (error: unknown) => {
        this.logs = undefined;
        throw error;
      },
    );
    return this.logs;
  }

  /** @returns the URL of the dashboard */
  private async startDashboard(
    known: Readonly<Record<string, unknown>>,
    dependencies: ComponentDependencies,
  ): Promise<string> {
    const { relay, signal } = this.options;
    const host = '127.0.0.1';
    const started: RunningComponent[] = [];
    try {
      const port = await freePort(host, DASHBOARD_PORT);
      let listenPort = port;
      if (relay !== undefined) {
        // Without root, the browser is outside this network namespace.
        const opened = await relay.open('tcp', { ip: host, port }, { ip: host, port: 0 });
        started.push({ name: 'dashboard port', stop: () => Promise.resolve(opened.close()) });
        listenPort = opened.port;
      }
      const settings = settingsWith(dashboard.settings, { ...known, LISTEN_ADDRESS: { host, port: listenPort } });
      started.push(await dashboard.create(settings, dependencies));
      signal.throwIfAborted();
      this.components.push(...started);
      return `https://localhost:${port}`;
    } catch (error) {
      for (const component of started.reverse()) await component.stop();
      throw error;
    }
  }

  /** Runs the DNS server on the pods' bridge, and publishes it as the Service `kube-dns`, which pods have in resolv.conf. */
  private async startDns(plan: NetworkPlan, dependencies: ComponentDependencies): Promise<void> {
    const listen = [{ address: plan.gateway, port: DNS_PORT }];
    const upstreams =
      this.options.relay === undefined ? {} : { upstreams: [{ address: resolverAddress, port: DNS_PORT }] };
    const options = { listen, zone: plan.clusterDomain, ...upstreams };
    const dns = await createDns(options, dependencies.as(users.informers, 'dns'));
    this.add(dns);
    this.isDnsPending = true;
    const announced = { clusterIp: plan.dnsService, endpoints: dns.addresses, replica: machineName(0) };
    // Not awaited: a webhook or a quota may refuse the writes, which are retried.
    const stopping = new AbortController();
    const { signal } = stopping;
    const announcing = announceDns(announced, { ...dependencies.as(users.dns, 'dns'), signal }).catch(
      (error: unknown) => {
        if (!signal.aborted) throw error;
      },
    );
    this.add({
      name: 'DNS announcer',
      stop: async () => {
        stopping.abort();
        await (await announcing)?.stop();
      },
    });
    void announcing.then(() => (this.isDnsPending = false));
  }

  /** @returns the container runtime, and the reason if the service proxy cannot use nftables */
  private async chooseRuntime(
    identity: ClusterIdentity,
    plan: NetworkPlan,
  ): Promise<readonly [RuntimeChoice, string | undefined]> {
    const { clock, random, hostIp: localIp } = this;
    const { runtime, logger, progress, relay } = this.options;
    const networkError = await hostNetworkError();
    const pods = await podNetworkOptions({
      proxyMasquerades: networkError === undefined,
      ...(networkError === undefined && relay === undefined ? { backend: overlayBackend } : {}),
      localIp,
    });
    const { root } = this.options.state;
    const rootless = relay === undefined ? undefined : { relay, problem: this.networkProblem };
    const context = { identity, root, plan, pods, rootless, clock, random, logger, progress };
    return [await chooseRuntime(runtime, context), networkError];
  }

  private startNetwork(
    { name: cluster }: ClusterIdentity,
    plan: NetworkPlan,
    dependencies: ComponentDependencies,
    networkError: string | undefined,
  ): Promise<NetworkHooks> {
    const { nodeNames, hostIp: localIp } = this;
    const { logger, relay } = this.options;
    const mayFilter = networkError === undefined;
    if (!mayFilter && relay === undefined) {
      this.notes.push(`Services are reachable on 127.0.0.1 only: ${networkError}`);
    }
    return startNetwork(
      { cluster, plan, nodeNames, localIp, mayFilter, relay, logger, add: (component) => this.add(component) },
      dependencies,
    );
  }

  private async startAgents(
    plan: NetworkPlan,
    pki: ClusterPki,
    dependencies: ComponentDependencies,
    choice: RuntimeChoice,
    hooks: NetworkHooks,
  ): Promise<void> {
    const { node } = pki.certificates;
    const configured = nodeConfigOf(settingsWith(nodeSettings, this.options.settings ?? {}));
    const start = async (nodeName: string): Promise<RunningComponent> => {
      const agent = await createNodeAgent(
        {
          nodeName,
          dataDir: this.options.state.root,
          nodeIp: this.hostIp,
          ...(plan.ipv6 === undefined
            ? {}
            : { hasIpv6: true, nodeIpv6: hostIpv6Address(this.hostIp, [plan.ipv6.clusterCidr]) }),
          clusterDns: plan.dnsService,
          clusterDomain: plan.clusterDomain,
          ...configured,
          usesHostFilesystem: choice.hasRealPods,
          reachesPods: choice.hasRealPods,
          server: {
            port: 0,
            ...node,
            // All nodes have the same certificate, so the first one detects an invalid file.
            loadsCertificateLazily: nodeName !== this.nodeNames[0],
            clientCaPem: pki.ca.certificatePem,
            // The API server may do everything.
            allowedClients: [kubeletClientRequest().commonName],
          },
        },
        {
          ...dependencies.as(users.node(nodeName), 'kubelet'),
          bus: dependencies.bus,
          runtime: choice.runtimeFor(nodeName),
          ...hooks,
        },
      );
      return this.add(agent);
    };
    const turns = new Semaphore(CONCURRENT_AGENTS);
    const failure = new AbortController();
    const results = await Promise.allSettled(
      this.nodeNames.map((nodeName) =>
        turns.run(() => {
          failure.signal.throwIfAborted();
          return start(nodeName).catch((error: unknown) => {
            failure.abort(error);
            throw error;
          });
        }),
      ),
    );
    // Throw only after all have settled, because the caller then stops the agents that have started.
    failure.signal.throwIfAborted();
    results.forEach((result, index) => {
      if (result.status === 'fulfilled') this.agents.set(this.nodeNames[index] ?? '', result.value);
    });
  }

  /**
   * Waits until pods can be created and run. Gives up early if the API refuses the components' writes: the user then needs the API to
   * remove the cause.
   */
  private async waitUntilReady(missing: () => readonly string[], clients: ClientFactory): Promise<void> {
    const start = this.clock.monotonic();
    while (missing().length > 0) {
      const limitMs = clients.refusedWrites.list().length > 0 ? REFUSED_TIMEOUT_MS : READY_TIMEOUT_MS;
      if (this.clock.monotonic() - start > limitMs) return;
      await delay(this.clock, POLL_MS, this.options.signal);
    }
  }

  /** @returns a function that tells what is missing for pods to be created and run */
  private followReadiness(informers: BusInformerFactory, choice: RuntimeChoice): () => readonly string[] {
    const accounts = informers.informer(resources.serviceAccounts).lister;
    const nodes =
      choice.isAvailable && this.nodeNames.length > 0 ? informers.informer(resources.nodes).lister : undefined;
    return () => {
      const missing =
        accounts.get('default', 'default') === undefined ? ['the ServiceAccount default/default is missing'] : [];
      if (this.isDnsPending) missing.push('the Service kube-system/kube-dns has no endpoint');
      const conditions = nodes?.list().map(({ status }) => status?.conditions?.find(({ type }) => type === 'Ready'));
      if (conditions === undefined || conditions.some((ready) => ready?.status === 'True')) return missing;
      return [...missing, `no node is ready: ${conditions[0]?.message ?? 'none has registered'}`];
    };
  }
}

/** Whether the log service ran when an earlier process was killed. Otherwise it would have removed its API, which nobody answers now. */
async function hasLogs(clients: ClientFactory): Promise<boolean> {
  const key = { namespace: '', name: 'v1alpha1.logs.nestor.dev' };
  try {
    await clients.as(users.addons, 'nestor').get(resources.apiServices, key);
    return true;
  } catch (error) {
    if (hasReason(error, 'NotFound')) return false;
    throw error;
  }
}

function machineName(index: number): string {
  const name = nodeNameOf(hostname());
  return index === 0 ? name : `${name}-${index}`;
}
