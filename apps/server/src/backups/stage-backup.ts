import { mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { type ServerDirectory } from '#cluster';
import { measureDirectory, readOptional } from '#host';
import { type TarEntry } from '#images/tar';
import { type BackupGaps } from '#servers-api';
import { readArchive, stagingOf, treeOf } from '#snapshot';
import { gapsOf, machinesOf, reportPath, type ServerReport, spaceFor, volumeTree } from './read-backup';
import { type SavedBackup, type ServerManifest } from './saved-backup';

export interface StagedBackup extends ServerManifest, BackupGaps {
  /** By machine. */
  readonly reports: ReadonlyMap<string, ServerReport>;
  /** The bytes that each restored volume takes on disk, keyed by its path in the archive. A volume that is missing from the backup has no entry. */
  readonly sizes: ReadonlyMap<string, number>;
  /** The extra disk space that each volume needs only while it is unpacked. Keyed like `sizes`. */
  readonly scratchSizes?: ReadonlyMap<string, number>;
  /** Why the first volume or image that was left out could not be read. */
  readonly damage?: string;
}

/**
 * Reads and verifies the archive of a backup, and writes nothing.
 * @param onEntry gets the entries of the store and the keys
 */
export async function inspectBackup(
  saved: SavedBackup,
  onEntry?: (entry: TarEntry) => Promise<void>,
): Promise<StagedBackup> {
  const reports = new Map<string, ServerReport>();
  const sizes = new Map<string, number>();
  const manifest = await saved.read((archive) =>
    readArchive(archive, async (entry) => {
      const { path } = entry.header;
      const tree = treeOf(path);
      const [, machine = ''] = path.split('/');
      if (tree !== undefined) sizes.set(tree, (sizes.get(tree) ?? 0) + spaceFor(entry.header));
      else if (path === reportPath(machine)) reports.set(machine, (await json(entry.content)) as ServerReport);
      else await onEntry?.(entry);
    }),
  );
  const fillsHoles = await saved.fillsHoles?.();
  const scratchSizes = new Map<string, number>();
  for (const [machine, { stored = {} }] of reports) {
    for (const [name, { bytes, holeBytes = 0 }] of Object.entries(stored)) {
      sizes.set(volumeTree(machine, name), bytes);
      if (fillsHoles && holeBytes > 0) scratchSizes.set(volumeTree(machine, name), bytes + holeBytes);
    }
  }
  return { ...manifest, ...gapsOf(manifest.backup, reports), reports, sizes, scratchSizes };
}

/**
 * Unpacks and verifies a backup in the folder `restore` of the directory. The caller removes that folder after a failure.
 * @param skipsUnreadable a volume that restic cannot read counts as one that the backup lacks
 */
export async function stageBackup(
  directory: ServerDirectory,
  saved: SavedBackup,
  note: (message: string) => void,
  skipsUnreadable: boolean,
): Promise<StagedBackup> {
  const { unpacked, scratch } = stagingOf(directory);
  for (const folder of [unpacked, scratch]) await mkdir(folder, { recursive: true, mode: 0o700 });
  const unreadable = new Map<string, string>();
  const onUnreadable = (tree: string, reason: string): void => {
    unreadable.set(tree, reason);
    const what = tree.startsWith('uploads/') ? 'the uploaded images of the namespace' : 'the volume';
    note(`the restore leaves out ${what} ${basename(tree)}: ${reason}`);
  };
  const manifest = await saved.unpack(directory, note, skipsUnreadable ? { onUnreadable } : {});
  const reports = new Map<string, ServerReport>();
  const sizes = new Map<string, number>();
  for (const machine of machinesOf(manifest.backup)) {
    const text = await readOptional(join(unpacked, reportPath(machine)));
    if (text === undefined) continue;
    const written = JSON.parse(text) as ServerReport;
    const isLeftOut = (name: string): boolean => unreadable.has(volumeTree(machine, name));
    const report = {
      ...written,
      saved: written.saved.filter((name) => !isLeftOut(name)),
      skipped: [...written.skipped, ...written.saved.filter(isLeftOut)],
    };
    reports.set(machine, report);
    for (const tree of report.saved.map((name) => volumeTree(machine, name)))
      sizes.set(tree, (await measureDirectory(join(unpacked, tree)))?.usedBytes ?? 0);
  }
  const [damage] = unreadable.values();
  return { ...manifest, ...gapsOf(manifest.backup, reports), reports, sizes, damage };
}
