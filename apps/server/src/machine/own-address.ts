import { once } from 'node:events';
import { createServer } from 'node:net';
import { type ServerAddress } from '#cluster';
import { hostAddresses } from '#process';

/** Says what to do if this machine has lost the address of its server. */
export async function findAddressProblem({ name, address }: ServerAddress): Promise<string | undefined> {
  const addresses = hostAddresses();
  if (addresses.includes(address)) return undefined;
  // The list omits interfaces without a carrier, on which a server can start all the same.
  const listener = createServer();
  try {
    await once(listener.listen(0, address), 'listening');
    listener.close();
    return undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRNOTAVAIL') throw error;
    return (
      `this machine no longer has ${address}, the address of the server ${name}; it has ${addresses.join(', ') || 'none'}. ` +
      'If the change is permanent, run nestor server repair --address <ip>; nestor server recover has that flag too'
    );
  }
}
