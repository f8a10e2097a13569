import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { resources } from '#api';
import { type ServerDirectory } from '#cluster';
import { readOptional, removeDirectory } from '#host';
import { objectKey } from '#machinery';
import { stagingOf, storeEntry } from '#snapshot';
import { userNames } from '#teams';
import { type SavedBackup } from '../../../backups/saved-backup';
import { encryptionEntry, withSavedStore } from '../../../backups/saved-objects';
import { inspectBackup, stageBackup, type StagedBackup } from '../../../backups/stage-backup';
import { type ClusterObjects, type ListObjects, readClusterObjects } from '../take-over/cluster-objects';

/** What the plan of a restore needs from the store in the backup. */
export interface SavedStore {
  readonly objects: ClusterObjects;
  /** The names of those whom `nestor user add` has added. */
  readonly users: readonly string[];
  /** The IDs of the clusters that have taken backups with this store. */
  readonly clusters: readonly string[];
}

/** Reads the backup once, and unpacks it into the folder `restore` of the directory. */
export async function stageWithStore(
  directory: ServerDirectory,
  saved: SavedBackup,
  note: (message: string) => void,
  skipsUnreadable: boolean,
): Promise<[StagedBackup, SavedStore]> {
  const staged = await stageBackup(directory, saved, note, skipsUnreadable);
  const { unpacked, scratch } = stagingOf(directory);
  const encryption = await readOptional(join(unpacked, encryptionEntry));
  return [staged, await readStore(staged, join(unpacked, storeEntry), encryption, scratch)];
}

/** Reads the backup once. It writes only the store, to a temporary folder. */
export async function inspectWithStore(saved: SavedBackup): Promise<[StagedBackup, SavedStore]> {
  const scratch = await mkdtemp(join(tmpdir(), 'nestor-restore-'));
  try {
    const file = join(scratch, storeEntry);
    let encryption: string | undefined;
    const staged = await inspectBackup(saved, async ({ header: { path }, content }) => {
      if (path === storeEntry) await writeFile(file, content);
      else if (path === encryptionEntry) encryption = await text(content);
    });
    return [staged, await readStore(staged, file, encryption, scratch)];
  } finally {
    await removeDirectory(scratch);
  }
}

function readStore(
  { config }: StagedBackup,
  file: string,
  encryption: string | undefined,
  scratch: string,
): Promise<SavedStore> {
  return withSavedStore({ file, config, encryption }, scratch, async (below) => {
    const list: ListObjects = async ({ group, plural }) =>
      (await below(`/registry/${group || 'core'}/${plural}`)).map(({ decode }) => decode() as never);
    const accounts = (await list(resources.serviceAccounts)).filter(
      ({ metadata }) => metadata?.namespace === userNames.namespace && metadata.labels?.[userNames.label] !== undefined,
    );
    return {
      objects: await readClusterObjects(list),
      users: accounts.map((account) => objectKey(account).name),
      clusters: (await below('/nestor')).flatMap(
        ({ key }) => /^\/nestor\/([0-9a-f]{8})\/backups$/.exec(key)?.[1] ?? [],
      ),
    };
  });
}
