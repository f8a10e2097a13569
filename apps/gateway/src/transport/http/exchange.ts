import { type IncomingMessage } from 'node:http';
import { type Readable, type Writable } from 'node:stream';

/**
 * The headers of a response, with lower-case names. They are collected here and passed to Node.js at once: it would validate and copy
 * headers from `setHeader` a second time.
 */
export type Head = Record<string, string | number | string[]>;

/** A request of any HTTP version, with the headers that it would have in HTTP/1.1. */
export interface Incoming extends Pick<IncomingMessage, 'method' | 'url' | 'headers' | 'rawHeaders' | 'socket'> {
  /** The body for a proxy, which may destroy it and still respond. It fails if it is truncated. Upgrade requests have none. */
  forwardedBody?(): Readable;
}

/** The client that waits for a response. */
export interface Connection {
  /** Aborts when the client disconnects or cancels the request before it has the whole response. */
  readonly signal: AbortSignal;
  readonly hasTimedOut?: boolean;
  /** Set when the client has shown valid credentials. */
  isAuthenticated?: boolean;
}

/** A request and its response. Responding to a client that has left does nothing. */
export abstract class Exchange implements Incoming, Connection {
  abstract readonly method: string;
  abstract readonly url: string;
  abstract readonly headers: Incoming['headers'];
  abstract readonly rawHeaders: string[];
  abstract readonly socket: Incoming['socket'];
  /** The body of the request. It is truncated if it has been destroyed by the time of its event `end`. */
  abstract readonly input: Readable;
  /** The body of the response, after `start`. */
  abstract readonly output: Writable;
  /** Whether the whole body of the request has arrived. */
  abstract readonly isReceived: boolean;
  abstract readonly hasResponded: boolean;
  abstract readonly status: number;
  hasTimedOut = false;
  isAuthenticated = false;
  private gone: AbortController | undefined;

  /** Created when it is read, since most requests need none. */
  get signal(): AbortSignal {
    if (this.gone === undefined) {
      const gone = (this.gone = new AbortController());
      const onClose = (): void => {
        if (this.wasInterrupted()) gone.abort();
      };
      if (this.hasTimedOut) gone.abort();
      else if (this.output.destroyed) onClose();
      else this.output.on('close', onClose);
    }
    return this.gone.signal;
  }

  timeOut(): void {
    this.hasTimedOut = true;
    this.gone?.abort();
  }

  abstract forwardedBody(): Readable;

  /** Sends a whole response. */
  abstract send(status: number, head: Head, body: Buffer): void;

  /** Sends a whole response before the body of the request has arrived, and stops that body. */
  abstract refuseBody(status: number, head: Head, body: Buffer): void;

  /** Sends the headers. This ends `output` if HTTP/2 allows no body for the method or the status. */
  abstract start(status: number, head: Head): void;

  /** Ends the response so that the client sees that it is truncated. */
  abstract abort(): void;

  /** Makes the client use a new connection for further requests. Call it before responding. */
  abstract retireConnection(): void;

  /** Whether `output`, which is closed, has closed before the end of the response. */
  protected abstract wasInterrupted(): boolean;
}
