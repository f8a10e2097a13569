import { type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { type MethodDefinition, status } from '@grpc/grpc-js';
import { errorMessage } from '#machinery';
import { encodeFields, type Field } from '../http2/hpack';
import { type Http2Stream, type StreamListener } from '../http2/stream';
import { type CallMetrics } from '../metrics';
import { RpcError, type Status } from '../status';
import { type BodyBudget } from './body-budget';
import { framedMessage, messagePrefix, MessageReader, PREFIX_BYTES } from './message-reader';

const RESPONSE_HEADERS: readonly Field[] = [
  [':status', '200'],
  ['content-type', 'application/grpc'],
];
const ENCODED_HEADERS = encodeFields(RESPONSE_HEADERS);
const OK_TRAILERS = encodeFields([['grpc-status', '0']]);
/** Maximum length of an error message, because clients limit the size of trailers. */
const MAX_ERROR_LENGTH = 4_096;
/** From this size on, a message is written without copying it behind its prefix. */
const MIN_ZERO_COPY_BYTES = 16 * 1024;
/** etcd's error for a request that was not started. Clients may retry it. */
const TOO_MANY_REQUESTS: Status = { code: status.RESOURCE_EXHAUSTED, details: 'etcdserver: too many requests' };

export interface CallTarget {
  readonly definition: MethodDefinition<unknown, unknown>;
  /** Receives the request of a method without client streaming. */
  onMessage?(message: unknown): void;
  /** `ended` is called once, when the response is complete or the call was cancelled. */
  readonly metrics: CallMetrics;
}

/** One gRPC call over an HTTP/2 stream. */
export class GrpcCall implements StreamListener {
  private readonly reader: MessageReader;
  private target: CallTarget | undefined;
  private requests: Duplex | undefined;
  private cancelListeners: (() => void)[] = [];
  private hasSentHeaders = false;
  private finalStatus: status | undefined;
  private message: Buffer | undefined;
  /** The client has sent its whole request. */
  private isComplete = false;
  /** The reader of the request stream waits for the next message. */
  private hasPendingRead = false;
  /** Bytes reserved from the connection's budget. */
  private reserved = 0;

  constructor(
    private readonly stream: Http2Stream,
    private readonly fields: readonly Field[],
    private readonly socket: Socket,
    maxMessageBytes: number,
    private readonly budget: BodyBudget,
  ) {
    this.reader = new MessageReader(maxMessageBytes);
  }

  field(name: string): string | undefined {
    return this.fields.find(([each]) => each === name)?.[1];
  }

  /** The common name of the verified client certificate. */
  get commonName(): string | undefined {
    if (!(this.socket instanceof TLSSocket)) return undefined;
    // The types omit that the subject is undefined without a certificate.
    const subject = this.socket.getPeerCertificate().subject as { readonly CN?: string | string[] } | undefined;
    return [subject?.CN ?? []].flat()[0];
  }

  /** The response is complete, or the call was cancelled. */
  get isOver(): boolean {
    return this.finalStatus !== undefined;
  }

  /** Calls the listener if the client cancels or the deadline passes before the response is complete. */
  onCancel(listener: () => void): void {
    if (this.finalStatus === undefined) this.cancelListeners.push(listener);
    else if (isCancellation(this.finalStatus)) listener();
  }

  open(target: CallTarget): void {
    this.target = target;
  }

  /** The call as an object stream of requests and responses. A write calls back when flow control has let the message through. */
  duplex(): Duplex {
    this.requests = new Duplex({
      objectMode: true,
      allowHalfOpen: true,
      read: () => {
        this.hasPendingRead = true;
        this.nextRequest();
      },
      write: (message: unknown, _encoding, done) => {
        this.send(message, () => done());
      },
    });
    // The call reports the error.
    this.requests.on('error', () => undefined);
    return this.requests;
  }

  /** @param taken called when flow control has let the message through */
  send(message: unknown, taken?: () => void): void {
    if (this.isOver) return;
    this.begin();
    const { definition, metrics } = this.target!;
    const bytes = definition.responseSerialize(message);
    metrics.sent(bytes.length);
    if (bytes.length < MIN_ZERO_COPY_BYTES) return this.stream.write(framedMessage(bytes), taken);
    this.stream.write(messagePrefix(bytes.length));
    this.stream.write(bytes, taken);
  }

  /** Ends the call with status OK. */
  finish(): void {
    if (this.isOver) return;
    this.begin();
    this.stream.end(OK_TRAILERS);
    this.end(status.OK);
  }

  /** Ends the call with an error. */
  fail({ code, details }: Status): void {
    if (this.isOver) return;
    const message = encodeURI(Buffer.from(details.slice(0, MAX_ERROR_LENGTH)).toString());
    const fields: readonly Field[] = [
      ['grpc-status', String(code)],
      ['grpc-message', message],
    ];
    this.stream.end(encodeFields(this.hasSentHeaders ? fields : [...RESPONSE_HEADERS, ...fields]));
    this.end(code);
  }

  expire(): void {
    if (this.isOver) return;
    this.fail({ code: status.DEADLINE_EXCEEDED, details: 'context deadline exceeded' });
  }

  onData(data: Buffer): void {
    if (this.isOver) return this.stream.consume(data.length);
    if (!this.budget.reserve(data.length)) return this.fail(TOO_MANY_REQUESTS);
    this.reserved += data.length;
    this.reader.push(data);
    if (this.requests !== undefined) return this.nextRequest();
    this.attempt(() => {
      this.message ??= this.reader.next();
      if (this.message !== undefined && !this.reader.isEmpty) throw messageCountError();
    });
  }

  onEnd(): void {
    this.isComplete = true;
    if (this.isOver) return;
    if (this.requests !== undefined) return this.nextRequest();
    this.attempt(() => {
      this.release(this.reserved);
      if (this.message === undefined) throw messageCountError();
      this.target?.onMessage?.(this.decode(this.message));
    });
  }

  onGone(): void {
    if (!this.isOver) this.end(status.CANCELLED);
  }

  /** Pushes complete requests while the reader waits for them. */
  private nextRequest(): void {
    const { requests, reader } = this;
    if (requests === undefined || this.isOver) return;
    this.attempt(() => {
      while (this.hasPendingRead) {
        const message = reader.next();
        if (message === undefined) break;
        this.release(message.length + PREFIX_BYTES);
        this.stream.consume(message.length + PREFIX_BYTES);
        this.hasPendingRead = requests.push(this.decode(message));
      }
      if (!this.hasPendingRead || !this.isComplete) return;
      this.hasPendingRead = false;
      requests.push(null);
    });
  }

  private decode(message: Buffer): unknown {
    const { definition, metrics } = this.target!;
    metrics.received(message.length);
    try {
      return definition.requestDeserialize(message);
    } catch (error) {
      throw new RpcError(status.INTERNAL, `grpc: error unmarshalling request: ${errorMessage(error)}`);
    }
  }

  private attempt(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.fail({ code: error.code, details: error.message });
    }
  }

  private begin(): void {
    if (this.hasSentHeaders) return;
    this.hasSentHeaders = true;
    this.stream.begin(ENCODED_HEADERS);
  }

  private release(bytes: number): void {
    this.reserved -= bytes;
    this.budget.release(bytes);
  }

  private end(code: status): void {
    this.finalStatus = code;
    this.release(this.reserved);
    this.message = undefined;
    this.target?.metrics.ended(code);
    const listeners = this.cancelListeners;
    this.cancelListeners = [];
    if (isCancellation(code)) for (const listener of listeners) listener();
    this.requests?.destroy();
  }
}

function messageCountError(): RpcError {
  return new RpcError(status.INTERNAL, 'a unary request must have exactly one message');
}

function isCancellation(code: status): boolean {
  return code === status.CANCELLED || code === status.DEADLINE_EXCEEDED;
}
