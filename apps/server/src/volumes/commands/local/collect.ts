import { type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, isConditionTrue, keyOf, type ObjectKey, objectKey } from '#machinery';
import { isPodTerminal } from '#pods';
import { claimNameOf, type LocalSnapshot, reportedRecords, reportedSnapshots } from '#volumes';
import { readBoundVolume } from '../../objects/bound-volumes';
import { findClaim } from '../../objects/claims';

export interface LocalClaim {
  /** `namespace/name` */
  readonly claim: string;
  readonly volume: string;
  /** The oldest first. */
  readonly snapshots: readonly LocalSnapshot[];
}

export interface ClaimUser {
  readonly pod: DeepReadonly<Pod>;
  /** The claims that it mounts, as `namespace/name`. */
  readonly claims: readonly string[];
}

/** A claim whose volume is of the class `local-path`. */
export interface LocalClaimFacts extends LocalClaim {
  readonly node: string;
  readonly isReady: boolean;
  /** The other claims of the namespace that have snapshots on this node. */
  readonly neighbours: readonly LocalClaim[];
  readonly users: readonly ClaimUser[];
}

/** Undefined unless the claim is bound to a volume that a node reports as a local one. */
export async function collectLocalClaim(client: ObjectClient, key: ObjectKey): Promise<LocalClaimFacts | undefined> {
  const bound = await readBoundVolume(client, await findClaim(client, key));
  if (bound?.spec?.local === undefined) return undefined;
  const volume = objectKey(bound).name;
  const node = (await client.list(resources.nodes)).items.find((one) => Object.hasOwn(reportedRecords(one), volume));
  if (node === undefined) return undefined;
  const reported = new Map(Object.entries(reportedSnapshots(node) ?? {}));
  const neighbours: LocalClaim[] = [];
  for (const claim of (await client.list(resources.persistentVolumeClaims, { namespace: key.namespace })).items) {
    const name = claim.spec?.volumeName ?? '';
    const snapshots = reported.get(name);
    if (name !== volume && snapshots !== undefined && (await readBoundVolume(client, claim)) !== undefined)
      neighbours.push({ claim: keyOf(claim), volume: name, snapshots });
  }
  return {
    claim: `${key.namespace}/${key.name}`,
    volume,
    snapshots: reported.get(volume) ?? [],
    node: objectKey(node).name,
    isReady: isConditionTrue(node.status, 'Ready'),
    neighbours,
    users: await listUsers(client, key.namespace),
  };
}

/** The pods of the namespace that are on a node, and have not ended. */
export async function listUsers(client: ObjectClient, namespace: string): Promise<ClaimUser[]> {
  const { items } = await client.list(resources.pods, { namespace });
  return items
    .filter((pod) => pod.spec?.nodeName && !isPodTerminal(pod))
    .map((pod) => {
      const names = (pod.spec?.volumes ?? []).flatMap((volume) => claimNameOf(pod, volume) ?? []);
      return { pod, claims: names.map((name) => `${namespace}/${name}`) };
    });
}
