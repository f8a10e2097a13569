import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { commandFor, dataDirectory } from '#cluster';
import { countOf, formatBytes, UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import {
  deleteSnapshots,
  describeSnapshots,
  existingSnapshotFile,
  findNamedSnapshots,
  type Manifest,
  snapshotFile,
  snapshotsDirectory,
} from '#snapshot';
import { alignColumns, type OutputOptions, printJson, terminalDialog } from '#terminal';
import { listDeletions, readClusterData, restoreCluster, saveCluster } from '../../../local';
import { stopCluster } from '../cluster/down';

interface RestoreOptions {
  readonly dataDir: string;
  readonly port?: number;
}

type SaveOptions = Parameters<typeof saveCluster>[1];

export function saveSnapshot(snapshot: string, options: SaveOptions & PlanFlags): Promise<void> {
  const file = snapshotFile(snapshot);
  const flags = { ...options, yes: options.yes || options.force };
  // A script that has not asked for it must not replace a snapshot, so `saveCluster` refuses then.
  const mayReplace = flags.yes || terminalDialog.isInteractive === true;
  return runPlan(terminalDialog, flags, {
    collect: async () => (statSync(file, { throwIfNoEntry: false })?.isFile() ? identifyFile(file) : undefined),
    plan: (earlier) => ({
      kind: 'save-snapshot',
      lines: [`This saves the cluster in ${dataDirectory(options.dataDir).root} to ${file}.`],
      deletes: earlier ? [{ what: `the earlier ${file}, once the new one is verified` }] : [],
      reliesOn: earlier,
      question: earlier && !options.force ? 'Replace the snapshot?' : undefined,
    }),
    apply: (_, earlier) =>
      saveAndReport(snapshot, { ...options, force: options.force || (earlier !== undefined && mayReplace) }),
    isQuiet: true,
  });
}

async function saveAndReport(snapshot: string, options: SaveOptions): Promise<void> {
  const { file, manifest, hasReplaced } = await saveCluster(snapshot, options);
  const contents = `the objects and keys, ${countOf(manifest.volumes, 'volume')} and ${countOf(manifest.images, 'image')}`;
  console.log(`Saved ${file} (${formatBytes(statSync(file).size)}) with ${contents}.`);
  if (hasReplaced) console.log('It has replaced the earlier file of this name.');
  if (manifest.volumes > 0) console.log(consistencyOf(manifest));
  console.log('It contains all Secrets and the keys of the cluster: keep it private.');
}

/** Restores the cluster, and starts it in the background. */
export function restoreSnapshot(snapshot: string, options: RestoreOptions & PlanFlags): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  return runPlan(terminalDialog, options, {
    collect: async () => ({
      saved: identifyFile(await existingSnapshotFile(snapshot)),
      data: await readClusterData(directory),
    }),
    plan: (facts) => {
      // A restore refuses a directory that has volumes and no cluster.
      const deletes = facts.data.identity === undefined ? [] : listDeletions(facts.data);
      return {
        kind: 'restore-snapshot',
        lines: [`This verifies ${facts.saved.file}, restores it to ${directory.root}, and starts the cluster.`],
        deletes,
        reliesOn: facts,
        question: deletes.length > 0 ? 'Replace the cluster?' : undefined,
      };
    },
    apply: () => restoreAndStart(snapshot, options),
    isQuiet: true,
  });
}

async function restoreAndStart(snapshot: string, { dataDir, port }: RestoreOptions): Promise<void> {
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

export function removeSnapshots(names: readonly string[], flags: PlanFlags): Promise<void> {
  return runPlan(terminalDialog, flags, {
    collect: async () => (await findNamedSnapshots(names)).map(identifyFile),
    plan: (files) => ({
      kind: 'delete-snapshots',
      lines: [`This deletes ${countOf(files.length, 'snapshot')}. Clusters stay as they are.`],
      deletes: files.map(({ file }) => ({ what: file })),
      reliesOn: files,
      question: 'Delete for good?',
    }),
    apply: (_, files) =>
      deleteSnapshots(
        files.map(({ file }) => file),
        (file) => console.log(`Deleted ${file}.`),
      ),
    isQuiet: true,
  });
}

/** `snapshot save --force` can put another snapshot under the same name. */
function identifyFile(file: string): { file: string; inode: number; writtenAt: number } {
  const { ino, mtimeMs } = statSync(file);
  return { file, inode: ino, writtenAt: mtimeMs };
}

function consistencyOf({ pausedContainers: paused }: Manifest): string {
  if (paused === undefined) return 'Containers were not paused: files that they wrote meanwhile may be inconsistent.';
  if (paused === 0) return 'The volumes are consistent: no running container could write to them.';
  return `The volumes are crash-consistent, as after a power failure: saving paused ${countOf(paused, 'container')}.`;
}
