import { readKnownServers, serverPorts } from '#cluster';
import { tryConnect } from '#host-network';
import { errorMessage, scaleTimeout, UserError } from '#machinery';
import { type BackupSummary } from '#servers-api';
import { operations } from '#servers-api/operations';
import { type LocalServer } from '../machine/local-server';
import { askServer } from '../machine/supervisor-client';

const CONNECT_MS = scaleTimeout(5_000);

/** Asks every server, since each may have a directory of its own. Fails with a UserError if none has a list. */
export async function listOnServers(local: LocalServer): Promise<{ items: BackupSummary[]; warnings: string[] }> {
  const servers = readKnownServers(local.directory, local.self);
  const warnings: string[] = [];
  const lists = await Promise.all(
    servers.map(async ({ name, address }) => {
      try {
        // A listing may take long, but nobody should wait so long for a dead machine.
        if ((await tryConnect(address, serverPorts.supervisor, CONNECT_MS)) === 'silent')
          throw new UserError(`${address} does not respond`);
        return await askServer(local.directory, address, operations.backup.list, {}, { timeoutMs: 30_000 });
      } catch (error) {
        warnings.push(`cannot list the backups of ${name}: ${errorMessage(error)}`);
        return [];
      }
    }),
  );
  if (warnings.length === servers.length) throw new UserError(warnings.join('\n'));
  const items = [...new Map(lists.flat().map((one) => [one.url, one])).values()];
  return { items: items.sort((a, b) => a.createdAt.localeCompare(b.createdAt)), warnings };
}
