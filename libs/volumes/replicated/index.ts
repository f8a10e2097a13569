/** The objects of replicated volumes, and what they say. docs/internals/adr/0054-replicated-volumes.md explains the protocol. */
export { descendsFrom, hasDiverged, isSameGeneration, lineageOf, supersedes } from './src/generations';
export {
  copyAgeMs,
  describeAge,
  freshestCopy,
  hasIntactCopy,
  isPrimaryLost,
  isPromotable,
  missingSnapshots,
  type SnapshotCopy,
  snapshotCopies,
  strandedSnapshots,
  whyNoSnapshot,
} from './src/health';
export { migratedPrefix, newPersistentVolume, newReplicatedVolume, parsePolicy } from './src/new-volume';
export {
  type CopyStatus,
  type Move,
  type UnknownCopy,
  replicated,
  type ReplicatedVolume,
  replicatedVolumes,
  type VolumePool,
  volumePools,
  type VolumeSpec,
  volumeArgument,
} from './src/objects';
export { chooseYielding, disposableVolumes, findDependent } from './src/retention';
export { isLaterSnapshot, isSnapshotName, parseSnapshot, snapshotName } from './src/snapshot-names';
export { findMalformation, schemaOf, wellFormed } from './src/schemas';
export {
  snapshotApi,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  volumeSnapshotClasses,
  type VolumeSnapshotContent,
  volumeSnapshotContents,
  volumeSnapshots,
} from './src/snapshot-api';
export { freeBytesIn, holdersOf, reservedBytes, storageBytes } from './src/space';
export { decide, type Machine, REBUILD_AFTER_MS, schedulableNodes, type Situation } from './src/controller/decide';
export {
  type Disk,
  essentialSubvolumes,
  historyOf,
  type Inventory,
  LIVE,
  type PoolRecords,
  type Subvolume,
} from './src/node/records';
export { type Offer, type SnapshotLists, VolumeCopies } from './src/node/volume-copies';
export { adoptedSpec, withoutStaleCopies } from './src/controller/recovery';
