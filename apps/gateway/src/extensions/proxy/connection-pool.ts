import { setMaxListeners } from 'node:events';
import http, { type ClientRequest, type IncomingMessage } from 'node:http';
import { type Duplex } from 'node:stream';
import { maximumHeaderBytes } from './backend';

/** Where a request goes. */
export interface Destination {
  /** Requests with the same key share connections, so it must cover the address and all that TLS has verified. */
  readonly key: string;
  connect(signal: AbortSignal): Promise<Duplex>;
}

/** As client-go. */
const idleMs = 90_000;
/** client-go keeps 25. Here the requests of a batch call a webhook together, and each beyond this number would need a TLS handshake. */
const maximumIdlePerDestination = 128;
const maximumIdle = 256;

type Options = http.ClientRequestArgs & { readonly destination: Destination };

/** Keeps idle HTTP/1.1 connections for reuse. A request never waits for another one: it gets a new connection. */
export class ConnectionPool extends http.Agent {
  private readonly closing = new AbortController();
  private isRetired = false;

  constructor() {
    super({ keepAlive: true, timeout: idleMs, maxFreeSockets: maximumIdlePerDestination });
    // Each connection adds a listener, which Node would report as a leak.
    setMaxListeners(0, this.closing.signal);
  }

  /**
   * Resolves when the headers of the response arrive. The request must be repeatable: it is sent again if the server
   * closes a reused connection without a response.
   */
  async send(
    destination: Destination,
    options: http.RequestOptions & { readonly signal: AbortSignal },
    body?: Buffer,
  ): Promise<IncomingMessage> {
    for (let attempt = 0; ; attempt++) {
      const pooled: Options = { ...options, agent: this, destination, maxHeaderSize: maximumHeaderBytes };
      const request = http.request(pooled);
      try {
        return await responseTo(request.end(body), options.signal);
      } catch (error) {
        if (!request.reusedSocket || options.signal.aborted || attempt > 0) throw error;
        // The other idle connections are probably as dead as this one.
        this.closeIdle(destination.key);
      }
    }
  }

  /** Closes idle connections, and the others when their requests end. */
  retire(): void {
    this.isRetired = true;
    for (const key of Object.keys(this.freeSockets)) this.closeIdle(key);
  }

  override getName(options?: http.ClientRequestArgs): string {
    return (options as Options).destination.key;
  }

  override createConnection(
    options: http.ClientRequestArgs,
    callback?: (error: Error | null, stream: Duplex) => void,
  ): undefined {
    // Not the signal of the request, since others may use the connection.
    (options as Options).destination.connect(this.closing.signal).then(
      (socket) => {
        if (this.closing.signal.aborted) socket.destroy();
        callback?.(null, socket);
      },
      (error: unknown) => callback?.(error as Error, undefined as never),
    );
  }

  override keepSocketAlive(socket: Duplex): boolean {
    const idle = Object.values(this.freeSockets).reduce((sum, sockets) => sum + (sockets?.length ?? 0), 0);
    if (this.isRetired || idle >= maximumIdle) return false;
    // Node's typings omit the result, which is false if the server is about to close the connection.
    return (super.keepSocketAlive(socket) as unknown) !== false;
  }

  override destroy(): void {
    this.closing.abort();
    super.destroy();
  }

  private closeIdle(key: string): void {
    for (const socket of this.freeSockets[key]?.slice() ?? []) socket.destroy();
  }
}

function responseTo(request: ClientRequest, signal: AbortSignal): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    // Node reports an abort only once the request has a connection.
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', abort, { once: true });
    request.once('close', () => signal.removeEventListener('abort', abort));
    request.once('response', resolve);
    request.on('error', reject);
  });
}
