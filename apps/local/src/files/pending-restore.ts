import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { type ClusterIdentity, type DataDirectory } from '#cluster';
import { writeFileAtomically } from '#host';
import { withHostMutex } from '#process';
import { type Manifest } from '#snapshot';
import { type RestoredConfig, writeConfig } from '../../../composition';
import { runOnClusterFiles } from './cluster-files';

/**
 * The content of `pendingRestoreFile`, which is written when the snapshot is unpacked and the cluster has stopped. Without that file
 * the cluster has its old data. With it, the next `up` or `restore` completes the restore.
 */
export interface PendingRestore {
  readonly runtime: Manifest['runtime'];
  readonly identity: ClusterIdentity;
  readonly config: RestoredConfig;
}

/** Completes a restore that was interrupted, or waits for one that is still running. */
export function resumeRestore(directory: DataDirectory): Promise<void> {
  return withHostMutex(directory.restore, async () => {
    if (existsSync(directory.pendingRestoreFile)) await completeRestore(directory);
  });
}

/** Puts the unpacked snapshot in place. May be repeated after an interruption. */
export async function completeRestore(directory: DataDirectory): Promise<void> {
  const { pendingRestoreFile } = directory;
  const { runtime, identity, config } = JSON.parse(await readFile(pendingRestoreFile, 'utf8')) as PendingRestore;
  await runOnClusterFiles(directory, ['snapshot', 'import', '--step', 'swap'], { runtime });
  // The cluster's files may be elsewhere than this directory.
  await writeFileAtomically(directory.clusterFile, `${JSON.stringify(identity)}\n`);
  await writeConfig(directory, config);
  await rm(pendingRestoreFile);
}
