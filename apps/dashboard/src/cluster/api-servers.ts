import { type BeforeApplicationShutdown, Injectable } from '@nestjs/common';
import { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { Agent, request as httpsRequest, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { type WebSocket } from 'ws';
import { openWebSocket } from '#client/streams';
import { InjectConfig } from '#controller';
import { ApiError, genericServerResponse, isObject, serviceUnavailable, unauthorized } from '#machinery';
import { type DashboardConfig } from '../config';
import { type Credentials, type SessionUser } from './credentials';
import { parseBody } from './parse-body';

export interface ClusterRequest {
  readonly method: string;
  /** Path and query string. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Buffer;
  /** Aborts the request, or the response while it is being read. */
  readonly signal?: AbortSignal;
  /** Index of the server to try first. Default: the server that responded last. */
  readonly firstServer?: number;
}

const CONNECT_MS = 5_000;
const HANDSHAKE_MS = 15_000;
/** `fetchFromFastest` asks the next server after this time. */
const HEDGE_MS = 1_500;
const ANONYMOUS = 'system:anonymous';

/** Sends requests to the API servers with the credentials of a user. If a server cannot be reached, the next one gets the request. */
@Injectable()
export class ApiServers implements BeforeApplicationShutdown {
  private readonly agent = new Agent({ keepAlive: true, maxFreeSockets: 64 });
  private readonly servers: readonly URL[];
  /** Index of the server that responded last. */
  private current = 0;

  constructor(@InjectConfig() private readonly config: Pick<DashboardConfig, 'apiServers' | 'caPem'>) {
    this.servers = config.apiServers.map((server) => new URL(server));
  }

  beforeApplicationShutdown(): void {
    this.agent.destroy();
  }

  /** Resolves with any response, also one with an error. @throws ServiceUnavailable if no server can be reached */
  async send(credentials: Credentials, request: ClusterRequest): Promise<IncomingMessage> {
    return this.connect(credentials, request, (sent) => {
      return new Promise((resolve, reject) => {
        sent.once('response', resolve).once('error', reject).end(request.body);
      });
    });
  }

  /**
   * Sends a request through `exchange`, which starts it and rejects if the connection fails.
   * @throws ServiceUnavailable if no server can be reached
   */
  async connect<T>(
    credentials: Credentials,
    request: ClusterRequest,
    exchange: (sent: ClientRequest) => Promise<T>,
  ): Promise<T> {
    const first = request.firstServer ?? this.current;
    let cause = '';
    for (let attempt = 0; attempt < this.servers.length; attempt++) {
      const index = (first + attempt) % this.servers.length;
      const sent = httpsRequest(this.optionsFor(this.servers[index]!, credentials, request));
      limitConnecting(sent);
      try {
        const result = await exchange(sent);
        this.current = index;
        return result;
      } catch (error) {
        const { code = '', message } = error as NodeJS.ErrnoException;
        // Do not retry: the server may have executed the request.
        if (!neverSent.has(code)) throw request.signal?.aborted ? error : serviceUnavailable(`API server: ${message}`);
        cause = code;
      }
    }
    throw serviceUnavailable(`no API server can be reached (${cause})`);
  }

  /** @throws Unauthorized if the cluster does not accept the credentials */
  async whoAmI(credentials: Credentials): Promise<SessionUser> {
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
    const status = await this.review(credentials, 'selfsubjectreviews', review);
    const { username, groups = [] } =
      (status as { userInfo?: { username?: string; groups?: string[] } }).userInfo ?? {};
    if (username === undefined || username === ANONYMOUS) throw unauthorized();
    return { name: username, groups };
  }

  /**
   * Creates a review of the user's identity or permissions, which the API does not store.
   * @param resource plural name
   * @returns the status of the review
   */
  async review(
    credentials: Credentials,
    resource: string,
    review: { readonly apiVersion: string; readonly kind: string; readonly spec?: object },
  ): Promise<object> {
    const response = await this.fetch(credentials, {
      method: 'POST',
      path: `/apis/${review.apiVersion}/${resource}`,
      headers: { 'content-type': 'application/json' },
      body: Buffer.from(JSON.stringify(review)),
    });
    return (response as { readonly status?: object }).status ?? {};
  }

  /** The address of a server that responds, with the user's credentials, for a client of `#client`. */
  async findServer(credentials: Credentials) {
    await this.version(credentials);
    const identity =
      'token' in credentials
        ? { token: credentials.token }
        : { cert: credentials.certificatePem, key: credentials.keyPem };
    return { ...identity, server: this.servers[this.current]!.origin, ca: this.config.caPem };
  }

  /** `v1.36.2` */
  async version(credentials: Credentials): Promise<string> {
    const response = await this.fetch(credentials, { method: 'GET', path: '/version' });
    return (response as { gitVersion?: string }).gitVersion ?? '';
  }

  /** Returns the body of the response, parsed if it is JSON. @throws ApiError with the Status of the API */
  async fetch(credentials: Credentials, request: ClusterRequest): Promise<unknown> {
    return parseBody(await this.fetchText(credentials, request));
  }

  /**
   * A GET that also goes to the next server if one is slow or fails, since a server that hangs keeps its connections open.
   * @throws ApiError with the Status of the API, or ServiceUnavailable after `timeoutMs`
   */
  async fetchFromFastest(credentials: Credentials, path: string, timeoutMs: number): Promise<unknown> {
    const done = new AbortController();
    const timeout = AbortSignal.timeout(timeoutMs);
    const signal = AbortSignal.any([done.signal, timeout]);
    const { current } = this;
    const attempts = this.servers.map(async (_, offset) => {
      await wait(offset * HEDGE_MS, undefined, { signal });
      return this.send(credentials, { method: 'GET', path, signal, firstServer: current + offset }).then(
        async (response) =>
          response.statusCode === 200
            ? { body: parseBody(await text(response)) }
            : { refusal: await errorOf(response) },
      );
    });
    const first = await Promise.any(attempts)
      .catch(({ errors: [error] }: AggregateError) => {
        throw timeout.aborted ? serviceUnavailable(`no API server has responded within ${timeoutMs / 1000} s`) : error;
      })
      .finally(() => done.abort());
    if (first.refusal !== undefined) throw first.refusal;
    return first.body;
  }

  /** @throws ApiError with the Status of the API */
  async fetchText(credentials: Credentials, request: ClusterRequest): Promise<string> {
    const response = await this.send(credentials, request);
    if (response.statusCode !== undefined && response.statusCode < 300) return text(response);
    throw await errorOf(response);
  }

  /**
   * Opens a WebSocket to the server that responded last. It is paused, so that the caller misses no message.
   * @throws ApiError with the Status of the API, or ServiceUnavailable
   */
  openWebSocket(credentials: Credentials, path: string, protocol: string, signal?: AbortSignal): Promise<WebSocket> {
    const server = this.servers[this.current]!;
    const { ca, cert, key, headers } = this.optionsFor(server, credentials, { method: 'GET', path });
    const options = { ca, cert, key, headers, signal, handshakeTimeout: HANDSHAKE_MS, perMessageDeflate: false };
    return openWebSocket(`wss://${server.host}${path}`, protocol, options, errorOf).catch((error: Error) => {
      throw error instanceof ApiError ? error : serviceUnavailable(`API server: ${error.message}`);
    });
  }

  private optionsFor(server: URL, credentials: Credentials, request: ClusterRequest): RequestOptions {
    const { method, path, headers, signal } = request;
    const identity = 'token' in credentials ? {} : { cert: credentials.certificatePem, key: credentials.keyPem };
    return {
      ...identity,
      ca: this.config.caPem,
      agent: this.agent,
      host: server.hostname.replace(/^\[(.*)\]$/, '$1'),
      port: server.port === '' ? 443 : server.port,
      method,
      path,
      signal,
      headers: {
        'user-agent': 'nestor-dashboard',
        ...headers,
        ...('token' in credentials ? { authorization: `Bearer ${credentials.token}` } : {}),
        ...(request.body === undefined ? {} : { 'content-length': request.body.length }),
      },
    };
  }
}

/** Connection errors that occur before the request is sent, so that another server can safely get it. */
const neverSent = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN', 'ETIMEDOUT']);

function limitConnecting(request: ClientRequest): void {
  request.once('socket', (socket) => {
    if (!socket.connecting) return;
    const timeout = Object.assign(new Error('connecting takes too long'), { code: 'ETIMEDOUT' });
    const timer = setTimeout(() => socket.destroy(timeout), CONNECT_MS);
    socket.once('secureConnect', () => clearTimeout(timer)).once('close', () => clearTimeout(timer));
  });
}

async function errorOf(response: IncomingMessage): Promise<ApiError> {
  const body = parseBody(await text(response));
  if (isObject(body) && body['kind'] === 'Status') return new ApiError(body as unknown as ApiError['status']);
  // For an API group that it does not serve, the server responds with plain text.
  if (response.statusCode === 404) return genericServerResponse(404);
  return serviceUnavailable(`the API server returned ${response.statusCode}`);
}
