import { type Deployment, type Pod, resources } from '#api';
import { collectionPath, withQuery } from '#client';
import { type Discovery } from '#client/discovery';
import { type DeepReadonly, keyOf, labelSelectorMatcher, objectKey } from '#machinery';
import { type ApiAccess } from './api-access';
import { type PodFailure } from './contract';
import { type ClusterInMemory, comeToRest } from './in-memory-cluster';
import { locate } from './locate';
import { type ObjectRef } from './object-ref';
import { type ContainerOptions, type LogOptions } from './options';

type PodView = DeepReadonly<Pod>;

/** Reads the logs of simulated pods, and makes them fail. */
export class Pods {
  constructor(
    private readonly parts: ClusterInMemory,
    private readonly discovery: Discovery,
    private readonly access: ApiAccess,
  ) {}

  async logs(ref: ObjectRef, { namespace, container, previous, tailLines }: LogOptions): Promise<string> {
    // A workload that was just applied has its pods then.
    await this.parts.quiescence.settle();
    const pod = await this.find(ref, namespace);
    const key = objectKey(pod);
    const query = { container: container ?? pod.spec?.containers[0]?.name, previous: previous?.toString(), tailLines };
    return this.access.readText(withQuery(`${collectionPath(resources.pods, key.namespace)}/${key.name}/log`, query));
  }

  /** Resolves with the pod when the cluster has reacted, or with its last state if a controller has deleted it. */
  async fail(ref: ObjectRef, failure: PodFailure, { namespace, container }: ContainerOptions): Promise<PodView> {
    const { nodes, client } = this.parts;
    await comeToRest(this.parts);
    const pod = await this.find(ref, namespace);
    const node = pod.spec?.nodeName ?? '';
    for (const id of runningContainers(pod, container)) {
      if ('isReady' in failure) nodes.setReady(node, id, failure.isReady);
      else nodes.runtimeOf(node).exitContainer(id, failure.exitCode, failure.isOutOfMemory);
    }
    await comeToRest(this.parts);
    const key = objectKey(pod);
    const { items } = await client.list(resources.pods, {
      namespace: key.namespace,
      fieldSelector: `metadata.name=${key.name}`,
    });
    return items[0] ?? pod;
  }

  /** The pod itself, or a pod of a workload: the first by name that runs, or else the first. */
  private async find(ref: ObjectRef, namespace = 'default'): Promise<PodView> {
    const { client } = this.parts;
    const { resource, key } = await locate(this.discovery, ref, namespace);
    const object = await client.get(resource, key);
    if (resource.group === '' && resource.plural === 'pods') return object;
    const selector = (object as DeepReadonly<Deployment>).spec?.selector;
    const name = `${resource.singular} ${keyOf(object)}`;
    if (selector?.matchLabels === undefined && selector?.matchExpressions === undefined)
      throw new Error(`${name} selects no pods: name a pod, or a workload such as a Deployment or a Job`);
    const labelSelector = labelSelectorMatcher(selector).toString();
    const { items } = await client.list(resources.pods, { namespace: key.namespace, labelSelector });
    const pod = items.find(isRunning) ?? items[0];
    if (pod === undefined) throw new Error(`${name} has no pods: wait for them with waitFor`);
    return pod;
  }
}

function isRunning({ metadata, status }: PodView): boolean {
  return status?.phase === 'Running' && metadata?.deletionTimestamp === undefined;
}

/** The IDs of the named container, or of all that run. Throws an `Error` if there are none. */
function runningContainers(pod: PodView, wanted: string | undefined): string[] {
  const { initContainerStatuses = [], containerStatuses = [], phase } = pod.status ?? {};
  const running = [...initContainerStatuses, ...containerStatuses].filter(({ state }) => state?.running !== undefined);
  const chosen = running.filter(({ name }) => wanted === undefined || name === wanted);
  if (chosen.length > 0) return chosen.map(({ containerID = '' }) => containerID.replace(/^.*:\/\//, ''));
  if (running.length > 0) {
    const names = running.map(({ name }) => name).join(', ');
    throw new Error(`pod ${keyOf(pod)} has no running container ${wanted}, only ${names}`);
  }
  const state = containerStatuses[0]?.state?.waiting?.reason ?? phase;
  throw new Error(`pod ${keyOf(pod)} has no running container (${state}): wait until it runs, or advance the clock`);
}
