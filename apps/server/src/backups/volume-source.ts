import { type FileHandle, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { type DataDirectory } from '#cluster';
import { errorMessage } from '#machinery';
import { exists, measureDirectory } from '#host';
import { type CopyRequest, type SourceVolume } from '#servers-api/operations';
import { findLocalVolumes, type LocalVolume, type Manifest, packVolumeData, whileWritersPause } from '#snapshot';
import { BackupSnapshots } from '../volumes/pool/backup-snapshots';
import { type WriteChunk } from './location';

/** The node agent evicts pods when less than a tenth of the disk is free. */
const MIN_FREE_SHARE = 0.15;

export interface CopyReport {
  /** By the name of a volume: why its copy lacks files, or may be inconsistent. */
  readonly flaws: Map<string, string>;
  readonly notes: string[];
}

/** The local volumes of one node. */
export interface VolumeSource {
  readonly node: string;
  readonly volumes: readonly SourceVolume[];
  /**
   * Writes the tar entries of the volumes.
   * @param around calls `copy` at most once. Data that the node could keep on its own disk is written after `around` has ended
   */
  copy(
    request: CopyRequest,
    write: WriteChunk,
    report: CopyReport,
    around: (copy: () => Promise<void>) => Promise<void>,
  ): Promise<void>;
}

/** A node on this machine. `cluster` is the name in the labels of its containers. */
export interface LocalNode extends Pick<Manifest, 'runtime'> {
  readonly name: string;
  readonly cluster: string;
}

export async function listVolumes(directory: Pick<DataDirectory, 'nodes'>, node: string): Promise<SourceVolume[]> {
  const volumes = (await findLocalVolumes(directory)).filter((volume) => volume.node === node);
  return Promise.all(volumes.map(async (volume) => ({ ...volume, exists: await exists(volume.directory) })));
}

/**
 * The volumes of a node on this machine. A copy that `signal` aborts still resumes the containers that it has paused.
 * @param replicated names of volumes in this server's pool. They are read from snapshots, while their pods run
 */
export async function localSource(
  directory: DataDirectory,
  node: LocalNode,
  signal: AbortSignal,
  replicated: readonly string[] = [],
): Promise<VolumeSource> {
  const all = (await listVolumes(directory, node.name)).filter(({ name }) => !replicated.includes(name));
  const snapshots = new BackupSnapshots(directory);
  const inPool = await Promise.all(
    replicated.map(async (name) => ({
      node: node.name,
      name,
      path: '',
      directory: snapshots.folderOf(name),
      exists: await snapshots.has(name),
    })),
  );
  return {
    node: node.name,
    volumes: [...all, ...inPool],
    async copy({ volumes: names, mayPause }, write, { notes, flaws }, around) {
      const volumes = all.filter(({ name }) => names.includes(name));
      const spool = await openSpool(join(directory.nodes, node.name), volumes);
      const target: WriteChunk = spool === undefined ? write : (chunk) => spool.writeFile(chunk);
      const snapshotted = inPool.filter(({ name }) => names.includes(name));
      const packAll = async (some: readonly LocalVolume[], to: WriteChunk): Promise<void> => {
        for (const volume of some) {
          const entries = packVolumeData(
            volume,
            (note) => notes.push(note),
            (flaw) => flaws.set(volume.name, flaw),
          );
          await writeAll(to, entries, signal);
        }
      };
      let hasBegun = false;
      const pack = async (): Promise<void> => {
        hasBegun = true;
        if (snapshotted.length > 0) await snapshots.take(snapshotted.map(({ name }) => name));
        await packAll(volumes, target);
      };
      const notPaused = (reason: string): void => names.forEach((name) => flaws.set(name, reason));
      // A single snapshot is atomic. Several volumes are from one moment only if their pod pauses.
      const packPaused = (): Promise<void> =>
        snapshots
          .withPauseLock(names.length > 1 ? snapshotted : [], (mounted) =>
            whileWritersPause(directory, { ...node, volumes: [...volumes, ...mounted] }, notPaused, pack),
          )
          .catch((error: unknown) => {
            if (hasBegun) throw error;
            notPaused(`cannot pause containers: ${errorMessage(error)}`);
            return pack();
          });
      try {
        await around(mayPause ? packPaused : pack);
        if (spool !== undefined)
          await writeAll(write, spool.createReadStream({ start: 0, autoClose: false, highWaterMark: 1 << 20 }), signal);
        if (hasBegun) await packAll(snapshotted, write);
      } finally {
        await spool?.close();
        if (snapshotted.length > 0) await snapshots.clear();
      }
    },
  };
}

export async function writeAll(
  write: WriteChunk,
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  signal?: AbortSignal,
): Promise<void> {
  for await (const chunk of chunks) {
    signal?.throwIfAborted();
    await write(chunk);
  }
}

/** A file without a name for a local copy, so that containers are not paused during the upload. Undefined if the disk has no room. */
async function openSpool(folder: string, volumes: readonly LocalVolume[]): Promise<FileHandle | undefined> {
  if (volumes.length === 0) return undefined;
  let size = 0;
  for (const { directory } of volumes) size += (await measureDirectory(directory))?.usedBytes ?? Infinity;
  const { bavail, blocks, bsize } = await statfs(folder);
  if (bavail * bsize - size < blocks * bsize * MIN_FREE_SHARE) return undefined;
  const path = join(folder, `backup.${process.pid}.tmp`);
  const file = await open(path, 'w+', 0o600);
  await rm(path);
  return file;
}
