import crypto from 'node:crypto';
import path from 'node:path';
import { type Clock } from '#machinery';
import { type Logger, type Registry } from '#telemetry';
import { type LocalStore } from './administration';
import { type FileSystem, nodeFileSystem } from './files';
import { StoreError } from './key-value-store';
import { type ClusterOptions } from './replication/bootstrap';
import { type ClusterAdministration } from './replication/cluster-administration';
import { openMember } from './replication/open-member';

export interface DiskStoreOptions {
  /** Created with mode 0700 if missing. The caller must ensure that only one process uses it. */
  readonly directory: string;
  readonly clock: Clock;
  readonly logger?: Logger;
  /** Registry for metrics, which have etcd's names. Use one store per registry. */
  readonly metrics?: Registry;
  /** Size in bytes to which a log segment is preallocated. */
  readonly segmentBytes?: number;
  /** Bytes written to the log between two snapshots. */
  readonly snapshotEveryBytes?: number;
  /**
   * A reader in this process keeps the values, as a gateway's cache does. The store then keeps them in the same buffers. Otherwise each
   * snapshot packs them into a few large ones, which would double their memory here.
   */
  readonly sharesValues?: boolean;
  /** Limit for one encoded request, like etcd's `--max-request-bytes`. Default 1.5 MiB. */
  readonly maxRequestBytes?: number;
  /**
   * Total size of keys and values at which writes that add data are rejected, until there is space again; like etcd's
   * `--quota-backend-bytes`. Default 2 GiB.
   */
  readonly quotaBytes?: number;
  /** Called once if the store stops on its own: its disk failed, or it was removed from its cluster. */
  readonly onFailure?: (error: StoreError) => void;
  /** Default: the operating system's files. */
  readonly files?: FileSystem;
  /** Absent: a single-member store that others cannot join. */
  readonly cluster?: ClusterOptions;
  /** Random numbers in [0, 1). Default: from `node:crypto`. */
  readonly random?: () => number;
}

export interface DiskStore extends LocalStore {
  readonly cluster: ClusterAdministration;
  /** Takes a snapshot now and removes the log before it. Resolves when that is done, or has failed and was logged. */
  snapshot(): Promise<void>;
}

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

function machineRandom(): number {
  return crypto.randomBytes(6).readUIntBE(0, 6) / 2 ** 48;
}
