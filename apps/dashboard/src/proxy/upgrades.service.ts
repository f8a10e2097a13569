import { type IncomingMessage } from 'node:http';
import { type Server } from 'node:https';
import { type Duplex } from 'node:stream';
import { Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { ApiError, forbidden, internalError, notFound, unauthorized } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { type DashboardConfig } from '../config';
import { isSameOrigin } from '../sessions/origin';
import { type Session } from '../sessions/session';
import { SessionFinder } from '../sessions/session-finder';
import { SessionStreams } from '../sessions/session-streams';
import { headOf, responseHeadersOf, handshakeHeadersOf, upgradeHeadersOf } from './headers';
import { prefix } from './proxy.controller';

interface Upgraded {
  readonly response: IncomingMessage;
  /** Absent if the API server refuses the WebSocket. */
  readonly connection?: { readonly socket: Duplex; readonly head: Buffer };
}

/** Connects WebSockets of the page, for watches, logs and terminals, to the API server. */
@Injectable()
export class UpgradesService implements OnApplicationBootstrap {
  constructor(
    private readonly adapterHost: HttpAdapterHost,
    private readonly apiServers: ApiServers,
    private readonly finder: SessionFinder,
    private readonly streams: SessionStreams,
    @InjectConfig() private readonly config: Pick<DashboardConfig, 'publicUrl'>,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  onApplicationBootstrap(): void {
    const server = this.adapterHost.httpAdapter.getHttpServer() as Server;
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      socket.on('error', () => socket.destroy());
      this.serve(request, socket, head).catch((error: unknown) => this.refuse(socket, error));
    });
  }

  private async serve(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const session = await this.admit(request);
    // A socket that closed meanwhile emits no more `close`, which would release the stream.
    if (socket.destroyed) return;
    const ending = new AbortController();
    const remove = this.streams.add(session.id, () => socket.destroy());
    socket.once('close', () => {
      remove();
      ending.abort();
    });
    const { response, connection } = await this.connect(session, request, ending.signal);
    if (connection === undefined) {
      socket.write(headOf(response, responseHeadersOf(response.headers)));
      response.on('error', () => socket.destroy()).pipe(socket);
      return;
    }
    const upstream = connection.socket;
    const handshake = upgradeHeadersOf(response.headers);
    socket.write(headOf(response, { connection: 'Upgrade', upgrade: 'websocket', ...handshake }));
    socket.write(connection.head);
    upstream.write(head);
    upstream.on('error', () => socket.destroy()).once('close', () => socket.end());
    socket.once('close', () => upstream.destroy());
    upstream.pipe(socket).pipe(upstream);
  }

  /** A WebSocket can have no CSRF token, but browsers always say which page opens it. */
  private async admit(request: IncomingMessage): Promise<Session> {
    if (!request.url?.startsWith(`${prefix}/`)) throw notFound({ group: '', resource: '' }, request.url ?? '');
    if (request.headers.origin === undefined || !isSameOrigin(request, this.config.publicUrl)) {
      throw forbidden({ group: '', resource: '' }, '', 'the WebSocket comes from another site');
    }
    const session = await this.finder.find(request);
    if (session === undefined) throw unauthorized();
    return session;
  }

  private connect(session: Session, request: IncomingMessage, signal: AbortSignal): Promise<Upgraded> {
    const { path, accept } = targetOf(request.url ?? '');
    const headers = {
      ...handshakeHeadersOf(request.headers),
      connection: 'Upgrade',
      upgrade: 'websocket',
      ...(accept === undefined ? {} : { accept }),
    };
    return this.apiServers.connect(
      session.credentials,
      { method: 'GET', path, headers, signal },
      (sent) =>
        new Promise((resolve, reject) => {
          sent.once('upgrade', (response, socket, head) => resolve({ response, connection: { socket, head } }));
          sent.once('response', (response) => resolve({ response }));
          sent.once('error', reject).end();
        }),
    );
  }

  private refuse(socket: Duplex, error: unknown): void {
    if (socket.destroyed) return;
    if (!(error instanceof ApiError)) this.dependencies.logger.error({ err: error }, 'a WebSocket failed');
    const { status } = error instanceof ApiError ? error : internalError('the dashboard has failed');
    const body = JSON.stringify(status);
    const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
    socket.end(headOf({ statusCode: status.code, statusMessage: status.reason }, headers) + body);
  }
}

/** The path for the API server. A WebSocket can have no header `Accept`, so the page sends it as a parameter. */
export function targetOf(url: string): { readonly path: string; readonly accept?: string } {
  const [path = '', query] = url.slice(prefix.length).split(/\?(.*)/s);
  const parameters = new URLSearchParams(query);
  const accept = parameters.get('accept');
  parameters.delete('accept');
  const text = parameters.toString();
  const target = text === '' ? path : `${path}?${text}`;
  return accept === null || /[^\x20-\x7e]/.test(accept) ? { path: target } : { path: target, accept };
}
