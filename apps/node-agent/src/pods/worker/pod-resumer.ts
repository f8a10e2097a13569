import { Inject, Injectable } from '@nestjs/common';
import { type ContainerStatus as ApiContainerStatus } from '#api';
import { type DeepReadonly } from '#machinery';
import { isPodTerminal } from '#pods';
import { type ContainerRuntime, type FormerContainer } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../../config';
import { sandboxConfigOf } from '../../containers/container-config';
import { ContainerConfigurator } from '../../containers/container-configurator';
import { hostnameOf } from '../../containers/pod-files';
import { LocalNode } from '../../node/local-node';
import { findContainer, type PodObject, podText, uidOf } from '../../pod-model/pod-containers';
import { CONFIG, LOGGER, RUNTIME } from '../../tokens';

/**
 * Continues the simulated containers of a pod, which ended with the process that simulated them. The pod's status describes them. Otherwise
 * every simulated pod would restart with the cluster, unlike pods on other runtimes.
 */
@Injectable()
export class PodResumer {
  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
    private readonly configurator: ContainerConfigurator,
  ) {}

  async resume(pod: PodObject): Promise<void> {
    const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {};
    const statuses = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
    try {
      const containers: FormerContainer[] = [];
      for (const status of statuses) {
        const container = await this.formerContainer(pod, status);
        if (container !== undefined) containers.push(container);
      }
      if (containers.length === 0) return;
      const { hostname } = hostnameOf(pod, this.config.clusterDomain);
      const sandbox = sandboxConfigOf(pod, {
        attempt: 0,
        hostname,
        ip: pod.status?.podIP,
        ipv6: pod.status?.podIPs?.[1]?.ip,
      });
      await this.runtime.resumePod?.(sandbox, containers);
      if (!isPodTerminal(pod)) return;
      for (const { id } of await this.runtime.listSandboxes(uidOf(pod))) await this.runtime.stopSandbox(id);
    } catch (error) {
      this.logger.warn({ err: error, pod: podText(pod) }, 'the containers of a simulated pod have to restart');
    }
  }

  /** Undefined if the container was not created yet, or on another runtime. */
  private async formerContainer(
    pod: PodObject,
    status: DeepReadonly<ApiContainerStatus>,
  ): Promise<FormerContainer | undefined> {
    const { runtime, node } = this;
    const prefix = `${node.runtimeName}://`;
    const { containerID = '', restartCount: attempt, state, lastState } = status;
    const spec = findContainer(pod, status.name)?.spec;
    const ended = state?.terminated ?? (state?.running === undefined ? lastState?.terminated : undefined);
    const startedAt = Date.parse((state?.running ?? ended)?.startedAt ?? '');
    if (spec === undefined || Number.isNaN(startedAt) || !containerID.startsWith(prefix)) return undefined;
    await runtime.pullImage(status.image);
    const image = await runtime.imageStatus(status.image);
    if (image === undefined) return undefined;
    const config = await this.configurator.configOf({
      pod,
      container: spec,
      attempt,
      image,
      ip: pod.status?.podIP,
      volumes: new Map(),
    });
    const id = containerID.slice(prefix.length);
    if (ended === undefined) return { id, config, state: 'running', startedAt };
    const { exitCode, reason, message, finishedAt = '' } = ended;
    return { id, config, state: 'exited', startedAt, finishedAt: Date.parse(finishedAt), exitCode, reason, message };
  }
}
