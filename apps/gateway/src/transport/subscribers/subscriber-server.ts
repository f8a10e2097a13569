import { type Duplex } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { createWebSocketStream } from 'ws';
import { systemClock } from '#machinery';
import { SubscriberTokens } from '#pki';
import { type Logger } from '#telemetry';
import { EventHistory } from '../../api/subscribers/event-history';
import { PublicSubjects } from '../../api/subscribers/public-subjects';
import { CacheFeed } from '../../core/cache/cache-feed';
import { LOGGER } from '../../core/tokens';
import { acceptWebSocket } from '../streams/accept-web-socket';
import { type Upgrade } from '../streams/negotiate';
import { MessageSource } from './message-source';
import { NatsProtocolError } from './nats-protocol';
import { SubscriberConnection, type SubscriberConnectionOptions } from './subscriber-connection';

const maximumConnections = 512;
const maximumConnectionsOfUser = 32;
/** Small, because subscribers send protocol commands and no payloads. */
const maximumWebSocketMessage = 256 << 10;

/** Serves the events of the bus to NATS clients (docs/internals/adr/0069-public-bus.md). */
@Injectable()
export class SubscriberServer {
  private readonly options: SubscriberConnectionOptions;
  /** The user of each authenticated connection. */
  private readonly users = new Map<Duplex, string>();

  constructor(
    subjects: PublicSubjects,
    tokens: SubscriberTokens,
    feed: CacheFeed,
    history: EventHistory,
    @Inject(LOGGER) logger: Logger,
  ) {
    const source = new MessageSource(feed, history, logger);
    const admit = (user: string, stream: Duplex): void => this.admit(user, stream);
    this.options = { subjects, tokens, source, logger, admit, clock: systemClock };
  }

  /** Resolves when the connection has ended. */
  serveSocket(socket: Duplex): Promise<void> {
    return new SubscriberConnection(socket, this.options).serve(false);
  }

  async serveWebSocket(upgrade: Upgrade): Promise<void> {
    const stream = createWebSocketStream(await acceptWebSocket(upgrade, '', maximumWebSocketMessage));
    // Otherwise the stream would stay open for writing.
    upgrade.client.once('close', () => stream.destroy());
    await new SubscriberConnection(stream, this.options).serve(true);
  }

  private admit(user: string, stream: Duplex): void {
    if (stream.destroyed) return;
    const ofUser = [...this.users.values()].filter((other) => other === user).length;
    if (this.users.size >= maximumConnections || ofUser >= maximumConnectionsOfUser)
      throw new NatsProtocolError('maximum connections exceeded');
    this.users.set(stream, user);
    stream.once('close', () => this.users.delete(stream));
  }
}
