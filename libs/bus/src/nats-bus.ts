import {
  type ErrorCode,
  type Events,
  type Msg,
  type MsgHdrs,
  type NatsConnection,
  type NatsError,
  type RequestStrategy,
  type TlsOptions,
} from 'nats';
import { decodeFrozenJson, encodeJson, errorMessage, scaleTimeout } from '#machinery';
import { type Logger, silentLogger } from '#telemetry';
import { BrokerOrder } from './broker-order';
import { type Bus, BusError, type BusErrorCode, type BusTraffic, type Payload, type RequestOptions } from './bus';
import { idleSubject } from './event-message';
import { type BusIdentity, inboxPrefix, isReplyToSender } from './identity';
import type * as client from './nats-transport';
import { SubscriptionQueue } from './subscription-queue';

/** PEM texts. The CA must have signed the broker's certificate. With a client certificate and key, TLS is mutual. */
export interface BusTls {
  readonly caPem: string;
  readonly certificatePem?: string;
  readonly keyPem?: string;
}

export interface NatsBusOptions {
  /** `nats://127.0.0.1:4222` … */
  readonly servers: readonly string[];
  /** Name of the connection in the broker's monitoring. */
  readonly name: string;
  readonly logger?: Logger;
  /** Called for every connection, since certificates are renewed. */
  readonly tls?: () => BusTls;
  /**
   * The client's identity. Responses arrive in its own inbox, and it answers only into the inbox of the caller. Absent: for brokers without
   * authentication.
   */
  readonly identity?: BusIdentity;
  /** Delay between attempts to reconnect, plus up to 50% jitter. Attempts never end. Default 250 ms. */
  readonly reconnectWaitMs?: number;
  /**
   * For brokers that each have a gateway of their own. The bus tries `servers` in their order, and leaves a broker that is silent for three
   * seconds, or whose gateway does not respond.
   */
  readonly failover?: BusFailover;
}

export interface BusFailover {
  /** Whether a broker runs on this machine. */
  readonly isLocal: (url: string) => boolean;
  /** Calls the listener with each new list of brokers. @returns a function that removes the listener */
  onServersChanged(listener: (servers: readonly string[]) => void): () => void;
}

/** A gateway that has responded within this time is only busy, and moving its clients would add to the load. */
const gatewaySilenceMs = 5_000;
/**
 * A heartbeat on `idleSubject` shows that the broker is alive, so it postpones the next ping by this long. With two unanswered
 * pings after that, a dead broker is detected in three seconds.
 */
const pingAfterIdleMs = scaleTimeout(1_100);
/** A single server sends that heartbeat less often, and there is no other broker to move to. */
const pingOnlyBrokerMs = scaleTimeout(3_100);
const failoverPingMs = scaleTimeout(950);

/** The same limit as for HTTP bodies. It keeps recursive functions on messages from overflowing the stack. */
const maximumDepth = 1_000;

/** Header that marks a response as an error of the handler. */
const errorHeader = 'Nestor-Error';
/** Header of a request whose response may come in several messages, followed by an empty one; and of a response that needs them. */
const partsHeader = 'Nestor-Parts';
const untilEmptyMessage = 'sentinelMsg' satisfies `${RequestStrategy}` as RequestStrategy;

/**
 * A bus over NATS. Resolves once it is connected, however long that takes; rejects only if the broker refuses the connection. While
 * disconnected, published messages are dropped and requests fail at once; every reconnect is reported as a gap. With an identity, the bus also
 * reconnects when its credentials are renewed, and keeps trying if the broker refuses them.
 */
export async function createNatsBus(options: NatsBusOptions): Promise<Bus> {
  const { connect, headers, authenticator } = loadClient();
  const wait = options.reconnectWaitMs ?? 250;
  const { identity, tls, failover } = options;
  const connection = await connect({
    servers: [...options.servers],
    name: options.name,
    waitOnFirstConnect: true,
    maxReconnectAttempts: -1,
    reconnectTimeWait: wait,
    reconnectJitter: wait / 2,
    reconnectJitterTLS: wait / 2,
    // For one attempt to connect. TCP's own retries grow further apart, and would notice late that the network is back.
    timeout: scaleTimeout(10_000),
    pingInterval: 10_000,
    maxPingOut: 2,
    ...(failover === undefined ? {} : { pingInterval: failoverPingMs, noRandomize: true }),
    // Otherwise the client records two stack traces for each request.
    noAsyncTraces: true,
    ...(tls === undefined ? {} : { tls: tlsOptions(tls) }),
    ...(identity === undefined
      ? {}
      : {
          inboxPrefix: inboxPrefix(identity.user),
          authenticator: authenticator(() => identity.credentials()),
          // Keep trying after an authentication error: the broker may not know the account yet, or credentials are about to be renewed.
          ignoreAuthErrorAbort: true,
        }),
  });
  return new NatsBus(connection, headers, identity, options.logger ?? silentLogger(), options);
}

/** Loaded on demand: `nestor up` needs no NATS client. */
function loadClient(): typeof client {
  // Not `import()`: the tools disagree about the file extension that it needs for TypeScript sources.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./nats-transport') as typeof client;
}

/** Getters, since the NATS client reads the properties for each connection. */
function tlsOptions(tls: () => BusTls): TlsOptions {
  return {
    get ca() {
      return tls().caPem;
    },
    get cert() {
      return tls().certificatePem;
    },
    get key() {
      return tls().keyPem;
    },
  };
}

class NatsBus implements Bus {
  /** Each subscription's queue, with the callback that resubscribes if necessary and reports a gap after a reconnect. */
  private readonly queues = new Map<SubscriptionQueue, () => void>();
  private readonly forgetIdentity: (() => void) | undefined;
  private readonly forgetServers: (() => void) | undefined;
  /** For each request that waits for a response, a function that rejects it. */
  private readonly waiting = new Set<() => void>();
  private isConnected = true;
  private readonly brokers: BrokerOrder | undefined;

  constructor(
    private readonly connection: NatsConnection,
    private readonly headers: () => MsgHdrs,
    private readonly identity: BusIdentity | undefined,
    private readonly logger: Logger,
    { servers, failover }: Pick<NatsBusOptions, 'servers' | 'failover'>,
  ) {
    const brokers = (this.brokers = failover && new BrokerOrder(servers, failover.isLocal));
    this.forgetServers = failover?.onServersChanged((changed) => {
      brokers!.servers = changed;
      this.prepareForLoss();
    });
    this.prepareForLoss();
    this.forgetIdentity = identity?.onRenewed(() => {
      connection
        .reconnect()
        .catch((error: unknown) => logger.warn({ err: error }, 'cannot reconnect with renewed credentials'));
    });
    void this.followStatus();
    void this.connection.closed().then((error) => {
      this.isConnected = false;
      if (error !== undefined) this.logger.error({ err: error }, 'the connection to NATS was closed');
    });
  }

  publish(subject: string, payload: Payload): void {
    const data = this.encode(subject, payload);
    if (!this.isConnected || this.connection.isClosed()) return;
    this.connection.publish(subject, data);
  }

  subscribe: Bus['subscribe'] = (subject, handler, options = {}) => {
    const queue = new SubscriptionQueue(handler, options, this.logger);
    if (this.connection.isClosed()) return { close: () => queue.close() };
    const callback = (error: NatsError | null, message: Msg): void => {
      if (error !== null) {
        this.logger.error({ err: error, subject }, 'subscription failed');
        return queue.gap();
      }
      if (subject === idleSubject && this.brokers !== undefined)
        loadClient().postponePing(
          this.connection,
          this.brokers.servers.length > 1 ? pingAfterIdleMs : pingOnlyBrokerMs,
        );
      const payload = this.decode(message);
      if (payload === undefined) queue.gap();
      else queue.push({ subject: message.subject, payload });
    };
    let subscription = this.connection.subscribe(subject, { callback });
    this.queues.set(queue, () => {
      // The client drops a subscription that the broker has refused. Renewed credentials may allow it.
      if (subscription.isClosed() && !this.connection.isClosed())
        subscription = this.connection.subscribe(subject, { callback });
      queue.gap();
    });
    return {
      close: () => {
        this.queues.delete(queue);
        queue.close();
        if (!this.connection.isClosed()) subscription.unsubscribe();
      },
    };
  };

  async request(subject: string, payload: Payload, options: RequestOptions): Promise<Payload> {
    const { deadlineMs, signal, isRepeatable = false } = options;
    const data = this.encode(subject, payload);
    if (this.connection.isClosed()) throw new BusError('closed', 'the bus is closed');
    if (!this.isConnected) throw new BusError('disconnected', 'not connected to NATS');
    const message = await untilAborted(this.exchange(subject, data, deadlineMs), subject, signal);
    if (isRepeatable && message.headers?.has(partsHeader) === true) {
      return untilAborted(this.requestParts(subject, data, deadlineMs), subject, signal);
    }
    if (message.headers?.has(errorHeader) === true) {
      throw new BusError('remote', decodeURIComponent(message.headers.get(errorHeader)));
    }
    const decoded = this.decode(message);
    if (decoded === undefined) throw new BusError('remote', `the response from ${subject} is not JSON`);
    return decoded;
  }

  /** Does not wait for the deadline if the connection is lost, since the response is then lost too. */
  private exchange(subject: string, data: Uint8Array, deadlineMs: number): Promise<Msg> {
    const brokers = subject.startsWith('nestor.api.') ? this.brokers : undefined;
    return new Promise((resolve, reject) => {
      const giveUp = (): void =>
        reject(new BusError('timeout', `the connection to NATS was lost before ${subject} responded`));
      this.waiting.add(giveUp);
      this.connection.request(subject, data, { timeout: deadlineMs }).then(
        (message) => {
          this.waiting.delete(giveUp);
          brokers?.gatewayResponded(performance.now());
          resolve(message);
        },
        (error: unknown) => {
          const isOfThisConnection = this.waiting.delete(giveUp);
          const failure = toBusError(error, subject, deadlineMs);
          if (brokers !== undefined && isOfThisConnection) {
            if (failure.code === 'no-responders') this.leaveBroker(brokers, 0);
            if (failure.code === 'timeout') this.leaveBroker(brokers, Math.max(deadlineMs, gatewaySilenceMs));
          }
          reject(failure);
        },
      );
    });
  }

  private prepareForLoss(): void {
    const next = this.brokers?.afterLoss(this.connection.getServer());
    if (next !== undefined) loadClient().replaceServers(this.connection, next);
  }

  private leaveBroker(brokers: BrokerOrder, waitedMs: number): void {
    const server = this.connection.getServer();
    const next = brokers.gatewayFailed(server, performance.now(), waitedMs);
    if (next === undefined) return;
    this.logger.warn({ server }, 'the gateway of this NATS server does not respond');
    loadClient().replaceServers(this.connection, next);
    this.connection.reconnect().catch((error: unknown) => this.logger.warn({ err: error }, 'cannot leave the server'));
  }

  /** Asks for a response that is larger than a message. */
  private async requestParts(subject: string, data: Uint8Array, deadlineMs: number): Promise<Payload> {
    const headers = this.headers();
    headers.set(partsHeader, 'accept');
    const parts: Uint8Array[] = [];
    try {
      const options = { strategy: untilEmptyMessage, maxWait: deadlineMs, headers };
      for await (const message of await this.connection.requestMany(subject, data, options)) {
        if (message.headers?.has(errorHeader) === true) {
          throw new BusError('remote', decodeURIComponent(message.headers.get(errorHeader)));
        }
        if (message.data.length === 0)
          return decodeFrozenJson(Buffer.concat(parts).toString('utf8'), { depthLimit: maximumDepth });
        parts.push(message.data);
      }
    } catch (error) {
      throw error instanceof BusError ? error : toBusError(error, subject, deadlineMs);
    }
    throw new BusError('timeout', `no complete response from ${subject} within ${deadlineMs} ms`);
  }

  serve: Bus['serve'] = (subject, queue, handler) => {
    if (this.connection.isClosed()) return { close: () => undefined };
    const reply = async (message: Msg): Promise<void> => {
      // A message without a reply subject is not a request.
      if (message.reply === undefined || message.reply === '') return;
      if (this.identity !== undefined && !isReplyToSender(message.subject, message.reply)) {
        return this.logger.warn(
          { subject: message.subject },
          "request dropped: its reply subject is not the sender's inbox",
        );
      }
      try {
        const payload = this.decode(message);
        if (payload === undefined) throw new Error('the request is not JSON, or nested too deeply');
        const response = await handler({ subject: message.subject, payload });
        if (message.headers?.has(partsHeader) === true) this.respondInParts(message, response);
        else message.respond(this.encode(message.subject, response));
      } catch (error) {
        if (this.connection.isClosed()) return;
        const failure = this.headers();
        if (error instanceof BusError && error.code === 'too-large') failure.set(partsHeader, 'required');
        failure.set(errorHeader, encodeURIComponent(errorMessage(error)).slice(0, 8192));
        message.respond(undefined, { headers: failure });
      }
    };
    const subscription = this.connection.subscribe(subject, {
      queue,
      callback: (error, message) => {
        if (error !== null) return this.logger.error({ err: error, subject }, 'subscription failed');
        reply(message).catch((failure: unknown) => this.logger.error({ err: failure, subject }, 'responding failed'));
      },
    });
    return {
      close: () => {
        if (this.connection.isClosed()) return;
        // Requests that the broker has already sent here must still be served: no other server gets them.
        subscription
          .drain()
          .catch((error: unknown) => this.logger.debug({ err: error, subject }, 'closed while it was drained'));
      },
    };
  };

  readTraffic(): BusTraffic {
    const { outMsgs: sent, inMsgs: received } = this.connection.stats();
    return { sent, received, brokerId: this.connection.info?.server_id };
  }

  async flush(): Promise<void> {
    if (!this.isConnected || this.connection.isClosed()) return;
    await this.connection.flush().catch((error: unknown) => {
      // `followStatus` logs the lost connection.
      if (codes[(error as NatsError).code] !== 'disconnected') throw error;
    });
  }

  async close(): Promise<void> {
    this.forgetIdentity?.();
    this.forgetServers?.();
    for (const queue of this.queues.keys()) queue.close();
    this.queues.clear();
    if (!this.connection.isClosed()) await this.connection.close();
  }

  private respondInParts(message: Msg, response: Payload): void {
    const data = Buffer.from(encodeJson(response));
    const size = this.connection.info?.max_payload ?? data.length;
    for (let start = 0; start < data.length; start += size) message.respond(data.subarray(start, start + size));
    message.respond();
  }

  private async followStatus(): Promise<void> {
    for await (const status of this.connection.status()) {
      const type: string = status.type;
      if (type === disconnect) {
        this.isConnected = false;
        this.logger.warn({ server: status.data }, 'disconnected from NATS');
        for (const giveUp of this.waiting) giveUp();
        this.waiting.clear();
      } else if (type === 'error') {
        this.logger.warn({ reason: status.data, detail: status.permissionContext }, 'refused by NATS');
      } else if (type === reconnect) {
        this.isConnected = true;
        this.prepareForLoss();
        this.logger.info({ server: status.data }, 'reconnected to NATS');
        for (const resume of this.queues.values()) resume();
      }
    }
  }

  private encode(subject: string, payload: Payload): Uint8Array {
    const data = Buffer.from(encodeJson(payload));
    const limit = this.connection.info?.max_payload;
    if (limit !== undefined && data.length > limit) {
      throw new BusError('too-large', `${data.length} bytes for ${subject}, the broker takes ${limit}`);
    }
    return data;
  }

  private decode(message: Msg): Payload | undefined {
    try {
      return decodeFrozenJson(Buffer.from(message.data).toString('utf8'), { depthLimit: maximumDepth });
    } catch (error) {
      this.logger.warn({ err: error, subject: message.subject }, 'not JSON, or nested too deeply');
      return undefined;
    }
  }
}

/** Values of the NATS client's enums, written out because only its types are imported statically. */
const codes: Readonly<Record<string, BusErrorCode>> = {
  '503': 'no-responders',
  TIMEOUT: 'timeout',
  CONNECTION_CLOSED: 'closed',
  CONNECTION_DRAINING: 'closed',
  DISCONNECT: 'disconnected',
  MAX_PAYLOAD_EXCEEDED: 'too-large',
} satisfies Partial<Record<`${ErrorCode}`, BusErrorCode>>;
const disconnect: string = 'disconnect' satisfies `${Events}`;
const reconnect: string = 'reconnect' satisfies `${Events}`;

function toBusError(error: unknown, subject: string, deadlineMs: number): BusError {
  const { code = '', message = String(error) } = error as Partial<NatsError>;
  switch (codes[code]) {
    case undefined:
      return new BusError('remote', message);
    case 'no-responders':
      return new BusError('no-responders', `nobody serves ${subject}`);
    case 'timeout':
      return new BusError('timeout', `no response from ${subject} within ${deadlineMs} ms`);
    default:
      return new BusError(codes[code], message);
  }
}

function untilAborted<T>(promise: Promise<T>, subject: string, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(new BusError('closed', `request to ${subject} aborted`));
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}
