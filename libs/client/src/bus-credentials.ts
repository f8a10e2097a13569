import { type BusCredentials, busCredentialsPath, type BusIdentity } from '#bus';
import { ApiError, scaleTimeout, type Timer, delay, unlessAborted } from '#machinery';
import { createBusKey } from '#pki';
import { createHttpClient } from './http-client';
import { KnownServers, type KnownServersOptions } from './known-servers';

export interface BusCredentialsOptions extends KnownServersOptions {
  /** The URLs of gateways, `https://host:port`. Any one of them can issue credentials, as can those that they report. */
  readonly servers: readonly string[];
  /** The client certificate, whose common name is `user`. Read before each request, because certificates are renewed. */
  readonly tls: () => { readonly caPem: string; readonly certificatePem: string; readonly keyPem: string };
  /** Aborts the wait for the first credentials. */
  readonly signal?: AbortSignal;
}

/** An identity whose credentials are renewed until it is stopped. */
export interface RenewedBusIdentity extends BusIdentity {
  /** Empty lists if the gateway reported none. */
  readonly servers: KnownServers;
  stop(): void;
}

interface Granted extends BusCredentials {
  /** Milliseconds since the epoch. */
  readonly expiresAt: number;
}

/** In the first round over several gateways, so that a dead machine costs little time. */
const FIRST_DEADLINE_MS = scaleTimeout(2_500);
const FIRST_DELAY_MS = 250;
const LONGEST_DELAY_MS = 30_000;

/**
 * Gets credentials for the bus from a gateway, which authenticates the client by certificate, and renews them after two thirds of
 * their lifetime. Tries the gateways in turn until one issues the first credentials. Rejects only if aborted.
 */
export async function obtainBusIdentity(options: BusCredentialsOptions): Promise<RenewedBusIdentity> {
  const identity = new Renewal(options);
  await identity.start();
  return identity;
}

class Renewal implements RenewedBusIdentity {
  readonly servers: KnownServers;
  private readonly stopping = new AbortController();
  private readonly listeners = new Set<() => void>();
  private granted: Granted | undefined;
  private timer: Timer | undefined;

  constructor(private readonly options: BusCredentialsOptions) {
    this.servers = new KnownServers(options);
  }

  get user(): string {
    return this.options.user;
  }

  credentials(): BusCredentials {
    if (this.granted === undefined) throw new Error('there are no credentials for the bus yet');
    return this.granted;
  }

  onRenewed(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  stop(): void {
    this.stopping.abort(new Error('stopped'));
    this.timer?.cancel();
    this.listeners.clear();
  }

  async start(): Promise<void> {
    const { signal } = this.options;
    const both = signal === undefined ? this.stopping.signal : AbortSignal.any([signal, this.stopping.signal]);
    this.granted = await this.obtain(both);
    this.schedule();
  }

  private schedule(): void {
    const { clock, random } = this.options;
    const left = (this.granted?.expiresAt ?? 0) - clock.now();
    // Jitter, so that components do not all renew at the same time.
    this.timer = clock.setTimer(Math.max(1000, left * (0.6 + random() * 0.1)), () => {
      this.renew().catch((error: unknown) => this.options.logger.error({ err: error }, 'bus credentials not renewed'));
    });
  }

  private async renew(): Promise<void> {
    try {
      this.granted = await this.obtain(this.stopping.signal);
    } catch (error) {
      if (this.stopping.signal.aborted) return;
      throw error;
    }
    this.schedule();
    for (const listener of this.listeners) listener();
  }

  /** Tries the gateways until one responds. Rejects only if aborted. */
  private async obtain(signal: AbortSignal): Promise<Granted> {
    const { clock, random, logger } = this.options;
    for (let attempt = 0; ; attempt++) {
      signal.throwIfAborted();
      const servers = [...new Set([...this.servers.gateways, ...this.options.servers])];
      const server = servers[attempt % servers.length] ?? '';
      const rounds = Math.floor(attempt / servers.length);
      try {
        return await this.ask(server, rounds === 0 && servers.length > 1 ? FIRST_DEADLINE_MS : undefined);
      } catch (error) {
        const hasNoBus = error instanceof ApiError && error.code === 404;
        const advice = hasNoBus
          ? '; this gateway issues none, so join a cluster of nestor server, not of nestor up'
          : '';
        logger.warn({ err: error, server }, `no credentials for the bus yet${advice}`);
      }
      const wait = Math.min(LONGEST_DELAY_MS, FIRST_DELAY_MS * 2 ** Math.min(rounds, 16)) * (0.5 + random() / 2);
      await delay(clock, wait, signal);
    }
  }

  private async ask(server: string, deadlineMs: number | undefined): Promise<Granted> {
    const { clock, random, userAgent } = this.options;
    const { caPem: ca, certificatePem: cert, keyPem: key } = this.options.tls();
    const busKey = await createBusKey();
    const client = createHttpClient({
      server,
      ca,
      cert,
      key,
      clock,
      random,
      userAgent,
      deadlineMs,
      connections: 1,
      isShortLived: true,
    });
    try {
      const body = { publicKey: busKey.publicKey };
      const post = () => client.raw({ method: 'POST', path: busCredentialsPath, body });
      // The client's deadline does not cover connecting, which it retries for almost a minute if the machine drops packets.
      const response = await (deadlineMs === undefined
        ? post()
        : unlessAborted(AbortSignal.timeout(2 * deadlineMs), post));
      const { token, expiresAt } = response as { token?: unknown; expiresAt?: unknown };
      if (typeof token !== 'string' || typeof expiresAt !== 'number')
        throw new Error('the response of the gateway has no credentials');
      if ('subjects' in (response as object))
        throw new Error(`${this.user} is no component of this cluster, or the cluster has no brokers`);
      this.servers.update(response);
      return { token, seed: busKey.seed, expiresAt };
    } finally {
      await client.close();
    }
  }
}
