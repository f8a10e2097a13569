import { text } from 'node:stream/consumers';
import { type ServerAccess, streamOptionsOf } from '#client';
import { messageOfResponse, openWebSocket } from '#client/streams';
import { type Inspector } from '#diagnosis/gather';
import { genericServerResponse } from '#machinery';
import { inspect, type OpenStream } from './inspect';

/** Inspects with the credentials of a kubeconfig. */
export function inspectorFor(access: ServerAccess): Inspector {
  const open: OpenStream = async (path, protocol, signal) =>
    openWebSocket(
      access.server.replace(/\/$/, '') + path,
      protocol,
      { ...(await streamOptionsOf(access)), signal },
      async (response) =>
        response.statusCode === 403 ? genericServerResponse(403) : new Error(messageOfResponse(await text(response))),
    );
  return (request, timeoutMs) => inspect(open, request, timeoutMs);
}
