import { type DataDirectory } from '#cluster';
import { exists } from '#host';
import { errorMessage } from '#machinery';
import { withHostMutex } from '#process';
import { type CopyRequest, type SourceVolume, type VolumesRequest } from '#servers-api/operations';
import { findLocalVolumes, type Manifest, whileWritersPause } from '#snapshot';
import { pauseMutexOf } from '#volumes';
import { BackupSnapshots } from '../volumes/pool/backup-snapshots';

/** A node on this machine. `cluster` is the name in the labels of its containers. */
export interface LocalNode extends Pick<Manifest, 'runtime'> {
  readonly name: string;
  readonly cluster: string;
}

export async function listVolumes(directory: Pick<DataDirectory, 'nodes'>, node: string): Promise<SourceVolume[]> {
  const volumes = (await findLocalVolumes(directory)).filter((volume) => volume.node === node);
  return Promise.all(volumes.map(async (volume) => ({ ...volume, exists: await exists(volume.directory) })));
}

/** The volumes of a node on this machine, as a backup reads them. */
export class LocalVolumes {
  private constructor(
    private readonly directory: DataDirectory,
    private readonly identity: LocalNode,
    private readonly snapshots: BackupSnapshots,
    /** Of the class `local-path`. */
    readonly onDisk: readonly SourceVolume[],
    /** Replicated. Their directories are those of their snapshots, which `whileStill` takes. */
    readonly inPool: readonly SourceVolume[],
  ) {}

  /** @param claims tell which volumes are in this server's pool */
  static async find(directory: DataDirectory, node: LocalNode, claims: VolumesRequest = []): Promise<LocalVolumes> {
    const replicated = claims.flatMap(({ name, isReplicated }) => (isReplicated ? name : []));
    const standbys = claims.flatMap(({ name, standby }) => (standby === node.name ? name : []));
    const onDisk = (await listVolumes(directory, node.name)).filter(({ name }) => !replicated.includes(name));
    const snapshots = new BackupSnapshots(directory, standbys);
    const inPool = await Promise.all(
      replicated.map(async (name) => ({
        node: node.name,
        name,
        path: '',
        directory: snapshots.folderOf(name),
        exists: await snapshots.has(name),
      })),
    );
    return new LocalVolumes(directory, node, snapshots, onDisk, inPool);
  }

  get node(): string {
    return this.identity.name;
  }

  get all(): SourceVolume[] {
    return [...this.onDisk, ...this.inPool];
  }

  select(names: readonly string[]): Pick<LocalVolumes, 'onDisk' | 'inPool'> {
    const isWanted = ({ name }: SourceVolume): boolean => names.includes(name);
    return { onDisk: this.onDisk.filter(isWanted), inPool: this.inPool.filter(isWanted) };
  }

  /**
   * Pauses the containers that write to the volumes, takes snapshots of the replicated ones, and runs `work`. The containers are resumed also if
   * it rejects. If they cannot be paused, it runs all the same, and the volumes get a flaw.
   */
  async whileStill(
    { volumes: names, mayPause }: CopyRequest,
    { flaws }: { readonly flaws: Map<string, string> },
    work: () => Promise<void>,
  ): Promise<void> {
    const { onDisk, inPool } = this.select(names);
    let hasBegun = false;
    const capture = async (): Promise<void> => {
      hasBegun = true;
      await this.snapshots.take(inPool.map(({ name }) => name));
      await work();
    };
    if (!mayPause) return capture();
    const notPaused = (reason: string): void => names.forEach((name) => flaws.set(name, reason));
    try {
      // A single snapshot is atomic. Several volumes are from one moment only if their pod pauses.
      await this.snapshots.withPauseLock(names.length > 1 ? inPool : [], (mounted) =>
        withPauseMutexes(onDisk.map(({ name }) => name).sort(), () =>
          whileWritersPause(this.directory, { ...this.identity, volumes: [...onDisk, ...mounted] }, notPaused, capture),
        ),
      );
    } catch (error) {
      if (hasBegun) throw error;
      notPaused(`cannot pause containers: ${errorMessage(error)}`);
      await capture();
    }
  }

  /** Also deletes the snapshots of a backup that was killed. */
  async clearSnapshots(): Promise<void> {
    if (this.inPool.length > 0) await this.snapshots.clear();
  }
}

/** The node agent does not pause the containers of these volumes meanwhile. It takes the mutexes in sorted order too. */
function withPauseMutexes([first, ...others]: readonly string[], work: () => Promise<void>): Promise<void> {
  return first === undefined ? work() : withHostMutex(pauseMutexOf(first), () => withPauseMutexes(others, work));
}
