import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { groupParts, partBytes } from '../../core/cache/encoded-parts';
import { ClientConnection } from './client-connection';
import { send } from './send';

const server = createServer();
afterAll(() => void server.close());

test('all pipelined requests end when the client disconnects', async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const signals: AbortSignal[] = [];
  const sent = new Promise<void>((resolve, reject) => {
    server.on('request', (incoming, response: ServerResponse) => {
      signals.push(new ClientConnection(response).signal);
      if (incoming.url !== '/second') return;
      const parts = groupParts([Buffer.alloc(partBytes), Buffer.alloc(partBytes)]);
      send(incoming, response, 200, {}, parts).then(resolve, reject);
      client.destroy();
    });
  });
  client.write(['/first', '/second'].map((path) => `GET ${path} HTTP/1.1\r\nhost: a\r\n\r\n`).join(''));
  await sent;
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
});
