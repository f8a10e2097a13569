import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type ClosableObjectClient, createHttpClient } from '#client';
import { gatewayTls, UNSUPERVISED_MS } from '#cluster';
import { announcedAddresses, createRunCommand, tryConnect } from '#host-network';
import { errorMessage, jsonEquals, systemClock as clock, untilNextPeriod } from '#machinery';
import { type StatusSection } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { virtualAddressTimingProblems } from '../../../../composition';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';
import { ServerList } from '../server-list';
import { checkHealth } from '../processes/process-group';
import { virtualAddressProblem } from './address-checks';
import { AddressHolder } from './address-holder';
import { AddressLease } from './address-lease';

const REFRESH_MS = 1_000;
/** The kernel keeps the address of a supervisor that hangs for this much longer than the Lease lasts. */
const EXTRA_LIFETIME_SECONDS = 2;
const CHECK_MS = 1_000;
/** How long a server that has failed to take the address leaves the Lease to the others. */
const BACKOFF_MS = 5_000;

/**
 * Takes the virtual address when this server gets the Lease `kube-system/virtual-address`, and keeps it until another server has it. It
 * renews the Lease through its own gateway. The election and the address have separate loops, so that a slow API cannot delay the address.
 */
@Injectable()
export class VirtualAddress implements OnApplicationBootstrap {
  private holder: AddressHolder | undefined;
  private client: ClosableObjectClient | undefined;
  private isIngressReady = false;
  private settingsProblem: string | undefined;
  private failure = { message: '', until: -Infinity };
  /** Ends the pause of `hold`. */
  private wake = new AbortController();

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const { config, self } = this.local;
    const address = config.options.virtualAddress;
    if (address === undefined) return;
    this.settingsProblem = virtualAddressProblem(address, self.address) ?? virtualAddressTimingProblems(config)[0];
    if (this.settingsProblem === undefined) this.lifetime.track(this.run(address));
  }

  status(): StatusSection {
    const { self, config } = this.local;
    const holds = `${self.name} holds the virtual address ${config.options.virtualAddress}`;
    const state = this.holder?.state;
    const problem = this.isBackingOff() ? this.failure.message : this.settingsProblem;
    return {
      lines: state === 'leased' ? [holds] : state === 'kept' ? [`${holds}, without its Lease`] : [],
      problems: problem === undefined ? [] : [problem],
    };
  }

  /** Resolves when the supervisor stops, after it has released the address and the Lease. */
  private async run(address: string): Promise<void> {
    const { self, cluster, config } = this.local;
    const { options } = config;
    const { logger } = this;
    const lease = new AddressLease({
      identity: self.name,
      leaseDurationMs: options.virtualAddressLeaseDuration,
      renewDeadlineMs: options.virtualAddressRenewDeadline,
      retryPeriodMs: options.virtualAddressRetryPeriod,
      isAddressServed: async (timeoutMs) => (await tryConnect(address, options.port, timeoutMs)) === 'accepted',
      clock,
    });
    const network = await announcedAddresses({ cluster: cluster.name, run: createRunCommand(), logger });
    const seconds = Math.ceil(options.virtualAddressLeaseDuration / 1000) + EXTRA_LIFETIME_SECONDS;
    this.holder = new AddressHolder(address, seconds, lease, network);
    await Promise.all([this.followServer(), this.elect(lease), this.hold(this.holder)]);
    try {
      const isKept = this.holder.state === 'leased' && this.servers.current().length === 1 && !this.lifetime.isFinal;
      await (isKept ? network.borrow(address, UNSUPERVISED_MS / 1000) : network.giveBack(address));
      if (this.client !== undefined)
        await lease.release(this.client).catch((error: unknown) => logger.warn({ err: error }, 'lease not released'));
    } finally {
      await this.client?.close();
    }
  }

  /** Follows the health of the ingress, and replaces the API client when the certificates change. */
  private async followServer(): Promise<void> {
    const { directory, self, config } = this.local;
    let loaded: ReturnType<typeof gatewayTls> | undefined;
    while (!this.lifetime.signal.aborted) {
      try {
        this.isIngressReady = !config.options.ingress || (await checkHealth('ingress')) === undefined;
        const tls = gatewayTls(directory, 'kubelet-client');
        if (!jsonEquals(tls, loaded)) {
          const previous = this.client;
          this.client = createHttpClient({
            server: `https://${self.address}:${config.options.port}`,
            ca: tls.caPem,
            cert: tls.certificatePem,
            key: tls.keyPem,
            deadlineMs: config.options.virtualAddressRenewDeadline,
            userAgent: 'nestor-server/v1.36.2',
            clock,
            random: Math.random,
          });
          loaded = tls;
          await previous?.close();
        }
      } catch (error) {
        this.fail(error);
      }
      await this.lifetime.pause(CHECK_MS);
    }
  }

  private async elect(lease: AddressLease): Promise<void> {
    const periodMs = this.local.config.options.virtualAddressRetryPeriod;
    while (!this.lifetime.signal.aborted) {
      const { client } = this;
      if (client !== undefined) {
        const attempt = this.isIngressReady && !this.isBackingOff() ? lease.compete(client) : lease.release(client);
        // The status reports an API that is down.
        await attempt.catch((error: unknown) => this.logger.debug({ err: error }, 'lease not acquired or renewed'));
      }
      if (lease.isHeld !== (this.holder?.state === 'leased')) this.wake.abort();
      // A standby reads the Lease shortly after each renewal.
      await this.lifetime.pause(untilNextPeriod(clock, periodMs, lease.isHeld ? 0 : periodMs / 4));
    }
  }

  private async hold(holder: AddressHolder): Promise<void> {
    const { signal } = this.lifetime;
    signal.addEventListener('abort', () => this.wake.abort(), { once: true });
    while (!signal.aborted) {
      this.wake = new AbortController();
      const from = holder.state;
      await holder.refresh().catch((error: unknown) => this.fail(error));
      const to = holder.state;
      if (to !== from)
        this.logger[to === 'leased' ? 'info' : 'warn']({ from, to }, 'the state of the virtual address has changed');
      // The random pause decides which of two servers without the Lease keeps the address.
      const pauseMs = to === 'leased' || to === 'standby' ? REFRESH_MS : REFRESH_MS * Math.random();
      await this.lifetime.pause(pauseMs, this.wake.signal);
    }
  }

  private fail(error: unknown): void {
    const message = `cannot hold the virtual address ${this.local.config.options.virtualAddress}: ${errorMessage(error)}`;
    if (!this.isBackingOff()) this.logger.error({ err: error }, message);
    this.failure = { message, until: clock.monotonic() + BACKOFF_MS };
  }

  private isBackingOff(): boolean {
    return clock.monotonic() < this.failure.until;
  }
}
