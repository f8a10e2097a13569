/** Runs a Compose project on a cluster. Apart from `#compose`, so that reading a file needs no client. See ../README.md. */
export { commandOf, exitCodeOf, type ProcessOptions } from './src/attach/exec';
export { copyLogs, type LogsOptions } from './src/attach/logs';
export { type RunOptions, withOneOff } from './src/attach/one-off';
export { runOnce, type RunTerminal } from './src/attach/run';
export { upUntilExit, waitForExits } from './src/attach/wait';
export { type DownOptions } from './src/control/down';
export { kill, type RemoveOptions, restart, rm, start, stop } from './src/control/lifecycle';
export { orderPods, type PodOrder } from './src/control/pod-order';
export { confirmStart, offerCopy } from './src/copies/confirm-start';
export { withFreePorts } from './src/copies/free-ports';
export { withCopies } from './src/copies/list-copies';
export { recordCopy, releaseDirectory } from './src/copies/record-copy';
export { downProjectOrCopy, pruneCopies } from './src/copies/remove-copies';
export {
  describeNewCopy,
  describeWorkingDirectory,
  findCopy,
  findOriginal,
  followWorktree,
} from './src/copies/select-copy';
export { copyFiles, type CopyOptions, parseCopy } from './src/files/cp';
export { type ImportOptions, importVolumes } from './src/files/import-volumes';
export { selectWatched, watch, type WatchEvent } from './src/files/watch';
export { cancel, type CancelOptions } from './src/release/cancel';
export { confirmUp } from './src/release/confirm-up';
export { continueRelease } from './src/release/continue-release';
export { listReleases, tabulateReleases } from './src/release/list-releases';
export { rollback, type RollbackOptions } from './src/release/rollback';
export { setVariable } from './src/release/set-variable';
export { ReleaseFailure } from './src/release/submit-release';
export { up, type UpSummary } from './src/release/up';
export { formatSites } from './src/sites/format-sites';
export { judgeSites } from './src/sites/judge-sites';
export { machineNetwork } from './src/sites/site-network';
export { type CopyHost, type CopyRecord, namespaceOfCopy } from './src/state/copy-host';
export { nameInRepository } from './src/state/git-state';
export { ServiceFailure } from './src/state/observer';
export { type LivePod } from './src/state/pod-state';
export { ProjectObjects } from './src/state/project-objects';
export { findPublishedPort, listProjects, listReplicas, type Replica } from './src/state/replica-list';
export { requireRunningPods } from './src/state/replicas';
export {
  type Cluster,
  findProject,
  type FoundProject,
  identifyProject,
  type LocalCluster,
  type Reporter,
  type Session,
} from './src/state/session';
export { buildProject, pullProject } from './src/up/project-images';
export { checkFlags, type UpOptions } from './src/up/up-flags';
