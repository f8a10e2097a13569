import { join } from 'node:path';
import {
  createHostNetwork,
  createNetworkPolicies,
  createOverlay,
  createOverlayHost,
  createPolicyHost,
  createRunCommand,
  createServiceProxy,
  hostNetworkError,
  type NetworkPolicies,
  podNetworkOptions,
  type ServiceProxy,
} from '#host-network';
import { nthAddress, type OverlayBackend } from '#network';
import { podAddresses } from '#pods';
import {
  type ComponentDependencies,
  hostAddresses,
  hostIpv6Address,
  type ProcessContext,
  SettingsError,
  users,
  withHostMutex,
} from '#process';
import { type ContainerRuntime, createDockerRuntime, createFakeRuntime, createNativeRuntime } from '#runtime';
import { type RunningNodeAgent } from './agent';
import { type NodeAgentConfig } from './config';
import { type NodeAgentDependencies } from './dependencies';
import { type JoinedCluster } from './join-cluster';
import { endPodsWithMachine } from './machine-shutdown';
import { nodeConfigOf } from './node-settings';
import { machineName, type settings } from './settings';
import { type ShutdownPeriods } from './pods/worker/node-shutdown';

type Process = ProcessContext<typeof settings>;

interface HostNetworking {
  /** What the agents call before pods get and lose their network. */
  readonly hooks: Pick<NodeAgentDependencies, 'beforeNetworkRemoval' | 'beforeSandbox' | 'beforeSigterm'>;
  /** Options for the network that the container runtime creates for pods. */
  readonly pods: Awaited<ReturnType<typeof podNetworkOptions>>;
}

/** Starts an agent for each node of this process with `start`, and one service proxy and overlay for all of them. */
export async function runAgents(
  process: Process,
  dependencies: ComponentDependencies,
  { server, clientCertificate }: Omit<JoinedCluster, 'identity'>,
  start: (config: NodeAgentConfig, dependencies: NodeAgentDependencies) => Promise<RunningNodeAgent>,
): Promise<void> {
  const { settings } = process;
  const hasRealPods = settings.RUNTIME !== 'fake';
  const { LISTEN_ADDRESS: listen } = settings;
  const names = nodeNames(settings.NODE_NAME ?? machineName(), settings.NODES);
  if (names.length > 1 && listen.port !== 0) {
    throw new SettingsError([
      'LISTEN_ADDRESS must have port 0 where NODES is more than 1: each node has a port of its own.',
    ]);
  }
  const shared = nodeConfigOf(settings);
  const shutdown = shutdownPeriodsOf(settings);
  const nodeIp = settings.NODE_IP ?? hostAddresses()[0] ?? '127.0.0.1';
  // The network starts first and stops last, so that the service proxy still works while pods stop.
  const network = hasRealPods ? await startNetwork(process, dependencies, names, nodeIp) : undefined;
  const hasIpv6 = settings.CLUSTER_CIDR.length > 1;
  const agents: RunningNodeAgent[] = [];
  for (const nodeName of names) {
    const config: NodeAgentConfig = {
      nodeName,
      dataDir: settings.DATA_DIR,
      nodeIp,
      ...(hasIpv6 ? { hasIpv6, nodeIpv6: hostIpv6Address(nodeIp, settings.CLUSTER_CIDR) } : {}),
      clusterDns: settings.CLUSTER_DNS,
      clusterDomain: settings.CLUSTER_DOMAIN,
      usesHostFilesystem: hasRealPods,
      reachesPods: hasRealPods,
      ...shared,
      hostRoot: settings.HOST_ROOT,
      logBufferBytes: settings.LOGS_BUFFER * 2 ** 20,
      server: { ...server, host: listen.host, port: listen.port },
      ...(clientCertificate === undefined ? {} : { clientCertificate }),
    };
    const agent = await start(config, {
      ...dependencies.as(users.node(nodeName), 'kubelet'),
      bus: dependencies.bus,
      runtime: runtimeFor(process, nodeName, network?.pods),
      ...network?.hooks,
    });
    agents.push(process.add(agent));
  }
  if (shutdown.totalMs > 0) process.add(endPodsWithMachine(agents, shutdown, createRunCommand()));
}

function shutdownPeriodsOf({
  SHUTDOWN_GRACE_PERIOD: totalMs,
  SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS: criticalPodsMs,
  SHUTDOWN_TIMEOUT: timeoutMs,
}: Process['settings']): ShutdownPeriods {
  const problems = [
    ...(totalMs < timeoutMs ? [] : ['SHUTDOWN_GRACE_PERIOD must be less than SHUTDOWN_TIMEOUT.']),
    ...(criticalPodsMs <= totalMs
      ? []
      : ['SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS must be at most SHUTDOWN_GRACE_PERIOD.']),
  ];
  if (problems.length > 0) throw new SettingsError(problems);
  return { totalMs, criticalPodsMs };
}

function nodeNames(first: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => (i === 0 ? first : `${first}-${i}`));
}

function runtimeFor(
  { settings, clock, random, logger }: Process,
  node: string,
  pods: HostNetworking['pods'] = {},
): ContainerRuntime {
  if (settings.RUNTIME === 'fake') return createFakeRuntime({ clock, random });
  const [clusterCidr, ipv6ClusterCidr] = settings.CLUSTER_CIDR;
  const ipv6 =
    ipv6ClusterCidr === undefined
      ? {}
      : { ipv6: { clusterCidr: ipv6ClusterCidr, gateway: nthAddress(ipv6ClusterCidr, 1) } };
  const network = { cluster: settings.CLUSTER_NAME, clusterCidr, gateway: nthAddress(clusterCidr, 1), ...ipv6 };
  const options = { ...network, ...pods, node, clock, random, logger };
  if (settings.RUNTIME === 'docker') {
    const imageVolumes = { directory: join(settings.DATA_DIR, 'nodes', node, 'image-volumes'), mutex: withHostMutex };
    return createDockerRuntime({ ...options, imageVolumes });
  }
  const images = { directory: join(settings.DATA_DIR, 'images'), mutex: withHostMutex };
  return createNativeRuntime({ ...options, directory: join(settings.DATA_DIR, 'native', node), images });
}

/** What pods of this host need to reach Services, other hosts and the world, as far as this process may provide it. */
async function startNetwork(
  process: Process,
  dependencies: ComponentDependencies,
  nodeNames: readonly string[],
  localIp: string,
): Promise<HostNetworking> {
  const { settings, logger } = process;
  if (settings.SERVICE_CIDR.length !== settings.CLUSTER_CIDR.length) {
    throw new SettingsError(['CLUSTER_CIDR and SERVICE_CIDR must have the same IP families.']);
  }
  const obstacle = await hostNetworkError();
  const mayFilter = obstacle === undefined;
  if (settings.SERVICE_PROXY && !mayFilter) logger.warn({ obstacle }, 'Services are reachable on 127.0.0.1 only');
  const proxy = settings.SERVICE_PROXY ? await startProxy(process, dependencies, nodeNames, mayFilter) : undefined;
  const backend = settings.OVERLAY !== 'none' && mayFilter ? settings.OVERLAY : undefined;
  if (backend !== undefined) await startOverlay(process, dependencies, nodeNames, localIp, backend);
  const proxyMasquerades = settings.SERVICE_PROXY && mayFilter;
  if (backend !== undefined && !proxyMasquerades) {
    logger.warn('without the service proxy the container engine masquerades: pods of other machines see this one');
  }
  const facts = { proxyMasquerades, localIp, ...(backend === undefined ? {} : { backend }) };
  const policies = settings.SERVICE_PROXY
    ? await startPolicies(process, dependencies, nodeNames, localIp, mayFilter)
    : undefined;
  return {
    pods: await podNetworkOptions(facts),
    hooks: {
      ...(proxy === undefined
        ? {}
        : {
            beforeSigterm: (pod) => proxy.beforeSigterm(pod),
            beforeNetworkRemoval: (pod, ip) => proxy.beforeNetworkRemoval(pod, ip),
          }),
      ...(policies === undefined ? {} : { beforeSandbox: (pod, ip, ipv6) => policies.beforeSandbox(pod, ip, ipv6) }),
    },
  };
}

/** One agent of each host applies the policies for the pods of all: the one that runs the service proxy. */
async function startPolicies(
  process: Process,
  dependencies: ComponentDependencies,
  nodeNames: readonly string[],
  localIp: string,
  mayFilter: boolean,
): Promise<NetworkPolicies> {
  const { CLUSTER_NAME: cluster, CLUSTER_CIDR } = process.settings;
  const hasIpv6 = CLUSTER_CIDR.length > 1;
  return process.add(
    await createNetworkPolicies(
      { cluster, localNodes: new Set(nodeNames), localIp, hasIpv6, pods: podAddresses },
      {
        ...dependencies.as(users.node(nodeNames[0] ?? machineName()), 'kube-proxy'),
        ...(mayFilter ? { host: createPolicyHost({ cluster, hasIpv6 }) } : {}),
      },
    ),
  );
}

async function startProxy(
  process: Process,
  dependencies: ComponentDependencies,
  nodeNames: readonly string[],
  mayFilter: boolean,
): Promise<ServiceProxy> {
  const { settings, logger } = process;
  const { CLUSTER_NAME: cluster } = settings;
  const [clusterCidr, ipv6ClusterCidr] = settings.CLUSTER_CIDR;
  const [serviceCidr, ipv6ServiceCidr] = settings.SERVICE_CIDR;
  const gateway = nthAddress(clusterCidr, 1);
  const hostOptions = { cluster, clusterCidr, serviceCidr, logger };
  const network = mayFilter
    ? createHostNetwork({
        ...hostOptions,
        ...(ipv6ClusterCidr === undefined ? {} : { ipv6ClusterCidr }),
        ...(ipv6ServiceCidr === undefined ? {} : { ipv6ServiceCidr }),
      })
    : undefined;
  const ipv6 =
    ipv6ClusterCidr === undefined || ipv6ServiceCidr === undefined
      ? {}
      : {
          ipv6: {
            clusterCidr: ipv6ClusterCidr,
            serviceCidr: ipv6ServiceCidr,
            gateway: nthAddress(ipv6ClusterCidr, 1),
          },
        };
  return process.add(
    await createServiceProxy(
      { cluster, clusterCidr, serviceCidr, gateway, nodeNames, ...ipv6 },
      {
        ...dependencies.as(users.node(nodeNames[0] ?? machineName()), 'kube-proxy'),
        ...(network === undefined ? {} : { network }),
      },
    ),
  );
}

async function startOverlay(
  process: Process,
  dependencies: ComponentDependencies,
  nodeNames: readonly string[],
  localIp: string,
  backend: OverlayBackend,
): Promise<void> {
  const { settings, logger } = process;
  const {
    CLUSTER_NAME: cluster,
    CLUSTER_CIDR: [clusterCidr, ipv6ClusterCidr],
  } = settings;
  const ranges = { clusterCidr, ...(ipv6ClusterCidr === undefined ? {} : { ipv6ClusterCidr }) };
  process.add(
    await createOverlay(
      { backend, cluster, ...ranges, localIp, localNodes: new Set(nodeNames) },
      {
        ...dependencies.as(users.node(nodeNames[0] ?? machineName()), 'kube-proxy'),
        host: createOverlayHost({ cluster, ...ranges, localIp, logger }),
      },
    ),
  );
}
