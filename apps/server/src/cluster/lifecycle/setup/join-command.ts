import { readServerIdentity, type ServerDirectory } from '#cluster';
import { operations } from '#servers-api/operations';
import { askServer } from '../../../machine/supervisor-client';

const DEFAULT_TTL_MS = 24 * 3_600_000;

/** Creates a token. Returns the command that joins a machine as a server. */
export async function joinCommand(directory: ServerDirectory, ttlMs = DEFAULT_TTL_MS): Promise<string> {
  const { address } = readServerIdentity(directory);
  return `sudo nestor server join ${await askServer(directory, address, operations.membership.token, { ttlMs })}`;
}
