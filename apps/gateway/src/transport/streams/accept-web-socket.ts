import { type WebSocket, WebSocketServer } from 'ws';
import { type Upgrade } from './negotiate';

/** Maximum size of a client's message. */
const maximumMessageBytes = 4 * 1024 * 1024;

/**
 * Completes a WebSocket handshake. An invalid handshake is served with an error, the connection is closed, and the
 * promise never settles.
 */
export function acceptWebSocket(
  { incoming, client, head }: Upgrade,
  protocol: string,
  maxPayload = maximumMessageBytes,
): Promise<WebSocket> {
  const server = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    maxPayload,
    handleProtocols: () => protocol,
  });
  return new Promise((resolve) =>
    server.handleUpgrade(incoming, client, head, (socket) => {
      // Errors are followed by a close event, which is handled.
      socket.on('error', () => socket.terminate());
      resolve(socket);
    }),
  );
}
