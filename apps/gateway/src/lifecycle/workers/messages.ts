import { type Channel } from '#store/channel';
import { type Registry } from '#telemetry';
import { type ParentFindings } from '../../config';
import { type Credentials, type PlainConfig } from './plain-config';

/** The metrics of a registry as plain data. */
export type PlainMetrics = Awaited<ReturnType<Registry['getMetricsAsJSON']>>;

/** What a worker asks its parent for: the metrics of all processes as text, or one of its findings as JSON. */
export type Question = 'metrics' | keyof ParentFindings;

/** From the gateway that listens to a worker. A connection is sent with the message `connection`. */
export type ToWorker =
  | { readonly type: 'start'; readonly config: PlainConfig; readonly logLevel: string }
  | { readonly type: 'credentials'; readonly credentials: Credentials }
  | { readonly type: 'connection'; readonly id: number }
  /** Asks for the worker's own metrics. */
  | { readonly type: 'metrics' }
  | { readonly type: 'answer'; readonly question: Question; readonly text: string }
  | { readonly type: 'store'; readonly messages: unknown };

export type FromWorker =
  | { readonly type: 'ready' }
  /** The connection with this ID has arrived. */
  | { readonly type: 'taken'; readonly id: number }
  /** A connection has ended. */
  | { readonly type: 'closed' }
  | { readonly type: 'metrics'; readonly metrics: readonly PlainMetrics[] }
  | { readonly type: 'question'; readonly question: Question }
  | { readonly type: 'store'; readonly messages: unknown };

/** The end of a worker's channel in either process. */
interface Endpoint {
  send?(message: object): unknown;
  on(event: 'message', listener: (message: ToWorker | FromWorker) => void): unknown;
}

/** A channel for the store's messages, which share the IPC channel with those above. */
export function storeChannel(endpoint: Endpoint): Channel {
  return {
    send: (messages) => void endpoint.send?.({ type: 'store', messages }),
    onMessage: (receive) => {
      endpoint.on('message', (message) => {
        if (message.type === 'store') receive(message.messages);
      });
    },
  };
}
