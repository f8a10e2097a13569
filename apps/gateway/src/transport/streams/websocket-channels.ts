import { type WebSocket } from 'ws';

const zero = '0'.charCodeAt(0);

/**
 * Sends and receives messages on numbered channels of a WebSocket. The `base64` protocols use text, also for the
 * channel's number.
 */
export class WebSocketChannels {
  private readonly isText: boolean;

  constructor(
    readonly socket: WebSocket,
    protocol: string,
  ) {
    this.isText = protocol.includes('base64');
  }

  onMessage(listener: (number: number, data: Buffer) => void): void {
    this.socket.on('message', (message: Buffer) => {
      const [first] = message;
      if (first === undefined) return;
      const data = message.subarray(1);
      if (this.isText) listener(first - zero, Buffer.from(data.toString('latin1'), 'base64'));
      else listener(first, data);
    });
  }

  /** Calls `done` when the message has been sent or the socket has closed. */
  send(number: number, data: Buffer, done: () => void = () => undefined): void {
    const message = this.isText ? `${number}${data.toString('base64')}` : Buffer.concat([Buffer.of(number), data]);
    this.socket.send(message, () => done());
  }
}
