import { type IncomingMessage } from 'node:http';
import { type TLSSocket } from 'node:tls';

/** Only the listener for the ingress asks for a client certificate. */
export function isFromIngress({ socket }: IncomingMessage): boolean {
  return (socket as TLSSocket).authorized;
}

/** The browser's address. The ingress replaces `X-Real-IP`, whereas any other client could invent it. */
export function clientAddress(request: IncomingMessage): string {
  return String(isFromIngress(request) ? request.headers['x-real-ip'] : request.socket.remoteAddress);
}
