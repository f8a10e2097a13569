import { mkdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pathsIn, peerUrl, type ServerAddress, type ServerDirectory, volumeFolders } from '#cluster';
import { readOptional, removeDirectory, runProgram, exists } from '#host';
import { type BackupGaps } from '#servers-api';
import {
  type BackupManifest,
  type Manifest,
  readArchive,
  revisionsPerMs,
  stagingOf,
  storeEntry,
  unpack,
} from '#snapshot';
import { restoreSnapshot } from '#store';
import { type BackupLocation } from './location';
import { gapsOf, machinesOf, readBackup, reportFile, reportPath, type ServerReport } from './read-backup';
import { heldFolder } from './restored-volumes';

export type StagedBackup = Manifest & BackupGaps & { readonly backup: BackupManifest };

interface BackupSource {
  readonly location: BackupLocation;
  readonly name: string;
  readonly key: Buffer | undefined;
}

/** Verifies a backup as `stageBackup` does, and writes nothing. */
export async function inspectBackup({ location, name, key }: BackupSource, signal: AbortSignal): Promise<StagedBackup> {
  const reports = new Map<string, ServerReport>();
  const manifest = await readBackup(location, name, key, (archive) =>
    readArchive(untilAborted(archive, signal), async ({ header: { path }, content }) => {
      const [, machine = ''] = path.split('/');
      if (path === reportPath(machine)) reports.set(machine, (await json(content)) as ServerReport);
    }),
  );
  return { ...manifest, ...gapsOf(manifest.backup, reports) };
}

async function* untilAborted(archive: AsyncIterable<Buffer>, signal: AbortSignal): AsyncGenerator<Buffer> {
  for await (const chunk of archive) {
    signal.throwIfAborted();
    yield chunk;
  }
}

/** Unpacks and verifies a backup in the folder `restore` of the directory. The caller removes that folder after a failure. */
export async function stageBackup(
  directory: ServerDirectory,
  { location, name, key }: BackupSource,
  warn: (message: string) => void,
  signal: AbortSignal,
): Promise<StagedBackup> {
  const { unpacked, scratch } = stagingOf(directory);
  for (const folder of [unpacked, scratch]) await mkdir(folder, { recursive: true, mode: 0o700 });
  const manifest = await readBackup(location, name, key, (archive) =>
    unpack(untilAborted(archive, signal), directory, warn),
  );
  const reports = new Map<string, ServerReport>();
  for (const machine of machinesOf(manifest.backup)) {
    const text = await readOptional(join(unpacked, 'nodes', machine, reportFile));
    if (text !== undefined) reports.set(machine, JSON.parse(text) as ServerReport);
  }
  return { ...manifest, ...gapsOf(manifest.backup, reports) };
}

/** Makes the staged backup the data of the only server of a cluster. That server holds the volumes of the others. */
export async function installBackup(
  directory: ServerDirectory,
  { backup }: StagedBackup,
  self: ServerAddress,
): Promise<void> {
  const { root, unpacked } = stagingOf(directory);
  const move = async (from: string, to: string): Promise<void> => {
    await mkdir(dirname(to), { recursive: true, mode: 0o700 });
    await rename(join(unpacked, from), to);
  };
  const url = peerUrl(self.address);
  await restoreSnapshot({
    file: join(unpacked, storeEntry),
    directory: directory.store,
    cluster: { initialCluster: [{ name: self.name, peerUrl: url }], peerUrls: [url], token: 'nestor' },
    minRevision: Date.now() * revisionsPerMs,
  });
  await move('pki', directory.authority);
  if (await exists(join(unpacked, 'uploads'))) await move('uploads', directory.uploads);
  for (const machine of machinesOf(backup)) {
    const folder = join('nodes', machine);
    await rm(join(unpacked, folder, reportFile), { force: true });
    // Each volume has a record, also one that the backup lacks or that has no PersistentVolume any more.
    if (pathsIn(join(unpacked, folder, 'volume-records')).length === 0) continue;
    const target = join(machine === self.name ? directory.nodes : heldFolder(directory), machine);
    // A reset worker has these folders. The rename fails unless its folder of volumes is empty.
    await removeDirectory(join(target, 'volume-records'));
    for (const part of volumeFolders) await move(join(folder, part), join(target, part));
  }
  await removeDirectory(root);
  // One syncfs(2) instead of an fsync(2) for each file.
  await runProgram('sync', ['-f', directory.root]);
}
