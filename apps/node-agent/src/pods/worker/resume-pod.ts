import { type ContainerStatus as ApiContainerStatus } from '#api';
import { type DeepReadonly } from '#machinery';
import { isPodTerminal } from '#pods';
import { type FormerContainer } from '#runtime';
import { containerConfigOf, sandboxConfigOf } from '../../containers/container-config';
import { environmentOf } from '../../containers/environment';
import { hostnameOf } from '../../containers/hostname';
import { findContainer, type PodObject, podText, uidOf } from '../pod-containers';
import { type WorkerContext } from './worker-context';

/**
 * Continues the simulated containers of a pod, which ended with the process that simulated them. The pod's status describes them. Otherwise
 * every simulated pod would restart with the cluster, unlike pods on other runtimes.
 */
export async function resumePod(context: WorkerContext, pod: PodObject): Promise<void> {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {};
  const statuses = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
  try {
    const containers: FormerContainer[] = [];
    for (const status of statuses) {
      const container = await formerContainer(context, pod, status);
      if (container !== undefined) containers.push(container);
    }
    if (containers.length === 0) return;
    const { hostname } = hostnameOf(pod, context.clusterDomain);
    const sandbox = sandboxConfigOf(pod, { attempt: 0, hostname, ip: pod.status?.podIP, cgroupParent: undefined });
    await context.runtime.resumePod?.(sandbox, containers);
    if (!isPodTerminal(pod)) return;
    for (const { id } of await context.runtime.listSandboxes(uidOf(pod))) await context.runtime.stopSandbox(id);
  } catch (error) {
    context.logger.warn({ err: error, pod: podText(pod) }, 'the containers of a simulated pod have to restart');
  }
}

/** Undefined if the container was not created yet, or on another runtime. */
async function formerContainer(
  context: WorkerContext,
  pod: PodObject,
  status: DeepReadonly<ApiContainerStatus>,
): Promise<FormerContainer | undefined> {
  const { runtime, node, seccompRoot } = context;
  const prefix = `${node.runtimeName}://`;
  const { containerID = '', restartCount: attempt, state, lastState } = status;
  const spec = findContainer(pod, status.name)?.spec;
  const ended = state?.terminated ?? (state?.running === undefined ? lastState?.terminated : undefined);
  const startedAt = Date.parse((state?.running ?? ended)?.startedAt ?? '');
  if (spec === undefined || Number.isNaN(startedAt) || !containerID.startsWith(prefix)) return undefined;
  await runtime.pullImage(status.image);
  const image = await runtime.imageStatus(status.image);
  if (image === undefined) return undefined;
  const env = await environmentOf(pod, spec, {
    objects: context.objects,
    services: (namespace) => context.services(namespace),
    addresses: { ...node, podIp: pod.status?.podIP },
    allocatable: context.allocatable(),
    fromFile: () => Promise.resolve(undefined),
  });
  const config = containerConfigOf(pod, spec, {
    attempt,
    image,
    env,
    mounts: [],
    devices: [],
    memoryCapacity: context.memoryCapacity(),
    seccompRoot,
  });
  const id = containerID.slice(prefix.length);
  if (ended === undefined) return { id, config, state: 'running', startedAt };
  const { exitCode, reason, message, finishedAt = '' } = ended;
  return {
    id,
    config,
    state: 'exited',
    startedAt,
    finishedAt: Date.parse(finishedAt),
    exitCode,
    ...(reason === undefined ? {} : { reason }),
    ...(message === undefined ? {} : { message }),
  };
}
