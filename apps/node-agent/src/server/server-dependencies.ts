import { type ServerResponse } from 'node:http';
import { type WebSocket } from 'ws';
import { type DelegatedAccess } from '#serving/access';
import { type Clock } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeMetrics } from '../metrics/node-metrics';
import { type PodManager } from '../pods/worker/pod-manager';

export interface ServerDependencies {
  readonly nodeName: string;
  readonly runtime: ContainerRuntime;
  readonly manager: PodManager;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly metrics: NodeMetrics;
  /** The directory that `/logs/` serves. Absent on simulated nodes. */
  readonly systemLogs?: string;
  /** Decides about clients that are not gateways. */
  readonly access: Pick<DelegatedAccess, 'authenticate' | 'isAllowed'>;
}

export type Parameters = Readonly<Record<string, string>>;

export interface PlainRequest {
  readonly parameters: Parameters;
  readonly query: URLSearchParams;
  readonly response: ServerResponse;
  readonly dependencies: ServerDependencies;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
}

export interface StreamRequest {
  readonly parameters: Parameters;
  readonly query: URLSearchParams;
  readonly dependencies: ServerDependencies;
}

/**
 * Checks the request and returns the handler for the connection. `gone` aborts when the client's TCP connection has closed. The WebSocket's own `close` event
 * comes only after all received data has been read, so a stalled stream would never get it.
 */
export type StreamHandler = (request: StreamRequest) => (socket: WebSocket, gone: AbortSignal) => Promise<void>;
