import { EventEmitter } from 'node:events';
import { connectivityState, status } from '@grpc/grpc-js';
import { framedMessage, MessageReader } from '../../../../apps/store/src/grpc/message-reader';
import { type Http2Options } from '../../../../apps/store/src/http2/connection';
import { HpackDecoder } from '../../../../apps/store/src/http2/hpack';
import { type Http2Stream, type StreamListener } from '../../../../apps/store/src/http2/stream';
import { type Connection, type Network } from '../world/network';

/** As the options that the store's client gives to grpc-js. */
const [FIRST_BACKOFF_MS, LONGEST_BACKOFF_MS] = [100, 2_000];

type ClientFrame =
  | { readonly type: 'ping' }
  | { readonly type: 'unary'; readonly id: number; readonly path: string; readonly bytes: Buffer }
  | { readonly type: 'open'; readonly id: number; readonly path: string }
  | { readonly type: 'data'; readonly id: number; readonly bytes: Buffer }
  | { readonly type: 'cancel'; readonly id: number };

type ServerFrame =
  | { readonly type: 'pong' }
  | { readonly type: 'data'; readonly id: number; readonly bytes: Buffer }
  | { readonly type: 'end'; readonly id: number; readonly code: status; readonly details: string };

export type ServerWire = Connection<ServerFrame, ClientFrame>;

/** Stands in for the store's `Http2Connection`. Its streams have no flow control. */
export class GrpcServerConnection {
  readonly socket = { destroy: () => this.close() };
  private readonly streams = new Map<number, StreamListener>();

  constructor(
    private readonly wire: ServerWire,
    private readonly options: Http2Options,
  ) {
    wire.onMessage = (frame) => this.receive(frame);
    wire.onClose = () => this.close();
  }

  checkKeepalive(): void {
    this.wire.send({ type: 'pong' });
  }

  drain(): void {
    setTimeout(() => this.close(), 10);
  }

  private receive(frame: ClientFrame): void {
    if (frame.type === 'ping') return this.wire.send({ type: 'pong' });
    const listener = 'path' in frame ? this.open(frame.id, frame.path) : this.streams.get(frame.id);
    if ('bytes' in frame) listener?.onData(framedMessage(frame.bytes));
    if (frame.type === 'unary') listener?.onEnd();
    if (frame.type === 'cancel' && this.streams.delete(frame.id)) listener?.onGone();
  }

  private open(id: number, path: string): StreamListener {
    const stream: Pick<Http2Stream, 'begin' | 'consume' | 'write' | 'end'> = {
      begin: () => undefined,
      consume: () => undefined,
      write: (bytes, taken) => {
        this.wire.send({ type: 'data', id, bytes: Buffer.from(bytes) });
        if (taken !== undefined) queueMicrotask(taken);
      },
      end: (block) => {
        const trailers = new Map(new HpackDecoder().decode(block, Infinity));
        const details = decodeURI(trailers.get('grpc-message') ?? '');
        this.streams.delete(id);
        this.wire.send({ type: 'end', id, code: Number(trailers.get('grpc-status')), details });
      },
    };
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const listener = this.options.onStream(stream as Http2Stream, Object.entries(headers));
    this.streams.set(id, listener);
    return listener;
  }

  private close(): void {
    this.wire.close();
    for (const listener of this.streams.values()) listener.onGone();
    this.streams.clear();
    this.options.onClose();
  }
}

type Serialize = (message: unknown) => Buffer;
type Deserialize = (bytes: Buffer) => unknown;

interface Call extends EventEmitter {
  readonly id: number;
  receive(bytes: Buffer): void;
  cancel(): void;
}

/** Stands in for a `Client` of grpc-js and its channel. */
export class GrpcClient {
  private state = connectivityState.IDLE;
  private wire: Connection<ClientFrame, ServerFrame> | undefined;
  private readonly calls = new Map<number, Call>();
  private readonly watchers: (() => void)[] = [];
  private lastId = 0;
  private backoffMs = FIRST_BACKOFF_MS;
  /** For the next ping, its timeout, or the next attempt to connect. */
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly network: Network,
    private readonly address: string,
    private readonly keepAliveMs: number,
  ) {}

  getChannel(): this {
    return this;
  }

  getConnectivityState(connects: boolean): connectivityState {
    if (connects && this.state === connectivityState.IDLE) this.connect();
    return this.state;
  }

  watchConnectivityState(_state: connectivityState, _deadline: number, onChange: () => void): void {
    this.watchers.push(onChange);
  }

  makeUnaryRequest(
    path: string,
    serialize: Serialize,
    deserialize: Deserialize,
    request: unknown,
    done: (error: Error | null, response?: unknown) => void,
  ): Call {
    const call = this.begin(deserialize);
    let response: unknown;
    call.on('data', (message: unknown) => (response = message));
    call.on('error', done).on('end', () => done(null, response));
    this.wire?.send({ type: 'unary', id: call.id, path, bytes: Buffer.from(serialize(request)) });
    return call;
  }

  makeBidiStreamRequest(path: string, serialize: Serialize, deserialize: Deserialize): Call {
    const call = this.begin(deserialize);
    const { id } = call;
    const write = (message: unknown) => this.wire?.send({ type: 'data', id, bytes: Buffer.from(serialize(message)) });
    this.wire?.send({ type: 'open', id, path });
    return Object.assign(call, { write });
  }

  /** As in grpc-js, calls in progress go on. */
  close(): void {
    this.enter(connectivityState.SHUTDOWN);
    if (this.calls.size === 0) this.disconnect();
  }

  private begin(deserialize: Deserialize): Call {
    const id = ++this.lastId;
    const reader = new MessageReader(Infinity);
    const call: Call = Object.assign(new EventEmitter(), {
      id,
      receive(bytes: Buffer) {
        reader.push(bytes);
        const message = reader.next();
        if (message !== undefined) call.emit('data', deserialize(message));
      },
      cancel: () => {
        this.wire?.send({ type: 'cancel', id });
        this.end(id, status.CANCELLED, 'Cancelled on client');
      },
    });
    this.calls.set(id, call);
    if (this.wire === undefined) this.end(id, status.UNAVAILABLE, 'No connection established');
    return call;
  }

  private end(id: number, code: status, details: string): void {
    const call = this.calls.get(id);
    if (call === undefined) return;
    this.calls.delete(id);
    queueMicrotask(() => {
      if (code === status.OK) call.emit('end');
      else call.emit('error', Object.assign(new Error(details), { code, details }));
    });
    if (this.state === connectivityState.SHUTDOWN) this.close();
  }

  private connect(): void {
    this.enter(connectivityState.CONNECTING);
    this.wire = this.network.connect(this.address);
    this.wire.onMessage = (frame) => this.receive(frame);
    this.wire.onClose = () => this.disconnect();
    this.wire.send({ type: 'ping' });
  }

  private receive(frame: ServerFrame): void {
    if (frame.type === 'data') return this.calls.get(frame.id)?.receive(frame.bytes);
    if (frame.type === 'end')
      return this.network.loses('store response') ? this.disconnect() : this.end(frame.id, frame.code, frame.details);
    this.backoffMs = FIRST_BACKOFF_MS;
    this.enter(connectivityState.READY);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      this.wire?.send({ type: 'ping' });
      this.timer = setTimeout(() => this.disconnect(), this.keepAliveMs / 2);
    }, this.keepAliveMs);
  }

  private disconnect(): void {
    clearTimeout(this.timer);
    this.wire?.close();
    this.wire = undefined;
    for (const id of this.calls.keys()) this.end(id, status.UNAVAILABLE, 'Connection dropped');
    if (this.state !== connectivityState.CONNECTING) return this.enter(connectivityState.IDLE);
    this.enter(connectivityState.TRANSIENT_FAILURE);
    this.timer = setTimeout(() => this.connect(), this.backoffMs);
    this.backoffMs = Math.min(2 * this.backoffMs, LONGEST_BACKOFF_MS);
  }

  private enter(state: connectivityState): void {
    if (this.state === state || this.state === connectivityState.SHUTDOWN) return;
    this.state = state;
    for (const watcher of this.watchers.splice(0)) queueMicrotask(watcher);
  }
}
