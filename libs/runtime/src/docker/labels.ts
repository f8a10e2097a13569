import { type ContainerConfig, type SandboxConfig } from '../container-runtime';
import { type PodIdentity } from '../stats/pod-stats';

/** The cluster and node that a container belongs to. Several of them may share one engine. */
export interface Owner {
  readonly cluster: string;
  readonly node: string;
}

type Labels = Readonly<Record<string, string>>;

/** The dockershim's labels. */
export const keys = {
  type: 'io.kubernetes.docker.type',
  sandboxId: 'io.kubernetes.sandbox.id',
  containerName: 'io.kubernetes.container.name',
  podName: 'io.kubernetes.pod.name',
  podNamespace: 'io.kubernetes.pod.namespace',
  podUid: 'io.kubernetes.pod.uid',
  cluster: 'nestor.dev/cluster',
  node: 'nestor.dev/node',
  sandboxAttempt: 'nestor.dev/sandbox-attempt',
  attempt: 'nestor.dev/attempt',
  /** The cluster of a container in which Nestor itself runs. */
  nodeOf: 'nestor.dev/node-of',
  /** Only on sandboxes whose addresses the engine does not know. */
  addresses: 'nestor.dev/addresses',
  ipv6: 'nestor.dev/ipv6',
  /** Only on containers that have started with saved files: their name, and the reference and ID of the image below them. */
  savedFiles: 'nestor.dev/saved-files',
  baseImage: 'nestor.dev/base-image',
  baseImageId: 'nestor.dev/base-image-id',
} as const;

const annotationPrefix = 'annotation.';
const own = new Set<string>([
  keys.type,
  keys.sandboxId,
  keys.cluster,
  keys.node,
  keys.sandboxAttempt,
  keys.attempt,
  keys.addresses,
  keys.ipv6,
  keys.savedFiles,
  keys.baseImage,
  keys.baseImageId,
]);

const maxName = 200;

/** `k8s_POD_<pod>_<namespace>_<uid>_<attempt>`, as the dockershim names sandboxes. */
export function sandboxName(pod: PodIdentity): string {
  return nameOf('POD', pod, pod.attempt);
}

export function containerName(pod: PodIdentity, container: Pick<ContainerConfig, 'name' | 'attempt'>): string {
  return nameOf(container.name, pod, container.attempt);
}

function nameOf(container: string, { name, namespace, uid }: PodIdentity, attempt: number): string {
  // A pod's name may have 253 characters, too many for a container's name. The uid keeps the name unique.
  return `k8s_${container}_${name.slice(0, maxName)}_${namespace}_${uid}_${attempt}`;
}

export function sandboxLabels({ pod, ipv6 = '', labels, annotations }: SandboxConfig, owner: Owner): Labels {
  return {
    ...labels,
    ...withPrefix(annotations),
    ...identityLabels(pod, owner),
    [keys.type]: 'podsandbox',
    [keys.containerName]: 'POD',
    // Also if it is empty, so that no label of the pod takes its place.
    [keys.ipv6]: ipv6,
  };
}

export function containerLabels(pod: PodIdentity, sandboxId: string, config: ContainerConfig, owner: Owner): Labels {
  return {
    ...config.labels,
    ...withPrefix(config.annotations),
    ...identityLabels(pod, owner),
    [keys.type]: 'container',
    [keys.containerName]: config.name,
    [keys.sandboxId]: sandboxId,
    [keys.attempt]: String(config.attempt),
  };
}

function identityLabels(pod: PodIdentity, { cluster, node }: Owner): Labels {
  return {
    [keys.podName]: pod.name,
    [keys.podNamespace]: pod.namespace,
    [keys.podUid]: pod.uid,
    [keys.sandboxAttempt]: String(pod.attempt),
    [keys.cluster]: cluster,
    [keys.node]: node,
  };
}

export function podOf(labels: Labels): PodIdentity {
  return {
    namespace: labels[keys.podNamespace] ?? '',
    name: labels[keys.podName] ?? '',
    uid: labels[keys.podUid] ?? '',
    attempt: Number(labels[keys.sandboxAttempt] ?? 0),
  };
}

export type PodAddresses = Pick<SandboxConfig, 'ipv6' | 'portMappings'> & { readonly ip: string };

export function podAddressesOf(labels: Labels): PodAddresses | undefined {
  const text = labels[keys.addresses];
  return text === undefined ? undefined : (JSON.parse(text) as PodAddresses);
}

/** The labels and annotations that the agent set, without the runtime's own. */
export function givenLabels(all: Labels): { readonly labels: Labels; readonly annotations: Labels } {
  const labels: Record<string, string> = {};
  const annotations: Record<string, string> = {};
  const isSandbox = all[keys.type] === 'podsandbox';
  for (const [key, value] of Object.entries(all)) {
    if (key.startsWith(annotationPrefix)) annotations[key.slice(annotationPrefix.length)] = value;
    else if (!own.has(key) && !(isSandbox && key === keys.containerName)) labels[key] = value;
  }
  return { labels, annotations };
}

function withPrefix(annotations: Labels): Labels {
  return Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`${annotationPrefix}${key}`, value]));
}
