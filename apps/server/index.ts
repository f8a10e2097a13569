export {
  allProblems,
  type BackupGaps,
  type BackupSummary,
  describeGaps,
  listBackups,
} from './src/backup/backup-catalog';
export { type BackupState, dueAt, scheduleOf } from './src/backup/backup-state';
export { listClusterVolumes, listReplicatedVolumes } from './src/backup/cluster-volumes';
export { decrypt } from './src/backup/encryption';
export { exportVolumes } from './src/backup/export-volumes';
export { type LocationOptions, locationOptionsOf, readKey, withLocation } from './src/backup/open-location';
export { readBackup } from './src/backup/read-backup';
export { heldFolder } from './src/backup/restored-volumes';
export { installBackup, stageBackup, type StagedBackup } from './src/backup/stage-backup';
export { takeBackup, takeStoreBackup } from './src/backup/take-backup';
export { writeToParent } from './src/backup/volume-command';
export { type CopyReport, type CopyRequest, type LocalNode, localSource, writeAll } from './src/backup/volume-source';
export { packFlaws, workerSource } from './src/backup/worker-source';
export { type NodeReport, observeCluster, type ServerReport } from './src/health/observations';
export { adviseRestore, findProblems, formatProblem } from './src/health/problems';
export { caNames, ensureDeploymentPki } from './src/keys/deployment-pki';
export { type DashboardState } from './src/dashboard/dashboard.controller';
export { createEncryptionKey } from './src/keys/encryption-key';
export { type EarlierOptions, readEarlierOptions } from './src/keys/earlier-options';
export { rotate } from './src/keys/rotation';
export { ServerCluster } from './src/keys/server-cluster';
export { findClaim, findVolume, readClaim, readReadiness, waitUntil } from './src/lifecycle/cluster-volumes';
export { applyMigration } from './src/lifecycle/migrate/apply';
export { collectMigration, type MigrateOptions } from './src/lifecycle/migrate/collect';
export { describeMigration, planMigration } from './src/lifecycle/migrate/plan';
export { killComponents } from './src/machine/kill-components';
export { LocalServer, readLocalServer, updateIdentity } from './src/machine/local-server';
export { checkOverlay, findOverlayPort } from './src/machine/overlay-checks';
export { findAddressProblem } from './src/machine/own-address';
export { withServerPorts } from './src/machine/port-checks';
export {
  findStoreDamage,
  hasStoreLog,
  installStagedStore,
  replacedStore,
  setStoreAside,
  stagedStore,
} from './src/machine/store-files';
export { LockHeldError, withClusterLock } from './src/machine/store-lock';
export { askServer, NoResponseError } from './src/machine/supervisor-client';
export { drain } from './src/membership/drain';
export { JoinClient } from './src/membership/join-client';
export { type JoinToken, parseJoinToken } from './src/membership/join-token';
export { compareRecoveries, exchangeLineage, type Lineage } from './src/membership/lineage';
export { Members, type ServerMember } from './src/membership/members';
export { restoredServerAnnotation } from './src/membership/protocol';
export { type BackupReader } from './src/partial-restore/backup-contents';
export { type Part } from './src/partial-restore/plan';
export { restorePart } from './src/partial-restore/restore-part';
export { pollDelayMs } from './src/processes/poll-delay';
export { type ServerStatus } from './src/processes/server-status';
export {
  RESTART_CODE,
  restartVariable,
  type RunningServer,
  runServer,
  serveUntilStopped,
  startServer,
} from './src/run-server';
export { checkServerSettings } from './src/settings/check-settings';
export { findDifferences, machineKeys } from './src/settings/differences';
export { type ConfiguredCluster, rollingChange, undoChange } from './src/settings/rolling-change';
export { type SettingsChange } from './src/settings/settings.service';
export { type RestartedCluster, type ServerHealth } from './src/upgrade/rolling-restart';
export { rollingUpgrade, type UpgradedCluster } from './src/upgrade/rolling-upgrade';
export { relaxLease } from './src/upgrade/upgrade.controller';
export { checkNewVirtualAddress, checkVirtualAddress } from './src/virtual-address/address-checks';
export { checkPool, hasPool, poolPaths, readRecords, removePool } from './src/volumes/pool/pool-files';
export { agentProblems, parseRegistration, registerNode, type Registration } from './src/worker/node-object';
export { agentEnvironment, agentProgram, identityDirectory, runChild } from './src/worker/node-process';
export { workerFlags } from './src/worker/worker-flags';
export { lockWorker, readWorkerNetwork, type WorkerNetwork, writeWorkerNetwork } from './src/worker/worker-record';
export { serveVolumes, type WorkerStatus } from './src/worker/worker-service';
