import { type Duplex } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { createWebSocketStream } from 'ws';
import { errorMessage, getOrCreate } from '#machinery';
import { type ConnectionOrigin, type ContainerRuntime } from '#runtime';
import { spdyServer, type SpdyStream } from '#streaming';
import { type Logger } from '#telemetry';
import { uidOf } from '../pod-model/pod-containers';
import { LOGGER, RUNTIME } from '../tokens';
import { HttpFailure } from './http-failure';
import { PodFinder } from './pod-finder';
import { type RouteRequest, type StreamHandler } from './routes';

/** SPDY frames in WebSocket messages (KEP-4006). */
export const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io';

const switched = 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n';

interface Pair {
  data?: SpdyStream;
  error?: SpdyStream;
}

/** Connects clients to ports of pods. */
@Injectable()
export class PortForwarder {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly finder: PodFinder,
  ) {}

  /** /portForward: each forwarded connection is a data stream and an error stream with the same request id. */
  portForward({ parameters }: RouteRequest): StreamHandler {
    const pod = this.finder.pod(parameters);
    return async (socket, gone) => {
      const tunnel = createWebSocketStream(socket);
      tunnel.on('error', (error) => this.logger.debug({ err: error }, 'port-forward tunnel ended'));
      const connection = await spdyServer(tunnel);
      const pairs = new Map<string, Pair>();
      connection.on('error', (error) => this.logger.debug({ err: error }, 'port-forward ended'));
      connection.on('stream', (stream) => {
        const { streamtype, port = '', requestid = '' } = stream.headers;
        stream.on('error', (error) => this.logger.debug({ err: error }, 'port-forward stream ended'));
        stream.respond(200, {});
        const pair = getOrCreate(pairs, requestid, () => ({}));
        if (streamtype === 'error') pair.error = stream;
        else pair.data = stream;
        if (pair.data === undefined || pair.error === undefined) return;
        pairs.delete(requestid);
        void this.forward(uidOf(pod), Number(port), { data: pair.data, error: pair.error }, gone);
      });
      connection.start(3.1);
      await new Promise<void>((resolve) => gone.addEventListener('abort', () => resolve(), { once: true }));
      connection.end();
      tunnel.destroy();
    };
  }

  /**
   * /podTunnel: after the protocol switch, the client's connection is forwarded to a port of the pod. Resolves when the connection has ended.
   * @throws HttpFailure before the protocol switch, so that the client can get an error response
   */
  async tunnel({ parameters, query }: RouteRequest, client: Duplex, head: Buffer): Promise<void> {
    const port = Number(query.get('port'));
    if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new HttpFailure(400, 'invalid port');
    const origin = query.get('origin') === 'pod' ? 'pod' : 'node';
    const target = await this.connect(uidOf(this.finder.pod(parameters)), port, origin).catch((error: unknown) => {
      throw new HttpFailure(502, errorMessage(error));
    });
    if (client.destroyed) return void target.destroy();
    client.write(switched);
    if (head.length > 0) client.unshift(head);
    await joinStreams(client, target).catch((error: unknown) => this.logger.debug({ err: error }, 'tunnel ended'));
  }

  /** Rejects with a message for the client. */
  private async connect(uid: string, port: number, origin: ConnectionOrigin): Promise<Duplex> {
    const sandbox = (await this.runtime.listSandboxes(uid)).find(({ state }) => state === 'ready');
    if (sandbox === undefined) throw new Error('pod is not running');
    return (await this.runtime.portForward(sandbox.id, port, origin)) as Duplex;
  }

  /** Forwards one connection. Never rejects: errors are sent on the error stream. */
  private async forward(
    uid: string,
    port: number,
    { data, error }: Required<Pair>,
    signal: AbortSignal,
  ): Promise<void> {
    let target: Duplex | undefined;
    const onAbort = (): void => {
      data.destroy();
      target?.destroy();
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      target = await this.connect(uid, port, 'pod');
      if (signal.aborted) return onAbort();
      await joinStreams(data, target);
      error.end();
    } catch (cause) {
      this.logger.debug({ err: cause, port }, 'port not forwarded');
      const text = errorMessage(cause);
      error.end(`error forwarding port ${port} to pod ${uid}, uid : ${text}`);
      data.end();
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  }
}

/** Copies data in both directions until both streams have ended. A half-closed stream stays open in the other direction. */
export function joinStreams(a: Duplex, b: Duplex): Promise<void> {
  return new Promise((resolve, reject) => {
    let open = 2;
    const ended = (): void => {
      if (--open === 0) resolve();
    };
    // A stream that closes without a regular end also closes the other one.
    const closed = (from: Duplex, to: Duplex) => (): void => {
      if (!from.readableEnded) to.destroy();
      resolve();
    };
    const fail = (error: Error): void => {
      a.destroy();
      b.destroy();
      reject(error);
    };
    a.on('error', fail).on('end', ended).on('close', closed(a, b)).pipe(b);
    b.on('error', fail).on('end', ended).on('close', closed(b, a)).pipe(a);
  });
}
