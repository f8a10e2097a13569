import { Inject, Injectable } from '@nestjs/common';
import { type Pod } from '#api';
import { type ReplicaState } from '#bus/usage';
import { type ContainerRuntime } from '#runtime';
import { type Logger, Registry, renderMetrics } from '#telemetry';
import { type NodeConfig } from '../config';
import { expositionType, type Family, formatFamilies } from '../instrumentation/exposition';
import { containerScrapeError } from '../metrics/cadvisor-metrics';
import { NodeMetrics } from '../metrics/node-metrics';
import { NodeUsage } from '../metrics/node-usage';
import { type Measurement, resourceMetrics, resourceScrapeError } from '../metrics/resource-metrics';
import { NodePods } from '../node/node-pods';
import { type PodObject } from '../pod-model/pod-containers';
import { ProbeManager } from '../probes/probe-manager';
import { CONFIG, LOGGER, READ_STATE, REGISTRY, RUNTIME } from '../tokens';

interface Report {
  readonly type: string;
  readonly body: string;
}

/** The responses that describe the node, by the name of their route. */
@Injectable()
export class Reports {
  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(REGISTRY) private readonly registry: Registry,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(READ_STATE) private readonly readState: () => ReplicaState,
    private readonly nodePods: NodePods,
    private readonly probes: ProbeManager,
    private readonly nodeMetrics: NodeMetrics,
    private readonly usage: NodeUsage,
  ) {}

  health(): Report {
    return { type: 'text/plain; charset=utf-8', body: 'ok' };
  }

  replicaState(): Report {
    return json(this.readState());
  }

  /** Some settings, with their names in a KubeletConfiguration. */
  configuration(): Report {
    const { clusterDns, clusterDomain, maxPods, podPidsLimit = -1, allowedUnsafeSysctls } = this.config;
    const clusterDNS = clusterDns === undefined ? [] : [clusterDns];
    return json({ kubeletconfig: { clusterDNS, clusterDomain, maxPods, podPidsLimit, allowedUnsafeSysctls } });
  }

  pods(): Report {
    return podList(this.nodePods.current());
  }

  /** The pods that run according to the container runtime, as far as it knows them. */
  async runningPods(): Promise<Report> {
    const pods = new Map<string, Pod>();
    for (const { pod, name, image, state } of await this.runtime.listContainers()) {
      if (state !== 'running') continue;
      const { namespace, name: podName, uid } = pod;
      const running = pods.get(uid) ?? { metadata: { name: podName, namespace, uid }, spec: { containers: [] } };
      running.spec?.containers.push({ name, image });
      pods.set(uid, running);
    }
    return podList([...pods.values()]);
  }

  async metrics(): Promise<Report> {
    const state = await this.nodeMetrics.state().catch((error: unknown) => {
      this.logger.warn({ err: error }, 'cannot list containers for metrics');
      return [];
    });
    return { type: this.registry.contentType, body: `${await renderMetrics(this.registry)}${formatFamilies(state)}` };
  }

  probeMetrics(): Report {
    return { type: expositionType, body: formatFamilies(this.probes.metrics.families()) };
  }

  async summary(): Promise<Report> {
    return json(await this.nodeMetrics.summary());
  }

  /** The metrics for metrics-server. */
  resourceMetrics(): Promise<Report> {
    return this.measured(resourceMetrics, resourceScrapeError);
  }

  cadvisorMetrics(): Promise<Report> {
    return this.measured((measurement) => this.nodeMetrics.cadvisor(measurement), containerScrapeError);
  }

  /** As upstream: if the runtime is unavailable, the response has only a metric that says so. */
  private async measured(
    familiesOf: (measurement: Measurement) => readonly Family[],
    scrapeError: (hasFailed: boolean) => Family,
  ): Promise<Report> {
    const measurement = await this.usage.measure().catch((error: unknown) => {
      this.logger.warn({ err: error }, 'cannot measure the usage of containers');
      return undefined;
    });
    const families = measurement === undefined ? [] : familiesOf(measurement);
    return { type: expositionType, body: formatFamilies([...families, scrapeError(measurement === undefined)]) };
  }
}

function podList(items: readonly PodObject[]): Report {
  return json({ kind: 'PodList', apiVersion: 'v1', metadata: {}, items });
}

function json(body: object): Report {
  return { type: 'application/json', body: JSON.stringify(body) };
}
