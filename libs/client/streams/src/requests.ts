import { type IncomingMessage } from 'node:http';
import { type RequestOptions } from 'node:https';
import { type ClientOptions, WebSocket } from 'ws';
import { type ServerAccess } from '../../src/server-access';

export interface NamedPod {
  readonly metadata?: { readonly namespace?: string; readonly name?: string };
}

/**
 * Resolves with a paused WebSocket, so that the caller misses no message.
 * @param readError makes the error to reject with if the server refuses the upgrade
 */
export function openWebSocket(
  url: string | URL,
  protocol: string | string[],
  options: ClientOptions | RequestOptions,
  readError: (response: IncomingMessage) => Promise<Error>,
): Promise<WebSocket> {
  const socket = new WebSocket(url, protocol, options);
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.once('unexpected-response', (_, response) => {
      void readError(response)
        .then(reject, reject)
        .finally(() => socket.terminate());
    });
    socket.once('open', () => {
      socket.pause();
      resolve(socket);
    });
  });
}

export function podUrl({ server }: ServerAccess, { metadata }: NamedPod, subresource: string): URL {
  return new URL(
    `${server.replace(/\/$/, '')}/api/v1/namespaces/${metadata?.namespace}/pods/${metadata?.name}/${subresource}`,
  );
}

/** The message of a `Status`, or else the text itself. */
export function messageOfResponse(body: string): string {
  try {
    return (JSON.parse(body) as { message?: string }).message ?? body;
  } catch {
    return body.trim();
  }
}
