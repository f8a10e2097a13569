import { lstat } from 'node:fs/promises';
import { type DirectorySize } from '#host';
import { type PodStats, rotatedLogs } from '#runtime';
import { type DirectorySizes } from './directory-sizes';
import { type FileSystems, type FileSystemUsage } from './file-systems';

/** The disk space of a container. Absent if the runtime's files are not visible from here. */
export interface ContainerFiles {
  /** Files that the container has written outside of volumes. */
  readonly rootfs?: FileSystemUsage;
  readonly logs?: FileSystemUsage;
}

/** By ID of the container. */
export async function containerFiles(
  pods: Iterable<PodStats>,
  fileSystems: Pick<FileSystems, 'usageOf'>,
  directories: Pick<DirectorySizes, 'sizeOf'>,
): Promise<ReadonlyMap<string, ContainerFiles>> {
  const measure = async (
    place: string | undefined,
    sizeOf: (place: string) => Promise<DirectorySize | undefined>,
  ): Promise<FileSystemUsage | undefined> => {
    if (place === undefined || place === '') return undefined;
    const [fileSystem, size] = await Promise.all([fileSystems.usageOf(place), sizeOf(place)]);
    return fileSystem === undefined || size === undefined ? undefined : { ...fileSystem, ...size };
  };
  const containers = [...pods].flatMap((pod) => pod.containers);
  const found = containers.map(async ({ id, files }) => {
    const [rootfs, logs] = await Promise.all([
      measure(files?.writable, (directory) => directories.sizeOf(directory)),
      measure(files?.log, logSize),
    ]);
    return [id, { ...(rootfs === undefined ? {} : { rootfs }), ...(logs === undefined ? {} : { logs }) }] as const;
  });
  return new Map(await Promise.all(found));
}

/** The size of a log with its rotated files. */
async function logSize(file: string): Promise<DirectorySize | undefined> {
  const all = await Promise.all([file, ...rotatedLogs(file)].map((name) => lstat(name).catch(() => undefined)));
  const found = all.filter((stats) => stats !== undefined);
  if (found.length === 0) return undefined;
  return { usedBytes: found.reduce((sum, { blocks }) => sum + blocks * 512, 0), inodesUsed: found.length };
}
