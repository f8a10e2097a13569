import { readServerIdentity, serverDirectory, type ServerDirectory } from '#cluster';
import { UserError } from '#terminal';
import { askServer } from '../../../server';

export const DEFAULT_TOKEN_TTL_MS = 24 * 3_600_000;

/** Creates a token, and prints the command that joins a machine as a server. */
export async function printJoinCommand(options: { readonly dataDir: string; readonly ttl?: number }): Promise<void> {
  const { dataDir, ttl = DEFAULT_TOKEN_TTL_MS } = options;
  if (ttl === 0)
    throw new UserError("--ttl must not be 0: a server's token gives access to all keys, so it must expire");
  console.log(await joinCommand(serverDirectory(dataDir), ttl));
}

export async function joinCommand(directory: ServerDirectory, ttlMs: number): Promise<string> {
  const { address } = readServerIdentity(directory);
  return `sudo nestor server join ${await askServer<string>(directory, address, 'membership/token', { ttlMs })}`;
}
