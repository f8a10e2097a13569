import { type Bus, BusError, type BusErrorCode, apiSubject } from '#bus';
import { ApiError, scaleTimeout, type Status, asError } from '#machinery';
import { type RawCall } from './object-client';
import { type ClosableObjectClient, createTransportClient, type TransportClientOptions } from './transport-client';
import { type Reply, type Transport, TransportError } from './transport';
import { type WriteWindow } from './write-window';

export interface ReleaseReference {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface BusClientOptions extends TransportClientOptions {
  readonly bus: Bus;
  /** The client's identity. Only this user may publish to the subject of its requests. */
  readonly user: string;
  /** The identity of the connection, if it is not the user. */
  readonly sender?: string;
  /** Only for the release controller: the requests have the rights of this release's author. */
  readonly forAuthorOf?: ReleaseReference;
  /** Time limit for each attempt. Default 10 s. */
  readonly deadlineMs?: number;
  /** The part before the slash becomes the field manager. */
  readonly userAgent: string;
  /** Limits concurrent writes, except writes of Leases. Waiting in it does not count towards `deadlineMs`. */
  readonly window?: WriteWindow;
  /** Called for each response. */
  readonly onResponse?: (call: RawCall, reply: Reply) => void;
  /** Called for each attempt that got no response. */
  readonly onNoResponse?: (call: RawCall, error: Error) => void;
}

/** The message on the user's `apiSubject`. The response is `{status, body}`. */
export interface BusCall extends RawCall {
  readonly userAgent: string;
  readonly forAuthorOf?: ReleaseReference;
}

const eventsPath = /\/namespaces\/[^/]+\/events(?:[/?]|$)/;

/** An API client over the bus. `close` does not close the bus. */
export function createBusClient(options: BusClientOptions): ClosableObjectClient {
  const { bus, userAgent, window, forAuthorOf, deadlineMs = scaleTimeout(10_000) } = options;
  const subject = apiSubject(options.user, options.sender);
  const transport: Transport = {
    async call({ method, path, contentType, body, fence }) {
      const call: BusCall = {
        method,
        path,
        userAgent,
        ...(contentType === undefined ? {} : { contentType }),
        ...(body === undefined ? {} : { body }),
        ...(fence === undefined ? {} : { fence }),
        ...(forAuthorOf === undefined ? {} : { forAuthorOf }),
      };
      const send = (): Promise<unknown> => bus.request(subject, call, { deadlineMs, isRepeatable: method === 'GET' });
      const isExempt = window === undefined || method === 'GET' || path.startsWith('/apis/coordination.k8s.io/');
      // The Events of all simulated nodes are one flow, so that they do not crowd out the writes that pods wait for.
      const flow = eventsPath.test(path) ? userAgent : subject;
      try {
        const reply = (await (isExempt ? send() : window.run(flow, send))) as Reply;
        options.onResponse?.(call, reply);
        return reply;
      } catch (error) {
        const failure = toTransportError(error);
        options.onNoResponse?.(call, failure);
        throw failure;
      }
    },
    close: () => Promise.resolve(),
  };
  return createTransportClient(transport, options);
}

/** Permanent errors of the bus, and the status that callers get for them. */
const final: Partial<Record<BusErrorCode, Pick<Status, 'code' | 'reason'>>> = {
  'too-large': { code: 413, reason: 'RequestEntityTooLarge' },
  closed: { code: 503, reason: 'ServiceUnavailable' },
};

function toTransportError(error: unknown): Error {
  if (!(error instanceof BusError)) return asError(error);
  const { code, message } = error;
  const status = final[code];
  if (status === undefined) return new TransportError(message, code === 'no-responders' || code === 'disconnected');
  return new ApiError({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message, ...status });
}
