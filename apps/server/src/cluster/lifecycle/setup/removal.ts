import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import {
  deletedPrefix,
  inspectDirectory,
  lastingProcesses,
  purge,
  removeData,
  reportRemaining,
  type ServerDirectory,
  stopHolder,
  type VolumeSelection,
} from '#cluster';
import { systemClock, UserError } from '#machinery';
import { holdHostMutex } from '#process';
import { type Dialog } from '#terminal';
import { removeFirewall } from '../../../machine/firewall/firewall.service';
import { endSurvivor } from '../../../machine/kill-components';
import { poolPaths } from '../../../machine/pool-paths';
import { hasPool, readRecords, removePool } from '../../../volumes/pool/pool-files';
import { removeUnit } from './systemd';

/** Stops the supervisor, if it runs. Throws a UserError if it has not stopped after 30 s. */
export async function stopServer(directory: ServerDirectory): Promise<void> {
  await stopHolder(directory);
  for (const name of lastingProcesses) await endSurvivor(directory, name, 'SIGKILL');
  // The database outlives a supervisor that was killed. Without a cluster, one in this folder is somebody else's.
  if (!existsSync(directory.postgres) || !existsSync(directory.clusterFile)) return;
  const { endLocalServer } = await import('#postgres');
  await endLocalServer(directory.postgres, systemClock);
}

/**
 * Stops the server, and removes its unit, its pods, its store, its keys and the selected volumes from this machine.
 * @param isPoolSpare called when the server has stopped. If it returns false, the pool stays
 */
export async function removeServer(
  dialog: Dialog,
  directory: ServerDirectory,
  volumes: VolumeSelection,
  isPoolSpare = (): Promise<boolean> => hasOnlySelectedData(directory, volumes),
): Promise<void> {
  const say = (line: string): void => dialog.say(`  ${line}`);
  await removeUnit(directory);
  await stopServer(directory);
  await removeFirewall(directory);
  // An empty file needs no room on a full disk.
  if (existsSync(directory.serverFile)) await writeFile(directory.incompleteFile, '');
  if (hasPool(directory) && (await isPoolSpare())) {
    await removePool(directory);
    say('deleted the pool of replicated volumes');
  }
  if (hasPool(directory))
    say(
      `kept ${poolPaths(directory).folder}, which may have data that no other server has; nestor server leave names it`,
    );
  await purge(directory, await inspectDirectory(directory.root), volumes, say);
}

async function hasOnlySelectedData(directory: ServerDirectory, volumes: VolumeSelection): Promise<boolean> {
  if (volumes === 'all') return true;
  const records = Object.entries(await readRecords(directory));
  // A standby's copy can be the last one.
  return records.every(
    ([name, { hasLive, snapshots }]) => volumes.includes(name) || (!hasLive && snapshots.length === 0),
  );
}

/** Whether a command was killed while it created or removed a server. */
export async function hasLeftovers(directory: ServerDirectory): Promise<boolean> {
  return isIncomplete(directory) || (await listScraps(directory)).length > 0;
}

/**
 * Removes what such a command has left. Call it within `withSetupLock`.
 * @param volumes absent: only the copies that a restore had unpacked
 */
export async function removeIncompleteServer(
  dialog: Dialog,
  directory: ServerDirectory,
  volumes?: 'all',
): Promise<void> {
  const { root, incompleteFile } = directory;
  if (!(await hasLeftovers(directory))) return;
  dialog.say(`Cleaning up after an interrupted command in ${root}`);
  if (isIncomplete(directory))
    return removeServer(dialog, directory, volumes ?? (await readFile(incompleteFile, 'utf8')).split('\n'));
  reportRemaining(await removeData(root, await listScraps(directory), [], (line) => dialog.say(`  ${line}`)));
}

function isIncomplete({ incompleteFile, serverFile }: ServerDirectory): boolean {
  return existsSync(incompleteFile) && !existsSync(serverFile);
}

async function listScraps({ root }: ServerDirectory): Promise<string[]> {
  const { own } = await inspectDirectory(root);
  // Beside a cluster or a worker, the folder `restore` is theirs.
  const isUnused = own.every((name) => ['restore', 'nodes'].includes(name));
  return own.filter((name) => name.startsWith(deletedPrefix) || (name === 'restore' && isUnused));
}

/**
 * Without this lock, the rollback of a second command would delete the server of the first.
 * @throws UserError if it is held
 */
export async function withSetupLock<T>({ root }: ServerDirectory, work: () => Promise<T>): Promise<T> {
  const mutex = await holdHostMutex(`server setup ${root}`);
  if (mutex === undefined)
    throw new UserError(`another command is creating or changing the server in ${root}; wait until it has ended`);
  return work().finally(() => mutex.release());
}
