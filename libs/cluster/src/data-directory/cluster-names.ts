import { createHash } from 'node:crypto';
import { readdir, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ignoreCodes, ignoreMissing } from '#host';
import { type DataDirectory, defaultDataDirectory } from './data-directory';
import { clustersFolder } from './directory-contents';

/** The name of the cluster that commands use without `--name`. */
export const defaultName = 'default';

/** A DNS label, short enough for the path of the control socket. */
export function isClusterName(name: string): boolean {
  return /^[a-z\d]([-a-z\d]{0,30}[a-z\d])?$/.test(name);
}

/** The data directory of `--name`. */
export function directoryOfName(name: string, env: NodeJS.ProcessEnv = process.env): string {
  const home = defaultDataDirectory(env);
  return name === defaultName ? home : join(home, clustersFolder, name);
}

/** Undefined for a directory that only `--data-dir` selects. */
export function nameOf({ root }: DataDirectory, env: NodeJS.ProcessEnv = process.env): string | undefined {
  const home = defaultDataDirectory(env);
  if (root === home) return defaultName;
  const name = basename(root);
  return dirname(root) === join(home, clustersFolder) && isClusterName(name) && name !== defaultName ? name : undefined;
}

/** The name of the cluster, user and context in kubeconfigs: `nestor`, `nestor-<name>`, or one made from the path. */
export function contextNameOf(directory: DataDirectory, env: NodeJS.ProcessEnv = process.env): string {
  const name = nameOf(directory, env);
  if (name !== undefined) return name === defaultName ? 'nestor' : `nestor-${name}`;
  const words =
    basename(directory.root)
      .toLowerCase()
      .match(/[a-z\d]+/g) ?? [];
  return ['nestor', ...words, pathDigest(directory)].join('-');
}

/** A short hash of the path, to distinguish data directories with the same basename. */
export function pathDigest({ root }: DataDirectory): string {
  return createHash('sha256').update(root).digest('hex').slice(0, 6);
}

/** A command for this cluster, for messages: `nestor up --name dev`. */
export function commandFor(directory: DataDirectory, command: string): string {
  return ['nestor', command, ...selectionFlags(directory)].join(' ');
}

/** The flags with which a command selects this cluster. */
export function selectionFlags(directory: DataDirectory): string[] {
  const name = nameOf(directory);
  if (name === undefined) return ['--data-dir', directory.root];
  const isImplied = name === defaultName && process.env['NESTOR_CLUSTER_NAME'] === undefined;
  return isImplied ? [] : ['--name', name];
}

/** The directories of the default cluster and of all named ones. They need not have a cluster. */
export async function namedDirectories(env: NodeJS.ProcessEnv = process.env): Promise<string[]> {
  const home = defaultDataDirectory(env);
  const names = (await readdir(join(home, clustersFolder)).catch(ignoreMissing)) ?? [];
  return [home, ...names.sort().map((name) => join(home, clustersFolder, name))];
}

/** Removes the folder of the named clusters with the last of them. */
export async function removeEmptyParent(directory: DataDirectory): Promise<void> {
  if ((nameOf(directory) ?? defaultName) === defaultName) return;
  // It has other clusters, is a link or a mount point, or another purge was faster.
  await rmdir(dirname(directory.root)).catch(ignoreCodes('ENOTEMPTY', 'ENOTDIR', 'EBUSY', 'ENOENT'));
}
