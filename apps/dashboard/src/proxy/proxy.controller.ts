import { type IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { All, Controller, Req, Res } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { forbidden } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { type Session } from '../sessions/session';
import { SessionStreams } from '../sessions/session-streams';
import { CurrentSession } from '../sessions/session.guard';
import { responseHeadersOf, requestHeadersOf } from './headers';

export const prefix = '/kubernetes';

/** Forwards requests to the API server as the signed-in user, so that the cluster decides what is allowed. */
@Controller()
export class ProxyController {
  constructor(
    private readonly apiServers: ApiServers,
    private readonly streams: SessionStreams,
  ) {}

  @All('kubernetes/*')
  async forward(
    @CurrentSession() session: Session,
    @Req() request: FastifyRequest,
    @Res() reply: FastifyReply,
  ): Promise<void> {
    const { raw, body } = request;
    refuseDocuments(raw);
    const ending = new AbortController();
    const remove = this.streams.add(session.id, () => ending.abort());
    const onClose = (): void => ending.abort();
    reply.raw.once('close', onClose);
    try {
      const response = await this.apiServers.send(session.credentials, {
        method: raw.method ?? 'GET',
        path: (raw.url ?? '').slice(prefix.length),
        headers: requestHeadersOf(raw.headers),
        ...(Buffer.isBuffer(body) ? { body } : {}),
        signal: ending.signal,
      });
      reply.hijack();
      // Keep the dashboard's own headers, such as Content-Security-Policy.
      const headers = { ...reply.getHeaders(), ...responseHeadersOf(response.headers) };
      reply.raw.writeHead(response.statusCode ?? 502, headers as Record<string, string>);
      reply.raw.flushHeaders();
      await pipeline(response, reply.raw);
    } catch (error) {
      // The browser disconnected, or the API server ended the response early. Closing the connection marks it as incomplete.
      if (ending.signal.aborted || reply.raw.headersSent) reply.raw.destroy();
      else throw error;
    } finally {
      remove();
    }
  }
}

/**
 * Refuses requests that load a document, script or image. A response can contain data from a pod, which must not run with the rights of the
 * page. For `fetch()`, browsers send `Sec-Fetch-Dest: empty`.
 */
function refuseDocuments({ headers }: IncomingMessage): void {
  const destination = headers['sec-fetch-dest'];
  if (destination === undefined || destination === 'empty') return;
  throw forbidden({ group: '', resource: '' }, '', 'responses of the API are only for the scripts of the page');
}
