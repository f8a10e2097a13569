import { type UserInfo } from '#kinds';
import { type DeepReadonly, type JsonValue, type ObjectMeta } from '#machinery';
import { type ApiResult } from './api-result';

/** How much the audit log says about a request, from least to most. */
export type AuditLevel = 'None' | 'Metadata' | 'Request' | 'RequestResponse';

/** What the stages of a request add to its audit events. */
export interface RequestAudit {
  /** Keeps the first value of each key. `level`: the least level of events that have the annotation; default `Metadata`. */
  annotate(key: string, value: string, level?: AuditLevel): void;
  /** The decoded body. Call it again when the object has its defaults, but not after admission has changed it. */
  requested(body: DeepReadonly<{ metadata?: ObjectMeta }>): void;
  /** A patch, or another body that is not an object of the API. */
  patched(patch: object | JsonValue): void;
}

/**
 * Follows a request for the audit log. The transports call these methods in the order below. A request that is not authenticated
 * ends after `fail`.
 */
export interface AuditTrail extends RequestAudit {
  /** The request is authenticated. Wait for the promise: the log limits how many events wait to be written. */
  receive(user: UserInfo): Promise<void> | undefined;
  impersonate(user: UserInfo): void;
  /** The response. `encode` returns its JSON; it is only called if the log has responses. */
  respond(result: ApiResult, encode: () => string): void;
  fail(error: unknown): void;
  /** The headers of a stream are about to be sent. */
  start(code: number): void;
  /** The response is complete. Further calls have no effect. */
  end(code: number): void;
}

/** A request as it arrives. */
export interface Arrival {
  readonly id: string;
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  readonly userAgent?: string;
  /** Addresses of the client and of proxies on the way. */
  readonly sources?: readonly string[];
}

export interface Auditor {
  begin(arrival: Arrival): AuditTrail;
}
