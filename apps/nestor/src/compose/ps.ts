import { existsSync } from 'node:fs';
import { resources, type Service } from '#api';
import { namespaceOf } from '#cluster';
import { roleLabel } from '#compose';
import { type DeepReadonly, systemClock } from '#machinery';
import { hostPortsOf } from '#pods';
import { alignColumns } from '#terminal';
import { anyAddress, loopback } from '../../../composition';
import { type Cluster, type ClusterOptions, withRunningProject } from './cluster';
import { type LivePod, type PodState, podStateOf } from './pod-state';
import { type ProjectObjects, serviceOf } from './project-objects';
import { checkServiceNames, replicaPods } from './replicas';

export interface PsOptions extends ClusterOptions {
  readonly all?: boolean;
  readonly quiet?: boolean;
  readonly services?: boolean;
  readonly format: 'table' | 'json';
}

/** These have the field names of `docker compose ps --format json`. */
interface Publisher {
  readonly URL: string;
  readonly TargetPort: number;
  readonly PublishedPort: number;
  readonly Protocol: string;
}

interface Replica {
  /** The name of the pod. */
  readonly Name: string;
  readonly Names: string;
  readonly ID: string;
  readonly Image: string;
  readonly Project: string;
  readonly Service: string;
  readonly State: PodState['state'];
  readonly Health: string;
  readonly ExitCode: number;
  readonly Status: string;
  readonly Ports: string;
  readonly Publishers: readonly Publisher[];
}

export function ps(named: readonly string[], options: PsOptions): Promise<void> {
  return withRunningProject(options, async (objects, cluster) => {
    await checkServiceNames(objects, named, options);
    const replicas = (await listReplicas(objects, cluster, named)).filter(
      ({ State }) => options.all === true || State !== 'exited',
    );
    for (const line of linesOf(replicas, options)) console.log(line);
  });
}

function linesOf(replicas: readonly Replica[], { services, quiet, format }: PsOptions): Iterable<string> {
  if (services === true) return new Set(replicas.map(({ Service }) => Service));
  if (quiet === true) return replicas.map(({ Name }) => Name);
  return format === 'json' ? replicas.map((replica) => JSON.stringify(replica)) : [formatReplicas(replicas)];
}

/** Where the user's machine has the ports that are published on all addresses of the node. */
async function readListenAddress({ directory }: Cluster): Promise<string> {
  if (directory === undefined || ![directory.containerFile, namespaceOf(directory)].some(existsSync)) return anyAddress;
  const { resolveConfig } = await import('../../../composition/index.js');
  return (await resolveConfig(directory, {}, {})).config.options.listenAddress ?? loopback;
}

export async function listReplicas(
  objects: ProjectObjects,
  cluster: Cluster,
  named: readonly string[] = [],
): Promise<Replica[]> {
  const address = await readListenAddress(cluster);
  const onMachine = (port: Publisher): Publisher => (port.URL === anyAddress ? { ...port, URL: address } : port);
  const services = await objects.list(resources.services);
  const forwarders = (await objects.list(resources.pods)).filter(({ metadata }) => metadata?.labels?.[roleLabel]);
  return (await replicaPods(objects, named)).map(({ service, pod }) => {
    const state = podStateOf(pod, systemClock.now());
    const shared = services
      .filter((one) => serviceOf(one) === service && one.spec?.ports?.[0]?.name !== 'domain')
      .flatMap((one) => sharedPortsOf(one, forwarders));
    const publishers = state.state === 'exited' ? [] : [...ownPortsOf(pod), ...shared].map(onMachine);
    return {
      Name: pod.metadata?.name ?? '',
      Names: pod.metadata?.name ?? '',
      ID: pod.metadata?.uid ?? '',
      Image: pod.spec?.containers[0]?.image ?? '',
      Project: objects.project,
      Service: service,
      State: state.state,
      Health: state.health ?? '',
      ExitCode: state.exitCode ?? 0,
      Status: statusOf(state),
      Ports: publishers.map((one) => `${one.URL}:${one.PublishedPort}->${one.TargetPort}/${one.Protocol}`).join(', '),
      Publishers: publishers,
    };
  });
}

export function formatReplicas(replicas: readonly Replica[]): string {
  const rows = replicas.map((one) => [one.Name, one.Image, one.Service, one.Status, one.Ports]);
  return alignColumns([['NAME', 'IMAGE', 'SERVICE', 'STATUS', 'PORTS'], ...rows]);
}

function statusOf({ state, health, exitCode, reason }: PodState): string {
  const word = { created: 'Created', running: 'Up', restarting: 'Restarting', exited: 'Exited', removing: 'Removing' }[
    state
  ];
  const detail = health === 'starting' ? 'health: starting' : (health ?? exitCode ?? reason);
  return detail === undefined ? word : `${word} (${detail})`;
}

function ownPortsOf(pod: LivePod): Publisher[] {
  return hostPortsOf(pod).map(({ ip, port, containerPort, protocol }) => ({
    URL: ip,
    TargetPort: containerPort,
    PublishedPort: port,
    Protocol: protocol.toLowerCase(),
  }));
}

function sharedPortsOf({ spec, status }: DeepReadonly<Service>, forwarders: readonly LivePod[]): Publisher[] {
  const [balancer] = status?.loadBalancer?.ingress ?? [];
  return (spec?.ports ?? []).map(({ port, nodePort, targetPort, protocol = 'TCP' }) => {
    const forwarded = forwarders.flatMap(ownPortsOf).find(({ PublishedPort }) => PublishedPort === port);
    return {
      URL: balancer?.ip ?? balancer?.hostname ?? (spec?.type === 'ClusterIP' ? forwarded?.URL : undefined) ?? '0.0.0.0',
      TargetPort: Number(targetPort),
      PublishedPort: balancer === undefined ? (nodePort ?? port) : port,
      Protocol: protocol.toLowerCase(),
    };
  });
}
