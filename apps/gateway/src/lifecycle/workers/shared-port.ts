import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';

/** A process that serves connections of the port. */
export interface Taker {
  /** Weighted number of open connections. The process with the lowest load gets the next one. */
  readonly load: number;
  /** @param socket paused, without any data read from it @returns false if the process cannot take it now */
  take(socket: Socket): boolean;
}

/** Listens on the API port, and distributes connections among this process and others. */
export class SharedPort {
  // Nothing may be read before the process that serves the connection has it.
  private readonly listener = createServer({ pauseOnConnect: true });
  private readonly takers: Taker[] = [];

  async listen(host: string, port: number): Promise<number> {
    this.listener.on('connection', (socket) => this.assign(socket));
    this.listener.listen(port, host);
    await once(this.listener, 'listening');
    return (this.listener.address() as AddressInfo).port;
  }

  add(taker: Taker): void {
    this.takers.push(taker);
  }

  /** Connections that were assigned stay open. */
  close(): void {
    this.listener.close();
  }

  private assign(socket: Socket): void {
    const byLoad = [...this.takers].sort((a, b) => a.load - b.load);
    if (!byLoad.some((taker) => taker.take(socket))) socket.destroy();
  }
}
