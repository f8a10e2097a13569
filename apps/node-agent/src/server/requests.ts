import { type ServerResponse } from 'node:http';
import { type WebSocket } from 'ws';

export type Parameters = Readonly<Record<string, string>>;

export interface RouteRequest {
  readonly parameters: Parameters;
  readonly query: URLSearchParams;
}

export interface PlainRequest extends RouteRequest {
  readonly response: ServerResponse;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
}

/**
 * Serves the connection of a request that has been checked. `gone` aborts when the client's TCP connection has closed. The WebSocket's own `close` event
 * comes only after all received data has been read, so a stalled stream would never get it.
 */
export type StreamHandler = (socket: WebSocket, gone: AbortSignal) => Promise<void>;
