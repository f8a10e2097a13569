import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { type AdministratorOptions, readCredentials } from '#cluster';
import { terminalText, UserError } from '#machinery';
import { type BackupList, backupProblems, listBackupGaps } from '#servers-api';
import { ServersClient } from '#servers-api/client';
import { type OutputOptions, printJson, reserveStandardOutput, terminalDialog } from '#terminal';
import { ClusterBackups, formatBackups, restoreFromBackup } from '../../../server';
import { findRemoteServers } from '../options/remote-servers';

type BackupAccess = Parameters<ClusterBackups['list']>[1];
type RestoreOptions = Parameters<typeof restoreFromBackup>[2];

const goesOn = 'Note: this runs on a server, and goes on if you interrupt the command.';

const backupsIn = ({ dataDir }: AdministratorOptions): ClusterBackups => new ClusterBackups(terminalDialog, dataDir);

/** `nestor server backup`. */
export async function createBackup(
  options: AdministratorOptions & OutputOptions & { unlock?: boolean },
): Promise<void> {
  if (options.output === 'json') reserveStandardOutput();
  const servers = await findRemoteServers(options);
  if (servers && options.unlock)
    throw new UserError(
      '--unlock works only as root on a server; use --ssh root@SERVER in place of --context or --kubeconfig',
    );
  if (servers) console.error(goesOn);
  const result = await servers?.act(terminalDialog, { type: 'backups', namespace: '', name: '', options: {} });
  const summary = result ? result.backup! : await backupsIn(options).create(options);
  if (options.output === 'json') printJson(summary);
  const problems = backupProblems(summary);
  if (problems.length > 0) throw new UserError(`the backup is incomplete:\n  ${problems.join('\n  ')}`);
}

export const createStoreBackup = (options: AdministratorOptions): Promise<void> => backupsIn(options).createOfStore();
export const runScheduledBackup = (options: AdministratorOptions): Promise<void> => backupsIn(options).createIfDue();
export const sendVolumes = (options: AdministratorOptions): Promise<void> => backupsIn(options).sendVolumes();

/** `nestor server backup list`. */
export async function showBackups(
  location: string | undefined,
  options: AdministratorOptions & OutputOptions & BackupAccess,
): Promise<void> {
  if (location === undefined && Object.keys(options).some((name) => /^(s3|ssh|keyFile)/.test(name)))
    throw new UserError(
      'the --s3, --ssh and --key-file flags need a location: nestor server backup list s3://bucket/prefix',
    );
  const servers = await findRemoteServers(options);
  if (servers && location !== undefined)
    throw new UserError(
      'only root on a server can list a location; use --ssh root@SERVER in place of --context or --kubeconfig',
    );
  const remote = await servers?.list<BackupList>('backups', undefined, terminalDialog.note);
  for (const warning of remote?.warnings ?? []) console.error(`Note: ${warning}.`);
  const backups = remote?.items ?? (await backupsIn(options).list(location, options));
  if (options.output === 'json') return printJson(backups);
  if (backups.length === 0)
    return console.log(`There are no backups${location ? ` in ${location}` : '. Take one with nestor server backup'}.`);
  console.log(formatBackups(backups));
  for (const gap of listBackupGaps(backups.at(-1)!))
    console.error(terminalText(`Incomplete in the last backup: ${gap}`));
}

/** `nestor server backup restore`. Through the API, it takes the backups that `list` prints. */
export async function restorePart(backup: string, options: RestoreOptions): Promise<void> {
  const servers = (await findRemoteServers(options)) ?? (await findServersWithFile(backup, options));
  if (servers === undefined) return restoreFromBackup(terminalDialog, backup, options);
  if (!options.dryRun) console.error(goesOn);
  await servers.run(
    terminalDialog,
    { type: 'backups/restore', namespace: '', name: posix.basename(backup), options },
    options,
  );
}

/** Undefined unless the backup is a file that only another server has. The servers' API passes the restore on to that server. */
async function findServersWithFile(backup: string, options: RestoreOptions): Promise<ServersClient | undefined> {
  // The API takes no key file, because the path would name a file on this machine.
  if (!posix.isAbsolute(backup) || existsSync(backup) || options.keyFile !== undefined) return undefined;
  const isListed = (await backupsIn(options).list(undefined, {})).some(({ url }) => url === backup);
  return isListed ? new ServersClient(await readCredentials(options)) : undefined;
}

/** `nestor server backup read`. */
export async function printBackup(backup: string, options: BackupAccess): Promise<void> {
  if (process.stdout.isTTY) throw new UserError('this prints a tar archive; pipe it to tar, or into a file');
  await ClusterBackups.read(backup, options, process.stdout);
}
