import { FastifyAdapter } from '@nestjs/platform-fastify';
import { type FastifyInstance } from 'fastify';
import { type KeyPair } from '#pki';
import { rejectMalformedRequest, bufferPausedConnections, schemaController } from '#streaming';

/** Upstream's API server accepts objects of 3 MiB. */
const MAX_BODY_BYTES = 4 << 20;
const HEADERS_MS = 30_000;
const MAX_PARAMETER_LENGTH = 4096;

/**
 * For every response. CodeMirror and xterm insert `<style>` elements; scripts only come from the page's files.
 */
const securityHeaders: Readonly<Record<string, string>> = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self' 'unsafe-inline'",
    "img-src 'self' data:",
    "font-src 'self'",
    "connect-src 'self'",
    "manifest-src 'self'",
    "base-uri 'none'",
    "form-action 'self'",
    "frame-ancestors 'none'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

/** The HTTPS server of the application's controllers. They get bodies as buffers. */
export function createHttpAdapter({ certificatePem, keyPem }: KeyPair): FastifyAdapter {
  const adapter = new FastifyAdapter({
    https: { cert: certificatePem, key: keyPem, headersTimeout: HEADERS_MS, handshakeTimeout: HEADERS_MS },
    bodyLimit: MAX_BODY_BYTES,
    routerOptions: { maxParamLength: MAX_PARAMETER_LENGTH },
    clientErrorHandler: rejectMalformedRequest,
    schemaController,
  } as never);
  const server = adapter.getInstance<FastifyInstance>();
  bufferPausedConnections(server.server);
  server.removeAllContentTypeParsers();
  server.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
  server.addHook('onRequest', (_request, reply, done) => {
    reply.headers(securityHeaders);
    done();
  });
  return adapter;
}
