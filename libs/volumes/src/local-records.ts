import { type Node, type PersistentVolumeClaim } from '#api';
import { type DeepReadonly, isDns1123Subdomain, keyOf } from '#machinery';
import { localPath } from './local-path';

export interface ClaimIdentity {
  /** `namespace/name` */
  readonly name: string;
  readonly uid: string;
  readonly createdAt?: string;
}

/** What a node's disk says about a volume of `local-path`. It stays true when the store goes back in time. */
export interface LocalRecord {
  /** Its last claim that a pod has used, or that was deleted. Version 0.2.0 has not recorded it. */
  readonly claim?: ClaimIdentity;
  readonly size?: string;
  /** UIDs of claims that were deleted. Only a store from the past has such a claim. */
  readonly formerClaims?: readonly string[];
  /** The PersistentVolume was deleted then, and the data is retained. */
  readonly deletedAt?: string;
}

/** By the name of the volume. */
export type LocalRecords = Readonly<Record<string, LocalRecord>>;

/** The most records in a Node's annotation. A record has about 250 bytes, and all annotations of a Node may have 256 KiB. */
export const maxReportedRecords = 500;

/** Part of the FailedMount event of a pod whose claim is superseded. `nestor why` recognises the event by this text. */
export const supersededMark = 'is from a store that went back in time';

/** Part of the FailedMount event of a pod whose local volume is not on its node. `nestor status` recognises the event by this text. */
export function missingVolumeMark(volume: string): string {
  return `of volume ${volume} is missing`;
}

const MAX_FORMER_CLAIMS = 5;

export function claimIdentity(claim: DeepReadonly<PersistentVolumeClaim>): ClaimIdentity {
  return { name: keyOf(claim), uid: claim.metadata?.uid ?? '', createdAt: claim.metadata?.creationTimestamp };
}

/**
 * Why no pod may use a volume through this claim. A new claim may use any volume that an administrator binds to it.
 * @param records of the volume's node
 */
export function whySuperseded(volume: string, claim: ClaimIdentity, records: LocalRecords): string | undefined {
  const { formerClaims = [], deletedAt } = records[volume] ?? {};
  if (deletedAt !== undefined) return `its volume ${volume} was deleted at ${deletedAt}`;
  if (formerClaims.includes(claim.uid)) return `it was migrated, replaced or deleted since it had the volume ${volume}`;
  const isLater = ({ claim: other }: LocalRecord): boolean =>
    other?.name === claim.name && Date.parse(other.createdAt ?? '') > Date.parse(claim.createdAt ?? '');
  const successor = Object.keys(records).find((name) => name !== volume && isLater(records[name]!));
  return successor && `a later claim of that name has written to the volume ${successor}`;
}

/** The record after a claim of the volume was deleted. */
export function withFormerClaim<T extends LocalRecord>(record: T, claim: ClaimIdentity): T {
  const others = (record.formerClaims ?? []).filter((uid) => uid !== claim.uid);
  return {
    ...record,
    claim: { ...record.claim, ...claim },
    formerClaims: [...others, claim.uid].slice(-MAX_FORMER_CLAIMS),
  };
}

/** The volumes whose data a node reports. Names from it appear in advice for administrators, so malformed entries are left out. */
export function reportedRecords({ metadata }: DeepReadonly<Node>): LocalRecords {
  const isName = (name: string): boolean => isDns1123Subdomain(name).length === 0;
  const isValid = ([name, { claim, formerClaims = [] }]: [string, LocalRecord]): boolean =>
    isName(name) && Array.isArray(formerClaims) && (claim?.name.split('/').every(isName) ?? true);
  try {
    const records = JSON.parse(metadata?.annotations?.[localPath.records] ?? '{}') as LocalRecords;
    return Object.fromEntries(Object.entries(records).filter(isValid));
  } catch {
    return {};
  }
}
