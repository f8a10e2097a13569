import { type Server } from 'node:https';
import { type Duplex } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { type DynamicModule, type INestApplication } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { type FastifyInstance, type FastifyRequest } from 'fastify';
import { serverPorts } from '#cluster';
import { errorMessage, scaleTimeout, UserError } from '#machinery';
import { schemaController } from '#streaming';
import { type Logger } from '#telemetry';
import { MAX_MESSAGE_BYTES, readJson, type TlsOptions } from '../supervisor-client';
import { ApiModule } from './api.module';
import { identifyCaller } from './caller.guard';

const MAX_PUBLIC_BYTES = 16 << 10;
const MAX_CONNECTIONS = 256;
/** Time for the handshake, for sending a request, and between requests. */
const REQUEST_MS = scaleTimeout(10_000);

/**
 * Creates an application that serves the controllers of `root` over HTTPS, behind `CallerGuard`. `LOGGER` must be a global provider.
 * @param readKeys is called for each connection, so that renewed certificates apply at once
 */
export function createHttpsApplication(
  root: DynamicModule,
  readKeys: () => TlsOptions,
  logger: Logger,
): Promise<INestApplication> {
  const limits = { handshakeTimeout: REQUEST_MS, requestTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS };
  const https = { ...limits, requestCert: true, rejectUnauthorized: false };
  const adapter = new FastifyAdapter({
    https,
    requestTimeout: REQUEST_MS,
    keepAliveTimeout: REQUEST_MS,
    schemaController,
  } as never);
  const fastify = adapter.getInstance<FastifyInstance>();
  fastify.server.maxConnections = MAX_CONNECTIONS;
  followKeys(fastify.server as Server, readKeys, logger);
  dropConnectionsAtClose(fastify);
  // Callers send no content type.
  fastify.removeAllContentTypeParsers();
  fastify.addContentTypeParser('*', readBody);
  const guarded = { ...root, imports: [ApiModule, ...(root.imports ?? [])] };
  return NestFactory.create(guarded, adapter, { logger: false, abortOnError: false, bodyParser: false });
}

/** Runs the start hooks, and opens the port. Fails with a UserError. */
export async function listen(application: INestApplication, address: string): Promise<void> {
  await application.init();
  await application.listen(serverPorts.supervisor, address).catch((error: unknown) => {
    throw new UserError(`cannot open the port ${serverPorts.supervisor}: ${errorMessage(error)}`, { cause: error });
  });
}

async function readBody(request: FastifyRequest): Promise<unknown> {
  const maxBytes = identifyCaller(request).isAdministrator ? MAX_MESSAGE_BYTES : MAX_PUBLIC_BYTES;
  return readJson(request.raw, maxBytes).catch((error: unknown) => {
    throw new UserError(`invalid request: ${errorMessage(error)}`);
  });
}

function followKeys(server: Server, readKeys: () => TlsOptions, logger: Logger): void {
  let loaded: TlsOptions | undefined;
  server.prependListener('connection', () => {
    try {
      const keys = readKeys();
      // Anybody can open a connection, and a new context costs far more than reading the files.
      if (!isDeepStrictEqual(keys, loaded)) server.setSecureContext(keys);
      loaded = keys;
    } catch (error) {
      // A renewal may just be replacing the files. The connection gets the previous certificate.
      logger.warn(`cannot load the serving certificate: ${errorMessage(error)}`);
    }
  });
}

/** Fastify's `forceCloseConnections` misses connections in their TLS handshake, with which a stranger could delay the stop. */
function dropConnectionsAtClose(fastify: FastifyInstance): void {
  const sockets = new Set<Duplex>();
  fastify.server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  fastify.addHook('preClose', (done) => {
    fastify.server.on('connection', (socket) => socket.destroy());
    for (const socket of sockets) socket.destroy();
    done();
  });
}
