import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, createWriteStream, existsSync, statSync } from 'node:fs';
import { mkdir, rename, rm, rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  type ClusterIdentity,
  commandFor,
  dataDirectory,
  type DataDirectory,
  describeVolumes,
  ensureDataDirectory,
  inspectDirectory,
  someOf,
  storedVolumes,
  checkSocketPath,
} from '#cluster';
import { countOf, errorMessage, formatBytes, UserError } from '#machinery';
import { withHostMutex, onStopSignal } from '#process';
import { ignoreCodes, writeFileAtomically } from '#host';
import {
  ArchiveError,
  draftFile,
  existingSnapshotFile,
  type ExportRequest,
  isSnapshotName,
  type Manifest,
  peekManifest,
  readArchive,
  removeAbandonedDrafts,
  snapshotFile,
  snapshotNames,
  snapshotsDirectory,
} from '#snapshot';
import { alignColumns, type OutputOptions, printJson } from '#terminal';
import { planConfig, readSavedConfig } from '../../../composition';
import { completeRestore, type PendingRestore, runOnClusterFiles } from '../../../local';
import { stopCluster } from '../cluster/down';

type SaveOptions = Pick<ExportRequest, 'images' | 'pause'> & { readonly dataDir: string; readonly force: boolean };

/** Saves a running or stopped cluster. The file appears only when it is complete and verified. */
export async function saveSnapshot(snapshot: string, { dataDir, force, images, pause }: SaveOptions): Promise<void> {
  const directory = dataDirectory(dataDir);
  const file = snapshotFile(snapshot);
  if (existsSync(directory.pendingRestoreFile))
    throw new UserError(`a restore was interrupted; complete it first with: ${commandFor(directory, 'up')}`);
  if (!existsSync(directory.clusterFile) || !existsSync(directory.kubeconfig))
    throw new UserError(`there is no cluster in ${directory.root}; create one with: ${commandFor(directory, 'up')}`);
  const existing = statSync(file, { throwIfNoEntry: false });
  if (existing?.isFile() === false) throw new UserError(`${file} is not a regular file; name a file to write`);
  const checkFree = (): void => {
    if (!force && existsSync(file)) throw new UserError(`${file} exists; choose another name, or add --force`);
  };
  checkFree();
  const request: ExportRequest = { ...readSavedConfig(directory), images, pause };
  const manifest = await exclusively(directory, async (signal) => {
    let draft: string | undefined;
    try {
      if (isSnapshotName(snapshot)) await mkdir(dirname(file), { recursive: true, mode: 0o700 });
      await removeAbandonedDrafts(dirname(file));
      draft = draftFile(file);
      const stdout = createWriteStream(draft, { mode: 0o600, flags: 'wx', flush: true, highWaterMark: 2 ** 20 });
      await once(stdout, 'open');
      const stdin = Readable.from([JSON.stringify(request)]);
      await runOnClusterFiles(directory, ['snapshot', 'export'], { stdin, stdout, signal });
      const verified = await readArchive(read(draft, signal));
      // Another save may have taken the name meanwhile.
      checkFree();
      await rename(draft, file);
      return verified;
    } catch (error) {
      if (draft !== undefined) await rm(draft, { force: true });
      throw explain(error, file, 'No snapshot was saved.');
    }
  });
  const contents = `the objects and keys, ${countOf(manifest.volumes, 'volume')} and ${countOf(manifest.images, 'image')}`;
  console.log(`Saved ${file} (${formatBytes(statSync(file).size)}) with ${contents}.`);
  if (existing !== undefined) console.log('It has replaced the earlier file of this name.');
  if (manifest.volumes > 0) console.log(consistencyOf(manifest));
  console.log('It contains all Secrets and the keys of the cluster: keep it private.');
}

/** Replaces the cluster in a data directory by a snapshot, or creates one from it, and starts it in the background. */
export async function restoreSnapshot(
  snapshot: string,
  { dataDir, port }: { readonly dataDir: string; readonly port?: number },
): Promise<void> {
  const directory = dataDirectory(dataDir);
  checkSocketPath(directory);
  const file = await existingSnapshotFile(snapshot);
  const hadCluster = existsSync(directory.kubeconfig);
  const manifest = await exclusively(directory, async (signal) => {
    const isNew = !existsSync(directory.root);
    let verified: Manifest;
    try {
      verified = await readArchive(read(file, signal));
      await ensureDataDirectory(directory);
      if (existsSync(directory.pendingRestoreFile)) await completeRestore(directory);
      await prepareRestore(directory, { file, manifest: verified, port, signal });
    } catch (error) {
      if (isNew) await rmdir(directory.root).catch(ignoreCodes('ENOENT', 'ENOTEMPTY', 'ENOTDIR', 'EACCES', 'EROFS'));
      throw explain(error, error instanceof ArchiveError ? file : directory.root, 'Nothing was restored.');
    }
    await completeRestore(directory).catch((error: unknown) => {
      throw explain(error, directory.root, `To complete the restore, run: ${commandFor(directory, 'up')}`);
    });
    return verified;
  });
  console.log(`Restored the snapshot of ${manifest.createdAt} to ${directory.root}.`);
  if (hadCluster) console.log('It has replaced the objects, keys and local volumes of the cluster that was there.');
  const args = [...process.execArgv, process.argv[1] ?? '', 'up', '--detach', '--data-dir', directory.root];
  const [code] = (await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit')) as [number | null];
  if (code !== 0) throw new UserError(`the data is restored; start the cluster with: ${commandFor(directory, 'up')}`);
}

/** Unpacks the snapshot while the cluster runs, so that a full disk costs nothing. Then stops the cluster, and records the restore. */
async function prepareRestore(
  directory: DataDirectory,
  { file, manifest, port, signal }: { file: string; manifest: Manifest; port?: number; signal: AbortSignal },
): Promise<void> {
  const { runtime } = manifest;
  const { foreign } = await inspectDirectory(directory.root);
  const inTheWay = foreign.filter((name) => /^(pki|store|store-members|nodes|registry|restore)$/.test(name));
  if (inTheWay.length > 0)
    throw new UserError(
      `Nestor did not create ${someOf(inTheWay)} in ${directory.root}; restore into another --data-dir`,
    );
  const volumes = existsSync(directory.clusterFile) ? [] : storedVolumes(directory.nodes);
  if (volumes.length > 0)
    throw new UserError(
      `the local volumes ${describeVolumes(volumes)} belong to no cluster of nestor up; move them, or restore into another --data-dir`,
    );
  const config = await planConfig(directory, manifest, port);
  const stdout = new PassThrough();
  const output = text(stdout);
  const stage = runOnClusterFiles(directory, ['snapshot', 'import'], { stdin: read(file), stdout, runtime, signal });
  const draft = `${directory.pendingRestoreFile}.${process.pid}.draft`;
  try {
    await Promise.allSettled([stage, output]);
    await stage;
    const pending: PendingRestore = { runtime, identity: JSON.parse(await output) as ClusterIdentity, config };
    await writeFileAtomically(draft, JSON.stringify(pending));
    signal.throwIfAborted();
    await stopCluster(directory);
    await rename(draft, directory.pendingRestoreFile);
  } catch (error) {
    await rm(draft, { force: true });
    await runOnClusterFiles(directory, ['snapshot', 'import', '--step', 'discard'], { runtime });
    throw error;
  }
}

export async function listSnapshots({ output }: OutputOptions): Promise<void> {
  const snapshots = [];
  for (const name of await snapshotNames()) {
    const file = snapshotFile(name);
    const { createdAt, runtime, volumes, images } = (await peekManifest(read(file))) ?? {};
    snapshots.push({ name, createdAt, bytes: statSync(file).size, runtime, volumes, images, file });
  }
  if (output === 'json') return printJson(snapshots);
  if (snapshots.length === 0) return console.log(`There are no snapshots in ${snapshotsDirectory()}.`);
  const rows = snapshots.map(({ name, createdAt = '<unreadable>', bytes: size, runtime, volumes, images }) =>
    [name, createdAt.replace(/\.\d+Z$/, 'Z'), formatBytes(size), runtime, volumes, images].map(
      (cell) => `${cell ?? ''}`,
    ),
  );
  console.log(alignColumns([['NAME', 'CREATED', 'SIZE', 'RUNTIME', 'VOLUMES', 'IMAGES'], ...rows]));
}

/** Deletes snapshots by name. If one does not exist, none is deleted. */
export async function deleteSnapshots(names: readonly string[]): Promise<void> {
  const path = names.find((name) => !isSnapshotName(name));
  if (path !== undefined) throw new UserError(`${path} is not the name of a snapshot; nestor snapshot list shows them`);
  for (const file of new Set(await Promise.all(names.map(existingSnapshotFile)))) {
    await rm(file);
    console.log(`Deleted ${file}.`);
  }
  await removeAbandonedDrafts(snapshotsDirectory());
}

/** Waits for other saves and restores of the cluster. Ctrl-C aborts the signal, so that `work` can clean up; a second one ends the process. */
function exclusively<T>({ restore }: DataDirectory, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  return withHostMutex(restore, async () => {
    const stopping = new AbortController();
    const removeHandlers = onStopSignal(() => stopping.abort());
    return work(stopping.signal).finally(removeHandlers);
  });
}

function read(file: string, signal?: AbortSignal): Readable {
  return createReadStream(file, { highWaterMark: 2 ** 20, signal });
}

/** Converts what the user can fix to a `UserError` that ends with `outcome`. @param path what was being read or written */
function explain(error: unknown, path: string, outcome: string): unknown {
  const { code, syscall } = error as NodeJS.ErrnoException;
  const reasons: Readonly<Record<string, string>> = {
    ABORT_ERR: 'interrupted',
    ENOSPC: `cannot write ${path}: the disk is full; free some space, or choose another disk`,
    EDQUOT: `cannot write ${path}: the disk quota is used up`,
    ENOENT: `cannot write ${path}: its directory does not exist`,
    EISDIR: 'the snapshot is a directory, and not a file',
  };
  const isAborted = (error as Error).name === 'AbortError';
  const known =
    error instanceof ArchiveError ? `${path} ${error.message}` : reasons[isAborted ? 'ABORT_ERR' : `${code}`];
  if (known === undefined && !(error instanceof UserError) && syscall === undefined) return error;
  return new UserError(`${(known ?? errorMessage(error)).replace(/\.$/, '')}. ${outcome}`, { cause: error });
}

function consistencyOf({ pausedContainers: paused }: Manifest): string {
  if (paused === undefined) return 'Containers were not paused: files that they wrote meanwhile may be inconsistent.';
  if (paused === 0) return 'The volumes are consistent: no running container could write to them.';
  return `The volumes are crash-consistent, as after a power failure: saving paused ${countOf(paused, 'container')}.`;
}
