import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/**
 * A lock between all test runs on this machine. It is a listening socket in Linux's abstract namespace, so the kernel releases it when its
 * process ends in any way. Other systems run only suites that need no lock.
 */
export class MachineLock {
  private constructor(private readonly server?: Server) {}

  /** Resolves with undefined if the lock is held. @param name undefined for a lock that is always free */
  static async tryAcquire(name: string | undefined): Promise<MachineLock | undefined> {
    if (name === undefined || process.platform !== 'linux') return new MachineLock();
    // The name of a socket has at most 107 bytes.
    const server = createServer().listen(`\0nestor-test-${createHash('sha256').update(name).digest('hex')}`);
    try {
      await once(server, 'listening');
      return new MachineLock(server);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
      throw error;
    }
  }

  async release(): Promise<void> {
    if (this.server !== undefined) await once(this.server.close(), 'close');
  }
}
