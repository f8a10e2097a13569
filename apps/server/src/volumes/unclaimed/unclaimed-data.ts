import { type UnclaimedData } from '#servers-api';
import { type ClaimIdentity, type LocalRecords, type LocalSnapshots, whySuperseded } from '#volumes';
import {
  migratedPrefix,
  parseSnapshot,
  replicated,
  type ReplicatedVolume,
  type UnknownCopy,
} from '#volumes/replicated';

export interface ClaimFact extends ClaimIdentity {
  readonly size?: string;
  /** The condition `localPath.condition`. */
  readonly diskUsage?: { readonly reason?: string; readonly message?: string };
  /** The volume that is bound to it. Absent if the claim only names one. */
  readonly volume?: string;
  /** It was deleted, but a pod still names it. */
  readonly isTerminating?: boolean;
}

export interface PersistentVolumeFact {
  readonly name: string;
  /** `namespace/name` in its `claimRef`. */
  readonly claim?: string;
  readonly isBound: boolean;
  /** The claim to which an unfinished `nestor volume adopt` gives it. */
  readonly adoptedAs?: string;
  /** When the namespace of that claim was created. */
  readonly adoptingNamespaceCreatedAt?: string;
}

/** What the store says about claims, and what the disks say about their data. */
export interface ClaimFacts {
  readonly readyNodes: readonly string[];
  readonly claims: readonly ClaimFact[];
  readonly persistentVolumes: readonly PersistentVolumeFact[];
  /** Including those of deleted claims. */
  readonly replicatedVolumes: readonly ReplicatedVolume[];
  /** For each Node, also one that is not ready. */
  readonly localRecords: Readonly<Record<string, LocalRecords>>;
  /** By node. */
  readonly localSnapshots?: Readonly<Record<string, LocalSnapshots | undefined>>;
  /** By node. */
  readonly unknownCopies: Readonly<Record<string, readonly UnknownCopy[]>>;
}

/** The data that was used last comes first. */
export function findUnclaimedData(facts: ClaimFacts): UnclaimedData[] {
  const volumes = new Map(facts.persistentVolumes.map((volume) => [volume.name, volume]));
  return [...findLocal(facts, volumes), ...findReplicated(facts, volumes), ...findUnknownCopies(facts)]
    .map((data): UnclaimedData => {
      const { adoptedAs: claim, adoptingNamespaceCreatedAt: claimedAt = data.claimedAt } =
        volumes.get(data.volume) ?? {};
      return claim === undefined ? data : { ...data, state: 'adopting', claim, claimedAt };
    })
    .sort((a, b) => b.usedAt - a.usedAt || a.volume.localeCompare(b.volume));
}

/**
 * A time at which the namespace of the data's claim existed, in milliseconds. A namespace of that name which is younger is another one.
 * The time of a deletion is the last resort, because a node or a controller can note it after the name has a new owner.
 */
export function claimTimeOf({ kind, claimedAt, createdAt, deletedAt, usedAt }: UnclaimedData): number {
  if (claimedAt === undefined && kind === 'local') return usedAt;
  return Date.parse(claimedAt ?? createdAt ?? deletedAt ?? '');
}

/** Why the node of the claim's local volume starts no pod with it. */
export function whyBlocked(claim: ClaimFact, { localRecords }: ClaimFacts): string | undefined {
  const { volume = '' } = claim;
  const records = Object.values(localRecords).find((some) => Object.hasOwn(some, volume));
  return records && whySuperseded(volume, claim, records);
}

type Volumes = ReadonlyMap<string, PersistentVolumeFact>;

function findLocal(facts: ClaimFacts, volumes: Volumes): UnclaimedData[] {
  const claims = new Map(facts.claims.map((claim) => [claim.volume, claim]));
  const replicatedNames = new Set(facts.replicatedVolumes.map(({ metadata }) => metadata.name));
  return Object.entries(facts.localRecords).flatMap(([node, records]) =>
    Object.entries(records).flatMap(([volume, { claim, size, deletedAt }]): UnclaimedData[] => {
      // A restore delivers the files of a replicated volume as a local one.
      if (replicatedNames.has(volume)) return [];
      const persistent = volumes.get(volume);
      const usedAt = Date.parse(claim?.createdAt ?? '') || 0;
      const data = { volume, kind: 'local', nodes: [node], size, deletedAt, usedAt } as const;
      const bound = persistent?.isBound ? claims.get(volume) : undefined;
      if (bound !== undefined) {
        const isUsable = persistent?.adoptedAs === undefined && whySuperseded(volume, bound, records) === undefined;
        return isUsable ? [] : [{ ...data, state: 'superseded', claim: bound.name }];
      }
      const state = deletedAt === undefined ? stateWithoutClaim(persistent) : 'deleted';
      return [{ ...data, state, claim: claim?.name ?? persistent?.claim }];
    }),
  );
}

function stateWithoutClaim(persistent: PersistentVolumeFact | undefined): UnclaimedData['state'] {
  return persistent === undefined ? 'unknown' : 'released';
}

function findReplicated({ replicatedVolumes, readyNodes }: ClaimFacts, volumes: Volumes): UnclaimedData[] {
  return replicatedVolumes.flatMap((volume): UnclaimedData[] => {
    const { metadata, spec, status } = volume;
    const persistent = volumes.get(metadata.name);
    const canStart = readyNodes.includes(spec.primary) && status.copies[spec.primary]?.error === undefined;
    const isStarting = spec.source !== undefined && spec.deletedAt === undefined && canStart;
    if (spec.isDeleted || ((persistent?.isBound || isStarting) && persistent?.adoptedAs === undefined)) return [];
    const nodes = Object.entries(status.copies)
      .filter(([, copy]) => copy.isWritable || copy.snapshot !== undefined || (copy.kept ?? []).length > 0)
      .map(([node]) => node);
    const state = spec.deletedAt === undefined ? stateWithoutClaim(persistent) : 'deleted';
    const { claim, deletedAt } = spec;
    const [size, usedAt] = [
      quantityOf(spec.bytes),
      latestOf(Object.values(status.copies).flatMap(({ snapshot, history = [] }) => snapshot ?? history)),
    ];
    const createdAt = metadata.creationTimestamp;
    const claimedAt = metadata.annotations?.[replicated.claimedAtAnnotation];
    const times = { createdAt, claimedAt, deletedAt, usedAt };
    return [{ volume: metadata.name, kind: 'replicated', state, claim, nodes, size, ...times }];
  });
}

function findUnknownCopies({ unknownCopies, replicatedVolumes, claims }: ClaimFacts): UnclaimedData[] {
  const copies = Object.entries(unknownCopies)
    .flatMap(([node, some]) => some.map((copy) => ({ ...copy, node })))
    .filter(({ volume }) => !replicatedVolumes.some(({ metadata }) => metadata.name === volume));
  return [...Map.groupBy(copies, ({ volume }) => volume)].map(([volume, same]) => {
    const migrated = claims.find(({ uid }) => volume === migratedPrefix + uid);
    const bytes = Math.max(...same.map((copy) => copy.bytes ?? 0));
    return {
      volume,
      kind: 'replicated',
      state: 'unknown',
      claim: same.find(({ claim }) => claim !== undefined)?.claim ?? migrated?.name,
      nodes: same.map(({ node }) => node),
      size: bytes > 0 ? quantityOf(bytes) : undefined,
      usedAt: latestOf(same.flatMap(({ snapshot }) => snapshot ?? [])),
    };
  });
}

function latestOf(snapshots: readonly string[]): number {
  return Math.max(0, ...snapshots.map((name) => parseSnapshot(name).time));
}

function quantityOf(bytes: number): string {
  return bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}Mi` : String(bytes);
}
