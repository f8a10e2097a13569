import { existsSync } from 'node:fs';
import {
  commandFor,
  ask,
  checkSocketPath,
  type ClusterReport,
  dataDirectory,
  type DataDirectory,
  ensureDataDirectory,
  isUnprivileged,
} from '#cluster';
import { DiskReserve } from '#store/reserve';
import { type OutputOptions, printJson, reserveStandardOutput } from '#terminal';
import { type ConfigFlags, type ResolvedConfig } from '../../../composition';
import { describe, describeChanges, startDetached, summarize } from '../../../local';

export type UpOptions = ConfigFlags & OutputOptions & { readonly dataDir: string; readonly detach?: boolean };

/** Starts a cluster, or prints the status of the one that already runs on the data directory. */
export async function up(options: UpOptions): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  if (options.output === 'json') reserveStandardOutput();
  try {
    await startOrReport(directory, options);
  } catch (error) {
    const { explainStartError } = await import('../../../local/index.js');
    throw explainStartError(error, directory);
  }
}

async function startOrReport(directory: DataDirectory, options: UpOptions): Promise<void> {
  checkSocketPath(directory);
  let resolved: Promise<ResolvedConfig> | undefined;
  // On demand: it loads the declarations of all components, which the parent of a detached cluster rarely needs.
  const resolve = (): Promise<ResolvedConfig> =>
    (resolved ??= import('../../../composition/index.js').then(({ resolveConfig }) =>
      resolveConfig(directory, options, process.env),
    ));
  // An invalid file leaves no new directory behind.
  if (options.config !== undefined && !existsSync(directory.root)) await resolve();
  await ensureDataDirectory(directory);
  const running = await ask(directory.socket, 'report');
  if (running !== undefined) return reportRunning(directory, running, await resolve(), options);
  if (existsSync(directory.pendingRestoreFile)) {
    console.log('  completing the restore of a snapshot');
    await (await import('../../../local/index.js')).resumeRestore(directory);
  }
  if (options.config !== undefined) await resolve();
  await new DiskReserve(directory.reserveFile).makeRoomToStart();
  if (isUnprivileged()) {
    const { startInNamespace } = await import('../../../local/index.js');
    await startInNamespace(directory, (await resolve()).config);
  }
  if (options.detach) return startDetached(directory, options);
  const { runForeground } = await import('../../../local/index.js');
  const holder = await runForeground(directory, await resolve(), options);
  if (holder !== undefined) await reportRunning(directory, holder, await resolve(), options);
}

async function reportRunning(
  directory: DataDirectory,
  running: ClusterReport,
  { config, changes }: ResolvedConfig,
  { output }: OutputOptions,
): Promise<void> {
  const { ClusterContext } = await import('../../../local/index.js');
  // The user may have deleted the context, corrected the file, or set KUBECONFIG since. A cluster that still starts merges it itself.
  const merged = running.phase === 'ready' ? await new ClusterContext(directory).merge(config.options) : undefined;
  const report = merged === undefined ? running : { ...running, ...merged };
  if (output === 'json') printJson(summarize(directory, report));
  const { changesOf } = await import('../../../composition/index.js');
  const ignored = report.settings === undefined ? changes : changesOf(report.settings, config.values);
  const title = `It keeps its settings, so these changes are ignored. To apply them, run ${commandFor(directory, 'down')}, and this command again:`;
  console.log(
    `A cluster is already running here.\n\n${describe(report, Date.now())}\n${describeChanges(`\n${title}`, ignored)}`.trimEnd(),
  );
}
