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
import { errorMessage, UserError } from '#machinery';
import { withHostMutex, onStopSignal } from '#process';
import { ignoreCodes, writeFileAtomically } from '#host';
import {
  ArchiveError,
  draftFile,
  existingSnapshotFile,
  type ExportRequest,
  isSnapshotName,
  type Manifest,
  readArchive,
  removeAbandonedDrafts,
  snapshotFile,
} from '#snapshot';
import { planConfig, readSavedConfig } from '../../../composition';
import { runOnClusterFiles } from './cluster-files';
import { completeRestore, type PendingRestore } from './pending-restore';

type SaveOptions = Pick<ExportRequest, 'images' | 'pause' | 'accept'> & {
  readonly dataDir: string;
  readonly force: boolean;
};

interface RestoreOptions {
  readonly dataDir: string;
  readonly port?: number;
  /** Called when the snapshot is unpacked. It must also succeed if no cluster runs. */
  readonly stopCluster: (directory: DataDirectory) => Promise<void>;
}

/** Saves a running or stopped cluster. The file appears only when it is complete and verified. */
export async function saveCluster(
  snapshot: string,
  { dataDir, force, images, pause, accept }: SaveOptions,
): Promise<{ file: string; manifest: Manifest; hasReplaced: boolean }> {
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
  const request: ExportRequest = { ...readSavedConfig(directory), images, pause, accept };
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
  return { file, manifest, hasReplaced: existing !== undefined };
}

/** Replaces the cluster in a data directory by a snapshot, or creates one from it. The cluster is stopped afterwards. */
export async function restoreCluster(
  snapshot: string,
  { dataDir, port, stopCluster }: RestoreOptions,
): Promise<{ manifest: Manifest; hadCluster: boolean }> {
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
      await prepareRestore(directory, { file, manifest: verified, port, stopCluster, signal });
    } catch (error) {
      if (isNew) await rmdir(directory.root).catch(ignoreCodes('ENOENT', 'ENOTEMPTY', 'ENOTDIR', 'EACCES', 'EROFS'));
      throw explain(error, error instanceof ArchiveError ? file : directory.root, 'Nothing was restored.');
    }
    await completeRestore(directory).catch((error: unknown) => {
      throw explain(error, directory.root, `To complete the restore, run: ${commandFor(directory, 'up')}`);
    });
    return verified;
  });
  return { manifest, hadCluster };
}

/** Unpacks the snapshot while the cluster runs, so that a full disk costs nothing. Then stops the cluster, and records the restore. */
async function prepareRestore(
  directory: DataDirectory,
  {
    file,
    manifest,
    port,
    stopCluster,
    signal,
  }: Omit<RestoreOptions, 'dataDir'> & { file: string; manifest: Manifest; signal: AbortSignal },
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

/**
 * Converts an error that the user can fix to a `UserError`, whose message ends with `outcome`.
 * @param path what was being read or written
 */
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
  const message = known ?? errorMessage(error);
  // A list of risks ends with a flag, which the user must be able to copy.
  const ended = message.includes('\n') ? `${message}\n` : `${message.replace(/\.$/, '')}. `;
  return new UserError(`${ended}${outcome}`, { cause: error });
}
