import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '#machinery';
import { removeDirectory } from '#process/host';
import { stagingOf, storeEntry, unpack } from '#snapshot';
import { type LocalServer, locationOptionsOf, readBackup, readKey, withLocation } from '../../../../server';
import { backupAt } from '../server-backup';
import { refusal } from './survey';

/** The snapshot of the store in a backup. */
export interface SavedStore {
  readonly file: string;
  readonly createdAt: string;
}

/** Verifies a backup, and unpacks its store into `directory.restore`, which the caller removes. @throws UserError */
export async function unpackSavedStore(local: LocalServer, backup: string): Promise<SavedStore> {
  const { directory, cluster, config } = local;
  const { url, location, name } = backupAt(backup);
  const { root, unpacked, scratch } = stagingOf(directory);
  await removeDirectory(root);
  for (const folder of [unpacked, scratch]) await mkdir(folder, { recursive: true, mode: 0o700 });
  const key = await readKey(name.endsWith('.enc') ? config.options.backupKeyFile : undefined);
  const { createdAt } = await withLocation({ ...locationOptionsOf(local), location }, (opened) =>
    readBackup(opened, name, key, (archive) => unpack(archive, directory, console.error, new Set())),
  ).catch((error: unknown) => {
    throw refusal(errorMessage(error));
  });
  const readCa = (folder: string): Promise<string> => readFile(join(folder, 'ca.key'), 'utf8');
  // Either is enough, because the file may have been renamed, or the CA rotated.
  const isOwn =
    name.startsWith(`nestor-${cluster.name}-`) ||
    (await readCa(join(unpacked, 'pki'))) === (await readCa(directory.authority));
  if (!isOwn) throw refusal(`${url} is a backup of another cluster; nestor server restore puts it on an empty machine`);
  return { file: join(unpacked, storeEntry), createdAt };
}
