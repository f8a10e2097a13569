import { formatBytes, formatTime, UserError } from '#machinery';
import { alignColumns, type OutputOptions, printJson, reserveStandardOutput, terminalDialog } from '#terminal';
import { backupProblems, ClusterBackups } from '../../../server';

interface ServerOptions {
  readonly dataDir: string;
}

interface S3Options {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3CredentialsFile?: string;
  readonly s3CaFile?: string;
}

const backupsIn = ({ dataDir }: ServerOptions): ClusterBackups => new ClusterBackups(terminalDialog, dataDir);

/** `nestor server backup`. */
export async function createBackup(options: ServerOptions & OutputOptions): Promise<void> {
  if (options.output === 'json') reserveStandardOutput();
  const summary = await backupsIn(options).create();
  if (options.output === 'json') printJson(summary);
  const problems = backupProblems(summary);
  if (problems.length > 0) throw new UserError(`the backup is incomplete:\n  ${problems.join('\n  ')}`);
}

export const createStoreBackup = (options: ServerOptions): Promise<void> => backupsIn(options).createOfStore();
export const runScheduledBackup = (options: ServerOptions): Promise<void> => backupsIn(options).createIfDue();
export const sendVolumes = (options: ServerOptions): Promise<void> => backupsIn(options).sendVolumes();

/** `nestor server backup list`. */
export async function showBackups(
  location: string | undefined,
  options: ServerOptions & OutputOptions & S3Options,
): Promise<void> {
  if (
    location === undefined &&
    (options.s3Endpoint ?? options.s3Region ?? options.s3CredentialsFile ?? options.s3CaFile)
  )
    throw new UserError('the --s3 flags need a location: nestor server backup list s3://bucket/prefix');
  const backups = await backupsIn(options).list(location, options);
  if (options.output === 'json') return printJson(backups);
  if (backups.length === 0)
    return console.log(`There are no backups${location ? ` in ${location}` : '. Take one with nestor server backup'}.`);
  const rows = backups.map(({ createdAt, bytes: size, volumes, server, url, ...gaps }) => [
    formatTime(Date.parse(createdAt)),
    backupProblems(gaps).length > 0 ? 'incomplete' : 'verified',
    formatBytes(size),
    `${volumes}/${volumes + gaps.missingVolumes.length}`,
    server,
    url,
  ]);
  console.log(alignColumns([['CREATED', 'STATE', 'SIZE', 'VOLUMES', 'SERVER', 'BACKUP'], ...rows]));
}

/** `nestor server backup read`. */
export async function printBackup(backup: string, options: S3Options & { readonly keyFile?: string }): Promise<void> {
  if (process.stdout.isTTY) throw new UserError('this prints a tar archive; pipe it to tar, or into a file');
  await ClusterBackups.read(backup, options, process.stdout);
}
