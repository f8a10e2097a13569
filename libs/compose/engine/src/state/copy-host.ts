// What copies of projects need from a cluster of `nestor up`, besides its API.
import { type ProjectCopy } from '#compose';
import { copySeparator } from '#network';

/** Identifies a directory in a linked git worktree without its absolute path, so that it is found after `git worktree move`. */
export interface WorktreePlace {
  /** The worktree's own folder in the repository's `.git`. */
  readonly gitDirectory: string;
  /** Relative to the top of the worktree. */
  readonly path: string;
}

/** What this machine knows about a copy. It is not in the cluster, because `build` also needs it while the cluster is stopped. */
export interface CopyRecord extends ProjectCopy {
  readonly originalNamespace: string;
  /** The real path of the project's directory. */
  readonly directory: string;
  /** As in `DirectoryIdentity`. Absent in records from before version 0.5.0. */
  readonly directoryId?: string;
  readonly worktree?: WorktreePlace;
  /** The names that the project has in that directory without the copy. */
  readonly projectNames: readonly string[];
  /**
   * Whether commands in that directory mean the copy without `--copy`. False if the original runs from there too.
   * Such a record outlasts `down --volumes`, so that repeating the command cannot reach the original.
   */
  readonly ownsDirectory: boolean;
  /** The images that were built for it. */
  readonly images: readonly string[];
}

export interface CopyHost {
  readRecords(): Promise<CopyRecord[]>;
  /** Other processes wait until the result of `change` is on disk. */
  updateRecords(change: (records: readonly CopyRecord[]) => readonly CopyRecord[]): Promise<void>;
  /** Runs `work` while no other process of this machine does so for the same namespace. */
  exclusively(namespace: string, work: () => Promise<void>): Promise<void>;
  /**
   * Copies the data of local PersistentVolumes, by name, into new ones. All get the data of the same moment, because the containers
   * that write to them are paused. Resolves with the length of that pause, in milliseconds.
   */
  copyVolumes(pairs: readonly { readonly from: string; readonly to: string }[]): Promise<number>;
  /** The bytes that these local PersistentVolumes take on disk. */
  measureVolumes(names: readonly string[]): Promise<Readonly<Record<string, number>>>;
  /** Removes these tags from the cluster and the builder. Ignores those that do not exist. */
  removeImages(images: readonly string[]): Promise<void>;
}

export function namespaceOfCopy({ originalNamespace, name }: Pick<CopyRecord, 'originalNamespace' | 'name'>): string {
  return `${originalNamespace}${copySeparator}${name}`;
}

export function isSameCopy(first: CopyRecord, second: CopyRecord): boolean {
  return namespaceOfCopy(first) === namespaceOfCopy(second);
}
