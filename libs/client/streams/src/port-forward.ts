import { Duplex } from 'node:stream';
import { type WebSocket } from 'ws';

const DATA_CHANNEL = 0;
const PORT_BYTES = 2;

/**
 * The TCP connection in a WebSocket to `pods/portforward` with `v4.channel.k8s.io`. Each message starts with its channel: data or
 * errors. The first message of a channel repeats the port.
 */
export function portForwardStream(socket: WebSocket): Duplex {
  const stream = new Duplex({
    read: () => socket.resume(),
    write: (chunk: Buffer, _encoding, done) => socket.send(Buffer.concat([Buffer.of(DATA_CHANNEL), chunk]), done),
    destroy(error, done) {
      socket.terminate();
      done(error);
    },
  });
  const announced = new Set<number | undefined>();
  socket.on('message', (message: Buffer) => {
    const [channel] = message;
    const data = message.subarray(announced.has(channel) ? 1 : 1 + PORT_BYTES);
    announced.add(channel);
    if (data.length === 0) return;
    if (channel !== DATA_CHANNEL) stream.destroy(new Error(data.toString()));
    else if (!stream.push(data)) socket.pause();
  });
  socket.on('error', (error) => stream.destroy(error));
  socket.once('close', () => stream.push(null));
  return stream;
}
