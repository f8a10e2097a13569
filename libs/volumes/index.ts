/** The rules about volumes and claims that several components share. All functions are pure; see README.md. */
export { adoptedAnnotation, volumeAnnotations } from './src/annotations';
export { attachmentName, isAttachmentOf, uniqueVolumeName } from './src/attachments';
export { referenceTo, volumeBoundTo } from './src/bind-volume';
export { areWritersStopped, type ClaimDiskState } from './src/local-path';
export { localPath, type LocalRequest, type RemovalState, requestAnnotation } from './src/local-path';
export {
  type ClaimIdentity,
  claimIdentity,
  type LocalRecord,
  type LocalRecords,
  maxReportedRecords,
  missingVolumeMark,
  reportedRecords,
  supersededMark,
  whySuperseded,
  withFormerClaim,
} from './src/local-records';
export {
  type ClaimSnapshotRequest,
  isKeptSnapshot,
  type LocalSnapshot,
  localSnapshots,
  type LocalSnapshots,
  type NodeSnapshotRequest,
  pauseMutexOf,
  readClaimRequest,
  readNodeRequests,
  reportedSnapshots,
  type SnapshotOptions,
  type SnapshotResult,
} from './src/local-snapshots';
export { findVolume, hasOtherVolumeMode, isReachableFrom, isVolumeOf, mismatch } from './src/match-volume';
export { csiDriverOf } from './src/migrated-plugins';
export { areBound, boundVolumeOf, reservationAnnotation, reservationIn } from './src/ownership';
export { claimNameOf, ephemeralMark, isClaimOf } from './src/pod-claims';
export { choosesStorageClass, defaultStorageClass, storageClassOf, defaultClassAnnotations } from './src/storage-class';
