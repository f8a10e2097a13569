import { mkdir, readFile, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type DataDirectory } from '#cluster';
import { exists, removeDirectory, runProgram } from '#host';
import { LayerWriter, readTar, SpecialFiles } from '#images/tar';
import { UserError } from '#machinery';
import { ArchiveLayout, stagingOf, treeOf, unpack } from '#snapshot';
import { type LocationOptions } from '../open-location';
import { checkBackup, machinesOf, reportPath, type ServerReport, type StoredVolume, volumeTree } from '../read-backup';
import { type SavedBackup, UnreadableDataError } from '../saved-backup';
import { clusterArchive, clusterFolder, findFinished, findSnapshot, readCatalog } from './catalog';
import { type ResticRepository, type ResticSnapshot, withRepository } from './repository';
import { mayBeDamage } from './restic-process';

/** A folder of the unpacked backup, and where the repository has it. */
type StoredTree = Omit<StoredVolume, 'bytes'> & { readonly tree: string };

/** @throws UserError if the repository has no such backup */
export function withResticBackup<T>(
  options: LocationOptions,
  name: string,
  use: (saved: SavedBackup) => Promise<T>,
): Promise<T> {
  return withRepository(options, async (repository) => {
    const { finished, snapshots } = await findFinished(repository, name);
    return use(savedInRepository(repository, finished.summary.url, finished.clusterSnapshot, snapshots));
  });
}

/**
 * `read` gets only the archive of the cluster. `unpack` adds the volumes and images that are wanted, and reads no others.
 * @param snapshots the restic snapshots of this backup. Needed only if `restic copy` may have changed their IDs
 */
export function savedInRepository(
  repository: ResticRepository,
  url: string,
  clusterSnapshot: string,
  snapshots: readonly ResticSnapshot[] = [],
): SavedBackup {
  const read: SavedBackup['read'] = (use) =>
    checkBackup(url, () => use(repository.dump(clusterSnapshot, `/${clusterFolder}/${clusterArchive}`)));
  return {
    url,
    read,
    fillsHoles: async () => !(await repository.restoresHoles()),
    async unpack(directory, note, { trees, onUnreadable } = {}) {
      const manifest = await read((archive) => unpack(archive, directory, note));
      const all: StoredTree[] = (manifest.backup.imageNamespaces ?? []).map((namespace) => ({
        tree: `uploads/${namespace}`,
        snapshot: clusterSnapshot,
        path: `/${clusterFolder}/uploads/${namespace}`,
      }));
      for (const machine of machinesOf(manifest.backup)) {
        const text = await readFile(join(stagingOf(directory).unpacked, reportPath(machine)), 'utf8');
        for (const [name, stored] of Object.entries((JSON.parse(text) as ServerReport).stored ?? {}))
          all.push({
            ...stored,
            snapshot: findSnapshot(snapshots, stored.snapshot)?.id ?? stored.snapshot,
            tree: volumeTree(machine, name),
          });
      }
      const wanted = all.filter(({ tree }) => trees?.has(tree) ?? true);
      // One unreadable file fails a whole `restic restore`. To skip only the damaged volumes, run restic once for each volume.
      for (const some of Map.groupBy(wanted, (one) => (onUnreadable ? one.tree : one.snapshot)).values()) {
        try {
          await fetchTrees(repository, some, directory, note);
        } catch (error) {
          if (!mayBeDamage(error)) throw error;
          // This throws if the cause is the connection, and not the data.
          await readCatalog(repository);
          if (onUnreadable === undefined)
            throw new UnreadableDataError(`the backup's data may be damaged: ${error.message}`, { cause: error });
          onUnreadable(some[0]!.tree, error.message);
        }
      }
      return manifest;
    },
  };
}

/** @param trees must all be in the same restic snapshot */
async function fetchTrees(
  repository: ResticRepository,
  trees: readonly StoredTree[],
  directory: DataDirectory,
  note: (message: string) => void,
): Promise<void> {
  const { unpacked, scratch } = stagingOf(directory);
  const target = join(scratch, 'restic');
  const { snapshot, isArchive, path: archivePath } = trees[0]!;
  for (const { tree, path } of trees)
    if (treeOf(tree) !== tree || /(^|\/)\.\.(\/|$)/.test(`${tree}/${path}`))
      throw new UserError(`the backup names the folder ${JSON.stringify(tree)}, which is no volume`);
  await removeDirectory(target);
  await mkdir(target, { mode: 0o700 });
  if (isArchive) await unpackWorkerArchive(repository.dump(snapshot, archivePath), trees, target, scratch, note);
  else
    await repository.restore(
      snapshot,
      trees.map(({ path }) => path),
      target,
    );
  for (const { tree, path, holeBytes = 0 } of trees) {
    const fetched = join(target, isArchive ? tree : path);
    if (!(await exists(fetched)))
      throw new UserError(`the restic snapshot ${snapshot} lacks ${isArchive ? tree : path}`);
    await mkdir(dirname(join(unpacked, tree)), { recursive: true, mode: 0o700 });
    // Zeros in place of holes could exceed the size of the volume's claim.
    if (holeBytes > 0 && !(await repository.restoresHoles())) {
      await runProgram('cp', ['--archive', '--sparse=always', fetched, join(unpacked, tree)]);
      await removeDirectory(fetched);
    } else await rename(fetched, join(unpacked, tree));
  }
}

/** The entries come from a worker, so they get the same checks as those of any archive. */
async function unpackWorkerArchive(
  archive: AsyncIterable<Buffer>,
  trees: readonly StoredTree[],
  target: string,
  scratch: string,
  note: (message: string) => void,
): Promise<void> {
  const layout = new ArchiveLayout([dirname(trees[0]!.tree)]);
  const writer = new LayerWriter(target, new SpecialFiles(scratch), 'create', 'tree');
  try {
    for await (const entry of readTar(archive)) {
      if (!trees.some(({ tree }) => tree === treeOf(entry.header.path))) continue;
      layout.check(entry.header);
      await writer.add(entry);
    }
    const problem = await writer.finish([]);
    if (problem !== undefined) note(`extended attributes are not restored: ${problem}`);
  } finally {
    await writer.abandon();
  }
}
