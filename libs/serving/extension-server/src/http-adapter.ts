import { FastifyAdapter } from '@nestjs/platform-fastify';
import { type FastifyInstance } from 'fastify';
import { type KeyPair } from '#pki';
import { rejectMalformedRequest, bufferPausedConnections, schemaController } from '#streaming';

/** Longer than the gateway keeps idle connections, so that it closes first. */
const keepAliveMs = 120_000;
const headersMs = 30_000;
/** Names of objects have up to 253 characters, the names of metrics more. */
const maximumParameterLength = 2048;

/** The HTTPS server of the application's controllers. Clients may show a certificate of `clientCaPem`. */
export function createHttpAdapter({ certificatePem, keyPem }: KeyPair, clientCaPem: string): FastifyAdapter {
  const adapter = new FastifyAdapter({
    https: {
      cert: certificatePem,
      key: keyPem,
      ca: clientCaPem,
      requestCert: true,
      // Other clients have a token.
      rejectUnauthorized: false,
      ALPNProtocols: ['http/1.1'],
      headersTimeout: headersMs,
      handshakeTimeout: headersMs,
      keepAliveTimeout: keepAliveMs,
    },
    keepAliveTimeout: keepAliveMs,
    routerOptions: { maxParamLength: maximumParameterLength, ignoreTrailingSlash: true },
    clientErrorHandler: rejectMalformedRequest,
    schemaController,
  } as never);
  bufferPausedConnections(adapter.getInstance<FastifyInstance>().server);
  return adapter;
}
