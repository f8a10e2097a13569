import { readdir, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { ignoreCodes } from '#host';

const root = '/sys/fs/cgroup';

/**
 * The directories that a cgroup may have: with cgroup v1 one for each mounted hierarchy, and maybe one in a v2 hierarchy beside
 * them.
 */
async function cgroupPlaces(cgroup: string): Promise<string[]> {
  return [root, ...(await readdir(root)).map((name) => path.join(root, name))].map((place) => path.join(place, cgroup));
}

/**
 * Removes a cgroup that has no processes. Usually the OCI runtime has done so already, but not if it was killed between creating
 * the cgroup and recording the container.
 */
export async function removeCgroup(cgroup: string): Promise<void> {
  for (const place of await cgroupPlaces(cgroup)) await rmdir(place).catch(ignoreCodes('ENOENT', 'ENOTDIR'));
}

/** The directories of a cgroup and of all groups below it, each after its children. */
export async function cgroupTree(cgroup: string): Promise<string[]> {
  const below = async (directory: string): Promise<string[]> => {
    const entries = await readdir(directory, { withFileTypes: true }).catch(ignoreCodes('ENOENT', 'ENOTDIR'));
    if (entries === undefined) return [];
    const children = entries
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => below(path.join(directory, name)));
    return [...(await Promise.all(children)).flat(), directory];
  };
  return (await Promise.all((await cgroupPlaces(cgroup)).map(below))).flat();
}
