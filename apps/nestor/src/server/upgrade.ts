import { version } from '#cluster';
import { errorMessage, systemClock, UserError } from '#machinery';
import { terminalText, withInterruption } from '#terminal';
import {
  type BackupGaps,
  type LocalServer,
  readLocalServer,
  rollingUpgrade,
  type UpgradedCluster,
  withClusterLock,
} from '../../../server';
import { restartedServers } from './restarted-servers';
import { backUp } from './server-backup';
import { findWorkers, type UpgradedWorker } from './upgraded-workers';

export interface UpgradeCommandOptions {
  readonly dataDir: string;
  readonly backup: boolean;
  /** In milliseconds. */
  readonly timeout: number;
}

/** `nestor upgrade`. */
export async function upgrade({ dataDir, backup, timeout }: UpgradeCommandOptions): Promise<void> {
  const server = await readLocalServer(dataDir);
  await withInterruption((interrupted) =>
    withClusterLock(server, 'upgrade', async (_, lost) => {
      const { workers, skipped } = await findWorkers(server);
      const cluster = clusterOf(server, workers, backup);
      const signal = AbortSignal.any([interrupted, lost]);
      await rollingUpgrade(cluster, { version, timeoutMs: timeout, clock: systemClock, signal, say: console.log });
      console.log(`All servers run ${version}.`);
      if (skipped.length > 0)
        console.log(`These workers were not upgraded:\n  ${skipped.map(terminalText).join('\n  ')}`);
    }),
  );
}

function clusterOf(
  local: LocalServer,
  workers: ReadonlyMap<string, UpgradedWorker>,
  wantsBackup: boolean,
): UpgradedCluster {
  const servers = restartedServers(local);
  return {
    ...servers,
    workers: [...workers.keys()],
    installedVersion: async (name) =>
      workers.has(name) ? version : servers.ask(name, 'upgrade/installed', {}, 60_000),
    health: (name) => workers.get(name)?.health() ?? servers.health(name),
    restart: (name) => workers.get(name)?.restart() ?? servers.restart(name),
    backUp: async () => {
      if (!wantsBackup) return;
      const failed = (error: unknown): BackupGaps => ({ missingVolumes: [], problems: [errorMessage(error)] });
      const { problems, namespaceProblems = [] } = await backUp(local).catch(failed);
      for (const problem of namespaceProblems) console.error(`Note: ${problem}.`);
      if (problems.length === 0) return;
      throw new UserError(
        `the backup failed, so no server was restarted:\n  ${problems.join('\n  ')}\nCorrect that, or upgrade with --no-backup.`,
      );
    },
  };
}
