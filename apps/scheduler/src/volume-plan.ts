import { type Node, type PersistentVolume, type PersistentVolumeClaim, type StorageClass } from '#api';
import { type DeepReadonly } from '#machinery';
import { claimNameOf, findVolume, isReachableFrom, isVolumeOf, storageClassOf, volumeAnnotations } from '#volumes';
import { type Volumes } from './framework';
import { type PodInfo } from './pod-info';
import { hasCapacity } from './storage-capacity';

export type Claim = DeepReadonly<PersistentVolumeClaim>;

export interface WantedClaim {
  readonly name: string;
  /** Whether the claim belongs to a generic ephemeral volume of the pod. */
  readonly isEphemeral: boolean;
  readonly claim: Claim | undefined;
}

/** What has to happen before a pod can start on a node. */
export interface VolumePlan {
  /** Existing volumes for claims that waited for their first consumer. */
  readonly bindings: readonly { readonly volume: DeepReadonly<PersistentVolume>; readonly claim: Claim }[];
  /** Claims that need a new volume which the node can reach. */
  readonly provisions: readonly Claim[];
}

const reasons = {
  noVolume: "node(s) didn't find available persistent volumes to bind",
  noSpace: 'node(s) did not have enough free storage',
  affinity: "node(s) didn't match PersistentVolume's node affinity",
  missing: 'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)',
} as const;

export function claimsOf({ pod, namespace }: PodInfo, volumes: Volumes): WantedClaim[] {
  return (pod.spec?.volumes ?? []).flatMap((volume): WantedClaim[] => {
    const name = claimNameOf(pod, volume);
    if (name === undefined) return [];
    return [{ name, isEphemeral: volume.ephemeral !== undefined, claim: volumes.claim(namespace, name) }];
  });
}

/** Whether the binding is complete on both the claim and the volume. */
export function isBound(claim: Claim | undefined): boolean {
  const { metadata, spec } = claim ?? {};
  return (spec?.volumeName ?? '') !== '' && metadata?.annotations?.[volumeAnnotations.bindCompleted] !== undefined;
}

export function usesClaim(pod: PodInfo, claim: Claim | undefined, volumes: Volumes): boolean {
  if (claim?.metadata?.namespace !== pod.namespace) return false;
  return claimsOf(pod, volumes).some(({ name }) => name === claim.metadata?.name);
}

/** Returns a function that finds volumes for the claims of a pod on one node. Its result are upstream's reasons if the node cannot have them all. */
export function volumePlanner(
  claims: readonly WantedClaim[],
  volumes: Volumes,
): (node: DeepReadonly<Node>) => VolumePlan | readonly string[] {
  // Most volumes of a cluster belong to other claims. Leaving them out once saves the search on each node.
  const unbound = claims.flatMap(({ claim }) => (claim === undefined || isBound(claim) ? [] : [claim]));
  const candidates =
    unbound.length === 0
      ? []
      : volumes
          .all()
          .filter(
            (volume) => volume.spec?.claimRef === undefined || unbound.some((claim) => isVolumeOf(volume, claim)),
          );
  return (node) => planVolumes(claims, volumes, candidates, node);
}

function planVolumes(
  claims: readonly WantedClaim[],
  volumes: Volumes,
  candidates: readonly DeepReadonly<PersistentVolume>[],
  node: DeepReadonly<Node>,
): VolumePlan | readonly string[] {
  const bindings: { readonly volume: DeepReadonly<PersistentVolume>; readonly claim: Claim }[] = [];
  const provisions: Claim[] = [];
  const conflicts = new Set<string>();
  const taken = new Set<string>();
  for (const { claim } of claims) {
    if (isBound(claim)) {
      const volume = volumes.volume(claim?.spec?.volumeName ?? '');
      if (volume === undefined) conflicts.add(reasons.missing);
      else if (!isReachableFrom(volume, node)) conflicts.add(reasons.affinity);
      continue;
    }
    // The volume controller is about to complete the binding, or the claim does not exist.
    if (claim === undefined || (claim.spec?.volumeName ?? '') !== '') {
      conflicts.add(reasons.noVolume);
      continue;
    }
    const selected = claim.metadata?.annotations?.[volumeAnnotations.selectedNode];
    // If a node is selected, a volume is on its way.
    const volume = selected === undefined ? findVolume(claim, candidates, { node, taken }) : undefined;
    const isElsewhere = selected !== undefined && selected !== node.metadata?.name;
    const storageClass = volumes.storageClass(storageClassOf(claim));
    if (volume !== undefined) {
      bindings.push({ volume, claim });
      taken.add(volume.metadata?.name ?? '');
    } else if (isElsewhere || storageClass === undefined || !canProvision(storageClass, node)) {
      conflicts.add(reasons.noVolume);
    } else if (hasCapacity(claim, storageClass, node, volumes)) {
      provisions.push(claim);
    } else {
      conflicts.add(reasons.noSpace);
    }
  }
  return conflicts.size > 0 ? [...conflicts] : { bindings, provisions };
}

function canProvision(
  { provisioner, allowedTopologies = [], volumeBindingMode }: DeepReadonly<StorageClass>,
  { metadata }: DeepReadonly<Node>,
): boolean {
  if (volumeBindingMode !== 'WaitForFirstConsumer') return false;
  if (provisioner === '' || provisioner === 'kubernetes.io/no-provisioner') return false;
  return (
    allowedTopologies.length === 0 ||
    allowedTopologies.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values.includes(metadata?.labels?.[key] ?? '')),
    )
  );
}
