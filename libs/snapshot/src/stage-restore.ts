import { randomBytes } from 'node:crypto';
import { existsSync, lstatSync } from 'node:fs';
import { mkdir, readdir, readFile, realpath, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type ClusterIdentity,
  dataDirectory,
  type DataDirectory,
  rangesOfNamedClusters,
  readIdentity,
  restoreStoreMembers,
} from '#cluster';
import { ignoreMissing, mountsBelow, removeDirectory, syncFileSystem, writeFileAtomically } from '#host';
import { canChown, LayerWriter, SpecialFiles } from '#images/tar';
import { UserError } from '#machinery';
import { restoreSnapshot } from '#store';
import { type Manifest, readArchive } from './archive';
import { storeEntry, treeOf } from './archive-layout';
import { chooseRanges, moveAddresses } from './move-addresses';
import { replacedEntries, stagingOf } from './swap-restore';

/**
 * A restored store begins at a revision that the clock determines. It is above all revisions that clients have seen, even from a
 * cluster that was purged or restored before, because no store averages this many writes.
 */
export const revisionsPerMs = 100;

/**
 * Unpacks a snapshot beside the data of a cluster, which may be running. Changes nothing else, and removes what it has written if it
 * fails. `swapRestore` then puts the data in place.
 * @returns the identity that the cluster will have
 */
export async function stageRestore(
  directory: DataDirectory,
  source: AsyncIterable<Buffer>,
  note: (message: string) => void,
): Promise<ClusterIdentity> {
  await checkReplaceable(directory);
  const staging = stagingOf(directory);
  const staged = dataDirectory(staging.unpacked);
  await removeDirectory(staging.root);
  try {
    for (const folder of [staged.root, staging.scratch]) await mkdir(folder, { recursive: true, mode: 0o700 });
    const manifest = await unpack(source, directory, note);
    if (manifest.backup !== undefined)
      throw new UserError('this is a backup of nestor server; restore it with nestor server restore');
    const current = await readIdentity(directory);
    const file = join(staged.root, storeEntry);
    const ranges = chooseRanges(manifest, current, await rangesOfNamedClusters());
    if (ranges.plan !== manifest.ranges.plan) await moveAddresses(file, staging.scratch, manifest.ranges, ranges, note);
    const store = { file, revisionBump: 1, minRevision: Date.now() * revisionsPerMs };
    if (manifest.hasStoreMembers) await restoreStoreMembers(staged, store);
    else await restoreSnapshot({ ...store, directory: staged.store });
    await rm(file);
    // By this folder, `--runtime auto` recognises a cluster of the native runtime.
    if (manifest.runtime === 'native') await mkdir(join(staged.root, 'native'), 0o700);
    // The name is part of networks, rules and containers on this machine, so two clusters must not share it.
    const identity = { name: current?.name ?? randomBytes(4).toString('hex'), ...ranges };
    await writeFileAtomically(staged.clusterFile, `${JSON.stringify(identity)}\n`);
    // The old data is deleted next. One syncfs(2) instead of an fsync(2) for each file.
    if (process.platform === 'linux') await syncFileSystem(staged.root);
    return identity;
  } catch (error) {
    await removeDirectory(staging.root);
    throw error;
  }
}

/**
 * Unpacks an archive into the staging folders of the directory, which must exist.
 * @param trees the folders of the volumes and layers to unpack. Default: all
 */
export async function unpack(
  source: AsyncIterable<Buffer>,
  directory: DataDirectory,
  note: (message: string) => void,
  trees?: ReadonlySet<string>,
): Promise<Manifest> {
  const { unpacked, scratch } = stagingOf(directory);
  const writer = new LayerWriter(unpacked, new SpecialFiles(scratch), 'create', 'tree');
  const layers = (await readdir(join(directory.images, 'layers')).catch(ignoreMissing)) ?? [];
  const present = new Set(layers.map((folder) => `layers/${folder}`));
  const user = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  let withoutOwner = 0;
  try {
    const manifest = await readArchive(source, async ({ header, content }) => {
      const tree = treeOf(header.path);
      if (tree === undefined) return writer.add({ header: { ...header, ...user, mtime: Date.now() / 1000 }, content });
      if (present.has(tree) || trees?.has(tree) === false) return;
      if (!canChown(header) && header.uid !== user.uid) withoutOwner++;
      await writer.add({ header, content });
    });
    const problem = await writer.finish([]);
    if (problem !== undefined) note(`extended attributes are not restored: ${problem}`);
    if (withoutOwner > 0)
      note(`${withoutOwner} files now belong to you: their owners need root, or subordinate IDs in /etc/subuid`);
    return manifest;
  } finally {
    await writer.abandon();
  }
}

/** A rename would leave data on other disks behind, and put the restored data on this one. */
async function checkReplaceable({ root, nodes }: DataDirectory): Promise<void> {
  const real = await realpath(root);
  const nodeNames = (await readdir(nodes).catch(ignoreMissing)) ?? [];
  const folders = nodeNames.flatMap((node) => [`nodes/${node}`, `nodes/${node}/local-volumes`]);
  const mountInfo = process.platform === 'linux' ? await readFile('/proc/self/mountinfo', 'utf8') : '';
  const mounts = mountsBelow(mountInfo, real);
  for (const path of [...replacedEntries, 'registry', ...folders].map((name) => join(real, name)).filter(existsSync)) {
    const isVolumeMounted = path.endsWith('local-volumes') && mounts.some((mount) => mount.startsWith(`${path}/`));
    if (lstatSync(path).isSymbolicLink() || mounts.includes(path) || isVolumeMounted) {
      throw new UserError(
        `${path} is a link or has a mounted disk, which a restore cannot replace; restore into another --data-dir`,
      );
    }
  }
}
