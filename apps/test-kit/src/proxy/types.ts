/// <reference lib="esnext.disposable" preserve="true" />
import { type ServiceAccountRef } from '../options';

export interface ProxyOptions {
  /** The client's identity. Default: an administrator. */
  readonly serviceAccount?: ServiceAccountRef;
}

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection';

export interface WatchFilter {
  /** A name that kubectl accepts, or a resource. `'sites/status'` is a subresource; `'sites'` includes them. Default: all. */
  readonly resource?: string | { readonly group: string; readonly plural: string };
}

/** Selects requests. What is left out matches all. */
export interface RequestFilter extends WatchFilter {
  /** Server-side apply is a `patch`. */
  readonly verb?: Verb | readonly Verb[];
  readonly namespace?: string;
  /** The name in the path, which a `create` does not have. */
  readonly name?: string;
  /** For how many requests. Default: until the fault is cleared. */
  readonly times?: number;
}

export interface FailOptions extends RequestFilter {
  /** The status code of the response. Default 500. */
  readonly code?: number;
}

export interface DisconnectOptions extends RequestFilter {
  /** The request takes effect, and only its response is lost. */
  readonly afterRequest?: boolean;
}

export interface DropOptions extends WatchFilter {
  /** The watches end with 410 Gone, so the client must list again. */
  readonly expired?: boolean;
}

/** A failure that lasts until it is cleared, also by `using`. */
export interface Fault extends Disposable {
  /** The number of requests or events that it has affected. */
  readonly hits: number;
  clear(): void;
}

/** An address of the API for one client, at which requests and watches fail on demand. Other clients notice nothing. */
export interface ApiProxy extends AsyncDisposable {
  /** The content of a kubeconfig for the client. */
  readonly kubeconfig: string;
  /** Responds with an error, and does not pass the request on. */
  fail(options?: FailOptions): Promise<Fault>;
  /** Responds with 409 Conflict. Default: to the next `update` or `patch`. */
  conflict(filter?: RequestFilter): Promise<Fault>;
  /** Passes requests on after `'200ms'` of the cluster's clock, or when the fault is cleared. */
  delay(duration: number | string, filter?: RequestFilter): Promise<Fault>;
  /** Closes the connection without a response. */
  disconnect(options?: DisconnectOptions): Promise<Fault>;
  /** Holds back the events of watches, so that the client's caches become stale. `clear` delivers them. */
  holdWatches(filter?: WatchFilter): Promise<Fault>;
  /** Ends the open watches, without the events that are held back. Resolves with their number. */
  dropWatches(options?: DropOptions): Promise<number>;
  /** Clears all faults. */
  clear(): void;
  /** Closes the port and its connections. `cluster.stop` does it, too. */
  stop(): Promise<void>;
}
