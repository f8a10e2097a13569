import { X509Certificate } from 'node:crypto';
import { type Clock } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Registry } from '#telemetry';
import { type UsageReport } from '#bus/usage';
import { type HostInfo } from '../node/node-info';
import { type PodObject } from '../pods/pod-containers';
import { type VolumeManager } from '../volumes/volume-manager';
import { type Family } from './exposition';
import { type ContainerFiles, containerFiles } from './container-files';
import { DirectorySizes } from './directory-sizes';
import { FileSystems } from './file-systems';
import { machineDetails } from './machine-details';
import { type NodeState, nodeStateMetrics } from './node-state';
import { NodeUsage } from './node-usage';
import { type ProbeMetrics } from './probe-metrics';
import { type MachineDetails } from './summary';
import { type Measurement } from './resource-metrics';
import { type ClaimUsage, claimUsages, localUsages, type VolumeUsage } from './volume-usage';

/** Certificates as PEM. Absent: there is none. */
export interface NodeCertificates {
  readonly client: string | undefined;
  readonly clientRenewalErrors: number;
  readonly serving: string | undefined;
  readonly servingRenewalErrors: number;
}

export interface NodeMetricsOptions {
  readonly nodeName: string;
  readonly runtime: Pick<ContainerRuntime, 'podStats' | 'machineStats' | 'listSandboxes' | 'listContainers'>;
  readonly probes: ProbeMetrics;
  readonly certificates: () => NodeCertificates;
  readonly clock: Clock;
  /** Of the agent itself. */
  readonly registry: Registry;
  /** CPUs and memory are the node's capacity. */
  readonly host: HostInfo;
  /** On the file system of the pods. Absent on simulated nodes. */
  readonly directory?: string;
  readonly pods: () => readonly PodObject[];
  /** Absent on simulated nodes. */
  readonly volumes?: Pick<VolumeManager, 'mountedFor' | 'count'>;
  readonly lastReport: () => UsageReport | undefined;
}

/** Measures what the node's server reports. Nothing is measured until a client asks for it. */
export class NodeMetrics {
  readonly registry: Registry;
  readonly host: HostInfo;
  readonly usage: NodeUsage;
  readonly probes: ProbeMetrics;
  readonly fileSystems: FileSystems;
  readonly directories: DirectorySizes;

  constructor(private readonly options: NodeMetricsOptions) {
    this.registry = options.registry;
    this.host = options.host;
    this.probes = options.probes;
    this.usage = new NodeUsage(options);
    this.fileSystems = new FileSystems(options.clock);
    this.directories = new DirectorySizes(options.clock);
  }

  /** The usage of volumes that belong to PersistentVolumeClaims. */
  async claims(): Promise<readonly ClaimUsage[]> {
    const { pods, volumes } = this.options;
    return volumes === undefined ? [] : claimUsages(pods(), (uid) => volumes.mountedFor(uid), this.fileSystems);
  }

  /** The usage of all volumes of pods whose files can be counted. */
  async volumes(): Promise<readonly (VolumeUsage | ClaimUsage)[]> {
    const { pods, volumes } = this.options;
    if (volumes === undefined) return [];
    const mountedFor = (uid: string) => volumes.mountedFor(uid);
    const local = localUsages(pods(), mountedFor, this.fileSystems, this.directories);
    return (await Promise.all([this.claims(), local])).flat();
  }

  files({ pods }: Measurement): Promise<ReadonlyMap<string, ContainerFiles>> {
    return containerFiles(pods.keys(), this.fileSystems, this.directories);
  }

  /** Rejects if the container runtime is unavailable. */
  async state(): Promise<readonly Family[]> {
    const { nodeName, runtime, certificates, clock, pods, volumes } = this.options;
    const [sandboxes, containers, claims] = await Promise.all([
      runtime.listSandboxes(),
      runtime.listContainers(),
      this.claims(),
    ]);
    const { client, serving, ...errors } = certificates();
    const state: NodeState = {
      nodeName,
      sandboxes,
      containers,
      claims,
      volumes: volumes?.count(pods()) ?? [],
      clientCertificateSeconds: secondsLeft(client, clock.now()),
      servingCertificateSeconds: secondsLeft(serving, clock.now()),
      ...errors,
    };
    return nodeStateMetrics(state);
  }

  async details(): Promise<MachineDetails | undefined> {
    const { directory } = this.options;
    return directory === undefined ? undefined : machineDetails(directory, this.fileSystems);
  }
}

function secondsLeft(certificatePem: string | undefined, now: number): number {
  if (certificatePem === undefined) return Infinity;
  return Math.trunc((Date.parse(new X509Certificate(certificatePem).validTo) - now) / 1000);
}
