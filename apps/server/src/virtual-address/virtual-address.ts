import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { createHttpClient } from '#client';
import { gatewayTls } from '#cluster';
import { leaseElector } from '#controller';
import { announcedAddresses, createRunCommand } from '#host-network';
import { errorMessage, jsonEquals, systemClock as clock } from '#machinery';
import { type Logger } from '#telemetry';
import { Lifetime } from '../machine/lifetime';
import { LocalServer, LOGGER, type StatusSection } from '../machine/local-server';
import { checkHealth } from '../processes/process-group';
import { virtualAddressProblem } from './address-checks';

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
@Injectable()
export class VirtualAddress implements OnApplicationBootstrap {
  private isHeld = false;
  /** The last failure, until the next attempt. */
  private problem: string | undefined;

  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const address = this.local.config.options.virtualAddress;
    if (address === undefined) return;
    this.problem = virtualAddressProblem(address, this.local.self.address);
    if (this.problem === undefined) this.lifetime.track(this.run(address));
  }

  status(): StatusSection {
    const { self, config } = this.local;
    return {
      lines: this.isHeld ? [`${self.name} holds the virtual address ${config.options.virtualAddress}`] : [],
      problems: this.problem === undefined ? [] : [this.problem],
    };
  }

  /** Resolves when the supervisor stops, after it has released the address and the Lease. */
  private async run(address: string): Promise<void> {
    const { signal } = this.lifetime;
    const { logger } = this;
    while (!signal.aborted) {
      try {
        if (await this.isServing()) await this.compete(address);
        else await this.lifetime.pause(CHECK_MS);
      } catch (error) {
        logger.error({ err: error }, 'cannot hold the virtual address');
        this.problem = `cannot hold the virtual address ${address}: ${errorMessage(error)}`;
        await this.lifetime.pause(BACKOFF_MS);
        this.problem = undefined;
      }
    }
  }

  /** Returns when the ingress fails or the certificates change. */
  private async compete(address: string): Promise<void> {
    const { directory, self, config } = this.local;
    const { signal } = this.lifetime;
    const { logger } = this;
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
      do await this.lifetime.pause(CHECK_MS, until);
      while (!until.aborted && jsonEquals(tls, gatewayTls(directory, 'kubelet-client')) && (await this.isServing()));
    };
    try {
      await Promise.race([elector.run((term) => this.hold(address, term)), watch()]);
    } finally {
      ended.abort();
      await elector.stop();
      await client.close();
    }
  }

  private async hold(address: string, term: AbortSignal): Promise<void> {
    const { cluster } = this.local;
    const { logger } = this;
    const addresses = await announcedAddresses({ cluster: cluster.name, run: createRunCommand(), logger });
    try {
      for (let isOnTime = true; !term.aborted;) {
        // After a suspension the elector must first find out whether the term has ended.
        if (isOnTime) await addresses.borrow(address, LIFETIME_SECONDS);
        this.isHeld = true;
        const before = clock.monotonic();
        await this.lifetime.pause(REFRESH_MS, term);
        isOnTime = clock.monotonic() - before < election.leaseDurationMs;
      }
    } finally {
      this.isHeld = false;
      await addresses.giveBack(address);
    }
  }

  private async isServing(): Promise<boolean> {
    return !this.local.config.options.ingress || (await checkHealth('ingress')) === undefined;
  }
}
