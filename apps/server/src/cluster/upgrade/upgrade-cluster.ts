import { version } from '#cluster';
import { errorMessage, systemClock, terminalText, UserError } from '#machinery';
import { confirmRisks, type PlanFlags } from '#plans';
import { type BackupGaps } from '#servers-api';
import { operations } from '#servers-api/operations';
import { type Dialog, withInterruption } from '#terminal';
import { type LocalServer, readLocalServer } from '../../machine/local-server';
import { lockHolder, withClusterLock } from '../../machine/store-lock';
import { restartedServers } from './restarted-servers';
import { ClusterBackups } from '../../backups/cluster-backups';
import { rollingUpgrade, type UpgradedCluster } from './rolling-upgrade';
import { waitForRunningBackup } from './running-backup';
import { findWorkers, type UpgradedWorker } from './upgraded-workers';

interface UpgradeOptions extends Pick<PlanFlags, 'accept'> {
  readonly dataDir: string;
  readonly backup: boolean;
  /** In milliseconds. */
  readonly timeout: number;
}

/** `nestor upgrade`: takes a backup, and restarts one machine at a time with the version that is installed on it. */
export async function upgradeCluster(dialog: Dialog, { dataDir, timeout, ...flags }: UpgradeOptions): Promise<void> {
  const server = await readLocalServer(dataDir);
  await withInterruption((interrupted) =>
    withClusterLock(server, 'upgrade', async (store, lost) => {
      const { workers, skipped } = await findWorkers(server);
      const cluster = upgradedCluster(dialog, server, workers, flags);
      const signal = AbortSignal.any([interrupted, lost]);
      const options = { version, timeoutMs: timeout, clock: systemClock, signal, say: dialog.say };
      await waitForRunningBackup(() => lockHolder(store, server, 'backup'), options);
      await rollingUpgrade(cluster, options);
      dialog.say(`All servers run ${version}.`);
      if (skipped.length > 0)
        dialog.say(`These workers were not upgraded:\n  ${skipped.map(terminalText).join('\n  ')}`);
    }),
  );
}

function upgradedCluster(
  dialog: Dialog,
  local: LocalServer,
  workers: ReadonlyMap<string, UpgradedWorker>,
  flags: Pick<UpgradeOptions, 'backup' | 'accept'>,
): UpgradedCluster {
  const servers = restartedServers(local);
  return {
    ...servers,
    workers: [...workers.keys()],
    installedVersion: async (name) =>
      workers.has(name) ? version : servers.ask(name, operations.upgrade.installed, {}, 60_000),
    health: (name) => workers.get(name)?.health() ?? servers.health(name),
    restart: (name) => workers.get(name)?.restart() ?? servers.restart(name),
    backUp: async () => {
      if (!flags.backup) return;
      const failed = (error: unknown): BackupGaps => ({ missingVolumes: [], problems: [errorMessage(error)] });
      const { problems, namespaceProblems = [] } = await new ClusterBackups(dialog, local.directory.root)
        .create()
        .catch(failed);
      if (problems.length > 0)
        throw new UserError(
          `the backup failed, so no server was restarted:\n  ${problems.join('\n  ')}\nCorrect that, or upgrade with --no-backup.`,
        );
      if (namespaceProblems.length === 0) return;
      const harm = `If the upgrade fails, its backup cannot bring all data back: ${namespaceProblems.join('; ')}`;
      await confirmRisks(dialog, flags, [
        { name: 'incomplete-backup', harm, safeWay: 'Correct that, and upgrade again' },
      ]);
    },
  };
}
