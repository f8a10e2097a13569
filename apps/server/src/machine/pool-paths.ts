import { join } from 'node:path';
import { type DataDirectory } from '#cluster';

/** The paths of a server's pool. */
export function poolPaths({ root }: Pick<DataDirectory, 'root'>) {
  const folder = join(root, 'pool');
  /** A link to Nestor's folder on the btrfs file system. */
  const data = join(folder, 'data');
  return {
    folder,
    data,
    image: join(folder, 'btrfs.img'),
    imageMount: join(folder, 'btrfs'),
    databaseMount: join(folder, 'database'),
    records: join(data, 'records.json'),
    /** Has `<volume>/<subvolume>/data`. */
    volumes: join(data, 'volumes'),
    /** Snapshots that a backup reads. */
    backups: join(data, 'backups'),
  };
}
