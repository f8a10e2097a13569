import { type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import { type Socket } from 'node:net';
import { type Readable } from 'node:stream';
import { Exchange, type Head } from './exchange';
import { lingerMs } from './server-limits';

/** Node.js copies a body that it encrypts together with the head. From this size on, that takes longer than sending the head first. */
const separateThreshold = 128 * 1024;

/** A request and its response in HTTP/1.1. */
export class Http1Exchange extends Exchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;

  constructor(
    readonly input: IncomingMessage,
    readonly output: ServerResponse,
  ) {
    super();
    this.method = input.method ?? 'GET';
    this.url = input.url ?? '/';
    this.headers = input.headers;
    this.socket = input.socket;
    if (output.socket === null) closeWithConnection(output);
  }

  get rawHeaders(): string[] {
    return this.input.rawHeaders;
  }

  get isReceived(): boolean {
    return this.input.complete;
  }

  get hasResponded(): boolean {
    return this.output.headersSent;
  }

  get status(): number {
    return this.output.statusCode;
  }

  forwardedBody(): Readable {
    return this.input;
  }

  send(status: number, head: Head, body: Buffer): void {
    this.output.writeHead(status, head);
    if (body.length > separateThreshold) this.output.flushHeaders();
    this.output.end(this.method === 'HEAD' ? undefined : body);
  }

  /**
   * Closes the connection after a delay. Closing a socket with unread data resets the connection, and the client might lose the
   * response (RFC 9112, section 9.6).
   */
  refuseBody(status: number, head: Head, body: Buffer): void {
    const { input, output } = this;
    output.writeHead(status, { ...head, connection: 'close' });
    output.write(body);
    const hangUp = (): void => {
      clearTimeout(timer);
      output.end();
    };
    const timer = setTimeout(hangUp, lingerMs);
    input.once('close', hangUp).once('end', hangUp).resume();
  }

  start(status: number, head: Head): void {
    this.output.writeHead(status, head).flushHeaders();
  }

  abort(): void {
    this.output.destroy();
  }

  retireConnection(): void {
    this.output.setHeader('connection', 'close');
  }

  protected wasInterrupted(): boolean {
    return !this.output.writableFinished;
  }
}

/** Node.js emits `close` only for the first response of a connection, not for those to pipelined requests, which wait for it. */
function closeWithConnection(response: ServerResponse): void {
  const { socket } = response.req;
  const onClose = (): void => {
    if (response.socket !== null) return;
    response.destroy();
    response.emit('close');
  };
  // Each waiting request adds a listener.
  socket.setMaxListeners(0);
  socket.once('close', onClose);
  response.once('close', () => socket.off('close', onClose));
}
