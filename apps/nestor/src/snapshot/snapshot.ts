import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { commandFor, dataDirectory } from '#cluster';
import { countOf, formatBytes, UserError } from '#machinery';
import { deleteSnapshots, describeSnapshots, type Manifest, snapshotsDirectory } from '#snapshot';
import { alignColumns, type OutputOptions, printJson } from '#terminal';
import { restoreCluster, saveCluster } from '../../../local';
import { stopCluster } from '../cluster/down';

export async function saveSnapshot(snapshot: string, options: Parameters<typeof saveCluster>[1]): Promise<void> {
  const { file, manifest, hasReplaced } = await saveCluster(snapshot, options);
  const contents = `the objects and keys, ${countOf(manifest.volumes, 'volume')} and ${countOf(manifest.images, 'image')}`;
  console.log(`Saved ${file} (${formatBytes(statSync(file).size)}) with ${contents}.`);
  if (hasReplaced) console.log('It has replaced the earlier file of this name.');
  if (manifest.volumes > 0) console.log(consistencyOf(manifest));
  console.log('It contains all Secrets and the keys of the cluster: keep it private.');
}

/** Restores the cluster, and starts it in the background. */
export async function restoreSnapshot(
  snapshot: string,
  { dataDir, port }: { readonly dataDir: string; readonly port?: number },
): Promise<void> {
  const directory = dataDirectory(dataDir);
  const { manifest, hadCluster } = await restoreCluster(snapshot, { dataDir, port, stopCluster });
  console.log(`Restored the snapshot of ${manifest.createdAt} to ${directory.root}.`);
  if (hadCluster) console.log('It has replaced the objects, keys and local volumes of the cluster that was there.');
  const args = [...process.execArgv, process.argv[1] ?? '', 'up', '--detach', '--data-dir', directory.root];
  const [code] = (await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit')) as [number | null];
  if (code !== 0) throw new UserError(`the data is restored; start the cluster with: ${commandFor(directory, 'up')}`);
}

export async function listSnapshots({ output }: OutputOptions): Promise<void> {
  const snapshots = await describeSnapshots();
  if (output === 'json') return printJson(snapshots);
  if (snapshots.length === 0) return console.log(`There are no snapshots in ${snapshotsDirectory()}.`);
  const rows = snapshots.map(({ name, createdAt = '<unreadable>', bytes: size, runtime, volumes, images }) =>
    [name, createdAt.replace(/\.\d+Z$/, 'Z'), formatBytes(size), runtime, volumes, images].map(
      (cell) => `${cell ?? ''}`,
    ),
  );
  console.log(alignColumns([['NAME', 'CREATED', 'SIZE', 'RUNTIME', 'VOLUMES', 'IMAGES'], ...rows]));
}

export function removeSnapshots(names: readonly string[]): Promise<void> {
  return deleteSnapshots(names, (file) => console.log(`Deleted ${file}.`));
}

function consistencyOf({ pausedContainers: paused }: Manifest): string {
  if (paused === undefined) return 'Containers were not paused: files that they wrote meanwhile may be inconsistent.';
  if (paused === 0) return 'The volumes are consistent: no running container could write to them.';
  return `The volumes are crash-consistent, as after a power failure: saving paused ${countOf(paused, 'container')}.`;
}
