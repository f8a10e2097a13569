import crypto from 'node:crypto';
import path from 'node:path';
import { nodeFileSystem } from './files';
import { StoreError } from './key-value-store';
import { openMember } from './replication/open-member';
import { type DiskStoreOptions, type DiskStore } from './disk-store';

/** Directories in use by this process. A second store on the same directory would corrupt it. */
const openDirectories = new Set<string>();

/**
 * Opens the store in a directory, or creates one. When this resolves, a single-member store is ready and has every
 * acknowledged write; a member of a larger cluster may still have to find its leader. Rejects with `StoreError`
 * `corrupt`, naming the file and offset, instead of starting with a gap in its history.
 */
export async function openStore(options: DiskStoreOptions): Promise<DiskStore> {
  const directory = path.resolve(options.directory);
  if (openDirectories.has(directory)) {
    throw new StoreError('unavailable', `the store in ${directory} is already open in this process`);
  }
  openDirectories.add(directory);
  const release = (): void => void openDirectories.delete(directory);
  try {
    const { files = nodeFileSystem, random = machineRandom } = options;
    return await openMember({ ...options, files, random, directory }, release);
  } catch (error) {
    release();
    throw error;
  }
}

/** The file in which a store's process tells its supervisor why the directory is corrupt. */
export function damageFile(directory: string): string {
  return path.join(directory, 'damage');
}

function machineRandom(): number {
  return crypto.randomBytes(6).readUIntBE(0, 6) / 2 ** 48;
}
