import { serverDirectory } from '#cluster';
import { UserError } from '#machinery';
import { joinCommand } from '../../../server';

/** Creates a token, and prints the command that joins a machine as a server. */
export async function printJoinCommand(options: { readonly dataDir: string; readonly ttl?: number }): Promise<void> {
  if (options.ttl === 0)
    throw new UserError("--ttl must not be 0: a server's token gives access to all keys, so it must expire");
  console.log(await joinCommand(serverDirectory(options.dataDir), options.ttl));
}
