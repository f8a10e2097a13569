import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { type ClusterState, type DataDirectory } from '#cluster';
import { UserError } from '#machinery';
import { type ResolvedConfig } from '../../../composition';

const encryptionKey = 'components.gateway.ENCRYPTION_PROVIDER_CONFIG';
/** How an encrypted value begins. */
const encrypted = Buffer.from('k8s:enc:');

/**
 * Runs the start of a cluster. If it is the first one, and fails before any client could connect, this removes the store that it has
 * created. The next start can then still choose whether it has `--ha`.
 */
export async function undoingFirstStart<T>(directory: DataDirectory, start: () => Promise<T>): Promise<T> {
  const paths = [directory.store, directory.members, directory.membersFile];
  const isFirst = !paths.some(existsSync);
  try {
    return await start();
  } catch (error) {
    if (isFirst && !existsSync(directory.kubeconfig))
      for (const path of paths) await rm(path, { recursive: true, force: true });
    throw error;
  }
}

/** If the encryption setting was removed since the last start, opening the store fails while it has encrypted objects. */
export function guardingEncryption(
  state: ClusterState,
  { config, lastSettings }: Pick<ResolvedConfig, 'config' | 'lastSettings'>,
): ClusterState {
  const lastFile = lastSettings[encryptionKey];
  if (lastFile === undefined || config.values.has(encryptionKey)) return state;
  const openStore: ClusterState['openStore'] = async (options) => {
    const opened = await state.openStore(options);
    try {
      const { kvs } = await opened.store.range({ key: '/registry/', rangeEnd: '/registry0' });
      const unreadable = kvs.filter(({ value }) => encrypted.equals(value.subarray(0, encrypted.length)));
      if (unreadable.length === 0) return opened;
      throw new UserError(
        `${encryptionKey} is no longer set, but the store has encrypted objects (${unreadable.length}, such as ${unreadable[0]?.key}). Set it to ${lastFile} again. To turn encryption off, first make identity its first provider, and write these objects again.`,
      );
    } catch (error) {
      await opened.close();
      throw error;
    }
  };
  return { ...state, openStore };
}
