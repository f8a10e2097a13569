import fs from 'node:fs/promises';
import path from 'node:path';
import { defaultGarbagePolicy } from '#images';
import { DelegatedAccess, kubeletLifetimes } from '#serving/access';
import { type Node, resources } from '#api';
import { type Informer } from '#controller';
import { type RunningComponent } from '#telemetry';
import { type DeepReadonly, delay, milliValue, parseQuantity, wholeValue } from '#machinery';
import { type NodeAgentConfig } from './config';
import { ObjectReader } from './node/object-reader';
import { PodFilesystem } from './containers/pod-filesystem';
import { createCsi } from './volumes/csi/create-csi';
import { type NodeAgentDependencies } from './dependencies';
import { createEviction, type Eviction } from './pods/eviction/create-eviction';
import { ImageCollector } from './images/image-collector';
import { ImageManager } from './images/image-manager';
import { measureHost } from './node/node-info';
import { LogShipper } from './logs/shipping/log-shipper';
import { PodLogs } from './logs/pod-logs';
import { KubeletMetrics } from './metrics/kubelet-metrics';
import { measuredRuntime } from './metrics/measured-runtime';
import { NodeMetrics } from './metrics/node-metrics';
import { measureTraffic } from './metrics/traffic';
import { NodeReporter } from './node/node-reporter';
import { extendedResources, nodeAllocatable, nodeCapacity, nodeLabels } from './node/node-status';
import { UsageReporter } from './metrics/usage-reporter';
import { BackOff } from './pods/back-off';
import { type PodObject, podText, uidOf } from './pods/pod-containers';
import { addressesOf } from './pods/pod-status';
import { ProbeManager } from './probes/probe-manager';
import { type AgentServer, startServer } from './server/server';
import { DeletedVolumes } from './volumes/local-volumes';
import { MemoryBacking } from './volumes/memory-backing';
import { VolumeManager } from './volumes/volume-manager';
import { admitPod } from './pods/worker/admission';
import { sysctlCheck } from './pods/worker/sysctls';
import { isUsablePodCidr, PodAddressPool } from './node/pod-addresses';
import { shutdownRejection, type ShutdownPeriods } from './pods/worker/node-shutdown';
import { PodManager } from './pods/worker/pod-manager';
import { StatusWriter } from './pods/worker/status-writer';
import { type WorkerContext } from './pods/worker/worker-context';

export interface RunningNodeAgent extends RunningComponent {
  /** Port that serves logs and exec; 0 if there is no server. */
  readonly port: number;
  /** Ends all pods and admits no others, because the machine is about to shut down. To be called before `stop`. */
  shutDown(periods: ShutdownPeriods): Promise<void>;
}

const defaults = { clusterDomain: 'cluster.local', maxPods: 110, volumeRefreshMs: 15_000, beforeSigtermMs: 10_000 };
/** The kubelet's CrashLoopBackOff: 10 s, doubled after each crash, at most 5 minutes. */
const backOff = { initialMs: 10_000, maxMs: 300_000 };

/** Creates the parts of a node agent and starts them; see README.md. */
export async function startNodeAgent(given: NodeAgentConfig, deps: NodeAgentDependencies): Promise<RunningNodeAgent> {
  const config = { ...defaults, ...given };
  const { client, clock, random, informers } = deps;
  const measured = new KubeletMetrics(deps.metrics);
  const runtime = measuredRuntime(deps.runtime, clock, measured);
  const logger = deps.logger.child({ node: config.nodeName });
  const usesHost = config.usesHostFilesystem !== false;
  const podsDirectory = path.join(config.dataDir, 'nodes', config.nodeName, 'pods');
  if (usesHost) await fs.mkdir(podsDirectory, { recursive: true, mode: 0o750 });
  const host = await measureHost(usesHost ? config.dataDir : undefined);
  const capacity = nodeCapacity(config, host);
  const allocatable = nodeAllocatable(config, capacity);
  const memoryCapacity = Number(wholeValue(parseQuantity(capacity.memory ?? '0')));
  const recorder = deps.recorder('kubelet');

  const objects = new ObjectReader(client, clock, config.volumeRefreshMs / 2);
  const addresses = new PodAddressPool();
  const statuses = new StatusWriter({ client, clock, random, logger });
  const reachesPods = config.reachesPods !== false;
  const probes = new ProbeManager({ runtime, clock, random, reachesPods });
  const services = informers.informer(resources.services);
  const root = path.join(config.dataDir, 'nodes', config.nodeName);
  const logsDirectory = path.join(root, 'logs');
  const csi = usesHost ? createCsi({ root, nodeName: config.nodeName, client, clock, logger, objects }) : undefined;
  const filesystem = usesHost
    ? new PodFilesystem({
        volumes: new VolumeManager(podsDirectory, {
          client,
          runtime,
          objects,
          clock,
          allocatable: () => allocatable,
          podLogs: logsDirectory,
          hostRoot: config.hostRoot,
          memory: new MemoryBacking(logger),
          csi: csi?.volumes,
          recorder,
          metrics: measured,
        }),
        dns: { clusterDns: config.clusterDns, clusterDomain: config.clusterDomain },
        logger,
      })
    : undefined;

  const nodes = informers.informer(resources.nodes);
  const nodeKey = { namespace: '', name: config.nodeName };
  let refreshed: DeepReadonly<Node> | undefined;
  const node = (): DeepReadonly<Node> | undefined => newest(nodes.lister.get('', config.nodeName), refreshed);

  const checkSysctls = sysctlCheck(config.allowedUnsafeSysctls);
  let isShuttingDown = false;
  const context: WorkerContext = {
    client,
    runtime,
    clock,
    random,
    logger,
    recorder,
    metrics: measured,
    node: {
      hostIp: config.nodeIp,
      ipv6Of: (ip) => (ip === config.nodeIp ? config.nodeIpv6 : addresses.ipv6Of(ip)),
      runtimeName: await runtimeName(deps),
      runtimeInfo: () => reporter.runtimeInfo,
    },
    reachesPods,
    clusterDomain: config.clusterDomain,
    seccompRoot: path.join(config.dataDir, 'seccomp'),
    ...(config.cgroupParent === undefined ? {} : { cgroupParent: config.cgroupParent }),
    ...(filesystem === undefined ? {} : { filesystem }),
    images: new ImageManager(runtime, clock, new BackOff(backOff.initialMs, backOff.maxMs)),
    probes,
    addresses,
    statuses,
    restarts: new BackOff(backOff.initialMs, backOff.maxMs),
    rejections: new BackOff(backOff.initialMs, backOff.maxMs),
    objects,
    services: (namespace) => services.lister.list(namespace),
    allocatable: () => allocatable,
    memoryCapacity: () => memoryCapacity,
    admit: (pod) => {
      if (isShuttingDown) return shutdownRejection;
      const others = manager.admittedPods().filter((other) => uidOf(other) !== uidOf(pod));
      const room = {
        allocatable: { ...extendedResources(node()), ...allocatable },
        maxPods: config.maxPods,
        node: node() ?? { metadata: { name: config.nodeName, labels: nodeLabels(config) } },
        pods: others,
      };
      return refusePrivileged(pod, config) ?? eviction?.pressure.admit(pod) ?? checkSysctls(pod) ?? admitPod(pod, room);
    },
    resourcesReleased: () => manager.wakeWaiting(),
    areHostPortsFree: (pod) => manager.areHostPortsFree(pod),
    refreshNode: async () => {
      refreshed = await client.get(resources.nodes, nodeKey);
    },
    drain: (pod) => drain(pod, deps, config.beforeSigtermMs),
    disconnect: async (pod, ip) => {
      const removals = addressesOf(context.node, ip).map(async (one) => deps.beforeNetworkRemoval?.(pod, one));
      await Promise.all(removals).catch((error: unknown) => {
        logger.warn({ err: error, pod: podText(pod) }, 'connections to the ended pod may remain');
      });
    },
    isolate: async (pod, ip) => deps.beforeSandbox?.(pod, ip, addresses.ipv6Of(ip)),
  };
  const manager: PodManager = new PodManager({
    nodeName: config.nodeName,
    informers,
    context,
    volumeRefreshMs: config.volumeRefreshMs,
    ...(usesHost ? { logs: new PodLogs({ directory: logsDirectory, runtime, clock, logger }) } : {}),
  });

  const shipper = new LogShipper({
    nodeName: config.nodeName,
    directory: path.join(root, 'log-shipping'),
    bus: deps.bus,
    runtime,
    pods: () => manager.pods(),
    maximumBytes: config.logBufferBytes ?? 2 ** 30,
    clock,
    logger,
  });
  const usage = new UsageReporter({
    nodeName: config.nodeName,
    runtime,
    bus: deps.bus,
    clock,
    random,
    logger,
    ...(usesHost ? { traffic: () => measureTraffic(runtime, clock) } : {}),
  });
  let servingCertificate = config.server?.certificatePem;
  const unsubscribeRenewal = config.server?.onRenewed?.((pair) => (servingCertificate = pair.certificatePem));
  const metrics = new NodeMetrics({
    nodeName: config.nodeName,
    runtime,
    probes: probes.metrics,
    certificates: () => ({
      client: config.clientCertificate?.current().certificatePem,
      clientRenewalErrors: config.clientCertificate?.renewalErrors() ?? 0,
      serving: servingCertificate,
      servingRenewalErrors: config.server?.renewalErrors?.() ?? 0,
    }),
    clock,
    registry: deps.metrics,
    host: { ...host, cpus: Number(milliValue(parseQuantity(capacity.cpu ?? '0'))) / 1000, memoryBytes: memoryCapacity },
    ...(usesHost ? { directory: config.dataDir } : {}),
    pods: () => manager.pods(),
    ...(filesystem === undefined ? {} : { volumes: filesystem.volumes }),
    lastReport: () => usage.last,
  });
  const server: AgentServer | undefined =
    config.server === undefined
      ? undefined
      : await startServer(config.server, {
          nodeName: config.nodeName,
          runtime,
          manager,
          logger,
          clock,
          metrics,
          ...(usesHost ? { systemLogs: '/var/log' } : {}),
          access: new DelegatedAccess({ client, clock, logger, lifetimes: kubeletLifetimes }),
        });
  const port = server?.port ?? config.announcedPort ?? 0;
  const nodeEvent = (type: 'Normal' | 'Warning', reason: string, message: string): void =>
    recorder.event(
      { apiVersion: 'v1', kind: 'Node', metadata: { name: config.nodeName, uid: config.nodeName } },
      type,
      reason,
      message,
    );
  const reporter = new NodeReporter({
    config,
    dependencies: { client, clock, random, logger, runtime },
    host,
    port,
    latest: (than) => newest(than, nodes.lister.get('', config.nodeName)) ?? than,
    pressure: () => eviction?.pressure.conditions ?? [],
    event: nodeEvent,
  });
  const deletedVolumes = new DeletedVolumes({
    nodeName: config.nodeName,
    client,
    clock,
    logger,
    nodeDirectory: usesHost ? root : undefined,
  });
  let attached = '[]';
  const removeHandler = followNode(nodes, config.nodeName, (current) => {
    deletedVolumes.follow(current);
    csi?.drivers.follow(current);
    const nowAttached = JSON.stringify(current.status?.volumesAttached ?? []);
    if (nowAttached !== attached) manager.wakeWaiting();
    attached = nowAttached;
    // Another client has overwritten the port, which logs and exec need.
    if (port !== 0 && !current.status?.daemonEndpoints?.kubeletEndpoint?.Port) reporter.refresh();
    // Until the node has a podCIDR it is not ready, and its pods wait.
    const cidr = current.spec?.podCIDR;
    if (addresses.isReady || !isUsablePodCidr(cidr)) return;
    addresses.configure(cidr, config.hasIpv6 === true ? current.spec?.podCIDRs?.[1] : undefined);
    manager.wakeAll();
    reporter.refresh();
  });
  const policy = { ...defaultGarbagePolicy, ...config.imageGarbage };
  const collector = new ImageCollector({ runtime, policy, clock, logger, event: nodeEvent });
  const eviction: Eviction | undefined =
    filesystem &&
    createEviction({
      policy: config.eviction,
      nodeDirectory: root,
      minimumImageAgeMs: policy.minimumAgeMs,
      runtime,
      manager,
      volumes: filesystem.volumes,
      reporter,
      disks: metrics,
      metrics: measured,
      recorder,
      nodeEvent,
      clock,
      logger,
    });
  await reporter.start();
  // Not awaited: pods with volumes of a driver wait until it has registered.
  void csi?.drivers.start();
  collector.start();
  eviction?.start();
  manager.start();
  usage.start();
  await shipper.start();

  const shutDown = (periods: ShutdownPeriods): Promise<void> => {
    isShuttingDown = true;
    reporter.announceShutdown();
    return manager.endPods(periods);
  };
  let stopped: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    removeHandler();
    unsubscribeRenewal?.();
    await deletedVolumes.stop();
    await server?.stop();
    statuses.endRetries();
    await Promise.all([eviction?.stop(), manager.stop(), csi?.drivers.stop()]);
    await Promise.all([collector.stop(), usage.stop(), shipper.stop()]);
    await reporter.stop();
    probes.stop();
    statuses.stop();
    await runtime.close();
  };
  return { name: `node-agent ${config.nodeName}`, port, shutDown, stop: () => (stopped ??= stop()) };
}

/** The newer version of one object. Resource versions are store revisions, so they can be compared as numbers. */
function newest(a: DeepReadonly<Node> | undefined, b: DeepReadonly<Node> | undefined): DeepReadonly<Node> | undefined {
  const revision = (node: DeepReadonly<Node> | undefined): number => Number(node?.metadata?.resourceVersion ?? -1);
  return revision(b) > revision(a) ? b : a;
}

function followNode(nodes: Informer<Node>, name: string, handle: (node: DeepReadonly<Node>) => void): () => void {
  nodes.addIndex('name', ({ metadata }) => [metadata?.name ?? '']);
  return nodes.addHandler({ onAdd: handle, onUpdate: handle }, { index: 'name', value: name });
}

/** The prefix of container IDs. If the runtime is unavailable, `docker` is assumed until the agent restarts. */
async function runtimeName({ runtime, logger }: NodeAgentDependencies): Promise<string> {
  try {
    return (await runtime.info()).name;
  } catch (error) {
    logger.warn({ err: error }, 'the container runtime is unavailable');
    return 'docker';
  }
}

function refusePrivileged(pod: PodObject, config: NodeAgentConfig): { reason: string; message: string } | undefined {
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
  const isPrivileged = containers.some(({ securityContext }) => securityContext?.privileged === true);
  if (config.allowPrivileged !== false || !isPrivileged) return undefined;
  return { reason: 'Forbidden', message: 'privileged containers are disallowed on this node' };
}

/** Waits at most `limitMs`. A failure is logged, and the pod is stopped all the same. */
async function drain(pod: PodObject, deps: NodeAgentDependencies, limitMs: number): Promise<void> {
  const { clock, logger } = deps;
  if (deps.beforeSigterm === undefined) return;
  const done = new AbortController();
  const drained = deps.beforeSigterm(pod).catch((error: unknown) => {
    logger.warn({ err: error, pod: podText(pod) }, 'the service proxy did not stop sending traffic to the pod');
  });
  const limit = delay(clock, limitMs, done.signal).catch(() => undefined);
  await Promise.race([drained, limit]);
  done.abort(new Error('drained'));
}
