import { type IncomingMessage } from 'node:http';
import { type Duplex } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { SubscriberApi } from '../../api/subscribers/subscriber-api';
import { LOGGER } from '../../core/tokens';
import { isWebSocket, type Upgrade } from '../streams/negotiate';
import type { SubscriberServer } from '../subscribers/subscriber-server';

/** NATS clients open their WebSocket at the root, where Kubernetes has none. */
export function isNatsWebSocket(request: IncomingMessage): boolean {
  return request.url === '/' && isWebSocket(request);
}

/** Passes the NATS clients that arrive at the API's port to the `SubscriberServer`, which is loaded for the first one. */
@Injectable()
export class SubscriberPort {
  private server: Promise<SubscriberServer> | undefined;
  private readonly open = new Set<Duplex>();

  constructor(
    private readonly api: SubscriberApi,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  acceptSocket(socket: Duplex): void {
    this.accept(socket, (server) => server.serveSocket(socket));
  }

  acceptWebSocket(upgrade: Upgrade): void {
    this.accept(upgrade.client, (server) => server.serveWebSocket(upgrade));
  }

  /** Closes all connections. Their clients connect to another gateway. */
  stop(): void {
    for (const socket of this.open) socket.destroy();
  }

  private accept(socket: Duplex, serve: (server: SubscriberServer) => Promise<void>): void {
    this.open.add(socket);
    socket.once('close', () => this.open.delete(socket));
    this.server ??= this.load();
    this.server.then(serve).catch((error: unknown) => {
      this.logger.error({ err: error }, 'cannot accept a subscriber');
      socket.destroy();
    });
  }

  private async load(): Promise<SubscriberServer> {
    const { SubscriberServer } = await import('../subscribers/subscriber-server.js');
    return (await this.api.load()).create(SubscriberServer);
  }
}
