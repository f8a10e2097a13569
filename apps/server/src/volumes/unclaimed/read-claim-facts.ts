import { type Node, type PersistentVolumeClaim, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, findCondition, formatKey, isConditionTrue, keyOf } from '#machinery';
import { boundVolumeOf, claimIdentity, localPath, reportedRecords, reportedSnapshots } from '#volumes';
import { listPools, listReplicatedVolumes } from '../objects/list-objects';
import { type ClaimFacts } from './unclaimed-data';

export const adoptionAnnotation = 'volumes.nestor.dev/adoption';

/** An annotation of the adopted PersistentVolume, so that a killed command can be repeated without the objects that it has deleted. */
export interface AdoptionRecord {
  /** The claim to create. */
  readonly claim: DeepReadonly<PersistentVolumeClaim>;
  /** The pods without a controller, which are created again. */
  readonly pods: readonly DeepReadonly<Pod>[];
  readonly reclaimPolicy: string;
  /** Tells the claim's namespace from a later one of the same name. Version 0.3.0 has not recorded it. */
  readonly namespaceCreatedAt?: string;
}

export function parseAdoption(annotations: Readonly<Record<string, string>> = {}): AdoptionRecord | undefined {
  const text = annotations[adoptionAnnotation];
  return text === undefined ? undefined : (JSON.parse(text) as AdoptionRecord);
}

/** @param knownNodes as listed before the call. A volume gets its object before its data, so in this order a new one is never unknown */
export async function readClaimFacts(
  client: ObjectClient,
  knownNodes?: readonly DeepReadonly<Node>[],
): Promise<ClaimFacts> {
  const nodes = knownNodes ?? (await client.list(resources.nodes)).items;
  const pools = await listPools(client);
  const [claims, volumes, replicatedVolumes] = await Promise.all([
    client.list(resources.persistentVolumeClaims),
    client.list(resources.persistentVolumes),
    listReplicatedVolumes(client, true),
  ]);
  const nameOf = ({ metadata }: DeepReadonly<Pick<Node, 'metadata'>>): string => metadata?.name ?? '';
  const volumesByName = new Map(volumes.items.map((volume) => [nameOf(volume), volume]));
  return {
    readyNodes: nodes.filter(({ status }) => isConditionTrue(status, 'Ready')).map(nameOf),
    claims: claims.items.map((claim) => ({
      ...claimIdentity(claim),
      size: claim.spec?.resources?.requests?.storage,
      diskUsage: findCondition(claim.status, localPath.condition),
      volume: boundVolumeOf(claim, (name) => volumesByName.get(name))?.metadata?.name,
      isTerminating: claim.metadata?.deletionTimestamp !== undefined,
    })),
    persistentVolumes: volumes.items.map(({ metadata = {}, spec: { claimRef } = {}, status }) => {
      const adoption = parseAdoption(metadata.annotations);
      return {
        name: metadata.name ?? '',
        claim: claimRef && formatKey(claimRef.namespace ?? '', claimRef.name ?? ''),
        isBound: status?.phase === 'Bound',
        adoptedAs: adoption && keyOf(adoption.claim),
        adoptingNamespaceCreatedAt: adoption?.namespaceCreatedAt,
      };
    }),
    replicatedVolumes,
    localRecords: Object.fromEntries(nodes.map((node) => [nameOf(node), reportedRecords(node)])),
    localSnapshots: Object.fromEntries(nodes.map((node) => [nameOf(node), reportedSnapshots(node)])),
    unknownCopies: Object.fromEntries(
      pools
        .filter((pool) => nodes.some((node) => nameOf(node) === nameOf(pool)))
        .map((pool) => [nameOf(pool), pool.status.unknownCopies ?? []]),
    ),
  };
}
