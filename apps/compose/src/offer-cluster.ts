import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dataDirectory, holderOf, isServerDirectory } from '#cluster';
import { type PlanFlags } from '#plans';
import { ChildExit, progressStdio, terminalDialog } from '#terminal';
import { type ClusterOptions } from './options';

/**
 * In a terminal, offers to start the cluster of the data directory if it does not run. Does nothing if the user declines, or in a dry run.
 * @param checkFiles rejects if the command would fail anyway
 */
export async function offerCluster(
  options: ClusterOptions & PlanFlags,
  checkFiles: () => Promise<void>,
): Promise<void> {
  if (options.dryRun === true) return;
  if (terminalDialog.isInteractive !== true || (options.kubeconfig ?? options.context) !== undefined) return;
  const directory = dataDirectory(options.dataDir);
  if (isServerDirectory(directory.root) || (await holderOf(directory)) !== undefined) return;
  const exists = existsSync(directory.kubeconfig);
  // A directory with only a kubeconfig stands for a cluster that something else runs.
  if (exists && !existsSync(directory.clusterFile)) return;
  await checkFiles();
  const question = exists
    ? `The cluster in ${directory.root} is stopped. Start it?`
    : `There is no cluster in ${directory.root}. Start one in the background, and make it kubectl's current context?`;
  if (!(await terminalDialog.confirm(question))) return;
  const command = [process.argv[1] ?? '', ...(exists ? ['start'] : ['up', '--detach']), '--data-dir', directory.root];
  const child = spawn(process.execPath, [...process.execArgv, ...command], { stdio: progressStdio() });
  const [code] = (await once(child, 'exit')) as [number | null];
  // After `start` has failed for some service, the cluster runs, and this command may be what repairs that service.
  if (code !== 0 && (await holderOf(directory)) === undefined) throw new ChildExit(code ?? 1);
  console.log('');
}
