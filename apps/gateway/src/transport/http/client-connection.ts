import { type ServerResponse } from 'node:http';
import { type Connection } from './http-request';

/** The connection of a client that waits for a response. */
export class ClientConnection implements Connection {
  hasTimedOut = false;
  private gone: AbortController | undefined;

  constructor(private readonly response: ServerResponse) {
    if (response.socket === null) closeWithConnection(response);
  }

  /** Aborts when the client disconnects before it has the whole response. */
  get signal(): AbortSignal {
    if (this.gone === undefined) {
      const { response } = this;
      const gone = (this.gone = new AbortController());
      const onClose = (): void => {
        if (!response.writableFinished) gone.abort();
      };
      if (this.hasTimedOut) gone.abort();
      else if (response.destroyed) onClose();
      else response.on('close', onClose);
    }
    return this.gone.signal;
  }

  timeOut(): void {
    this.hasTimedOut = true;
    this.gone?.abort();
  }
}

/** Node.js emits `close` only for the first response of a connection, not for those to pipelined requests, which wait for it. */
function closeWithConnection(response: ServerResponse): void {
  const { socket } = response.req;
  const onClose = (): void => {
    if (response.socket !== null) return;
    response.destroy();
    response.emit('close');
  };
  // Each waiting request adds a listener.
  socket.setMaxListeners(0);
  socket.once('close', onClose);
  response.once('close', () => socket.off('close', onClose));
}
