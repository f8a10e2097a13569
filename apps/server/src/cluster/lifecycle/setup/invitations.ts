import { isIPv4 } from 'node:net';
import { readKnownServers, readServerIdentity, serverDirectory } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { operations } from '#servers-api/operations';
import { type Dialog } from '#terminal';
import { askServer } from '../../../machine/supervisor-client';
import { workerFlags } from '../../worker/worker-flags';
import { joinCommand } from './join-command';

/** What a machine needs from this server to join its cluster. */
export class Invitations {
  constructor(
    private readonly dialog: Dialog,
    private readonly dataDir: string,
  ) {}

  /**
   * Lets the machine with this address through the firewalls of all servers, for half an hour. If another server does not confirm that, it
   * only warns, because a worker can join while a server is down.
   */
  async openFirewalls(address: string): Promise<void> {
    if (!isIPv4(address)) throw new UserError(`--for ${address} is not an IPv4 address`);
    const directory = serverDirectory(this.dataDir);
    const self = readServerIdentity(directory);
    const requests = readKnownServers(directory, self).map((server) =>
      askServer(directory, server.address, operations.firewall.expect, { address }).catch((error: unknown) => {
        if (server.address === self.address) throw error;
        this.dialog.note(`Note: the firewall of ${server.name} does not admit ${address}: ${errorMessage(error)}`);
      }),
    );
    await Promise.all(requests);
  }

  /** Creates a token, and returns the command that joins a machine as a server. */
  createServerCommand(ttlMs?: number): Promise<string> {
    return joinCommand(serverDirectory(this.dataDir), ttlMs);
  }

  /** The flags of `nestor node join`, except for the token and the CA's hash. */
  listWorkerFlags(namedServer: string, isBehindNat?: boolean): Promise<string[]> {
    return workerFlags(this.dataDir, namedServer, isBehindNat);
  }
}
