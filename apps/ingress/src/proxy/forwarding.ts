import { type Backend, type Endpoint } from '../table/routing-table';
import { type BodyTarget, type Exchange, type ExchangeListener, type Fields, type Tunnel } from './exchange';
import { type RequestCopy } from './mirrors';
import {
  type UpstreamExchange,
  type UpstreamFailure,
  type UpstreamListener,
  type UpstreamRequest,
  type UpstreamTransport,
} from './upstream';

const maximumAttempts = 3;
/** Requests that a server may receive twice (RFC 9110, section 9.2.2). */
const idempotent: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE', 'TRACE']);
/** As nginx's status for clients that have gone. */
export const clientClosed = 499;

export interface ForwardingOptions {
  readonly exchange: Exchange;
  readonly request: UpstreamRequest;
  readonly transport: UpstreamTransport;
  readonly backend: Backend;
  /** Copies of the request for other backends. */
  readonly copies: readonly RequestCopy[];
  /** Chooses the first endpoint. Further attempts use those after it. */
  readonly position: number;
  /** Makes the fields for the client from the fields of the backend. */
  readonly responseFields: (fields: Fields, status: number) => Fields;
  /** Responds when no endpoint did. */
  readonly onFailure: (failure: UpstreamFailure) => void;
  readonly onUpgrade: (client: Tunnel, backend: Tunnel) => void;
  /** An exception has ended the request. The exchange must be aborted. */
  readonly onError: (error: unknown) => void;
  /** Called once at the end, unless `onFailure`, `onUpgrade` or `onError` was called. */
  readonly onDone: (status: number) => void;
}

/** Sends one request to a backend, and its response to the client. An exception on either side ends only this request. */
export class Forwarding implements ExchangeListener, UpstreamListener {
  /** The endpoint of the last attempt. */
  endpoint: Endpoint | undefined;
  responseBytes = 0;
  private upstream: UpstreamExchange | undefined;
  private attempts = 0;
  private hasSentBody = false;
  /** Of the response; 0 until it starts. */
  private status = 0;

  constructor(private readonly options: ForwardingOptions) {
    options.exchange.listener = this;
  }

  start(): void {
    const { transport, backend, position, request } = this.options;
    const endpoint = backend.endpoints[(position + this.attempts) % backend.endpoints.length] as Endpoint;
    this.attempts++;
    this.endpoint = endpoint;
    this.contain(() => {
      this.upstream = transport.send(endpoint, request, this);
      if (this.upstream.isReady) this.onReady();
    });
  }

  onReady(): void {
    if (this.hasSentBody || this.options.request.bodyLength === 0) return;
    this.hasSentBody = true;
    const { copies } = this.options;
    const body: BodyTarget = {
      write: (data) => {
        for (const copy of copies) copy.write(data);
        return this.upstream?.write(data) ?? true;
      },
      end: (trailers) => {
        for (const copy of copies) copy.end(trailers);
        this.upstream?.end(trailers);
      },
    };
    this.contain(() => this.options.exchange.receiveBody(body, this.options.request.limits.bodyBytes || Infinity));
  }

  onUpstreamDrain(): void {
    this.options.exchange.resumeBody();
  }

  onResponse(status: number, fields: Fields, length: number | undefined): void {
    this.status = status;
    this.contain(() => this.options.exchange.respond(status, this.options.responseFields(fields, status), length));
  }

  onData(data: Buffer): void {
    this.responseBytes += data.length;
    this.contain(() => {
      if (!this.options.exchange.write(data)) this.upstream?.pause();
    });
  }

  onFlush(): void {
    if (this.upstream !== undefined && this.status !== 0) this.options.exchange.flush();
  }

  onClientDrain(): void {
    this.upstream?.resume();
  }

  onEnd(trailers?: Fields): void {
    this.close();
    this.contain(() => {
      this.options.exchange.end(trailers);
      this.options.onDone(this.status);
    });
  }

  onFailure(failure: UpstreamFailure): void {
    this.upstream = undefined;
    if (this.status !== 0) {
      this.close();
      this.options.exchange.abort();
      this.options.onDone(this.status);
    } else if (this.canRetry(failure)) this.start();
    else {
      this.close();
      this.contain(() => this.options.onFailure(failure));
    }
  }

  onUpgrade(fields: Fields, backend: Tunnel): void {
    this.close();
    this.contain(() => this.options.onUpgrade(this.options.exchange.switchProtocols(fields), backend));
  }

  onClientClose(): void {
    const { upstream } = this;
    this.close();
    upstream?.cancel();
    this.options.onDone(this.status === 0 ? clientClosed : this.status);
  }

  private contain(step: () => void): void {
    try {
      step();
    } catch (error) {
      const { upstream } = this;
      this.close();
      upstream?.cancel();
      this.options.onError(error);
    }
  }

  /** A connection is used again as soon as its request has ended, so nothing may refer to it any more. */
  private close(): void {
    this.upstream = undefined;
    this.options.exchange.listener = undefined;
    for (const copy of this.options.copies) copy.close();
  }

  private canRetry({ isUnsent, isStale }: UpstreamFailure): boolean {
    const { request, backend } = this.options;
    if (this.attempts >= Math.min(maximumAttempts, backend.endpoints.length + 1) || this.hasSentBody) return false;
    return isUnsent || (isStale && request.bodyLength === 0 && idempotent.has(request.method));
  }
}
