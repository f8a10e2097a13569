import { type ConnectionOptions as TlsOptions } from 'node:tls';
import { authenticator, defaultExpirationSeconds, natsAlpnProtocol } from '#bus';
import { type ObjectClient, type ServerAccess, tlsOptionsOf } from '#client';
import { type Clock, errorMessage } from '#machinery';
import { type Grant, type GrantRequest, requestGrant } from './grants';
import { PendingTunnel } from './pending-tunnel';

export interface SubscriberOptions extends GrantRequest {
  readonly access: ServerAccess;
  readonly client: Pick<ObjectClient, 'raw'>;
  readonly clock: Clock;
  /** Gets a sentence for each failure that the subscriber tries to recover from. */
  readonly onProblem: (message: string) => void;
}

/** Options for `connect` of the NATS client. Spelled out, so that users need no particular version of its types. */
export interface NatsClientOptions {
  readonly servers: string[];
  readonly tls: TlsOptions & { readonly handshakeFirst: true };
  readonly authenticator: (nonce?: string) => unknown;
  readonly reconnectDelayHandler: () => number;
  readonly [option: string]: unknown;
}

const reconnectDelays = { firstMs: 250, maxMs: 10_000 };
const explainEveryMs = 10_000;
/** The share of their lifetime after which credentials are renewed. */
const renewalShare = 2 / 3;

/**
 * Provides the options and credentials with which a NATS client stays connected to the public bus. It checks whether the credentials are due
 * for renewal when a message arrives or the client reconnects. It therefore has no timer, and needs no `stop`.
 */
export class Subscriber {
  private renewAt = 0;
  private isRenewing = false;
  /** Undefined while messages arrive. */
  private outage: { readonly since: number; explainAt: number } | undefined;
  private hasAuthenticatedSinceMessage = false;

  private constructor(
    private readonly options: SubscriberOptions,
    private readonly tls: TlsOptions,
    private grant: Grant,
  ) {
    this.planRenewal();
  }

  /** Gets the first credentials. Rejects if the cluster refuses them, or does not respond. */
  static async create(options: SubscriberOptions): Promise<Subscriber> {
    const { access, client, subjects, expirationSeconds } = options;
    const grant = await requestGrant(client, { subjects, expirationSeconds });
    // The token identifies the subscriber, so the connection needs no client certificate.
    return new Subscriber(options, await tlsOptionsOf({ ...access, cert: undefined, key: undefined }), grant);
  }

  /** The subjects that the present credentials are good for, without wildcards. */
  get subjects(): readonly string[] {
    return this.grant.subjects;
  }

  get natsOptions(): NatsClientOptions {
    const { server, proxyUrl } = this.options.access;
    const { hostname, port } = new URL(server);
    const tls = { ...this.tls, handshakeFirst: true as const, ALPNProtocols: [natsAlpnProtocol] };
    // The client copies these options for each connection, and so gets a new tunnel.
    if (proxyUrl !== undefined)
      Object.defineProperty(tls, 'socket', { enumerable: true, get: () => new PendingTunnel(proxyUrl, server) });
    const sign = authenticator(() => this.grant);
    return {
      servers: [`tls://${hostname}:${port || 443}`],
      tls,
      // The client's own resolver ignores /etc/hosts and search domains.
      resolve: false,
      authenticator: (nonce) => {
        // The last attempt was refused, or ended early. Perhaps the cluster's key has changed.
        if (this.hasAuthenticatedSinceMessage) this.renewAt = 0;
        this.hasAuthenticatedSinceMessage = true;
        this.renewIfDue();
        return sign(nonce);
      },
      maxReconnectAttempts: -1,
      ignoreAuthErrorAbort: true,
      reconnectTimeWait: reconnectDelays.firstMs,
      reconnectDelayHandler: () => this.planReconnection(),
      pingInterval: 15_000,
    };
  }

  /** Call this for each message of the client. The gateway sends at least two a minute. */
  noteMessage(): void {
    this.outage = undefined;
    this.hasAuthenticatedSinceMessage = false;
    this.renewIfDue();
  }

  /** Returns the delay before the next attempt. It grows with the outage's duration, because the NATS client calls this more than once per attempt. */
  private planReconnection(): number {
    const now = this.options.clock.monotonic();
    this.outage ??= { since: now, explainAt: now + explainEveryMs };
    // The client does not say why it cannot connect. A renewal fails for the same reason, and reports it.
    if (now >= this.outage.explainAt) {
      this.outage.explainAt = now + explainEveryMs;
      this.renewAt = 0;
      this.renewIfDue();
    }
    // An attempt to connect may start a renewal. The next attempt must come before those credentials expire.
    const longestMs = Math.min(reconnectDelays.maxMs, this.lifetimeMs / 4);
    return Math.min(longestMs, reconnectDelays.firstMs + (now - this.outage.since) / 4) * (0.5 + Math.random() / 2);
  }

  private renewIfDue(): void {
    const { client, clock, subjects, expirationSeconds, onProblem } = this.options;
    if (this.isRenewing || clock.monotonic() < this.renewAt) return;
    this.isRenewing = true;
    requestGrant(client, { subjects, expirationSeconds })
      .then((grant) => {
        this.grant = grant;
        this.planRenewal();
      })
      .catch((error: unknown) => {
        this.renewAt = clock.monotonic() + reconnectDelays.maxMs;
        const cause = errorMessage(error);
        const advice = /certificate/i.test(cause) ? '. If the cluster is a new one, start this program again' : '';
        onProblem(`cannot renew the credentials for the bus: ${cause}${advice}`);
      })
      .finally(() => (this.isRenewing = false));
  }

  /** By the lifetime instead of `expiresAt`, since this machine's clock may differ from the gateway's. */
  private planRenewal(): void {
    this.renewAt = this.options.clock.monotonic() + this.lifetimeMs * renewalShare;
  }

  private get lifetimeMs(): number {
    return (this.options.expirationSeconds ?? defaultExpirationSeconds) * 1000;
  }
}
