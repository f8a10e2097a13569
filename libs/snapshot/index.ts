export { storeEntry, treeOf } from './src/archive-layout';
export {
  ArchiveError,
  ArchiveWriter,
  type BackupManifest,
  type Manifest,
  peekManifest,
  readArchive,
  type SavedConfig,
} from './src/archive';
export { exportCluster, type ExportRequest, packKeys, whileWritersPause } from './src/export-cluster';
export {
  findLocalVolumes,
  type LocalVolume,
  packNodeFolders,
  packVolumeData,
  packVolumeRecord,
  volumeRecord,
} from './src/local-volumes';
export {
  draftFile,
  existingSnapshotFile,
  isSnapshotName,
  removeAbandonedDrafts,
  snapshotFile,
  snapshotNames,
  snapshotsDirectory,
} from './src/snapshot-files';
export { revisionsPerMs, stageRestore, unpack } from './src/stage-restore';
export { readFromMembers } from './src/store-reader';
export { discardRestore, stagingOf, swapRestore } from './src/swap-restore';
