import { type Server } from 'node:https';
import { type AddressInfo } from 'node:net';
import {
  type BeforeApplicationShutdown,
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnModuleDestroy,
} from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type FastifyInstance } from 'fastify';
import { type Clock, delay } from '#machinery';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { GatewayStatus } from '../../core/gateway-status';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { CLOCK, CONFIG, LOGGER } from '../../core/tokens';
import { HttpAdapter } from './http-adapter';
import { Listener } from './server';
import { isNatsWebSocket, SubscriberPort } from './subscriber-port';
import { UpgradeProxy } from './upgrade-proxy';

/** Time for pending requests on stop. */
export const drainMs = 5000;

/** Serves the API over HTTPS. The default objects exist before. */
@Injectable()
export class ServerService implements OnApplicationBootstrap, OnModuleDestroy, BeforeApplicationShutdown {
  private listener: Listener | undefined;
  private unsubscribeRenewal: (() => void) | undefined;
  private listenPort = 0;

  constructor(
    private readonly host: HttpAdapterHost,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly status: GatewayStatus,
    private readonly http: HttpAdapter,
    private readonly upgrades: UpgradeProxy,
    private readonly subscribers: SubscriberPort,
    private readonly metrics: GatewayMetrics,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  get port(): number {
    if (this.listener === undefined) throw new TypeError('the gateway does not listen yet');
    return this.listenPort;
  }

  async onApplicationBootstrap(): Promise<void> {
    const { tls, host, port, advertise, shared } = this.config;
    const { httpAdapter } = this.host;
    // The server that `createAdapter` has created.
    const server = httpAdapter.getHttpServer() as Server;
    const listener = new Listener(server, this.clock, {
      request: (exchange) => void this.http.handle(exchange),
      upgrade: (incoming, client, head) => {
        if (isNatsWebSocket(incoming)) this.subscribers.acceptWebSocket({ incoming, client, head });
        else this.upgrades.handle(this.http, incoming, client, head);
      },
      subscriber: (socket) => this.subscribers.acceptSocket(socket),
      tooManyCancellations: ({ remoteAddress }) => {
        this.metrics.cancellingConnections.inc();
        this.logger.warn(
          { remoteAddress },
          'closing an HTTP/2 connection whose client has cancelled too many requests',
        );
      },
    });
    if (shared === undefined) {
      await httpAdapter.listen(port, host);
      this.listenPort = (server.address() as AddressInfo).port;
    } else {
      await httpAdapter.getInstance<FastifyInstance>().ready();
      this.listenPort = await shared.listen(server, {
        get size() {
          return listener.size;
        },
        get requests() {
          return listener.requests;
        },
        shed: (count) => this.http.closeAfterNextResponse(listener.oldest(count)),
      });
      // Node.js only follows connections from this event on. Without it, neither the timeout of headers nor `closeIdleConnections` works.
      server.emit('listening');
    }
    this.listener = listener;
    this.unsubscribeRenewal = tls.onRenewed?.((pair) => listener.renew({ ...tls, ...pair }));
    this.status.address = `${advertise?.address ?? host}:${advertise?.port ?? this.listenPort}`;
  }

  /** Load balancers learn that the gateway stops, before anything else does. */
  async onModuleDestroy(): Promise<void> {
    if (this.listener === undefined) return;
    this.status.isStopping = true;
    this.unsubscribeRenewal?.();
    this.http.closeAfterNextResponse();
    await delay(this.clock, this.config.shutdownDelayMs ?? 0);
  }

  async beforeApplicationShutdown(): Promise<void> {
    this.config.shared?.close();
    this.http.endWatches();
    this.upgrades.stop();
    this.subscribers.stop();
    await this.listener?.close(drainMs);
  }
}
