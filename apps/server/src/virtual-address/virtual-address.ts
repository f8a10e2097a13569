import { createHttpClient } from '#client';
import { gatewayTls } from '#cluster';
import { leaseElector } from '#controller';
import { announcedAddresses, createRunCommand } from '#host-network';
import { delay, errorMessage, jsonEquals, systemClock as clock } from '#machinery';
import { type Server } from '../machine/server-task';
import { checkHealth } from '../processes/process-group';

/** The address moves within five seconds. The holder gives it up a second before another server may take it. */
const election = { leaseDurationMs: 3_000, renewDeadlineMs: 2_000, retryPeriodMs: 400 };
const REFRESH_MS = 1_000;
/** How long the kernel keeps the address for a supervisor that hangs. */
const LIFETIME_SECONDS = 5;
const CHECK_MS = 1_000;
/** How long a server that has failed to take the address leaves it to the others. */
const BACKOFF_MS = 5_000;

/**
 * Holds the virtual address while this server has the Lease `kube-system/virtual-address`. It renews the Lease through its own gateway,
 * so it loses the address when that gateway fails or is cut off from the store's majority.
 */
export class VirtualAddress {
  isHeld = false;
  /** The last failure, until the next attempt. */
  problem: string | undefined;

  constructor(
    private readonly server: Server,
    private readonly address: string,
  ) {}

  /** Resolves when the supervisor stops, after it has released the address and the Lease. */
  async run(): Promise<void> {
    const { signal, logger } = this.server;
    while (!signal.aborted) {
      try {
        if (await this.isServing()) await this.compete();
        else await pause(CHECK_MS, signal);
      } catch (error) {
        logger.error({ err: error }, 'cannot hold the virtual address');
        this.problem = `cannot hold the virtual address ${this.address}: ${errorMessage(error)}`;
        await pause(BACKOFF_MS, signal);
        this.problem = undefined;
      }
    }
  }

  /** Returns when the ingress fails or the certificates change. */
  private async compete(): Promise<void> {
    const { directory, self, config, logger, signal } = this.server;
    const tls = gatewayTls(directory, 'kubelet-client');
    const client = createHttpClient({
      server: `https://${self.address}:${config.options.port}`,
      ca: tls.caPem,
      cert: tls.certificatePem,
      key: tls.keyPem,
      deadlineMs: election.renewDeadlineMs,
      userAgent: 'nestor-server/v1.36.2',
      clock,
      random: Math.random,
    });
    const lease = { namespace: 'kube-system', name: 'virtual-address' };
    const elector = leaseElector({
      ...election,
      client,
      lease,
      identity: self.name,
      clock,
      random: Math.random,
      logger,
    });
    const ended = new AbortController();
    const until = AbortSignal.any([signal, ended.signal]);
    const watch = async (): Promise<void> => {
      do await pause(CHECK_MS, until);
      while (!until.aborted && jsonEquals(tls, gatewayTls(directory, 'kubelet-client')) && (await this.isServing()));
    };
    try {
      await Promise.race([elector.run((term) => this.hold(term)), watch()]);
    } finally {
      ended.abort();
      await elector.stop();
      await client.close();
    }
  }

  private async hold(term: AbortSignal): Promise<void> {
    const { cluster, logger } = this.server;
    const addresses = await announcedAddresses({ cluster: cluster.name, run: createRunCommand(), logger });
    try {
      for (let isOnTime = true; !term.aborted;) {
        // After a suspension the elector must first find out whether the term has ended.
        if (isOnTime) await addresses.borrow(this.address, LIFETIME_SECONDS);
        this.isHeld = true;
        const before = clock.monotonic();
        await pause(REFRESH_MS, term);
        isOnTime = clock.monotonic() - before < election.leaseDurationMs;
      }
    } finally {
      this.isHeld = false;
      await addresses.giveBack(this.address);
    }
  }

  private async isServing(): Promise<boolean> {
    return !this.server.config.options.ingress || (await checkHealth('ingress')) === undefined;
  }
}

/** Returns early if the signal aborts. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return delay(clock, ms, signal).catch(() => undefined);
}
