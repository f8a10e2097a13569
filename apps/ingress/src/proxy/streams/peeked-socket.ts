import { type Socket } from 'node:net';
import { type Deadlines, type Expiring } from '../deadlines';
import { type Tunnel } from '../exchange';
import { readServerName } from './client-hello';

const patienceMs = 10_000;

/** Waits for the name that a client asks for, without responding. Clients that send something else are disconnected. */
export class PeekedSocket implements Expiring {
  readonly deadline: number;
  private received: Buffer = Buffer.alloc(0);

  /** @param onName gets the connection with all that was read */
  constructor(
    private readonly socket: Socket,
    private readonly deadlines: Deadlines,
    private readonly onName: (name: string | undefined, tunnel: Tunnel) => void,
  ) {
    this.deadline = deadlines.after(patienceMs);
    deadlines.add(this);
    socket.on('data', this.onData).on('end', this.onEnd).on('close', this.onClose);
    socket.on('error', () => socket.destroy());
  }

  expire(): void {
    this.socket.destroy();
  }

  private readonly onData = (data: Buffer): void => {
    this.received = Buffer.concat([this.received, data]);
    const found = readServerName(this.received);
    if (found === 'incomplete') return;
    if (found === 'invalid') return void this.socket.destroy();
    this.deadlines.delete(this);
    this.socket.off('data', this.onData).off('end', this.onEnd).off('close', this.onClose).pause();
    this.onName(found.name, { socket: this.socket, received: this.received });
  };

  private readonly onEnd = (): void => void this.socket.destroy();

  private readonly onClose = (): void => this.deadlines.delete(this);
}
