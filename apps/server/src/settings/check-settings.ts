import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { errorMessage, isDns1123Subdomain } from '#machinery';
import { UserError } from '#terminal';
import { type ClusterConfig } from '../../../composition';
import { timesOf } from '../backup/backup-state';
import { readKey } from '../backup/open-location';

/** Checks the values that the supervisor itself uses. @param source names the settings in errors. @throws UserError */
export async function checkServerSettings(config: ClusterConfig, source: string): Promise<void> {
  const { backupKeyFile, alertUrlFile, heartbeatUrlFile, tlsSan = [] } = config.options;
  timesOf(config, source, Date.now());
  timesOf(config, source, Date.now(), 'storeBackupSchedule');
  await readKey(backupKeyFile);
  for (const file of [alertUrlFile, heartbeatUrlFile]) if (file !== undefined) await readUrlFile(file);
  for (const name of tlsSan) {
    if (isIP(name) === 0 && isDns1123Subdomain(name.toLowerCase().replace(/^\*\./, '').replaceAll('_', '-')).length > 0)
      throw new UserError(`tlsSan in ${source} has ${name}, which is neither a DNS name nor an IP address`);
  }
}

/** @throws UserError that does not quote the URL, which is a secret */
export async function readUrlFile(file: string): Promise<URL> {
  if (/\/https?:\//i.test(file))
    throw new UserError('alertUrlFile and heartbeatUrlFile name a file; write the URL into a file, and give its path');
  const text = await readFile(file, 'utf8').catch((error: unknown) => {
    throw new UserError(`cannot read the file with the URL: ${errorMessage(error)}`, { cause: error });
  });
  if (/^https?:\/\/\S+$/i.test(text.trim()) && URL.canParse(text.trim())) return new URL(text.trim());
  throw new UserError(`${file} must contain one http or https URL, and nothing else`);
}
