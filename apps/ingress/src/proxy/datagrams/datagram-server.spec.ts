import { createSocket, type RemoteInfo, Socket } from 'node:dgram';
import { once } from 'node:events';
import { FakeClock } from '#testing';
import { type Endpoint } from '../../table/routing-table';
import { loopback } from '../../testing/proxy-lab';
import { Deadlines } from '../deadlines';
import { DatagramServer } from './datagram-server';
import { rethrow } from '../../testing/proxy-lab';

const idleMs = 60_000;

describe('a UDP port', () => {
  let clock: FakeClock;
  let deadlines: Deadlines;
  let backend: Socket;
  let endpoints: Endpoint[];
  let server: DatagramServer;

  beforeEach(async () => {
    clock = new FakeClock();
    deadlines = new Deadlines(clock, rethrow);
    backend = createSocket('udp4');
    backend.bind(0, loopback);
    await once(backend, 'listening');
    endpoints = [{ address: loopback, port: backend.address().port }];
    server = new DatagramServer({
      host: loopback,
      port: 0,
      deadlines,
      choose: () => endpoints.shift() ?? { address: loopback, port: backend.address().port },
      idleMs: () => idleMs,
      maximumClients: 2,
      onError: (error) => {
        throw error;
      },
    });
    await server.listen();
  });
  afterEach(async () => {
    await server.stop();
    backend.close();
    deadlines.stop();
    expect(clock.pending).toBe(0);
  });

  /** Sends a datagram from a port of a client. Resolves to the port from which the backend gets it. */
  async function send(port: number, text = 'hello'): Promise<number> {
    const received = once(backend, 'message') as Promise<[Buffer, RemoteInfo]>;
    server.receive(Buffer.from(text), { address: loopback, port });
    const [data, from] = await received;
    expect(String(data)).toBe(text);
    return from.port;
  }

  /** Resolves after the events of all that sockets have received so far. */
  async function pollSockets(): Promise<void> {
    for (let turn = 0; turn < 2; turn++) await new Promise((resolve) => setImmediate(resolve));
  }

  it('forgets clients that are silent', async () => {
    const first = await send(1);
    await clock.advance(idleMs - 1);
    expect(await send(1)).toBe(first);
    await clock.advance(idleMs - 1);
    expect(await send(1)).toBe(first);
    await clock.advance(idleMs);
    expect(await send(1)).not.toBe(first);
  });

  it('forgets silent clients earlier if there are too many, but no active ones', async () => {
    const first = await send(1);
    await clock.advance(900);
    const second = await send(2);
    server.receive(Buffer.from('dropped'), { address: loopback, port: 3 });
    expect(await send(1)).toBe(first);
    await clock.advance(1_000);
    expect(await send(1)).toBe(first);
    await send(3);
    expect(await send(1)).toBe(first);
    await clock.advance(1_000);
    expect(await send(2)).not.toBe(second);
  });

  it('uses another endpoint after one that cannot be reached', async () => {
    const error = new Error('connect ENETUNREACH');
    // As Node.js does without a route: a callback gets the error in place of the event.
    const connect = jest.spyOn(Socket.prototype, 'connect').mockImplementationOnce(function (this: Socket, ...given) {
      const callback: unknown = given.at(-1);
      process.nextTick(() => {
        if (typeof callback === 'function') (callback as (reason: Error) => void)(error);
        else this.emit('error', error);
      });
    });
    server.receive(Buffer.from('lost'), { address: loopback, port: 1 });
    await pollSockets();
    expect(connect).toHaveBeenCalled();
    connect.mockRestore();
    await send(1);
  });

  it('does not respond to clients without a port', async () => {
    const port = await send(0);
    await new Promise((resolve) => backend.send('response', port, loopback, resolve));
    await pollSockets();
    expect(await send(0)).toBe(port);
  });
});
