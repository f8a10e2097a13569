import { existsSync, realpathSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import {
  commandFor,
  type DataDirectory,
  hasStoreMembers,
  isMountedFrom,
  readIdentity,
  runtimeCandidates,
  type RuntimeOption,
} from '#cluster';
import { readPrivateFile } from '#host';
import { selectImages } from '#images';
import { packDirectory, packFile, packTree } from '#images/tar';
import { nodeNameOf, systemClock, UserError } from '#machinery';
import { nameRisk, RisksNotAcceptedError } from '#plans';
import { withHostMutex } from '#process';
import { connectToDocker, RuntimeError, whileContainersStop, whileNativeWritersPause } from '#runtime';
import { ArchiveWriter, type Manifest, type SavedConfig } from './archive';
import { imagesEntry, storeEntry } from './archive-layout';
import { findLocalVolumes, type LocalVolume, packLocalVolumes } from './local-volumes';
import { withStoreReader } from './store-reader';

export interface ExportRequest {
  readonly config: SavedConfig;
  readonly runtime: RuntimeOption;
  /** `local`: those that were not pulled from a registry. */
  readonly images: 'local' | 'all' | 'none';
  /** Whether to pause the containers that may write to local volumes. */
  readonly pause: boolean;
  /** The names of the risks that the user accepts. */
  readonly accept?: readonly string[];
}

/**
 * Writes the snapshot of a running or stopped cluster. Containers are resumed, also if `write` rejects.
 * @throws UserError if containers cannot be paused, RisksNotAcceptedError if a volume cannot be saved completely
 */
export async function exportCluster(
  directory: DataDirectory,
  request: ExportRequest,
  write: (chunk: Buffer) => Promise<void>,
  note: (message: string) => void,
): Promise<void> {
  const identity = await readIdentity(directory);
  if (identity === undefined) throw new UserError(`there is no cluster in ${directory.root}`);
  const { name: cluster, ...ranges } = identity;
  const runtime = request.runtime === 'auto' ? (runtimeCandidates(directory.root)[0] ?? 'docker') : request.runtime;
  const selection =
    request.images === 'none'
      ? undefined
      : await selectImages(directory.images, withHostMutex, request.images === 'all');
  const archive = new ArchiveWriter(write);
  const onFlaw = (volume: string, flaw: string): void => {
    const name = nameRisk('incomplete-volume', volume);
    if (!request.accept?.includes(name))
      throw new RisksNotAcceptedError([
        { name, harm: `The snapshot would lack data of the volume ${volume}: ${flaw}` },
      ]);
    note(`the snapshot lacks data of the volume ${volume}: ${flaw}`);
  };
  await withStoreReader(directory, note, async (readStore, isStopped) => {
    const save = async (pausedContainers?: number): Promise<void> => {
      // Objects first: the volumes then have at least the data that the objects report.
      const store = await readStore();
      const volumes = await findLocalVolumes(directory);
      await archive.begin({
        createdAt: new Date().toISOString(),
        ranges,
        runtime,
        hasStoreMembers: await hasStoreMembers(directory),
        machineName: nodeNameOf(hostname()),
        config: request.config,
        volumes: volumes.length,
        pausedContainers,
        images: selection?.images.length ?? 0,
      });
      await archive.add(packFile(storeEntry, ...store));
      await archive.add(packKeys(directory.pki));
      await archive.add(packLocalVolumes(volumes, note, onFlaw));
    };
    if (!request.pause) return save();
    const onUnpaused = (problem: string): void => {
      // Docker need not run while the cluster is stopped.
      if (isStopped) return note(problem);
      const advice = `stop the cluster first with ${commandFor(directory, 'down')}, or add --no-pause`;
      throw new UserError(`${problem}. A volume that changes while it is saved may be unusable; ${advice}`);
    };
    await whileWritersPause(
      directory,
      { cluster, runtime, volumes: await findLocalVolumes(directory) },
      onUnpaused,
      save,
    );
  });
  if (selection !== undefined && selection.images.length > 0) {
    await archive.add([...packFile(imagesEntry, Buffer.from(JSON.stringify(selection))), packDirectory('layers')]);
    for (const folder of selection.layerFolders) {
      const onDevice = (path: string): void => note(`the device ${path} is not in the snapshot`);
      await archive.add(packTree(join(directory.images, 'layers', folder), `layers/${folder}`, { onDevice }));
    }
  }
  if (request.images !== 'none') await archive.add(packRegistry(directory, note));
  await archive.end();
}

export async function* packKeys(pki: string): AsyncGenerator<Buffer> {
  yield packDirectory('pki');
  for (const entry of await readdir(pki, { withFileTypes: true })) {
    if (entry.isDirectory() || entry.name.endsWith('.tmp')) continue;
    yield* packFile(`pki/${entry.name}`, await readFile(join(pki, entry.name)));
  }
}

/** The images of `nestor up --registry`. The list is read first, because a push writes it after the blobs. */
async function* packRegistry({ root }: DataDirectory, note: (message: string) => void): AsyncGenerator<Buffer> {
  const list = await readPrivateFile(join(root, 'registry', 'manifests.json'));
  if (list === undefined) return;
  yield* [packDirectory('registry'), ...packFile('registry/manifests.json', Buffer.from(list))];
  yield* packTree(join(root, 'registry', 'blobs'), 'registry/blobs', {
    onDevice: (path) => note(`${path} is no blob`),
  });
}

/**
 * @param onUnpaused gets the cause if the runtime cannot pause the containers. Unless it throws, `work` runs all the same
 * @param work gets the number of paused containers, or undefined if the runtime cannot pause them
 */
export async function whileWritersPause(
  directory: DataDirectory,
  {
    cluster,
    runtime,
    volumes,
  }: Pick<Manifest, 'runtime'> & { readonly cluster: string; readonly volumes: readonly LocalVolume[] },
  onUnpaused: (problem: string) => void,
  work: (containers?: number) => Promise<void>,
): Promise<void> {
  if (volumes.length === 0 || runtime === 'fake') return work(0);
  const mountInfo = process.platform === 'linux' ? await readFile('/proc/self/mountinfo', 'utf8') : '';
  const real = (path: string): string => (existsSync(path) ? realpathSync(path) : path);
  const directories = volumes.map((volume) => real(volume.directory));
  const isProtected = (hostPath: string): boolean => {
    const parts = hostPath.split('/');
    if (!parts.includes('volume-subpaths')) return volumes.some(({ name }) => parts.includes(name));
    // A subPath is a bind mount in the pod's folder. One that this process cannot see may belong to any volume.
    return isMountedFrom(mountInfo, real(hostPath), directories) ?? true;
  };
  const native = join(directory.root, 'native');
  if (existsSync(native)) return whileNativeWritersPause(native, isProtected, systemClock, work);
  const docker = connectToDocker();
  const found = await docker
    .findWriters(cluster, isProtected)
    .then(async (writers) => ({ writers, mains: await docker.findMainProcesses(writers) }))
    .catch((error: unknown) => {
      if (!(error instanceof RuntimeError)) throw error;
      onUnpaused(`cannot pause containers: ${error.message}`);
    })
    .finally(() => docker.close());
  if (found === undefined) return work(undefined);
  // A container that the user has paused counts too, because it may have stopped in the middle of a write.
  return whileContainersStop(found.mains, systemClock, () => work(found.writers.length));
}
