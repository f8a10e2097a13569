import { existsSync } from 'node:fs';
import { rmdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { createDataDirectory, serverDirectory, type ServerDirectory, storedVolumes, toUserError } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { readOptional, removeDirectory } from '#host';
import { confirmRisks, printDryRun, RisksNotAcceptedError, runPlan, unlessRefused, willAsk } from '#plans';
import { stagingOf } from '#snapshot';
import { type Dialog, withInterruption } from '#terminal';
import { findBackup } from '../../../backups/list-location';
import { absoluteLocation, backupAt, isResticLocation } from '../../../backups/open-location';
import { type RestoreOrigin } from '../../../backups/restore-origin';
import { withBackup } from '../../../backups/open-backup';
import { UnreadableDataError } from '../../../backups/saved-backup';
import { type StagedBackup } from '../../../backups/stage-backup';
import { readRestoreRecord, recordFile } from '../../../backups/unfinished-restore';
import { checkedAddress } from '../../../machine/own-address';
import { write } from '../setup/join';
import { launchServer, resumeServer, type Setup } from '../setup/launch';
import { beginCheck } from '../setup/machine-checks';
import { createRecovery } from '../setup/maintenance';
import { hasLeftovers } from '../setup/removal';
import { findChoiceRisks } from './choice-risks';
import { adaptSettings, collectRestore, collectTarget, isDryRunOverSsh, type RestoreOptions } from './collect';
import { finishRestore } from './finish';
import { installBackup } from './install-backup';
import { checkTarget, planRestore } from './plan';
import { inspectWithStore, stageWithStore } from './saved-store';

/** Makes this empty machine the first server of the cluster in a backup. */
export async function restoreServer(dialog: Dialog, backup: string, options: RestoreOptions): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  (await beginCheck(directory, options.foreground, isDryRunOverSsh(dialog, options))).conclude();
  await withInterruption(async (signal) => {
    if (existsSync(directory.serverFile)) return resume(dialog, directory, absoluteLocation(backup), options, signal);
    const prepare = (): Promise<Setup | undefined> => prepareRestore(dialog, directory, backup, options, signal);
    if (!options.dryRun)
      return launchServer(dialog, directory, async () => (await prepare())!, options.foreground, signal);
    const cleanup = `This first cleans up after an interrupted command in ${directory.root}, as nestor server leave does.`;
    if (await hasLeftovers(directory)) printDryRun(dialog, { kind: 'cleanup', lines: [cleanup] });
    else await prepare();
  });
}

async function resume(
  dialog: Dialog,
  directory: ServerDirectory,
  given: string,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<void> {
  const record = await readRestoreRecord(directory);
  // The laptop may have missed the end of its command, and still needs its context.
  if (record === undefined && dialog.ssh && (await readOptional(directory.sshCommandFile)) === dialog.ssh.commandId)
    return dialog.say('This command has restored this machine already. The backup was not read again.');
  const withoutSlash = (url: string): string => url.replace(/\/+$/, '');
  const names = record === undefined ? [] : [record.url, withoutSlash(backupAt(record.url).location)];
  if (record === undefined || !names.includes(withoutSlash(given)))
    throw new UserError(
      'this machine is a server; a restore needs an empty one. If only the store is lost, nestor server recover --from-backup keeps the volumes. Otherwise nestor server leave --force --delete-volumes empties it; a backup of the store cannot bring those volumes back',
    );
  if (options.dryRun)
    return printDryRun(dialog, { kind: 'resume', lines: [`This completes the interrupted restore of ${record.url}.`] });
  if (options.alone && !record.isAlone)
    throw new UserError(
      'this restore was begun without --alone; complete it that way, then run nestor server take-over',
    );
  await resumeServer(dialog, directory, options, signal, () => finishRestore(dialog, directory, record));
}

/**
 * Verifies the backup, and prints the plan. Except in a dry run, it unpacks the backup into the folder `restore` meanwhile.
 * @returns the steps, which `launchServer` runs and can roll back. Undefined in a dry run
 */
async function prepareRestore(
  dialog: Dialog,
  directory: ServerDirectory,
  backup: string,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<Setup | undefined> {
  const { dryRun, skipUnreadable = false } = options;
  const note = (text: string): void => dialog.note(`Note: ${text}.`);
  if (skipUnreadable && !isResticLocation(backup))
    throw new UserError('--skip-unreadable is for a restic repository; a damaged archive cannot be restored in part');
  if (skipUnreadable && dryRun) note('a dry run reads no volumes, so its plan does not show which are damaged');
  const target = await collectTarget(directory, options);
  const refusal = checkTarget(target);
  if (refusal !== undefined) throw new UserError(refusal.message);
  const address = checkedAddress(options.address);
  const choice = await findBackup(backup, { ...options, signal }, note);
  const { url } = choice;
  const isNew = !existsSync(directory.root);
  try {
    if (!dryRun) await createDataDirectory(directory).then(() => removeDirectory(directory.restore));
    dialog.say(`Reading ${url}`);
    const [staged, store] = await withBackup(url, { ...options, signal }, async (saved) => {
      if (dryRun) return inspectWithStore(saved);
      // restic has the sizes of the volumes apart from their data, so a refusal need not wait for hours of download.
      if (isResticLocation(url)) {
        const inspected = await inspectWithStore(saved);
        const early = await collectRestore(directory, { ...target, address, url }, ...inspected, {
          ...options,
          dryRun: true,
        });
        unlessRefused(planRestore(early));
        if (!willAsk(dialog, options, {}))
          await confirmRisks(dialog, options, findChoiceRisks(choice, inspected[1].clusters));
      }
      return stageWithStore(directory, saved, note, skipUnreadable);
    });
    const facts = await collectRestore(directory, { ...target, address, url }, staged, store, options);
    const plan = unlessRefused(planRestore(facts));
    const { name, settings } = plan;
    const machine = { name, address };
    const { self, cluster, files, risks } = await adaptSettings(dialog, directory, staged, machine, settings, options);
    return await runPlan(dialog, options, {
      collect: async () => facts,
      plan: () => ({ ...plan, risks: [...findChoiceRisks(choice, store.clusters), ...risks] }),
      apply: async ({ others, workers }): Promise<Setup> => {
        const recovery = createRecovery(machine, []);
        const origin = { backup: summarize(url, staged), clusters: store.clusters, restoredAt: recovery.time };
        const { gaps, isAlone } = facts;
        const record = { url, name, others, workers, gaps, isAlone, origin, damage: staged.damage };
        return {
          copiedVolumes: storedVolumes(join(stagingOf(directory).unpacked, 'nodes')).map((path) => basename(path)),
          prepare: async () => {
            await write(directory.clusterFile, `${JSON.stringify(cluster)}\n`);
            await write(recordFile(directory), JSON.stringify(record));
            await installBackup(directory, staged, self);
            for (const [file, content] of files) await write(file, content);
            if (dialog.ssh !== undefined) await write(directory.sshCommandFile, dialog.ssh.commandId);
            await write(directory.serverFile, `${JSON.stringify({ ...self, recoveries: [recovery] })}\n`);
          },
          finish: () => finishRestore(dialog, directory, record),
        };
      },
    });
  } catch (error) {
    if (!dryRun) await removeDirectory(directory.restore);
    if (!dryRun && isNew && existsSync(directory.root)) await rmdir(directory.root);
    if (error instanceof RisksNotAcceptedError) throw error;
    const advice =
      error instanceof UnreadableDataError
        ? ' If the repository is damaged, --skip-unreadable restores all but the volumes and images that need the damaged data.'
        : '';
    throw new UserError(`${errorMessage(toUserError(error))}\nNothing was changed.${advice}`, { cause: error });
  }
}

function summarize(url: string, staged: StagedBackup): RestoreOrigin['backup'] {
  const { createdAt, machineName: server, sizes, missingVolumes, partialVolumes, problems, namespaceProblems } = staged;
  const bytes = [...sizes.values()].reduce((sum, size) => sum + size, 0);
  const gaps = { missingVolumes, partialVolumes, problems, namespaceProblems };
  return { name: backupAt(url).name, url, server, createdAt, bytes, volumes: sizes.size, ...gaps };
}
