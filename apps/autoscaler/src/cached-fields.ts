import { type Container, type Node, type Pod, resources } from '#api';
import { type Projection, projection } from '#controller';
import { deepFreeze, type DeepReadonly, type ObjectMeta } from '#machinery';

const most = 4096;

/** Keeps equal parts of objects once: pods of a template have the same labels, owners and containers. */
class SharedParts {
  private parts = new Map<string, unknown>();

  /** @returns an equal value, which may be part of other objects, too */
  share<T>(value: T): T {
    if (value === undefined) return value;
    const key = JSON.stringify(value);
    const known = this.parts.get(key) as T | undefined;
    if (known !== undefined) return known;
    // Older parts remain shared among the objects that have them.
    if (this.parts.size >= most) this.parts.clear();
    this.parts.set(key, deepFreeze(value));
    return value;
  }
}

type PodView = DeepReadonly<Pod>;
type ContainerView = DeepReadonly<Container>;

const annotation = 'prometheus.io/';

/**
 * What this application needs of pods and nodes. Only the metrics of objects need more, and they have informers of their own.
 *
 * For 10,000 pods this takes 5 MB instead of 80 MB: all objects have the same fields, absent ones as undefined, and share equal parts, since pods
 * of a template have the same labels, owners and containers.
 */
export function cachedFields(): readonly Projection[] {
  const parts = new SharedParts();
  return [
    projection<Node>(resources.nodes, ({ metadata }) => ({ metadata: metadataOf(metadata, parts) })),
    projection<Pod>(resources.pods, ({ metadata, spec, status }) => ({
      metadata: metadataOf(metadata, parts),
      spec: specOf(spec, parts),
      status: statusOf(status, parts),
    })),
  ];
}

function metadataOf(metadata: DeepReadonly<ObjectMeta> = {}, parts: SharedParts): DeepReadonly<ObjectMeta> {
  const scrape = Object.entries(metadata.annotations ?? {}).filter(([key]) => key.startsWith(annotation));
  return {
    name: metadata.name,
    namespace: metadata.namespace,
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion,
    creationTimestamp: parts.share(metadata.creationTimestamp),
    deletionTimestamp: metadata.deletionTimestamp,
    labels: parts.share(metadata.labels),
    annotations: scrape.length === 0 ? undefined : parts.share(Object.fromEntries(scrape)),
    ownerReferences: parts.share(metadata.ownerReferences),
  };
}

function specOf(spec: PodView['spec'], parts: SharedParts): PodView['spec'] {
  return (
    spec && {
      nodeName: parts.share(spec.nodeName),
      containers: parts.share(spec.containers.map(containerOf)),
      initContainers: parts.share(spec.initContainers?.map(containerOf)),
      resources: parts.share(spec.resources),
      overhead: parts.share(spec.overhead),
    }
  );
}

function containerOf({ name, resources: amounts, ports, restartPolicy }: ContainerView): ContainerView {
  return { name, resources: amounts, ports, restartPolicy };
}

function statusOf(status: PodView['status'], parts: SharedParts): PodView['status'] {
  // For recommended requests: containers that were killed for lack of memory.
  const killed = status?.containerStatuses?.filter(({ lastState }) => lastState?.terminated?.reason === 'OOMKilled');
  return (
    status && {
      phase: status.phase,
      podIP: status.podIP,
      startTime: parts.share(status.startTime),
      conditions: parts.share(status.conditions?.filter(({ type }) => type === 'Ready')),
      containerStatuses: killed?.length === 0 ? undefined : killed,
    }
  );
}
