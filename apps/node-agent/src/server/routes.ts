import { type ServerResponse } from 'node:http';
import { type WebSocket } from 'ws';
import { replicaStatePath } from '#bus/usage';
import { HttpFailure } from './http-failure';

const container = '/:namespace/:pod/:container';

/** The kubelet's paths; `podTunnel`, through which the gateway's proxy connects to pods; and `replicaState`, for the dashboard. */
const routes = {
  health: ['/healthz', '/healthz/ping', '/healthz/log', '/healthz/syncloop'],
  replicaState: [replicaStatePath],
  configuration: ['/configz'],
  pods: ['/pods', '/pods/'],
  runningPods: ['/runningpods', '/runningpods/'],
  logs: [`/containerLogs${container}`],
  systemLogs: ['/logs/*'],
  exec: [`/exec${container}`, '/exec/:namespace/:pod/:uid/:container'],
  attach: [`/attach${container}`, '/attach/:namespace/:pod/:uid/:container'],
  portForward: ['/portForward/:namespace/:pod', '/portForward/:namespace/:pod/:uid'],
  podTunnel: ['/podTunnel/:namespace/:pod'],
  summary: ['/stats/summary'],
  resourceMetrics: ['/metrics/resource'],
  cadvisorMetrics: ['/metrics/cadvisor'],
  probeMetrics: ['/metrics/probes'],
  metrics: ['/metrics'],
} as const;

export interface RouteMatch extends RouteRequest {
  readonly name: keyof typeof routes;
}

/** @throws HttpFailure 404 if no route matches */
export function matchRoute(target: string): RouteMatch {
  const url = new URL(target, 'http://node');
  const steps = url.pathname.split('/');
  for (const [name, patterns] of Object.entries(routes)) {
    for (const pattern of patterns) {
      const parameters = matchSteps(pattern.split('/'), steps);
      if (parameters !== undefined) return { name: name as RouteMatch['name'], parameters, query: url.searchParams };
    }
  }
  throw new HttpFailure(404, '404 page not found');
}

/** `:name` matches one step. `*` at the end matches the remaining ones, as the parameter `rest`. */
function matchSteps(pattern: readonly string[], steps: readonly string[]): Parameters | undefined {
  const hasRest = pattern.at(-1) === '*';
  if (hasRest ? steps.length < pattern.length : steps.length !== pattern.length) return undefined;
  const parameters: Record<string, string> = {};
  for (const [index, part] of pattern.entries()) {
    const step = steps[index]!;
    if (part === '*') parameters['rest'] = decode(steps.slice(index).join('/'));
    else if (part.startsWith(':')) {
      if (step === '') return undefined;
      parameters[part.slice(1)] = decode(step);
    } else if (part !== step) return undefined;
  }
  return parameters;
}

function decode(step: string): string {
  try {
    return decodeURIComponent(step);
  } catch {
    throw new HttpFailure(400, 'the path is not properly encoded');
  }
}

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
