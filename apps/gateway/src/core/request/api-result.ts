import { type Readable } from 'node:stream';
import { type DeepReadonly, encodeJson, type KubernetesObject } from '#machinery';
import { type ServedResource } from '../resources/served-resource';
import { type VersionedObject } from '../cache/versioned-object';

/** A handler's response before it is encoded for the transport. Errors are thrown as `ApiError`. */
export type ApiResult = ObjectResult | ListResult | WatchResult | RawResult | StreamResult;

interface Warned {
  /** Sent as `Warning: 299` headers. */
  readonly warnings?: readonly string[];
}

/** A single object: of a served resource, or of a kind that is never stored (Status, reviews). */
export interface ObjectResult extends Warned {
  readonly type: 'object';
  readonly status: number;
  readonly object: DeepReadonly<KubernetesObject>;
  /** The same object with its encoded bytes, if it came from the store. */
  readonly stored?: VersionedObject;
  /** Enables Table and PartialObjectMetadata. */
  readonly resource?: ServedResource;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ListMetadata {
  readonly resourceVersion: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
}

export interface ListResult extends Warned {
  readonly type: 'list';
  readonly resource: ServedResource;
  readonly metadata: ListMetadata;
  readonly items: readonly VersionedObject[];
}

export type WatchEventType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';

/** An event for one watcher. */
export interface WatchEvent {
  readonly type: WatchEventType;
  readonly object: VersionedObject | DeepReadonly<KubernetesObject>;
  /** Shared by all watchers that receive the same event, so that it is encoded once. */
  readonly shared?: object;
}

export interface WatchSink {
  /** Must not throw. Returns false if the response has ended. */
  send(event: WatchEvent): boolean;
  /**
   * Undefined if more events are welcome. Otherwise resolves when the client has received earlier ones, or the response has ended.
   * Senders must wait for it, because `send` buffers without a limit.
   */
  drained?(): Promise<void> | undefined;
  /** Called at the regular end of the watch. */
  end(): void;
}

export interface WatchResult extends Warned {
  readonly type: 'watch';
  readonly resource: ServedResource;
  /** Starts delivery. The returned function ends it without calling `sink.end`. */
  start(sink: WatchSink): () => void;
}

/** Bytes of another content type: health, metrics, OpenAPI, discovery. */
export interface RawResult extends Warned {
  readonly type: 'raw';
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** A stream of bytes: logs, or a backend's response. */
export interface StreamResult extends Warned {
  readonly type: 'stream';
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  readonly body: Readable;
  /** Whether the stream has no end of its own, as a watch. It ends when the server stops. */
  readonly endsOnStop?: boolean;
}

export function textResult(status: number, text: string): RawResult {
  return {
    type: 'raw',
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
    body: Buffer.from(text),
  };
}

export function jsonResult(status: number, value: unknown): RawResult {
  return {
    type: 'raw',
    status,
    headers: { 'content-type': 'application/json' },
    body: Buffer.from(encodeJson(value)),
  };
}
