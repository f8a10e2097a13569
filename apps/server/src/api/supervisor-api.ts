import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { serverPorts } from '#cluster';
import { errorMessage, isObject } from '#machinery';
import { type Logger } from '#telemetry';
import { UserError } from '#terminal';
import { type RequestHandler, type RunningTask } from '../machine/server-task';
import { MAX_MESSAGE_BYTES, readJson, type TlsOptions } from '../machine/supervisor-client';

const MAX_PUBLIC_BYTES = 16 << 10;
const MAX_CONNECTIONS = 256;
/** Time for the handshake, and for sending a request. */
const REQUEST_MS = 10_000;

interface Route {
  readonly handle: RequestHandler;
  /** Administrators may call every route. */
  readonly openTo: 'administrators' | 'nodes' | 'all';
}

/** Serves the requests of the tasks over HTTPS: `POST /<task>/<request>` with JSON. */
export class SupervisorApi {
  private readonly routes = new Map<string, Route>();
  private readonly server: Server;
  private keys: TlsOptions | undefined;

  /** @param readKeys is called for each connection, so that renewed certificates apply at once */
  constructor(
    private readonly readKeys: () => TlsOptions,
    private readonly logger: Logger,
  ) {
    const limits = {
      handshakeTimeout: REQUEST_MS,
      requestTimeout: REQUEST_MS,
      connectionsCheckingInterval: REQUEST_MS,
    };
    const options = { ...limits, requestCert: true, rejectUnauthorized: false };
    this.server = createServer(options, (request, response) => void this.serve(request, response));
    this.server.maxConnections = MAX_CONNECTIONS;
    this.server.prependListener('connection', () => this.loadKeys());
  }

  add(task: string, { requests = {}, nodeRequests = {}, publicRequests = {} }: RunningTask): void {
    const addAll = (openTo: Route['openTo'], handlers: Readonly<Record<string, RequestHandler>>): void => {
      for (const [name, handle] of Object.entries(handlers)) this.routes.set(`/${task}/${name}`, { handle, openTo });
    };
    addAll('administrators', requests);
    addAll('nodes', nodeRequests);
    addAll('all', publicRequests);
  }

  /** @throws UserError */
  async listen(address: string): Promise<void> {
    await once(this.server.listen(serverPorts.supervisor, address), 'listening').catch((error: unknown) => {
      throw new UserError(`cannot open the port ${serverPorts.supervisor}: ${errorMessage(error)}`, { cause: error });
    });
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  private loadKeys(): void {
    try {
      const keys = this.readKeys();
      // Anybody can open a connection, and a new context costs far more than reading the files.
      if (isDeepStrictEqual(keys, this.keys)) return;
      this.server.setSecureContext(keys);
      this.keys = keys;
    } catch (error) {
      // A renewal may just be replacing the files. The connection gets the previous certificate.
      this.logger.warn(`cannot load the serving certificate: ${errorMessage(error)}`);
    }
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const reply = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? null));
    const route = request.method === 'POST' ? this.routes.get(request.url ?? '') : undefined;
    const { isAdministrator, node } = callerOf(request.socket as TLSSocket);
    const isPublic = route?.openTo === 'all';
    if (!isPublic && !isAdministrator && !(route?.openTo === 'nodes' && node !== undefined))
      return reply(403, { message: "this request needs the certificate of one of the cluster's administrators" });
    if (route === undefined) return reply(404, { message: `this server does not know the request ${request.url}` });
    const closed = new AbortController();
    response.once('close', () => closed.abort(new UserError('the caller has closed the connection')));
    try {
      const body = await readJson(request, isAdministrator ? MAX_MESSAGE_BYTES : MAX_PUBLIC_BYTES).catch((error) => {
        throw new UserError(`invalid request: ${errorMessage(error)}`);
      });
      if (!isPublic && !isAdministrator && !(isObject(body) && body['node'] === node))
        return reply(403, { message: `the node ${node} may only ask for itself` });
      const result = await route.handle(body as never, closed.signal);
      if (result instanceof Readable) await pipeline(result, response);
      else reply(200, result);
    } catch (error) {
      if (!(error instanceof UserError)) this.logger.error({ err: error, request: request.url }, 'a request failed');
      if (response.headersSent) response.destroy();
      else reply(error instanceof UserError ? 400 : 500, { message: errorMessage(error) });
    }
  }
}

function callerOf(socket: TLSSocket): { readonly isAdministrator: boolean; readonly node?: string } {
  if (!socket.authorized) return { isAdministrator: false };
  const { CN, O } = socket.getPeerCertificate().subject;
  const groups = [O].flat();
  const node = groups.includes('system:nodes') ? /^system:node:(.+)$/.exec(String(CN))?.[1] : undefined;
  return { isAdministrator: groups.includes('system:masters'), node };
}
