import { readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type DataDirectory } from '#cluster';
import { exists, ignoreCodes, readPrivateFile } from '#host';
import { packDirectory, packFile, packTree } from '#images/tar';
import { terminalText } from '#machinery';

/** A volume of the class `local-path`, as the node agent keeps it. */
export interface LocalVolume {
  readonly node: string;
  readonly name: string;
  /** The path in its PersistentVolume. */
  readonly path: string;
  /** Where its data is. */
  readonly directory: string;
}

/** The volumes that pods have used, without those of deleted claims, ordered by node. Their directories may be missing. */
export async function findLocalVolumes({ nodes }: Pick<DataDirectory, 'nodes'>): Promise<LocalVolume[]> {
  const volumes: LocalVolume[] = [];
  for (const node of await namesIn(nodes)) {
    const [folder, records] = [join(nodes, node, 'local-volumes'), join(nodes, node, 'volume-records')];
    for (const name of new Set([...(await namesIn(folder)), ...(await namesIn(records))])) {
      // The node agent keeps the snapshots of volumes in `.snapshots`.
      if (['lost+found', '.snapshots'].includes(name) || name.endsWith('.tmp')) continue;
      const own = join(folder, name);
      if ((await stat(own).catch(ignoreCodes('ENOENT')))?.isDirectory() === false) continue;
      const record = JSON.parse((await readPrivateFile(join(records, name))) ?? '{}') as Partial<
        Record<string, string>
      >;
      if (record['deletedAt'] !== undefined) continue;
      volumes.push({
        node,
        name,
        path: record['path'] ?? own,
        directory: resolve(nodes, node, record['location'] ?? own),
      });
    }
  }
  return volumes;
}

/**
 * Yields the tar entries of `nodes`. Each volume gets a record with a relative location, so that a copy of the cluster does not use the
 * original's directory, which its PersistentVolume names.
 * @param onFlaw called at most once for a volume whose data is missing or incomplete
 */
export async function* packLocalVolumes(
  volumes: readonly LocalVolume[],
  note: (message: string) => void,
  onFlaw: (volume: string, flaw: string) => void,
): AsyncGenerator<Buffer> {
  yield packDirectory('nodes');
  for (const [index, volume] of volumes.entries()) {
    const { node, name, directory } = volume;
    if (volumes[index - 1]?.node !== node) yield* packNodeFolders(node);
    yield* packVolumeRecord(volume);
    if (await exists(directory)) yield* packVolumeData(volume, note, (flaw) => onFlaw(name, flaw));
    else onFlaw(name, `its directory ${directory} is missing`);
  }
}

export function packNodeFolders(node: string): Buffer[] {
  return ['', '/local-volumes', '/volume-records'].map((folder) => packDirectory(`nodes/${node}${folder}`));
}

/** A node agent that has the record without the data does not start pods with an empty volume. */
export function volumeRecord({ name, path }: Pick<LocalVolume, 'name' | 'path'>): string {
  return JSON.stringify({ path, location: `local-volumes/${name}` });
}

export function packVolumeRecord(volume: Omit<LocalVolume, 'directory'>): Buffer[] {
  return packFile(`nodes/${volume.node}/volume-records/${volume.name}`, Buffer.from(volumeRecord(volume)));
}

/** @param onFlaw called at most once, if files are left out or incomplete */
export async function* packVolumeData(
  { node, name, directory }: LocalVolume,
  note: (message: string) => void,
  onFlaw: (flaw: string) => void,
): AsyncGenerator<Buffer> {
  const tree = `nodes/${node}/local-volumes/${name}`;
  let [devices, failures, first] = [0, 0, ''];
  const onFailure = (path: string, reason: string): void => {
    if (failures++ > 0) return;
    const shown = Buffer.from(path.slice(tree.length + 1), 'latin1').toString() || '.';
    first = terminalText(`${shown.length > 100 ? `${shown.slice(0, 100)}…` : shown}: ${reason}`);
  };
  yield* packTree(directory, tree, { onDevice: () => devices++, onFailure });
  if (failures > 0) onFlaw(failures === 1 ? first : `${first} (and ${failures - 1} more)`);
  if (devices > 0) note(`${devices} device files of the volume ${name} are not in the snapshot`);
}

async function namesIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreCodes('ENOENT', 'ENOTDIR'))) ?? [];
}
