/** Runs a Compose project on a cluster. Apart from `#compose`, so that reading a file needs no client. See ../README.md. */
export { commandOf, exitCodeOf, type ProcessOptions } from './src/attach/exec';
export { copyLogs, type LogsOptions } from './src/attach/logs';
export { type RunOptions, withOneOff } from './src/attach/one-off';
export { runOnce, type RunTerminal } from './src/attach/run';
export { upUntilExit, waitForExits } from './src/attach/wait';
export { down, type DownOptions } from './src/control/down';
export { kill, type RemoveOptions, restart, rm, start, stop } from './src/control/lifecycle';
export { copyFiles, type CopyOptions, parseCopy } from './src/files/cp';
export { type ImportOptions, importVolumes } from './src/files/import-volumes';
export { selectWatched, watch } from './src/files/watch';
export { type LivePod } from './src/state/pod-state';
export { ProjectObjects } from './src/state/project-objects';
export { listReleases } from './src/state/releases';
export { findPublishedPort, listProjects, listReplicas, type Replica } from './src/state/replica-list';
export { requireRunningPods } from './src/state/replicas';
export {
  type Cluster,
  findProject,
  type FoundProject,
  type LocalCluster,
  type Reporter,
  type Session,
} from './src/state/session';
export { confirmUp } from './src/up/confirm-up';
export { buildProject, pullProject } from './src/up/project-images';
export { rollback, type RollbackOptions } from './src/up/rollback';
export { up, type UpSummary } from './src/up/up';
export { checkFlags, type UpOptions } from './src/up/up-flags';
