/** Files, programs and user IDs of the machine that this process runs on. */
export { makePrivateDirectory, readPrivateFile, renameOver, writeFileAtomically } from './src/atomic-file';
export { copyChanges, inodeListOf, markBeforeFlush } from './src/copy-changes';
export { type FolderView, withFolderView } from './src/folder-view';
export { findMountUsers } from './src/mount-users';
export { type DirectorySize, removeDirectory, measureDirectory } from './src/directory-trees';
export { streamLines } from './src/stream-lines';
export { roomIn } from './src/disk-room';
export {
  exists,
  ignoreMissing,
  ignoreCodes,
  readOptional,
  inodeOf,
  isOnOverlayfs,
  readOptionalSync,
} from './src/files';
export {
  type IdRange,
  type IdMaps,
  type User,
  ownIds,
  withSubordinateIds,
  idMapArguments,
  parseIdMap,
  hasId,
} from './src/id-maps';
export { adviseInstall, installPackages, type PackageInstallation, planPackages } from './src/packages';
export {
  findMissingPrograms,
  findMissingRecommendations,
  listKnownPrograms,
  listMissingPackages,
  type HostFinding,
  type HostUse,
  listNodeUses,
} from './src/required-programs';
export { RotatingLog, shiftLogs } from './src/rotating-log';
export {
  type ProgramResult,
  tryProgram,
  runProgram,
  hasProgram,
  findProgram,
  findSystemProgram,
  pathDirectories,
  isProcessRunning,
} from './src/run-program';
export { RuntimeError, type RuntimeErrorCode } from './src/runtime-error';
export { repairSearchPath } from './src/search-path';
export { type SupervisedChild, SupervisedProcess } from './src/supervised-process';
export { syncFileSystem, syncPaths } from './src/sync-to-disk';
export { unescapePath, mountsBelow, isWithin } from './src/mount-info';
