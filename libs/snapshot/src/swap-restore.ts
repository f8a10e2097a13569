import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join, relative } from 'node:path';
import {
  commandFor,
  type DataDirectory,
  describeVolumes,
  lockDirectory,
  networkPlan,
  readIdentity,
  removeFromHost,
  reportLeftovers,
  storedVolumes,
  unmountTree,
} from '#cluster';
import { adoptImages, type ImageSelection } from '#images';
import { UserError } from '#machinery';
import { withHostMutex } from '#process';
import { ignoreMissing, readPrivateFile, removeDirectory } from '#host';
import { imagesEntry } from './archive-layout';

/** What a restore replaces in a data directory, besides `cluster.json`. */
export const replacedEntries = ['pki', 'store', 'store-members', 'store-members.json', 'nodes'];

/** The folders of a restore. `unpacked` is renamed to `incoming` when the cluster's own data is in `replaced`. */
export function stagingOf({ restore: root }: DataDirectory) {
  const folder = (name: string): string => join(root, name);
  return {
    root,
    unpacked: folder('unpacked'),
    scratch: folder('scratch'),
    incoming: folder('incoming'),
    replaced: folder('replaced'),
  };
}

/**
 * Removes the containers of a stopped cluster, and replaces its data by what `stageRestore` has unpacked. If this is interrupted, a
 * second call completes it.
 */
export async function swapRestore(directory: DataDirectory, note: (message: string) => void): Promise<void> {
  const { root } = directory;
  const { unpacked, incoming, replaced } = stagingOf(directory);
  const move = (name: string, from: string, to: string): Promise<void> =>
    rename(join(from, name), join(to, name)).catch(ignoreMissing);
  const lock = await lockDirectory(directory);
  if (lock === undefined)
    throw new UserError(`a cluster has started on ${root}; stop it with ${commandFor(directory, 'down')}`);
  try {
    if (existsSync(unpacked)) {
      await removeContainers(directory);
      await unmountTree(directory.nodes);
      await mkdir(replaced, { recursive: true });
      for (const name of replacedEntries) await move(name, root, replaced);
      // The registry keeps its images if the snapshot has none.
      if (existsSync(join(unpacked, 'registry'))) await move('registry', root, replaced);
      await rename(unpacked, incoming);
    }
    // `cluster.json` first: without it, the other entries do not count as Nestor's.
    for (const name of ['cluster.json', ...replacedEntries, 'native', 'registry']) await move(name, incoming, root);
    const lost = storedVolumes(join(replaced, 'nodes'))
      .map((path) => join(root, relative(replaced, path)))
      .filter((path) => !existsSync(path));
    // First, because adding images needs a little space.
    await removeDirectory(replaced);
    if (lost.length > 0) note(`deleted the local volumes ${describeVolumes(lost)}, which the snapshot does not have`);
    const selection = await readPrivateFile(join(incoming, imagesEntry));
    if (selection !== undefined) {
      const images = JSON.parse(selection) as ImageSelection;
      for (const { id, tags } of await adoptImages(directory.images, withHostMutex, images, join(incoming, 'layers')))
        note(`the image ${tags[0] ?? id} was removed during the restore; restore again to get it`);
    }
    await discardRestore(directory);
  } finally {
    await lock.release();
  }
}

export function discardRestore({ restore }: DataDirectory): Promise<void> {
  return removeDirectory(restore);
}

async function removeContainers(directory: DataDirectory): Promise<void> {
  const identity = await readIdentity(directory);
  if (identity === undefined) return;
  const { clusterCidr, ipv6 } = networkPlan(identity, { dualStack: true });
  const network = { cluster: identity.name, clusterCidr, ipv6ClusterCidr: ipv6?.clusterCidr };
  reportLeftovers(await removeFromHost({ ...network, dataDirs: [directory.root], keepsImages: true }, () => undefined));
}
