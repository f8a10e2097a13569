import { readKnownServers } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { type BackupSummary } from '#servers-api';
import { type LocalServer } from '../machine/local-server';
import { askServer } from '../machine/supervisor-client';

/** Asks every server, since each may have a directory of its own. Fails with a UserError if none has a list. */
export async function listOnServers(local: LocalServer): Promise<{ items: BackupSummary[]; warnings: string[] }> {
  const servers = readKnownServers(local.directory, local.self);
  const warnings: string[] = [];
  const lists = await Promise.all(
    servers.map(({ name, address }) =>
      askServer<BackupSummary[]>(local.directory, address, 'backup/list', {}, { timeoutMs: 30_000 }).catch(
        (error: unknown) => {
          warnings.push(`cannot list the backups of ${name}: ${errorMessage(error)}`);
          return [];
        },
      ),
    ),
  );
  if (warnings.length === servers.length) throw new UserError(warnings.join('\n'));
  const items = [...new Map(lists.flat().map((one) => [one.url, one])).values()];
  return { items: items.sort((a, b) => a.createdAt.localeCompare(b.createdAt)), warnings };
}
