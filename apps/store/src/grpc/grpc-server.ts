import { type Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import { Inject, Injectable } from '@nestjs/common';
import { type Timer } from '#machinery';
import { CONFIG, DEPENDENCIES, maxMessageBytes, type StoreServerConfig, type StoreServerDependencies } from '../config';
import { Http2Connection } from '../http2/connection';
import { encodeFields, type Field } from '../http2/hpack';
import { type Http2Stream, type StreamListener } from '../http2/stream';
import { Rpc } from '../rpc';
import { BodyBudget } from './body-budget';
import { GrpcCall } from './grpc-call';
import { timeoutMs } from './grpc-timeout';

/** Concurrent calls per connection. */
const MAX_STREAMS = 10_000;
/** Memory for incomplete requests per connection, unless `maxMessageBytes` needs more. */
const MAX_UNFINISHED_BYTES = 64 * 1024 * 1024;
/** A client is pinged after three checks without received data, and disconnected at the fourth. */
const KEEPALIVE_CHECK_MS = 20_000;
const IDLE_CHECKS_BEFORE_PING = 3;
/** Resolution of deadlines. All calls share one timer, since most end long before their deadline. */
const DEADLINE_CHECK_MS = 50;
/** How long calls may run after `stop`. */
const DRAIN_MS = 5_000;

const NO_LISTENER: StreamListener = { onData: () => undefined, onEnd: () => undefined, onGone: () => undefined };

/** Accepts gRPC calls on HTTP/2 connections, and enforces their deadlines. */
@Injectable()
export class GrpcServer {
  private readonly connections = new Set<Http2Connection>();
  private readonly deadlines = new Map<GrpcCall, number>();
  private keepaliveTimer: Timer | undefined;
  private deadlineTimer: Timer | undefined;
  private onEmpty: (() => void) | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: StoreServerConfig,
    @Inject(DEPENDENCIES) private readonly dependencies: StoreServerDependencies,
    private readonly rpc: Rpc,
  ) {}

  accept(socket: Socket): void {
    // The window must be larger than the limit, so that the prefix of a message that is too long arrives.
    const streamWindowBytes = maxMessageBytes(this.config) + 64 * 1024;
    const budget = new BodyBudget(Math.max(MAX_UNFINISHED_BYTES, 2 * streamWindowBytes));
    const connection: Http2Connection = new Http2Connection(socket, {
      streamWindowBytes,
      maxStreams: MAX_STREAMS,
      onStream: (stream, fields) => this.begin(stream, fields, socket, budget),
      onClose: () => this.remove(connection),
      onUnexpectedError: (err) => this.dependencies.logger.error({ err }, 'unexpected error on an HTTP/2 connection'),
    });
    this.connections.add(connection);
    if (socket.destroyed) this.remove(connection);
    this.armKeepaliveTimer();
  }

  /** Stops accepting calls. Resolves when all connections are closed: after their last call, or after 5 s. */
  async stop(): Promise<void> {
    for (const connection of this.connections) connection.drain();
    if (this.connections.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = this.dependencies.clock.setTimer(DRAIN_MS, () => {
          for (const { socket } of this.connections) socket.destroy();
        });
        this.onEmpty = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.keepaliveTimer?.cancel();
    this.deadlineTimer?.cancel();
  }

  private begin(stream: Http2Stream, fields: readonly Field[], socket: Socket, budget: BodyBudget): StreamListener {
    const call = new GrpcCall(stream, fields, socket, maxMessageBytes(this.config), budget);
    const errorStatus = httpErrorStatus(call);
    if (errorStatus !== undefined) {
      stream.end(encodeFields([[':status', errorStatus]]));
      return NO_LISTENER;
    }
    this.rpc.serve(call.field(':path') ?? '', call);
    const timeout = call.field('grpc-timeout');
    if (timeout !== undefined) this.setDeadline(call, timeoutMs(timeout));
    const encoding = call.field('grpc-encoding') ?? 'identity';
    if (encoding !== 'identity') {
      const details = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`;
      call.fail({ code: status.UNIMPLEMENTED, details });
    }
    return call;
  }

  private remove(connection: Http2Connection): void {
    this.connections.delete(connection);
    if (this.connections.size === 0) this.onEmpty?.();
  }

  /** @param ms undefined: the client's `grpc-timeout` is malformed */
  private setDeadline(call: GrpcCall, ms: number | undefined): void {
    if (call.isOver) return;
    if (ms === undefined) return call.fail({ code: status.INTERNAL, details: 'malformed grpc-timeout' });
    this.deadlines.set(call, this.dependencies.clock.monotonic() + ms);
    this.armDeadlineTimer();
  }

  private armDeadlineTimer(): void {
    this.deadlineTimer ??= this.dependencies.clock.setTimer(DEADLINE_CHECK_MS, () => {
      this.deadlineTimer = undefined;
      const now = this.dependencies.clock.monotonic();
      for (const [call, deadline] of this.deadlines) {
        if (deadline <= now) call.expire();
        if (call.isOver) this.deadlines.delete(call);
      }
      if (this.deadlines.size > 0) this.armDeadlineTimer();
    });
  }

  private armKeepaliveTimer(): void {
    this.keepaliveTimer ??= this.dependencies.clock.setTimer(KEEPALIVE_CHECK_MS, () => {
      this.keepaliveTimer = undefined;
      for (const connection of this.connections) connection.checkKeepalive(IDLE_CHECKS_BEFORE_PING);
      if (this.connections.size > 0) this.armKeepaliveTimer();
    });
  }
}

/** @returns the HTTP status that rejects a request which is not a gRPC call */
function httpErrorStatus(call: GrpcCall): string | undefined {
  if (call.field(':method') !== 'POST') return '405';
  return call.field('content-type')?.startsWith('application/grpc') === true ? undefined : '415';
}
