import { errorMessage } from '#machinery';
import {
  type KeyValueStore,
  StoreError,
  type StoreErrorCode,
  type WatchBatch,
  type WatchRequest,
} from '../src/key-value-store';

/** Carries messages between two processes, in order. Both ends copy them with the structured clone algorithm. */
export interface Channel {
  send(message: unknown): void;
  onMessage(receive: (message: unknown) => void): void;
}

/** Requests that have a single response. */
export type Method = Exclude<keyof KeyValueStore, 'watch' | 'close'>;

export type ClientMessage =
  | { readonly id: number; readonly method: Method; readonly args: readonly unknown[] }
  | { readonly id: number; readonly watch: WatchRequest }
  | { readonly id: number; readonly cancel: true }
  /** A barrier: the server responds at once, so its response follows all watch events that it has queued. */
  | { readonly id: number; readonly ping: true };

export type ServerMessage =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: ErrorMessage }
  | { readonly id: number; readonly batch: WatchBatch };

/** Structured clones of errors lose the class and its fields. */
export interface ErrorMessage {
  readonly code?: StoreErrorCode;
  readonly message: string;
  readonly compactRevision?: number;
}

export function encodeError(error: unknown): ErrorMessage {
  if (!(error instanceof StoreError)) return { message: errorMessage(error) };
  const { code, message, compactRevision } = error;
  return { code, message, ...(compactRevision === undefined ? {} : { compactRevision }) };
}

export function decodeError({ code, message, compactRevision }: ErrorMessage): Error {
  return code === undefined ? new Error(message) : new StoreError(code, message, compactRevision);
}

/** Sends the messages of one turn of the event loop together: each transfer costs as much as many messages. */
export class Outbox<Message> {
  private messages: Message[] = [];

  constructor(private readonly channel: Channel) {}

  add(message: Message): void {
    if (this.messages.length === 0) setImmediate(() => this.flush());
    this.messages.push(message);
  }

  private flush(): void {
    const { messages } = this;
    this.messages = [];
    this.channel.send(messages);
  }
}
