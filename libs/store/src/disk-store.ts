import { type Clock } from '#machinery';
import { type Logger, type Registry } from '#telemetry';
import { type LocalStore } from './administration';
import { type FileSystem } from './files';
import { StoreError } from './key-value-store';
import { type ClusterOptions } from './replication/bootstrap';
import { type ClusterAdministration } from './replication/cluster-administration';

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
