import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createNatsBus } from './nats-bus';
import { connect } from './nats-transport';

const greeting = 'INFO {"proto":1,"version":"2.10.0"}\r\n';

it('closes a connection attempt that has timed out', async () => {
  const silent = createServer().listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const closed = once(silent, 'connection').then(([socket]) => once((socket as Socket).resume(), 'close'));
  const servers = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  await expect(connect({ servers, timeout: 200, reconnect: false })).rejects.toMatchObject({ code: 'TIMEOUT' });
  await closed;
  await once(silent.close(), 'close');
});

it('tries to connect again after the wall clock was set back', async () => {
  const { now } = Date;
  const clock = jest.spyOn(Date, 'now');
  let attempts = 0;
  const broker = createServer((socket) => {
    if (++attempts === 1) {
      clock.mockImplementation(() => now() - 3_600_000);
      socket.destroy();
    } else {
      socket.once('data', () => socket.write('PONG\r\n')).write(greeting);
    }
  }).listen(0, '127.0.0.1');
  await once(broker, 'listening');
  const servers = `127.0.0.1:${(broker.address() as AddressInfo).port}`;
  const connection = await connect({ servers, waitOnFirstConnect: true, reconnectTimeWait: 1 });
  clock.mockRestore();
  expect(attempts).toBe(2);
  await connection.close();
  await once(broker.close(), 'close');
});

it('ends a flush without an error if the broker stops meanwhile', async () => {
  const broker = createServer((socket) => {
    broker.close();
    socket.write(greeting);
    // The first ping ends the handshake, and the second is the flush.
    let pings = 0;
    socket.on('data', (data) => data.includes('PING') && (++pings === 1 ? socket.write('PONG\r\n') : socket.destroy()));
  }).listen(0, '127.0.0.1');
  await once(broker, 'listening');
  const bus = await createNatsBus({ name: 'test', servers: [`127.0.0.1:${(broker.address() as AddressInfo).port}`] });
  await expect(bus.flush().finally(() => bus.close())).resolves.toBeUndefined();
});
