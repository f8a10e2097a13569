import { adviseInstall, findMissingPrograms, listNodeUses } from '#host';
import { createRunCommand } from '#host-network';
import { scaleTimeout, Semaphore } from '#machinery';
import { type ComponentContext, type ComponentDependencies, hostIpv6Address, SettingsError, users } from '#process';
import { type ContainerRuntime } from '#runtime';
import { type RunningComponent } from '#telemetry';
import { type RunningNodeAgent } from './node-agent';
import { type HeldPods, type NodeAgentConfig } from './config';
import { type NetworkHooks, type NodeAgentDependencies } from './dependencies';
import { type JoinedCluster } from './join-cluster';
import { endPodsWithMachine } from './machine-shutdown';
import { type NodeHost } from './node-host';
import { nodeConfigOf } from './node-settings';
import { type AgentSettings } from './settings';
import { startNetwork } from './start-network';

/** What the nodes of one process need. */
export interface NodesDependencies extends Omit<JoinedCluster, 'identity'> {
  readonly components: ComponentDependencies;
  readonly host: NodeHost;
  readonly nodeNames: readonly string[];
  readonly runtimeFor: (node: string) => ContainerRuntime;
  /** Whether pods run as processes on this machine, with addresses and files. */
  readonly hasRealPods: boolean;
  /** Whether the informers have all pods of the cluster. */
  readonly hasAllPods?: boolean;
  /** Whether the process has the identity of one node, which is no server. */
  readonly isWorker?: boolean;
  readonly heldPods?: HeldPods;
}

export interface RunningNodes extends RunningComponent {
  /** By node name. */
  readonly agents: ReadonlyMap<string, RunningNodeAgent>;
  readonly hooks: NetworkHooks;
  /** Starts another agent for a node whose agent has stopped, with a new runtime. The caller stops it. */
  readonly startAgent: (nodeName: string, port: number) => Promise<RunningNodeAgent>;
}

/** How many node agents start at a time: each waits for several responses of the API. */
const CONCURRENT_AGENTS = 64;
/** DaemonSets connect to this port of their node without looking it up. */
const KUBELET_PORT = 10_250;

/** Starts an agent for each node of this process with `start`, and one service proxy and overlay for all of them. */
export async function runAgents(
  settings: AgentSettings,
  nodes: NodesDependencies,
  context: ComponentContext,
  start: (config: NodeAgentConfig, dependencies: NodeAgentDependencies) => Promise<RunningNodeAgent>,
): Promise<RunningNodes> {
  const { components, nodeNames, hasRealPods } = nodes;
  const config = sharedConfig(settings, nodes);
  // Simulated pods pull nothing.
  const imageLogins = hasRealPods ? nodes.host.imageLogins : undefined;
  const [first = ''] = nodeNames;
  // The network starts first and stops last, so that the service proxy still works while pods stop.
  const network = hasRealPods
    ? await startNetwork(
        settings,
        nodes,
        components.as(nodes.hasAllPods ? users.informers : users.node(first), 'kube-proxy'),
        context,
      )
    : {};
  const hooks = hasRealPods && nodes.isOfServers ? withProgramCheck(network, settings) : network;
  const starts = new Semaphore(CONCURRENT_AGENTS);
  const failure = new AbortController();
  const startAgent = (nodeName: string, port: number): Promise<RunningNodeAgent> => {
    // All nodes have the same certificate, so the first one detects an invalid file.
    const server = { ...nodes.server, ...settings.LISTEN_ADDRESS, port, loadsCertificateLazily: nodeName !== first };
    const own = { ...components.as(users.node(nodeName), 'kubelet'), runtime: nodes.runtimeFor(nodeName) };
    const preferredPort = port === 0 && hasRealPods && nodeName === first ? KUBELET_PORT : undefined;
    return start(
      { ...config, nodeName, server: { ...server, preferredPort } },
      {
        ...own,
        bus: components.bus,
        readState: () => components.readState([users.node(nodeName)]),
        imageLogins,
        ...hooks,
      },
    );
  };
  const startNode = async (nodeName: string): Promise<RunningNodeAgent> => {
    failure.signal.throwIfAborted();
    return context.add(await startAgent(nodeName, settings.LISTEN_ADDRESS.port));
  };
  const started = await Promise.all(
    nodeNames.map((name) => starts.run(() => startNode(name).catch((error: unknown) => failure.abort(error)))),
  );
  // Only after all have settled, because the caller then stops the agents that have started.
  failure.signal.throwIfAborted();
  const agents = new Map(nodeNames.map((name, index) => [name, started[index] as RunningNodeAgent]));
  const { SHUTDOWN_GRACE_PERIOD: totalMs, SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS: criticalPodsMs } = settings;
  if (totalMs === 0) return { name: 'nodes', agents, hooks, startAgent, stop: () => Promise.resolve() };
  const shutdown = endPodsWithMachine([...agents.values()], { totalMs, criticalPodsMs }, createRunCommand());
  return { ...shutdown, agents, hooks, startAgent, stopMs: totalMs };
}

/** A server or worker that has lost a program runs on, and would fail at its next pod or restart. */
function withProgramCheck(hooks: NetworkHooks, { RUNTIME, OVERLAY, RUNS_ON_SERVER }: AgentSettings): NetworkHooks {
  const uses = listNodeUses(RUNTIME, OVERLAY).concat(RUNS_ON_SERVER ? ['servers'] : []);
  const listMissing = (): string[] =>
    findMissingPrograms(uses).map((missing) => `${missing.problem}: ${adviseInstall([missing.package])}`);
  return { ...hooks, listHostFaults: () => [...listMissing(), ...(hooks.listHostFaults?.() ?? [])] };
}

/** @throws SettingsError */
function sharedConfig(
  settings: AgentSettings,
  {
    host: { nodeIp },
    nodeNames,
    hasRealPods,
    clientCertificate,
    gateways,
    isOfServers = false,
    isWorker,
    heldPods,
  }: NodesDependencies,
): Omit<NodeAgentConfig, 'nodeName'> {
  if (nodeNames.length > 1 && settings.LISTEN_ADDRESS.port !== 0) {
    throw new SettingsError([
      'LISTEN_ADDRESS must have port 0 where NODES is more than 1: each node has a port of its own.',
    ]);
  }
  if (settings.SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS > settings.SHUTDOWN_GRACE_PERIOD) {
    throw new SettingsError(['SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS must be at most SHUTDOWN_GRACE_PERIOD.']);
  }
  const role = settings.RUNS_ON_SERVER ? 'server' : isOfServers ? 'worker' : undefined;
  const leaseDurationSeconds =
    settings.NODE_LEASE_DURATION_SECONDS ?? (isOfServers ? Math.min(scaleTimeout(10), 40) : undefined);
  const hasIpv6 = settings.CLUSTER_CIDR.length > 1;
  return {
    dataDir: settings.DATA_DIR,
    nodeIp,
    ...(hasIpv6 ? { hasIpv6, nodeIpv6: hostIpv6Address(nodeIp, settings.CLUSTER_CIDR) } : {}),
    clusterDns: settings.CLUSTER_DNS,
    clusterDomain: settings.CLUSTER_DOMAIN,
    usesHostFilesystem: hasRealPods,
    reachesPods: hasRealPods,
    takesVolumeSnapshots: hasRealPods && role !== undefined,
    ...nodeConfigOf(settings, hasRealPods ? role : undefined),
    leaseDurationSeconds,
    sendsBusHeartbeats: isWorker && (leaseDurationSeconds ?? 40) < 40,
    hostRoot: settings.HOST_ROOT,
    logBufferBytes: settings.LOGS_BUFFER * 2 ** 20,
    clientCertificate,
    gateways,
    heldPods,
  };
}
