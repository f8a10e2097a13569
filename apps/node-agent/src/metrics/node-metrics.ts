import { X509Certificate } from 'node:crypto';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { type Clock, milliValue, parseQuantity } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type NodeConfig } from '../config';
import { type Family } from '../instrumentation/exposition';
import { LocalNode } from '../node/local-node';
import { NodePods } from '../node/node-pods';
import { CLOCK, CONFIG, RUNTIME } from '../tokens';
import { VolumeManager } from '../volumes/volume-manager';
import { cadvisorMetrics, machineMetrics } from './cadvisor-metrics';
import { containerFiles } from './container-files';
import { DirectorySizes } from './directory-sizes';
import { FileSystems } from './file-systems';
import { machineDetails } from './machine-details';
import { nodeStateMetrics } from './node-state';
import { NodeUsage } from './node-usage';
import { type Measurement } from './resource-metrics';
import { summaryOf } from './summary';
import { claimUsages, localUsages } from './volume-usage';

/** Measures what the node's server reports. Nothing is measured until a client asks for it. */
@Injectable()
export class NodeMetrics implements OnModuleInit, OnModuleDestroy {
  private renewedCertificatePem: string | undefined;
  private unsubscribeRenewal: (() => void) | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly node: LocalNode,
    private readonly pods: NodePods,
    private readonly usage: NodeUsage,
    private readonly fileSystems: FileSystems,
    private readonly directories: DirectorySizes,
    private readonly volumes?: VolumeManager,
  ) {}

  onModuleInit(): void {
    this.unsubscribeRenewal = this.config.server?.onRenewed?.(
      (pair) => (this.renewedCertificatePem = pair.certificatePem),
    );
  }

  onModuleDestroy(): void {
    this.unsubscribeRenewal?.();
  }

  /** The usage of the node, its pods, containers and volumes. Rejects if the container runtime is unavailable. */
  async summary(): Promise<object> {
    const { config, pods, volumes, fileSystems, directories } = this;
    const { measurement, rates } = await this.usage.measureWithRates();
    const [claims, local, files, details] = await Promise.all([
      claimUsages(pods.current(), volumes, fileSystems),
      localUsages(pods.current(), volumes, fileSystems, directories),
      containerFiles(measurement.pods.keys(), fileSystems, directories),
      config.usesHostFilesystem ? machineDetails(config.dataDir, fileSystems) : undefined,
    ]);
    return summaryOf({
      nodeName: config.nodeName,
      now: this.clock.now(),
      memoryBytes: this.node.memoryCapacity,
      measurement,
      rates,
      volumes: [...claims, ...local],
      files,
      details,
    });
  }

  /** cAdvisor's metrics. The machine has the CPUs and the memory of the node's capacity. */
  cadvisor(measurement: Measurement): readonly Family[] {
    const { host, capacity, memoryCapacity: memoryBytes } = this.node;
    const cpus = Number(milliValue(parseQuantity(capacity.cpu ?? '0'))) / 1000;
    const machine = machineMetrics({ ...host, cpus, memoryBytes }, measurement.machine.swapCapacityBytes);
    return [...cadvisorMetrics(measurement), ...machine];
  }

  /** Rejects if the container runtime is unavailable. */
  async state(): Promise<readonly Family[]> {
    const { runtime, clock, pods, volumes } = this;
    const { nodeName, clientCertificate, server } = this.config;
    const [sandboxes, containers, claims] = await Promise.all([
      runtime.listSandboxes(),
      runtime.listContainers(),
      claimUsages(pods.current(), volumes, this.fileSystems),
    ]);
    return nodeStateMetrics({
      nodeName,
      sandboxes,
      containers,
      claims,
      volumes: volumes?.count(pods.current()) ?? [],
      clientCertificateSeconds: secondsLeft(clientCertificate?.current().certificatePem, clock.now()),
      servingCertificateSeconds: secondsLeft(this.renewedCertificatePem ?? server?.certificatePem, clock.now()),
      clientRenewalErrors: clientCertificate?.renewalErrors() ?? 0,
      servingRenewalErrors: server?.renewalErrors?.() ?? 0,
    });
  }
}

function secondsLeft(certificatePem: string | undefined, now: number): number {
  if (certificatePem === undefined) return Infinity;
  return Math.trunc((Date.parse(new X509Certificate(certificatePem).validTo) - now) / 1000);
}
