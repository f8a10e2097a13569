import { once } from 'node:events';
import { createServer } from 'node:https';
import { type AddressInfo } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { bufferPausedConnections } from './paused-connections';

/** TLS with a pre-shared key needs no certificate. */
const psk = Buffer.alloc(32, 1);
const tls = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' } as const;

it.each([20_000, 100_000, 3 << 20])('serves requests of %d bytes right behind large responses', async (size) => {
  const server = createServer({ ...tls, pskCallback: () => psk }, (request, response) => {
    if (request.method === 'GET') response.end(Buffer.alloc(1 << 20, '.'));
    else void buffer(request).then(({ length }) => response.end(`received ${length};`));
  });
  bufferPausedConnections(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect({
    ...tls,
    host: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
    pskCallback: () => ({ psk, identity: 'test' }),
    checkServerIdentity: () => undefined,
  });
  const pair = `GET / HTTP/1.1\r\nHost: a\r\n\r\nPOST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${size}\r\n\r\n${'x'.repeat(size)}`;
  socket.write(`${pair.repeat(3)}POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`);
  const received = await text(socket).finally(() => server.close());
  expect(received.match(/(?<=received )\d+/g)?.map(Number)).toEqual([size, size, size, 0]);
});
