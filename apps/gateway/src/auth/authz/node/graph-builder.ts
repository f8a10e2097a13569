import { type PersistentVolume, type Pod, type ResourceSlice, type VolumeAttachment } from '#api';
import { nodeVisibleSecrets, podConfigMapNames, podSecretNames } from '#kinds';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { claimNameOf } from '#volumes';
import { type NodeGraph, type Vertex, type VertexKind, vertex } from './node-graph';

type ReadonlyPod = DeepReadonly<Pod>;

export const mirrorPodAnnotation = 'kubernetes.io/config.mirror';

/** Adds one object in its current state to the graph. */
export type Contribution = (graph: NodeGraph, object: DeepReadonly<KubernetesObject>) => void;

/** Functions that add objects to the graph, by plural. */
export const contributions = {
  pods: (graph, object) => addPod(graph, object),
  persistentvolumes: (graph, object) => addVolume(graph, object),
  volumeattachments: (graph, object) => addOwned(graph, 'volumeattachments', object as DeepReadonly<VolumeAttachment>),
  resourceslices: (graph, object) => addOwned(graph, 'resourceslices', object as DeepReadonly<ResourceSlice>),
} as const satisfies Partial<Record<VertexKind, Contribution>>;

export type ContributingKind = keyof typeof contributions;

export function vertexOf(kind: VertexKind, { metadata }: DeepReadonly<KubernetesObject>): Vertex {
  return vertex(kind, metadata?.namespace ?? '', metadata?.name ?? '');
}

function addPod(graph: NodeGraph, pod: ReadonlyPod): void {
  const node = pod.spec?.nodeName ?? '';
  const self = vertexOf('pods', pod);
  if (node === '') graph.remove(self);
  else graph.relate(self, node, podReferences(pod));
}

function* podReferences(pod: ReadonlyPod): Generator<Vertex> {
  const { metadata, spec, status } = pod;
  // Nodes create mirror pods themselves, so these must not give them access to anything.
  if (spec === undefined || metadata?.annotations?.[mirrorPodAnnotation] !== undefined) return;
  const namespace = metadata?.namespace ?? '';
  if (spec.serviceAccountName) yield vertex('serviceaccounts', namespace, spec.serviceAccountName);
  for (const name of podSecretNames(spec)) yield vertex('secrets', namespace, name);
  for (const name of podConfigMapNames(spec)) yield vertex('configmaps', namespace, name);
  for (const volume of spec.volumes ?? []) {
    const claim = claimNameOf(pod, volume);
    if (claim) yield vertex('persistentvolumeclaims', namespace, claim);
  }
  for (const { name, resourceClaimName, resourceClaimTemplateName } of spec.resourceClaims ?? []) {
    const generated = status?.resourceClaimStatuses?.find((candidate) => candidate.name === name)?.resourceClaimName;
    const claim = resourceClaimName ?? (resourceClaimTemplateName === undefined ? undefined : generated);
    if (claim) yield vertex('resourceclaims', namespace, claim);
  }
  const extended = status?.extendedResourceClaimStatus?.resourceClaimName;
  if (extended) yield vertex('resourceclaims', namespace, extended);
}

function addVolume(graph: NodeGraph, volume: DeepReadonly<PersistentVolume>): void {
  const self = vertexOf('persistentvolumes', volume);
  const claim = volume.spec?.claimRef;
  if (claim === undefined) return graph.remove(self);
  const secrets = nodeVisibleSecrets(volume).map(({ namespace, name }) => vertex('secrets', namespace, name));
  graph.bindVolume(self, vertex('persistentvolumeclaims', claim.namespace ?? '', claim.name ?? ''), secrets);
}

function addOwned(
  graph: NodeGraph,
  kind: 'volumeattachments' | 'resourceslices',
  object: DeepReadonly<VolumeAttachment | ResourceSlice>,
): void {
  const node = object.spec?.nodeName ?? '';
  if (node === '') graph.remove(vertexOf(kind, object));
  else graph.relate(vertexOf(kind, object), node, []);
}

/**
 * Whether a change can affect the graph. References of a bound pod are immutable except for its resource claims, and
 * most pod updates only change the status.
 */
export function canAffectGraph(kind: ContributingKind, now: ReadonlyPod, before: ReadonlyPod | undefined): boolean {
  if (kind !== 'pods' || before === undefined) return true;
  return (
    now.metadata?.uid !== before.metadata?.uid ||
    now.spec?.nodeName !== before.spec?.nodeName ||
    now.spec?.ephemeralContainers?.length !== before.spec?.ephemeralContainers?.length ||
    claimsOf(now) !== claimsOf(before)
  );
}

function claimsOf({ status }: ReadonlyPod): string {
  if (status?.resourceClaimStatuses === undefined && status?.extendedResourceClaimStatus === undefined) return '';
  return JSON.stringify([status.resourceClaimStatuses, status.extendedResourceClaimStatus]);
}
