import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { sendGet } from './send-get';

it.each([
  ['another protocol', '-ERR unknown command\r\n'],
  ['an upgrade that nobody asked for', 'HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n'],
])('ends, and closes the connection, after %s', async (_, text) => {
  const stop = new AbortController();
  const server = createServer((socket) =>
    socket.once('data', () => socket.write(text)).on('close', () => stop.abort()),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connection = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const outcome = await sendGet(connection, { isTls: false, path: '/', headers: { host: 'shop' } }, stop.signal);
  await once(server.close(), 'close');
  expect(outcome.failure).toBeDefined();
});
