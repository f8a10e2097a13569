import { type BackupSummary } from '#servers-api';
import { type KeyValueStore } from '#store';
import { type LocalServer } from '../machine/local-server';
import { storeKeyOf } from '../machine/store-lock';
import { isBackupOf } from './backup-catalog';

/** Where a restored cluster comes from. It has a new ID, so its own state of backups begins empty. */
export interface RestoreOrigin {
  /** The restored backup. `bytes` counts only its volumes. */
  readonly backup: BackupSummary;
  /** The IDs of the original cluster, and of the clusters from which that was restored in turn. */
  readonly clusters: readonly string[];
  /** The original may go on after this time, as in a drill. Its later backups are not part of this cluster's history. */
  readonly restoredAt: string;
}

/**
 * Whether a backup belongs to this cluster: the cluster took it itself, or the original cluster took it before this one was restored from it.
 * A location can also hold the backups of unrelated clusters.
 */
export function isInHistory(
  { name, createdAt }: Pick<BackupSummary, 'name' | 'createdAt'>,
  cluster: string,
  origin: Pick<RestoreOrigin, 'clusters' | 'restoredAt'> | undefined,
): boolean {
  if (isBackupOf(cluster, name)) return true;
  const isEarlier = origin !== undefined && Date.parse(createdAt) <= Date.parse(origin.restoredAt);
  return isEarlier && origin.clusters.some((original) => isBackupOf(original, name));
}

/** Undefined unless the cluster was restored, by version 0.4.0 or later. */
export async function readOrigin(store: KeyValueStore, server: LocalServer): Promise<RestoreOrigin | undefined> {
  const [found] = (await store.range({ key: storeKeyOf(server, 'origin') })).kvs;
  return found && (JSON.parse(Buffer.from(found.value).toString()) as RestoreOrigin);
}

export async function writeOrigin(store: KeyValueStore, server: LocalServer, origin: RestoreOrigin): Promise<void> {
  await store.put({ key: storeKeyOf(server, 'origin'), value: Buffer.from(JSON.stringify(origin)) });
}
