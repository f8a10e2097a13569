// On a cluster of `nestor up`, each object records the directory whose command has written it.
import { type BigIntStats, existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

/** On an object: the real path of the directory. A claim is written only once, so it names the directory that has created it. */
const pathAnnotation = 'compose.nestor.dev/working-directory';
const idAnnotation = 'compose.nestor.dev/working-directory-id';
/** Bounds the search for a directory that was moved. */
const MAX_NEIGHBOURS = 2000;

export interface DirectoryIdentity {
  /** The real path. */
  readonly path: string;
  /** The inode and its birth time, which `mv` keeps within a file system. Undefined if they are not known. */
  readonly id?: string;
}

/** Where a command runs. */
export interface WorkingDirectory extends DirectoryIdentity {
  /** False if there is no Compose file, so that the path is only the shell's directory. */
  readonly hasFiles: boolean;
  /** Whether the user has accepted that the command acts on what other directories have created. */
  readonly mayTakeOver: boolean;
}

export function identifyDirectory(path: string): DirectoryIdentity {
  const stats = statIfReadable(path);
  // File systems reuse inodes at once, so an inode alone identifies nothing.
  return { path, id: stats?.birthtimeNs ? `${stats.ino}-${stats.birthtimeNs}` : undefined };
}

/** A directory that was moved is the same. A new one at its path is not, because the old one may still exist anywhere. */
export function isSameDirectory(first: DirectoryIdentity, second: DirectoryIdentity): boolean {
  return first.id !== undefined && second.id !== undefined ? first.id === second.id : first.path === second.path;
}

export function annotateDirectory(directory: DirectoryIdentity | undefined): Record<string, string> {
  return directory === undefined ? {} : { [pathAnnotation]: directory.path, [idAnnotation]: directory.id ?? '' };
}

/** Undefined for an object from before version 0.5.0. */
export function readDirectory({ metadata }: DeepReadonly<KubernetesObject>): DirectoryIdentity | undefined {
  const { [pathAnnotation]: path, [idAnnotation]: id } = metadata?.annotations ?? {};
  return path === undefined ? undefined : { path, id: id || undefined };
}

/** The directory's present path. Undefined if it is gone, or has moved far. */
export function followDirectory(directory: DirectoryIdentity): string | undefined {
  return isInPlace(directory) ? directory.path : findMovedDirectory(directory);
}

export function isInPlace(directory: DirectoryIdentity): boolean {
  return existsSync(directory.path) && isSameDirectory(directory, identifyDirectory(directory.path));
}

/** Finds a directory that is `path`, or one of the folders above it. */
export function findDirectoryAbove(path: string, id: string | undefined): string | undefined {
  if (id === undefined) return undefined;
  if (identifyDirectory(path).id === id) return path;
  return dirname(path) === path ? undefined : findDirectoryAbove(dirname(path), id);
}

/** Finds a directory that has left its path, if one part of that path was renamed, or moved into a folder beside it. */
export function findMovedDirectory({ path, id }: DirectoryIdentity): string | undefined {
  if (id === undefined) return undefined;
  let parent = dirname(path);
  while (statIfReadable(parent) === undefined && dirname(parent) !== parent) parent = dirname(parent);
  const below = relative(parent, path).split(sep).slice(1);
  return listNeighbours(parent)
    .take(MAX_NEIGHBOURS)
    .map((neighbour) => join(neighbour, ...below))
    .find((candidate) => identifyDirectory(candidate).id === id);
}

function* listNeighbours(parent: string): Generator<string> {
  const folders = listFolders(parent);
  yield* folders;
  for (const folder of folders) yield* listFolders(folder);
}

function listFolders(directory: string): string[] {
  const entries = unlessUnreadable(() => readdirSync(directory, { withFileTypes: true })) ?? [];
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(directory, name));
}

function statIfReadable(path: string): BigIntStats | undefined {
  return unlessUnreadable(() => statSync(path, { bigint: true, throwIfNoEntry: false }));
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['EACCES', 'EPERM', 'ENOENT', 'ENOTDIR', 'ELOOP'].includes(code)) return undefined;
    throw error;
  }
}
