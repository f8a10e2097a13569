/** The User-Agent of all requests. */
export const inspectorAgent = 'nestor-why';

export interface HttpRequest {
  readonly isTls: boolean;
  readonly path: string;
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface PodRequest extends HttpRequest {
  readonly port: number;
}

export interface ContainerName {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

/** What a rule wants to know beyond objects and logs. With `address`, the host of the URL is not resolved. */
export type InspectionRequest =
  | ({ readonly kind: 'sockets' } & ContainerName)
  | ({ readonly kind: 'pod' } & ContainerName & PodRequest)
  | { readonly kind: 'url'; readonly url: string; readonly address?: string };

/** It has either `status` or `failure`. */
export interface HttpOutcome {
  readonly status?: number;
  readonly failure?: 'lookup' | 'connect' | 'protocol' | 'timeout';
  /** The status line and the beginning of an error page, or why there is no response. */
  readonly text: string;
  /** Absent if the redirect sets a cookie, since it cannot be followed without that cookie. */
  readonly redirect?: string;
  /** Where the redirects have led. */
  readonly finalUrl?: string;
  readonly isLoop?: boolean;
  readonly certificateError?: string;
  /** The scripts and style sheets that the beginning of an HTML page links. Absent unless such a page is served. */
  readonly assets?: readonly string[];
}

export interface ListeningSocket {
  readonly address: string;
  readonly port: number;
  readonly isLoopback: boolean;
}

/** A TCP connection whose SYN has not been answered yet. */
export interface ConnectionAttempt {
  /** The IP address as the program has given it, so it may be a cluster IP. */
  readonly host: string;
  readonly port: number;
  readonly retransmissions: number;
}

/** What could not be read, so that causes in it may be missing. */
export interface Unread {
  /** `secrets`, `pods/log` */
  readonly resource: string;
  /** Absent: the whole cluster. */
  readonly namespace?: string;
  readonly isForbidden: boolean;
  readonly message: string;
}

export interface Inspection {
  /** The TCP sockets that listen. */
  readonly sockets?: readonly ListeningSocket[];
  /** The UDP sockets that are not connected. Those of clients are among them, with ephemeral ports. */
  readonly udpSockets?: readonly ListeningSocket[];
  readonly connectionAttempts?: readonly ConnectionAttempt[];
  /** How many processes of the running container were OOM-killed. It is read together with the sockets. */
  readonly oomKills?: number;
  readonly response?: HttpOutcome;
  readonly unread?: Unread;
}

export function isSuccess(outcome: HttpOutcome | undefined): boolean {
  return outcome?.status !== undefined && outcome.status < 400 && !outcome.isLoop;
}
