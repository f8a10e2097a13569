import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import {
  deletedPrefix,
  inspectDirectory,
  purge,
  removeData,
  reportRemaining,
  type ServerDirectory,
  type VolumeSelection,
} from '#cluster';
import { holdHostMutex } from '#process';
import { UserError } from '#terminal';
import { hasPool, poolPaths, readRecords, removePool } from '../../../../server';
import { stopCluster } from '../../cluster/down';
import { removeUnit } from './systemd';

const say = (line: string): void => console.log(`  ${line}`);

/** Stops the server, and removes its unit, its pods, its store, its keys and the selected volumes from this machine. */
export async function removeServer(directory: ServerDirectory, volumes: VolumeSelection): Promise<void> {
  await removeUnit(directory);
  await stopCluster(directory);
  // An empty file needs no room on a full disk.
  if (existsSync(directory.serverFile)) await writeFile(directory.incompleteFile, '');
  if (hasPool(directory)) await removeSparePool(directory, volumes);
  await purge(directory, await inspectDirectory(directory.root), volumes, say);
}

async function removeSparePool(directory: ServerDirectory, volumes: VolumeSelection): Promise<void> {
  const records = volumes === 'all' ? [] : Object.entries(await readRecords(directory));
  if (records.some(([name, { hasLive, kept }]) => (hasLive || kept.length > 0) && !volumes.includes(name)))
    return say(`kept ${poolPaths(directory).folder}, which has data that no other server has`);
  await removePool(directory);
  say('deleted the pool of replicated volumes');
}

/**
 * Removes what a command has left that was killed while it created or removed a server. Call it within `withSetupLock`.
 * @param volumes absent: only the copies that a restore had unpacked
 * @returns whether there was anything
 */
export async function removeIncompleteServer(directory: ServerDirectory, volumes?: 'all'): Promise<boolean> {
  const { root, incompleteFile, serverFile } = directory;
  const isIncomplete = existsSync(incompleteFile) && !existsSync(serverFile);
  const { own } = await inspectDirectory(root);
  // Beside a cluster or a worker, the folder `restore` is theirs.
  const isUnused = own.every((name) => ['restore', 'nodes'].includes(name));
  const remains = own.filter((name) => name.startsWith(deletedPrefix) || (name === 'restore' && isUnused));
  if (!isIncomplete && remains.length === 0) return false;
  console.log(`Cleaning up after an interrupted command in ${root}`);
  if (isIncomplete) await removeServer(directory, volumes ?? (await readFile(incompleteFile, 'utf8')).split('\n'));
  else reportRemaining(await removeData(root, remains, [], say));
  return true;
}

/** Without this lock, the rollback of a second command would delete the server of the first. @throws UserError if it is held */
export async function withSetupLock<T>({ root }: ServerDirectory, work: () => Promise<T>): Promise<T> {
  const mutex = await holdHostMutex(`server setup ${root}`);
  if (mutex === undefined) throw new UserError(`another command is creating a server in ${root}`);
  return work().finally(() => mutex.release());
}
