import {
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  connectivityState,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js';
import { type Clock, type Timer } from '#machinery';
import { type ConnectTls } from '../src/connect-options';
import { closeClient, openClient } from './channel';

/** Minimum limit for connecting, including TLS, so that it succeeds on a busy machine. */
const MIN_CONNECT_MS = 4_000;

/**
 * An endpoint and the HTTP/2 connection to it. It connects on first use, and again when the connection breaks or its
 * other end has vanished. HTTP/2 pings alone do not detect the latter: none are sent while connecting, and none before
 * a call has lasted longer than most calls may take (etcd closes connections that ping more often).
 */
export class Connection {
  /** Time of the last failure on the monotonic clock. */
  failedAt = -Infinity;
  respondedAt = -Infinity;
  private client: Client;
  private connecting: Timer | undefined;
  private isClosed = false;
  private readonly removeRenewalListener: (() => void) | undefined;

  constructor(
    readonly endpoint: string,
    private tls: ConnectTls | undefined,
    private readonly clock: Clock,
    private readonly keepAliveMs: number,
    private readonly onChange: () => void,
  ) {
    this.client = this.open();
    this.removeRenewalListener = tls?.onRenewed?.((pair) => {
      this.tls = { ...tls, ...pair };
      this.replaceClient(this.client);
    });
  }

  get isReady(): boolean {
    return this.client.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Starts to connect unless it is connected or connecting. */
  connect(): void {
    this.client.getChannel().getConnectivityState(true);
  }

  /** Rejects with grpc-js's `ServiceError`; with code CANCELLED on timeout or when the signal aborts. */
  unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const { path, requestSerialize, responseDeserialize } = method;
      const { client } = this;
      const startedAt = this.clock.monotonic();
      const settle = (error: ServiceError | null, response?: Response): void => {
        timer.cancel();
        signal.removeEventListener('abort', cancel);
        if (error !== null) return reject(error);
        this.markResponsive();
        resolve(response!);
      };
      const call = client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, settle);
      const cancel = (): void => call.cancel();
      const timer = this.clock.setTimer(timeoutMs, () => {
        cancel();
        if (this.respondedAt < startedAt) this.replaceClient(client);
      });
      signal.addEventListener('abort', cancel, { once: true });
    });
  }

  stream<Request, Response>(method: MethodDefinition<Request, Response>): ClientDuplexStream<Request, Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    const stream = this.client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    stream.on('data', () => this.markResponsive());
    return stream;
  }

  download<Request, Response>(
    { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
    request: Request,
  ): ClientReadableStream<Response> {
    return this.client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
  }

  close(): void {
    this.isClosed = true;
    this.removeRenewalListener?.();
    this.connecting?.cancel();
    closeClient(this.client);
  }

  private markResponsive(): void {
    this.respondedAt = this.clock.monotonic();
  }

  /** Replaces the connection. Calls in progress on the old one may still complete. */
  private replaceClient(client: Client): void {
    if (this.isClosed || client !== this.client) return;
    this.client = this.open();
    closeClient(client);
    this.connect();
    this.onChange();
  }

  private open(): Client {
    const client = openClient(this.endpoint, this.tls, this.keepAliveMs);
    const channel = client.getChannel();
    const follow = (): void => {
      const state = channel.getConnectivityState(false);
      if (state === connectivityState.SHUTDOWN) return;
      if (client === this.client && !this.isClosed) this.watchConnecting(client, state);
      channel.watchConnectivityState(state, Infinity, () => {
        this.onChange();
        follow();
      });
    };
    follow();
    return client;
  }

  /**
   * Replaces a channel that takes too long to connect, because grpc-js has no timeout for a handshake. After a failed attempt, the channel stays in
   * TRANSIENT_FAILURE during all further attempts, so the timeout applies in that state too.
   */
  private watchConnecting(client: Client, state: connectivityState): void {
    this.connecting?.cancel();
    this.connecting =
      state === connectivityState.CONNECTING || state === connectivityState.TRANSIENT_FAILURE
        ? this.clock.setTimer(Math.max(this.keepAliveMs, MIN_CONNECT_MS), () => this.replaceClient(client))
        : undefined;
  }
}

export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && 'details' in error;
}
