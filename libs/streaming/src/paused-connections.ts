import { type IncomingMessage, type Server } from 'node:http';

/**
 * Keeps an HTTPS server from losing a request that arrives while the previous response is still being sent.
 *
 * Node.js then pauses the connection and its parser. But the TLS layer passes on the records that it has already read, and the paused
 * parser rejects them with `HPE_PAUSED`. Such a connection is therefore read through its stream from then on, which buffers them.
 */
export function bufferPausedConnections(server: Server): void {
  server.prependListener('request', ({ socket }: IncomingMessage) => {
    if (!socket.isPaused()) return;
    // A listener for `data` detaches the parser from the TLS layer. The server's own listener feeds it afterwards.
    socket.on('data', ignore).off('data', ignore);
    // Ends the read that the stream still takes for pending. Otherwise it would not read again when it is resumed.
    socket.push(Buffer.alloc(0));
  });
}

function ignore(): void {}
