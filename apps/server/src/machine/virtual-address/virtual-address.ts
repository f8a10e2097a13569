import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type ClosableObjectClient, createHttpClient } from '#client';
import { gatewayTls, UNSUPERVISED_MS } from '#cluster';
import { createProblem, machineRef, quote } from '#diagnosis';
import { announcedAddresses, createRunCommand, tryConnect } from '#host-network';
import { errorMessage, jsonEquals, systemClock as clock, untilNextPeriod } from '#machinery';
import { type Logger } from '#telemetry';
import { virtualAddressTimingProblems } from '../../../../composition';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';
import { type ModuleStatus } from '../module-status';
import { type RepeatedTask } from '../repeated-task';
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
 * renews the Lease through its own gateway. The election and the address have separate tasks, so that a slow API cannot delay the address.
 */
@Injectable()
export class VirtualAddress implements OnApplicationBootstrap {
  private holder: AddressHolder | undefined;
  private client: ClosableObjectClient | undefined;
  private clientTls: ReturnType<typeof gatewayTls> | undefined;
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

  status(): ModuleStatus {
    const { self, config } = this.local;
    const holds = `${self.name} holds the virtual address ${config.options.virtualAddress}`;
    const state = this.holder?.state;
    const evidence = quote('error', this.isBackingOff() ? this.failure.message : this.settingsProblem);
    const params = { machine: self.name, address: config.options.virtualAddress ?? '' };
    return {
      lines: state === 'leased' ? [holds] : state === 'kept' ? [`${holds}, without its Lease`] : [],
      problems:
        evidence.length === 0
          ? []
          : [createProblem('virtual-address-failing', machineRef(self.name), params, { evidence })],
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
    await Promise.all(this.startTasks(lease, this.holder).map(({ ended }) => ended));
    try {
      const isKept = this.holder.state === 'leased' && this.servers.current().length === 1 && !this.lifetime.isFinal;
      await (isKept ? network.borrow(address, UNSUPERVISED_MS / 1000) : network.giveBack(address));
      if (this.client !== undefined)
        await lease.release(this.client).catch((error: unknown) => logger.warn({ err: error }, 'lease not released'));
    } finally {
      await this.client?.close();
    }
  }

  private startTasks(lease: AddressLease, holder: AddressHolder): RepeatedTask[] {
    const { lifetime } = this;
    const periodMs = this.local.config.options.virtualAddressRetryPeriod;
    lifetime.signal.addEventListener('abort', () => this.wake.abort(), { once: true });
    return [
      lifetime.repeat({
        name: 'virtual-address-health',
        pauseMs: CHECK_MS,
        run: () => this.followServer().catch((error: unknown) => this.fail(error)),
      }),
      lifetime.repeat({
        name: 'virtual-address-election',
        // A standby reads the Lease shortly after each renewal.
        pauseMs: () => untilNextPeriod(clock, periodMs, lease.isHeld ? 0 : periodMs / 4),
        run: () => this.elect(lease),
      }),
      lifetime.repeat({
        name: 'virtual-address-holder',
        // The random pause decides which of two servers without the Lease keeps the address.
        pauseMs: () => (['leased', 'standby'].includes(holder.state) ? REFRESH_MS : REFRESH_MS * Math.random()),
        pause: (ms) => lifetime.pause(ms, this.wake.signal),
        run: () => this.hold(holder),
      }),
    ];
  }

  /** Follows the health of the ingress, and replaces the API client when the certificates change. */
  private async followServer(): Promise<void> {
    const { directory, self, config } = this.local;
    this.isIngressReady = !config.options.ingress || (await checkHealth('ingress')) === undefined;
    const tls = gatewayTls(directory, 'kubelet-client');
    if (jsonEquals(tls, this.clientTls)) return;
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
    this.clientTls = tls;
    await previous?.close();
  }

  private async elect(lease: AddressLease): Promise<void> {
    const { client } = this;
    if (client !== undefined) {
      const attempt = this.isIngressReady && !this.isBackingOff() ? lease.compete(client) : lease.release(client);
      // The status reports an API that is down.
      await attempt.catch((error: unknown) => this.logger.debug({ err: error }, 'lease not acquired or renewed'));
    }
    if (lease.isHeld !== (this.holder?.state === 'leased')) this.wake.abort();
  }

  private async hold(holder: AddressHolder): Promise<void> {
    this.wake = new AbortController();
    const from = holder.state;
    await holder.refresh().catch((error: unknown) => this.fail(error));
    const to = holder.state;
    if (to !== from)
      this.logger[to === 'leased' ? 'info' : 'warn']({ from, to }, 'the state of the virtual address has changed');
  }

  private fail(error: unknown): void {
    if (!this.isBackingOff()) this.logger.error({ err: error }, 'cannot hold the virtual address');
    this.failure = { message: errorMessage(error), until: clock.monotonic() + BACKOFF_MS };
  }

  private isBackingOff(): boolean {
    return clock.monotonic() < this.failure.until;
  }
}
