import { type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { openTunnel } from '#client';

/** A connection through a proxy, for callers that cannot wait for it. What they write meanwhile is sent when the proxy has connected. */
export class PendingTunnel extends Duplex {
  private socket: Socket | undefined;

  constructor(
    private readonly proxyUrl: string,
    private readonly server: string,
  ) {
    super();
  }

  override _construct(done: (error?: Error) => void): void {
    openTunnel(this.proxyUrl, this.server).then((socket) => {
      this.socket = socket;
      socket.on('data', (chunk: Buffer) => {
        if (!this.push(chunk)) socket.pause();
      });
      // The NATS client does not always listen for errors. It learns from the end of the connection.
      socket.on('error', () => socket.destroy()).on('close', () => this.destroy());
      done();
    }, done);
  }

  override _read(): void {
    this.socket?.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.socket?.write(chunk, () => done());
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.socket?.destroy();
    done(error);
  }
}
