import { type IncomingHttpHeaders } from 'node:http';
import { type Readable } from 'node:stream';
import { type Fence } from '#client';
import { type UserInfo } from '#kinds';
import { type AuditTrail } from './request-audit';
import { type RequestInfo } from './request-info';

/** A request, independent of its transport. */
export interface ApiRequest {
  readonly method: string;
  /** Decoded path, without query. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** Returns a header by its lower-case name. */
  header(name: string): string | undefined;
  readonly body: RequestBody;
  readonly user: UserInfo;
  /** A leader's term. The request's writes only succeed during it. */
  readonly fence?: Fence;
  /** Maximum size of the objects in a list. Longer lists end early with a continue token. Undefined: no limit. */
  readonly maximumListBytes?: number;
  /** Aborts when the caller disconnects, or the request times out. */
  readonly signal: AbortSignal;
  /** Becomes true when the caller has got 504 for the parameter `timeout`. No write may begin afterwards. */
  readonly hasTimedOut?: boolean;
  /** Use `infoOf`, which derives it on first use. */
  info?: RequestInfo;
  /** Absent without an audit log. */
  audit?: AuditTrail;
  /** The original HTTP request, if there is one, for forwarding. */
  readonly wire?: WireRequest;
}

export interface WireRequest {
  readonly headers: IncomingHttpHeaders;
  /** The query as sent, without the question mark; '' if there is none. */
  readonly query: string;
  /** Address of the client. */
  readonly remoteAddress: string | undefined;
  /** Can be read once: from here or through `ApiRequest.body`. */
  readonly body: Readable;
}

/** The request body: bytes from the network, or a frozen value from a caller in the same process. */
export interface RequestBody {
  /** @returns undefined if the body is empty. Rejects with RequestEntityTooLarge past 3 MiB. */
  bytes(): Promise<Buffer | undefined>;
  /** True once a body of more than `largeBytes` has been read. Work on it must be divided with `nextStep`. */
  readonly isLarge?: boolean;
  /** The body as an object, for callers in the same process and on the bus. */
  readonly value?: object;
}

export const noBody: RequestBody = { bytes: () => Promise.resolve(undefined) };
