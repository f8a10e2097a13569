import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import { type Duplex } from 'node:stream';
import { status } from '@grpc/grpc-js';
import { Inject, Injectable } from '@nestjs/common';
import { methodTypes } from '#protocols/etcd';
import { StoreError } from '#store';
import { bufferPausedConnections } from '#streaming';
import { renderMetrics } from '#telemetry';
import { Admission } from '../admission';
import { Authenticator } from '../authenticator';
import { type Call } from '../call';
import { CONFIG, DEPENDENCIES, maxMessageBytes, type StoreServerConfig, type StoreServerDependencies } from '../config';
import { API_VERSION } from '../maintenance-service';
import { Member } from '../member';
import { METRICS, type StoreServerMetrics } from '../metrics';
import { Rpc } from '../rpc';
import { type ServedMethod } from '../served-method';
import { ServedMethods } from '../served-methods';
import { type Status } from '../status';
import { errorBody, httpStatusOf, streamErrorBody } from './http-status';
import { jsonDocuments } from './json-documents';
import { fromJson, JsonMessageError, toJson } from './json-messages';
import { JsonStream, writeLine } from './json-stream';
import { routes } from './routes';

/** Idle connections without an open stream are closed after this time. */
const IDLE_MS = 60_000;

/** Serves etcd's HTTP/1.1 endpoints: the API as JSON, `/health`, `/version` and `/metrics`. */
@Injectable()
export class JsonGateway {
  private readonly server: http.Server;

  constructor(
    @Inject(CONFIG) private readonly config: StoreServerConfig,
    @Inject(DEPENDENCIES) private readonly dependencies: StoreServerDependencies,
    @Inject(METRICS) private readonly metrics: StoreServerMetrics,
    private readonly methods: ServedMethods,
    private readonly authenticator: Authenticator,
    private readonly admission: Admission,
    private readonly member: Member,
    private readonly rpc: Rpc,
  ) {
    this.server = http.createServer((request, response) => {
      // Connection errors of clients are expected.
      response.on('error', () => undefined);
      void this.respond(request, response).catch((error: unknown) => this.refuse(request, response, error));
    });
    bufferPausedConnections(this.server);
    this.server.timeout = IDLE_MS;
    this.server.requestTimeout = 0;
  }

  /** Takes over a connection that has been accepted elsewhere. */
  accept(socket: Duplex): void {
    this.server.emit('connection', socket);
  }

  private async respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [pathname = ''] = (request.url ?? '').split('?');
    // A web page can make a browser send requests to loopback addresses. Browsers then set `Origin`.
    if (request.headers.origin !== undefined) return send(response, 403, 'not for browsers\n');
    switch (pathname) {
      case '/health':
        return this.health(response);
      case '/version':
        return sendJson(response, 200, { etcdserver: API_VERSION, etcdcluster: API_VERSION });
      case '/metrics':
        return send(
          response,
          200,
          await renderMetrics(this.dependencies.metrics),
          this.dependencies.metrics.contentType,
        );
    }
    const method = this.methods.byPath.get(Object.hasOwn(routes, pathname) ? routes[pathname]! : '');
    if (method === undefined) return send(response, 404, '404 page not found\n');
    if (request.method !== 'POST') return send(response, 405, 'Method Not Allowed\n');
    await this.call(method, request, response);
  }

  private async health(response: ServerResponse): Promise<void> {
    const isHealthy = await this.member.status().then(
      () => true,
      () => false,
    );
    const healthy = isHealthy && (this.dependencies.store.administration?.alarms() ?? []).length === 0;
    this.metrics[healthy ? 'healthy' : 'unhealthy'].inc();
    return send(response, healthy ? 200 : 503, JSON.stringify({ health: String(healthy) }));
  }

  private async call(method: ServedMethod, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { path } = method.definition;
    const metrics = this.metrics.call(path, method.kind);
    try {
      await this.authenticator.ready({ token: request.headers.authorization });
      const call = this.callOf(request, response);
      const types = methodTypes[path]!;
      if (method.kind === 'bidi_stream') {
        this.admit(path);
        response.socket?.setTimeout(0);
        const decode = (message: unknown): object =>
          (Buffer.isBuffer(message) ? method.definition.responseDeserialize(message) : message) as object;
        const stream = new JsonStream(
          map(jsonDocuments(bodyOf(request), this.maxBytes), (json) => fromJson(types.request, json)),
          response,
          (message) => ({ result: toJson(types.response, decode(message) as never) }),
        );
        try {
          await method.handle(stream, call);
        } finally {
          stream.finish();
        }
      } else {
        const json = await this.readMessage(request);
        const message = fromJson(types.request, json);
        this.admit(path, message);
        if (method.kind === 'unary') {
          const result = toJson(types.response, (await method.handle(message, call)) as never);
          sendJson(response, 200, result);
        } else {
          response.socket?.setTimeout(0);
          for await (const each of method.handle(message, call)) {
            await writeLine(response, { result: toJson(types.response, each as never) }, call.signal);
          }
        }
      }
      // Ignore the rest of the body.
      response.end(() => {
        if (!request.complete) request.destroy();
      });
      metrics.ended(status.OK);
    } catch (error) {
      metrics.ended(this.failure(path, error).code);
      throw error;
    }
  }

  /** The first JSON document of the body. */
  private async readMessage(request: IncomingMessage): Promise<unknown> {
    for await (const document of jsonDocuments(bodyOf(request), this.maxBytes)) return document;
    return {};
  }

  private get maxBytes(): number {
    // Base64 turns three bytes into four.
    return Math.ceil((maxMessageBytes(this.config) * 4) / 3);
  }

  /** @throws StoreError */
  private admit(path: string, message?: unknown): void {
    const refusal = this.admission.refusal(path, message, false);
    if (refusal !== undefined) throw refusal;
  }

  private callOf(request: IncomingMessage, response: ServerResponse): Call {
    const gone = new AbortController();
    response.once('close', () => gone.abort(new StoreError('unavailable', 'the client has gone away')));
    const token = request.headers.authorization;
    return {
      // As in etcd, the common name of a client certificate does not authenticate JSON requests.
      caller: () => this.authenticator.authenticate({ token }),
      signal: AbortSignal.any([gone.signal, this.rpc.stopping.signal]),
    };
  }

  private failure(path: string, error: unknown): Status {
    if (error instanceof JsonMessageError) return { code: status.INVALID_ARGUMENT, details: error.message };
    return this.rpc.failure(path, error);
  }

  private refuse(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (response.destroyed || response.writableEnded) return;
    const failure = this.failure(request.url ?? '', error);
    if (!request.complete && !response.headersSent) response.setHeader('connection', 'close');
    if (response.headersSent) response.end(`${JSON.stringify(streamErrorBody(failure))}\n`);
    else sendJson(response, httpStatusOf(failure), errorBody(failure));
  }
}

async function* map<T, U>(items: AsyncIterable<T>, change: (item: T) => U): AsyncGenerator<U, void, undefined> {
  for await (const item of items) yield change(item);
}

/** Does not destroy the connection when iteration stops early, so that a response can still be sent. */
function bodyOf(request: IncomingMessage): AsyncIterable<Uint8Array> {
  return request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
}

function send(response: ServerResponse, code: number, body: string, type = 'text/plain; charset=utf-8'): void {
  response.writeHead(code, { 'content-type': type, 'x-content-type-options': 'nosniff' });
  response.end(body);
}

function sendJson(response: ServerResponse, code: number, body: object): void {
  send(response, code, JSON.stringify(body), 'application/json');
}
