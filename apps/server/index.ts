export {
  allProblems,
  type BackupGaps,
  type BackupSummary,
  describeGaps,
  listBackups,
} from './src/backup/backup-catalog';
export { type BackupState, dueAt, scheduleOf } from './src/backup/backup-state';
export { listReplicatedVolumes } from './src/volume-objects/list-objects';
export { decrypt } from './src/backup/encryption';
export { exportVolumes } from './src/backup/export-volumes';
export {
  absoluteLocation,
  backupAt,
  type LocationOptions,
  locationOptionsOf,
  readKey,
  withLocation,
} from './src/backup/open-location';
export { readBackup } from './src/backup/read-backup';
export { takeBackup, takeStoreBackup } from './src/backup/take-backup';
export { writeToParent } from './src/backup/volume-command';
export { type CopyReport, type CopyRequest, type LocalNode, localSource, writeAll } from './src/backup/volume-source';
export { packFlaws, workerSource } from './src/backup/worker-source';
export { type NodeReport, observeCluster, type ServerReport } from './src/health/observations';
export { findProblems, formatProblem } from './src/health/problems';
export { caNames, ensureDeploymentPki } from './src/keys/deployment-pki';
export { type DashboardState } from './src/dashboard/dashboard.controller';
export { type EarlierOptions, readEarlierOptions } from './src/keys/earlier-options';
export { rotate } from './src/keys/rotation';
export { ServerCluster } from './src/keys/server-cluster';
export { applyAdoption } from './src/lifecycle/adopt/apply';
export { collectAdoption } from './src/lifecycle/adopt/collect';
export { type AdoptionRequest, planAdoption } from './src/lifecycle/adopt/plan';
export { applyDiscard } from './src/lifecycle/discard/apply';
export { planDiscard } from './src/lifecycle/discard/plan';
export { findClaim, findVolume, readClaim, readReadiness, waitUntil } from './src/lifecycle/cluster-volumes';
export { applyMigration } from './src/lifecycle/migrate/apply';
export { collectMigration, type MigrateOptions } from './src/lifecycle/migrate/collect';
export { describeMigration, planMigration } from './src/lifecycle/migrate/plan';
export { leaveCluster } from './src/lifecycle/leave/apply';
export { planPromote } from './src/lifecycle/promote/plan';
export { findSnapshot, planRollback } from './src/lifecycle/rollback/plan';
export { applyMove, collectGroup, readVolume, waitForStandbys } from './src/lifecycle/volume-move';
export { recoverCluster } from './src/lifecycle/recover/apply';
export { removeFromCluster } from './src/lifecycle/remove/apply';
export { repairServer } from './src/lifecycle/repair/apply';
export { restoreServer } from './src/lifecycle/restore/apply';
export { initServer } from './src/lifecycle/setup/init';
export { joinServer } from './src/lifecycle/setup/join';
export { joinCommand } from './src/lifecycle/setup/join-command';
export { checkedRuntime, checkSupportedKeys } from './src/lifecycle/setup/machine-checks';
export { checkWorkerSystemd, hasWorkerUnit, installWorkerUnit, removeWorkerUnit } from './src/lifecycle/setup/systemd';
export { LocalServer, readLocalServer } from './src/machine/local-server';
export { LockHeldError, withClusterLock } from './src/machine/store-lock';
export { askServer } from './src/machine/supervisor-client';
export { type BackupReader } from './src/partial-restore/backup-contents';
export { type Part } from './src/partial-restore/plan';
export { restorePart } from './src/partial-restore/restore-part';
export { type ServerStatus } from './src/processes/server-status';
export { RESTART_CODE, restartVariable, runServer } from './src/run-server';
export { checkServerSettings } from './src/settings/check-settings';
export { findDifferences, machineKeys } from './src/settings/differences';
export { type ConfiguredCluster, rollingChange, undoChange } from './src/settings/rolling-change';
export { type SettingsChange } from './src/settings/settings.service';
export { readClaimFacts } from './src/unclaimed/read-claim-facts';
export { findUnclaimedData, type UnclaimedData } from './src/unclaimed/unclaimed-data';
export { type RestartedCluster, type ServerHealth } from './src/upgrade/rolling-restart';
export { rollingUpgrade, type UpgradedCluster } from './src/upgrade/rolling-upgrade';
export { relaxLease } from './src/upgrade/upgrade.controller';
export { checkNewVirtualAddress } from './src/virtual-address/address-checks';
export { agentProblems, parseRegistration, registerNode, type Registration } from './src/worker/node-object';
export { agentEnvironment, agentProgram, identityDirectory, runChild } from './src/worker/node-process';
export { workerFlags } from './src/worker/worker-flags';
export { lockWorker, readWorkerNetwork, type WorkerNetwork, writeWorkerNetwork } from './src/worker/worker-record';
export { serveVolumes, type WorkerStatus } from './src/worker/worker-service';
