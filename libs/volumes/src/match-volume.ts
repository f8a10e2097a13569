import { type Node, type PersistentVolume, type PersistentVolumeClaim } from '#api';
import {
  compareQuantities,
  type DeepReadonly,
  type LabelMatcher,
  labelSelectorMatcher,
  parseQuantity,
} from '#machinery';
import { nodeSelectorTermMatcher } from '#pods';
import { storageClassOf } from './storage-class';

type Claim = DeepReadonly<PersistentVolumeClaim>;
type Volume = DeepReadonly<PersistentVolume>;

/** Whether the volume is bound to the claim, or reserved for it by a reference without UID. */
export function isVolumeOf({ spec }: Volume, { metadata }: Claim): boolean {
  const reference = spec?.claimRef;
  if (reference === undefined) return false;
  if (reference.name !== metadata?.name || reference.namespace !== metadata?.namespace) return false;
  return !reference.uid || reference.uid === metadata?.uid;
}

/** Whether the node affinity of the volume, if it has one, allows the node. */
export function isReachableFrom({ spec }: Volume, node: DeepReadonly<Node>): boolean {
  const required = spec?.nodeAffinity?.required;
  return required === undefined || required.nodeSelectorTerms.some((term) => nodeSelectorTermMatcher(term)(node));
}

interface SearchOptions {
  /** The claim waits for its first consumer, so the scheduler chooses: only a volume that is reserved for the claim matches. */
  readonly isDelayed?: boolean;
  /** The volume must be reachable from this node. */
  readonly node?: DeepReadonly<Node>;
  /** Names of volumes that are chosen for other claims of the same pod. */
  readonly taken?: ReadonlySet<string>;
}

/**
 * The volume that suits a claim best: the one with the fewest access modes, then one that is reserved for the claim, then the smallest. For a
 * node, a reserved volume is the only candidate.
 */
export function findVolume(
  claim: Claim,
  volumes: readonly Volume[],
  { isDelayed = false, node, taken }: SearchOptions = {},
): Volume | undefined {
  const selector = claim.spec?.selector;
  const labels = selector === undefined ? undefined : labelSelectorMatcher(selector);
  const candidates = volumes.filter((volume) => {
    const isReserved = isVolumeOf(volume, claim);
    if (volume.spec?.claimRef !== undefined && !isReserved) return false;
    if (taken?.has(volume.metadata?.name ?? '') === true) return false;
    if (mismatch(volume, claim, { ignoresClass: isReserved }) !== undefined) return false;
    return isReserved || (!isDelayed && isAvailable(volume, labels));
  });
  if (node === undefined) return best(candidates, claim, ({ spec }) => spec?.accessModes?.length ?? 0);
  const reserved = candidates.filter((volume) => isVolumeOf(volume, claim));
  const reachable = (reserved.length > 0 ? reserved : candidates).filter((volume) => isReachableFrom(volume, node));
  return best(reachable, claim, () => 0);
}

function isAvailable({ metadata, status }: Volume, labels: LabelMatcher | undefined): boolean {
  return status?.phase === 'Available' && labels?.matches(metadata?.labels) !== false;
}

function best(candidates: readonly Volume[], claim: Claim, modes: (volume: Volume) => number): Volume | undefined {
  const [first] = [...candidates].sort(
    (a, b) =>
      modes(a) - modes(b) ||
      Number(isVolumeOf(b, claim)) - Number(isVolumeOf(a, claim)) ||
      compareQuantities(capacityOf(a), capacityOf(b)),
  );
  return first;
}

/**
 * Why a claim cannot be bound to a volume, in upstream's words. Undefined if it can.
 * @param options with `ignoresClass`, the storage classes may differ, as the classes of a claim and a volume that is reserved for it
 */
export function mismatch(volume: Volume, claim: Claim, { ignoresClass = false } = {}): string | undefined {
  const { metadata, spec } = volume;
  if (metadata?.deletionTimestamp !== undefined) return `the volume is marked for deletion "${metadata.name}"`;
  const requested = parseQuantity(claim.spec?.resources?.requests?.storage ?? '0');
  if (compareQuantities(capacityOf(volume), requested) < 0) return 'requested PV is too small';
  if (!ignoresClass && storageClassOf(volume) !== storageClassOf(claim)) return 'storageClassName does not match';
  if ((spec?.volumeAttributesClassName ?? '') !== (claim.spec?.volumeAttributesClassName ?? ''))
    return 'volumeAttributesClassName does not match';
  if (hasOtherVolumeMode(volume, claim)) return 'incompatible volumeMode';
  const modes = spec?.accessModes ?? [];
  if (!(claim.spec?.accessModes ?? []).every((mode) => modes.includes(mode))) return 'incompatible accessMode';
  return undefined;
}

export function hasOtherVolumeMode(volume: Volume, claim: Claim): boolean {
  return (volume.spec?.volumeMode ?? 'Filesystem') !== (claim.spec?.volumeMode ?? 'Filesystem');
}

function capacityOf({ spec }: Volume): ReturnType<typeof parseQuantity> {
  return parseQuantity(spec?.capacity?.storage ?? '0');
}
