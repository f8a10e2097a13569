import { type Endpoint, type EndpointSlice, type Node, resources, type Service, type ServiceCIDR } from '#api';
import { type Informer, type InformerFactory } from '#controller';
import { type DeepReadonly, scaleTimeout, type Timer, PeriodicTask } from '#machinery';
import {
  announcedAddresses,
  computeServiceRules,
  healthChecks,
  type NftOptions,
  nftTableName,
  type IpFamily,
  parseBlock,
  type RuleSet,
  type ServiceRulesCache,
  type ServiceRulesOptions,
  ServiceTable,
  serviceNameLabel,
  udpFrontends,
  type TunnelGuard,
} from '#network';
import { type BaseDependencies, type Registry, type RunningComponent } from '#telemetry';
import { type NetworkFaults } from '../host/network-faults';
import { UnreachablePeers } from '../host/unreachable-peers';
import { HealthCheckPorts } from './health-check-ports';
import { type HostNetwork, type NodePorts } from './host-network';
import { type Ipv6Rules } from './ipv6/ipv6-rules';
import { type MachinePorts } from './machine-ports';
import { type ProxyMetrics, createProxyMetrics } from './proxy-metrics';
import { UserspaceForwarder } from './userspace-forwarder';

export interface ServiceProxyConfig {
  /** Part of the table's name, so that several clusters can share a host. */
  readonly cluster: string;
  /** Nodes whose pods run on this host. */
  readonly nodeNames: readonly string[];
  readonly clusterCidr: string;
  /** The first range of addresses of Services. Packets to unused addresses in it and in the ranges of ServiceCIDRs are dropped. */
  readonly serviceCidr?: string;
  /** The same addresses for IPv6, in a dual-stack cluster. */
  readonly ipv6?: { readonly clusterCidr: string; readonly serviceCidr: string; readonly gateway: string };
  /** Address of the pods' bridge. If given, the proxy also masquerades traffic that leaves the cluster, so the container engine must not. */
  readonly gateway?: string;
  /** Addresses on which the userspace forwarder serves node ports. Default 127.0.0.1 and ::1. */
  readonly forwarderAddresses?: readonly string[];
  /** Whether the userspace forwarder also serves cluster IPs, which must be local addresses of this host. Default false. */
  readonly forwardsClusterIps?: boolean;
  /** A TCP port that is open between all machines. If given, Services avoid machines that are silent at it while the control plane is down. */
  readonly peerPort?: number;
  /** Present with the overlay `wireguard`. */
  readonly tunnel?: TunnelGuard | undefined;
}

export interface ServiceProxyDependencies extends BaseDependencies {
  readonly informers: InformerFactory;
  /** Absent if this process cannot use nftables: then only the userspace forwarder works. */
  readonly network?: HostNetwork;
  /** Present if this process has its own network namespace: opens node ports on the machine. */
  readonly nodePorts?: NodePorts;
  /** Present if this process is in the machine's network namespace. */
  readonly machine?: MachinePorts | undefined;
  readonly metrics: Registry;
  readonly faults?: NetworkFaults;
}

/** A pod whose containers are about to be stopped. */
export interface TerminatingPod {
  readonly metadata?: { readonly uid?: string };
}

export interface ServiceProxy extends RunningComponent {
  /**
   * Call this before a pod's containers get SIGTERM, and wait for the result. Resolves when Services send no new connections to the pod, or
   * after ten seconds. A pod that is the only endpoint of its Service still gets new connections (KEP-1669). Never rejects.
   */
  beforeSigterm(pod: TerminatingPod): Promise<void>;
  /**
   * Await this before Docker removes the network of a pod whose containers have ended. Otherwise it can break new connections to Services of the pod.
   * Never rejects.
   */
  beforeNetworkRemoval(pod: TerminatingPod, ip: string): Promise<void>;
}

/** Minimum time between two passes. Changes in between are applied together. */
const MIN_INTERVAL_MS = 50;
const RETRY_MS = { first: 100, last: 30_000 };
/** How often all settings of the host are checked, since other programs may change them. */
const VERIFY_MS = 60_000;
const QUICK_CHECK_MS = scaleTimeout(10_000);
const RULES_REFUSED = 'the rules for Services cannot be applied';
/** Retry interval for node ports that another process uses, and for addresses that cannot be announced. */
const INCOMPLETE_RETRY_MS = 5_000;
/** Long, since a pod that is stopped too early refuses connections, and applying rules takes seconds on an overloaded machine. */
const SIGTERM_LIMIT_MS = 10_000;
/** After this number of failures in a row, pods are stopped without waiting for the rules. */
const MAX_FAILURES = 3;
const BY_TARGET = 'service-proxy/target-uid';
const BY_SERVICE = 'service-proxy/service';
const ZONE = 'topology.kubernetes.io/zone';

/**
 * Keeps the host's packet filter and the userspace forwarder up to date with Services and EndpointSlices. There must be only one per network namespace.
 * Level-triggered: each pass compares the desired rules with the last applied ones. The rules stay when the proxy stops, so that running pods remain
 * reachable; `removeServiceRules` removes them.
 */
export async function createServiceProxy(
  config: ServiceProxyConfig,
  dependencies: ServiceProxyDependencies,
): Promise<ServiceProxy> {
  return new NodeServiceProxy(config, dependencies);
}

class NodeServiceProxy implements ServiceProxy {
  readonly name = 'service-proxy';
  private readonly services: Informer<Service>;
  private readonly slices: Informer<EndpointSlice>;
  /** For the zones of this host's nodes. */
  private readonly nodes: Informer<Node>;
  private readonly serviceCidrs: Informer<ServiceCIDR>;
  private readonly localNodes: ReadonlySet<string>;
  private readonly forwarder: UserspaceForwarder;
  private readonly healthPorts: HealthCheckPorts;
  private readonly metrics: ProxyMetrics;
  private readonly removals: (() => void)[];
  /** UIDs of pods that are about to be stopped and are still in a slice. */
  private readonly withdrawn = new Set<string>();
  private readonly unreachable: UnreachablePeers | undefined;
  /** Number of requested passes. A pass covers all requests made before it started. */
  private requested = 0;
  private completed = 0;
  private waiters: { readonly request: number; readonly resolve: () => void }[] = [];
  private readonly table = new ServiceTable();
  /** Only changed Services are computed again. */
  private readonly cache: ServiceRulesCache = new WeakMap();
  /** Loaded in a dual-stack cluster. */
  private ipv6: Ipv6Rules | undefined;
  /** The UDP frontends for which stale flows were deleted last. */
  private settledFlows: string | undefined;
  private preparedAt = -Infinity;
  /**
   * The load balancers' addresses that this host owns, and when it last announced them. At first it may still own the addresses of
   * an earlier process, which it gives up after `VERIFY_MS`, so that the cluster starts faster.
   */
  private owned = { addresses: '', at: 0 };
  private filtersBridges = true;
  private failures = 0;
  private readonly quickCheck: PeriodicTask;
  /** One for each port that the user's machine refuses. */
  private portProblems: readonly string[] = [];
  private lastPass = -Infinity;
  private timer: Timer | undefined;
  private recheck: Timer | undefined;
  private running: Promise<void> | undefined;
  private isSynced = false;
  private isStopped = false;

  constructor(
    private readonly config: ServiceProxyConfig,
    private readonly deps: ServiceProxyDependencies,
  ) {
    const { informers, clock, random, logger } = deps;
    this.localNodes = new Set(config.nodeNames);
    this.owned.at = clock.monotonic();
    this.metrics = createProxyMetrics(deps.metrics);
    this.forwarder = new UserspaceForwarder({
      addresses: config.forwarderAddresses ?? ['127.0.0.1', '::1'],
      forwardsClusterIps: config.forwardsClusterIps === true,
      clock,
      random,
      logger,
    });
    this.healthPorts = new HealthCheckPorts(logger, config.ipv6 === undefined ? '0.0.0.0' : '::');
    this.services = informers.informer(resources.services);
    this.slices = informers.informer(resources.endpointSlices);
    this.nodes = informers.informer(resources.nodes);
    this.serviceCidrs = informers.informer(resources.serviceCIDRs);
    this.slices.addIndex(BY_TARGET, (slice) =>
      (slice.endpoints ?? []).flatMap(({ targetRef }) => targetRef?.uid ?? []),
    );
    this.slices.addIndex(BY_SERVICE, ({ metadata }) => [
      `${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}`,
    ]);
    const onChange = (): void => this.request();
    const { peerPort } = config;
    if (peerPort !== undefined) {
      const peers = () =>
        new Map(
          this.nodes.lister
            .list()
            .flatMap((node) => internalIp(node) ?? [])
            .map((ip) => [ip, peerPort]),
        );
      this.unreachable = new UnreachablePeers({
        revision: () => this.slices.revision(),
        peers,
        onChange,
        clock,
        random,
        logger,
      });
    }
    this.removals = [
      this.services.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange }),
      this.slices.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange }),
      this.serviceCidrs.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange }),
      this.nodes.addHandler({
        onAdd: onChange,
        onUpdate: (node, old) => {
          const isInOtherZone = node.metadata?.labels?.[ZONE] !== old.metadata?.labels?.[ZONE];
          if (isInOtherZone || internalIp(node) !== internalIp(old)) this.request();
        },
      }),
    ];
    if (deps.machine !== undefined) this.removals.push(deps.machine.watch(onChange));
    this.quickCheck = new PeriodicTask(clock, QUICK_CHECK_MS, () => this.checkHost());
    if (deps.network !== undefined) this.quickCheck.start();
    // With incomplete caches, a pass would delete valid rules of the previous run.
    Promise.all([this.services, this.slices, this.nodes].map((informer) => informer.waitFor(0))).then(
      () => {
        this.isSynced = true;
        this.request();
      },
      (error: unknown) => {
        if (!this.isStopped) logger.error({ err: error }, 'the informers of the service proxy have failed');
      },
    );
  }

  async beforeSigterm(pod: TerminatingPod): Promise<void> {
    const uid = pod.metadata?.uid;
    if (uid === undefined || this.isStopped || this.slices.lister.byIndex(BY_TARGET, uid).length === 0) return;
    this.withdrawn.add(uid);
    this.request();
    const request = this.requested;
    await new Promise<void>((resolve) => {
      const limit = this.deps.clock.setTimer(SIGTERM_LIMIT_MS, () => {
        this.deps.logger.warn({ uid }, 'the pod is stopped before the service rules without it were applied');
        resolve();
      });
      this.waiters.push({
        request,
        resolve: () => {
          limit.cancel();
          resolve();
        },
      });
      this.schedule(0);
    });
  }

  async beforeNetworkRemoval({ metadata }: TerminatingPod, ip: string): Promise<void> {
    const isEndpoint = this.slices.lister.byIndex(BY_TARGET, metadata?.uid ?? '').length > 0;
    if (isEndpoint) await this.deps.network?.deletePodFlows(ip);
  }

  problems(): readonly string[] {
    return this.portProblems;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    for (const remove of this.removals.splice(0)) remove();
    this.timer?.cancel();
    this.recheck?.cancel();
    this.unreachable?.stop();
    this.forwarder.stop();
    this.healthPorts.stop();
    this.deps.nodePorts?.close();
    this.release(Infinity);
    await Promise.all([this.quickCheck.stop(), this.running]);
  }

  private async checkHost(): Promise<void> {
    // If the cause of a rejection lasts, the pass reports it.
    if (await this.deps.network?.isIntact().catch(() => false)) return;
    this.preparedAt = -Infinity;
    this.request();
  }

  private request(): void {
    this.requested++;
    const sinceLast = this.deps.clock.monotonic() - this.lastPass;
    if (this.failures === 0) this.schedule(Math.max(0, MIN_INTERVAL_MS - sinceLast));
  }

  /** Schedules a pass. If one is scheduled already, `ms` 0 runs it immediately and other values do nothing. */
  private schedule(ms: number): void {
    if (!this.isSynced || this.isStopped || this.running !== undefined) return;
    if (this.timer !== undefined) {
      if (ms > 0) return;
      this.timer.cancel();
    }
    this.timer = this.deps.clock.setTimer(ms, () => {
      this.timer = undefined;
      this.running = this.pass().finally(() => {
        this.running = undefined;
        this.afterPass();
      });
    });
  }

  private afterPass(): void {
    if (this.isStopped) return;
    if (this.failures > 0) {
      const ceiling = Math.min(RETRY_MS.last, RETRY_MS.first * 2 ** Math.min(this.failures - 1, 20));
      this.schedule(ceiling * (0.5 + this.deps.random() / 2));
    } else if (this.completed < this.requested) {
      this.schedule(this.waiters.length > 0 ? 0 : MIN_INTERVAL_MS);
    }
  }

  /** Never rejects. */
  private async pass(): Promise<void> {
    const { clock, logger } = this.deps;
    const request = this.requested;
    const start = clock.monotonic();
    try {
      this.recheck?.cancel();
      await this.deps.machine?.update();
      const objects = [this.services.lister.list(), this.slices.lister.list()] as const;
      const ruleSet = this.computeRules();
      const taken = await this.apply(ruleSet);
      const ipv6Rules = await this.applyIpv6(objects);
      this.completed = request;
      this.failures = 0;
      this.deps.faults?.set(RULES_REFUSED);
      this.release(request);
      this.metrics.applied(clock.now(), (clock.monotonic() - start) / 1000);
      await this.deleteStaleFlows({ rules: [...ruleSet.rules, ...ipv6Rules] });
      const isComplete = (await this.ownAddresses()) && taken.length === 0;
      if (!this.isStopped) {
        // Counted from the last check, so that passes in between do not postpone the next one.
        const dueMs =
          this.preparedAt === -Infinity ? VERIFY_MS : Math.max(0, this.preparedAt + VERIFY_MS - clock.monotonic());
        this.recheck = clock.setTimer(isComplete ? dueMs : INCOMPLETE_RETRY_MS, () => this.request());
      }
    } catch (error) {
      this.failures++;
      // The kernel's state is unknown now, so the next pass replaces the whole table.
      this.table.forget();
      this.ipv6?.forget();
      this.deps.faults?.setError(RULES_REFUSED, error);
      this.metrics.failed();
      if (this.failures >= MAX_FAILURES) this.release(Infinity);
      logger.warn({ err: error, failures: this.failures }, 'service rules cannot be applied, retrying');
    }
    this.lastPass = clock.monotonic();
  }

  private computeRules(): RuleSet {
    for (const uid of this.withdrawn) {
      if (this.slices.lister.byIndex(BY_TARGET, uid).length === 0) this.withdrawn.delete(uid);
    }
    return computeServiceRules(this.services.lister.list(), this.slices.lister.list(), this.rulesOptions(), this.cache);
  }

  private rulesOptions(): ServiceRulesOptions {
    return {
      localNodes: this.localNodes,
      isOffLimits: this.deps.machine?.isOffLimits,
      localZones: new Set(
        this.config.nodeNames.flatMap((name) => this.nodes.lister.get('', name)?.metadata?.labels?.[ZONE] ?? []),
      ),
      // Without it, unchanged Services need not be searched for such endpoints.
      ...(this.withdrawn.size === 0 && !this.unreachable?.addresses.size
        ? {}
        : { isWithdrawn: (endpoint) => this.isWithdrawn(endpoint) }),
    };
  }

  private isWithdrawn({ targetRef, nodeName, addresses }: DeepReadonly<Endpoint>): boolean {
    if (this.withdrawn.has(targetRef?.uid ?? '')) return true;
    // The endpoints of DNS and of the API name no node, and have the address of their server.
    const machine = nodeName === undefined ? addresses[0] : internalIp(this.nodes.lister.get('', nodeName));
    return this.unreachable?.addresses.has(machine ?? '') === true;
  }

  /** Resolves to the rules for IPv6. Without such addresses there are none. */
  private async applyIpv6(objects: Parameters<Ipv6Rules['apply']>[1]): Promise<RuleSet['rules']> {
    const { network } = this.deps;
    if (network === undefined || this.config.ipv6 === undefined) return [];
    const { Ipv6Rules } = await import('./ipv6/ipv6-rules.js');
    this.ipv6 ??= new Ipv6Rules();
    const { clusterCidr, gateway } = this.config.ipv6;
    const options = { ...this.tableOptions('IPv6'), clusterCidr, gateway };
    return (await this.ipv6.apply(network, objects, this.rulesOptions(), options)).rules;
  }

  /** Resolves to the node ports that the forwarder could not open. */
  private async apply(ruleSet: RuleSet): Promise<string[]> {
    const { network, clock } = this.deps;
    if (network !== undefined) {
      if (clock.monotonic() - this.preparedAt >= VERIFY_MS) {
        const { filtersBridges, hasTable, isComplete = true } = await network.prepare();
        // Without the bridge, prepare again in the next pass: the first pod creates it before it becomes an endpoint.
        this.preparedAt = isComplete ? clock.monotonic() : -Infinity;
        this.filtersBridges = filtersBridges;
        if (!hasTable) {
          this.table.forget();
          this.ipv6?.forget();
        }
        // The host's addresses may have changed, and a packet may have raced with the last change of rules.
        this.settledFlows = undefined;
      }
      const script = this.table.changeTo(ruleSet, this.tableOptions());
      if (script !== '') await network.apply(script);
    }
    const taken = await this.forwarder.update(ruleSet);
    taken.push(...(await this.openHealthPorts()));
    return [...new Set([...taken, ...(await this.openNodePorts(ruleSet))])];
  }

  private async deleteStaleFlows(ruleSet: RuleSet): Promise<void> {
    const flows = JSON.stringify(udpFrontends(ruleSet, ['node']));
    if (flows === this.settledFlows) return;
    await this.deps.network?.deleteStaleUdpFlows(ruleSet);
    this.settledFlows = flows;
  }

  /**
   * Announces by ARP the load balancer addresses that this host owns. Repeats it from time to time, in case another host has announced them
   * since. @returns false if an address could not be announced
   */
  private async ownAddresses(): Promise<boolean> {
    const { network, clock, logger } = this.deps;
    const addresses = announcedAddresses(this.services.lister.list(), this.localNodes);
    const text = addresses.join();
    if (network === undefined || (text === this.owned.addresses && clock.monotonic() - this.owned.at < VERIFY_MS)) {
      return true;
    }
    try {
      await network.ownAddresses(addresses);
      // Without addresses there is nothing to announce again.
      this.owned = { addresses: text, at: text === '' ? Infinity : clock.monotonic() };
      return true;
    } catch (error) {
      logger.warn({ err: error, addresses }, 'addresses of load balancers cannot be announced, retrying');
      return false;
    }
  }

  private async openHealthPorts(): Promise<string[]> {
    const slicesOf = (namespace: string, name: string) =>
      this.slices.lister.byIndex(BY_SERVICE, `${namespace}/${name}`);
    const checks = healthChecks(this.services.lister.list(), slicesOf, this.localNodes);
    return this.isStopped ? [] : this.healthPorts.update(checks);
  }

  private async openNodePorts({ rules }: RuleSet): Promise<readonly string[]> {
    const taken = await this.deps.nodePorts?.follow(
      rules.flatMap(({ nodePort, port: servicePort, isOnLocalhost, protocol, cluster }) =>
        nodePort === undefined || protocol === 'sctp' || cluster.kind !== 'balance'
          ? []
          : (isOnLocalhost ? [nodePort, servicePort] : [nodePort]).map((port) => ({
              protocol,
              at: { ip: '0.0.0.0', port },
              target: { ip: '127.0.0.1', port: nodePort },
            })),
      ),
    );
    this.portProblems = (taken ?? []).map(({ port: { protocol, at } }) =>
      rules.some(({ nodePort }) => nodePort === at.port)
        ? `the node port ${protocol}/${at.port} is in use by another program or cluster; free it, or change the Service`
        : `the port ${protocol}/${at.port} of a load balancer is in use, or needs root; free it, or change the Service`,
    );
    return (taken ?? []).map(({ port: { protocol, at } }) => `${protocol}/${at.port}`);
  }

  private tableOptions(family: IpFamily = 'IPv4'): NftOptions {
    const { cluster, clusterCidr, serviceCidr = '', ipv6, gateway } = this.config;
    const ranges = this.serviceCidrs.lister.list().flatMap(({ spec }) => spec?.cidrs ?? []);
    const ofFamily = [serviceCidr, ipv6?.serviceCidr ?? '', ...ranges].filter(
      (range) => parseBlock(range)?.family === family,
    );
    return {
      table: nftTableName(cluster),
      clusterCidr,
      serviceCidrs: [...new Set(ofFamily)].sort(),
      ...(gateway === undefined ? {} : { gateway }),
      masqueradeMark: 0x4000,
      masqueradesPods: !this.filtersBridges,
      tunnel: this.config.tunnel,
      machine: this.deps.machine?.guard,
    };
  }

  /** Resolves the waiters whose request is covered. */
  private release(completed: number): void {
    const done = this.waiters.filter(({ request }) => request <= completed);
    this.waiters = this.waiters.filter(({ request }) => request > completed);
    for (const { resolve } of done) resolve();
  }
}

function internalIp(node: DeepReadonly<Node> | undefined): string | undefined {
  return node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
}
