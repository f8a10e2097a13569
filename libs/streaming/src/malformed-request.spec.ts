import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { rejectMalformedRequest, rememberDeletion } from './malformed-request';

it.each([
  ['headers over the limit', `GET / HTTP/1.1\r\nX: ${'a'.repeat(4 << 20)}\r\n\r\n`, /^HTTP\/1.1 431 .*Too Large$/s],
  ['an invalid request line', `GET\r\n${'a'.repeat(4 << 20)}`, /^HTTP\/1.1 400 .*400 Bad Request$/s],
])('responds to a client that is still sending %s', async (_, request, response) => {
  const server = createServer().on('clientError', rejectMalformedRequest).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write(request);
  expect(await text(socket)).toMatch(response);
  await new Promise((resolve) => server.close(resolve));
});

it('first responds to a DELETE whose body has no length', async () => {
  const server = createServer((_, response) => void setImmediate(() => response.end('deleted')));
  server.on('request', rememberDeletion).on('clientError', rejectMalformedRequest).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write('DELETE / HTTP/1.1\r\nHost: a\r\n\r\n{"kind":"DeleteOptions"}');
  expect(await text(socket)).toMatch(/^HTTP\/1.1 200 .*deleted.*HTTP\/1.1 400 /s);
  await new Promise((resolve) => server.close(resolve));
});

it('waits once for the response to a DELETE, however many errors its connection reports', async () => {
  const server = createServer().on('request', rememberDeletion).on('clientError', rejectMalformedRequest);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write('DELETE / HTTP/1.1\r\nHost: a\r\n\r\n{}');
  const [request] = await Promise.all([once(server, 'request'), once(server, 'clientError')]);
  const response = request[1] as ServerResponse;
  const listeners = response.listenerCount('finish');
  rejectMalformedRequest(new Error('another chunk'), response.socket!);
  const added = response.listenerCount('finish') - listeners;
  response.end();
  await text(socket);
  await new Promise((resolve) => server.close(resolve));
  expect(added).toBe(0);
});

it.each(['POST', 'DELETE'])(
  'responds to a %s with invalid chunks, although its handler waits for the body',
  async (method) => {
    const server = createServer(() => undefined);
    server.on('request', rememberDeletion).on('clientError', rejectMalformedRequest).listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    socket.write(`${method} / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n`);
    expect(await text(socket)).toMatch(/^HTTP\/1.1 400 /);
    await new Promise((resolve) => server.close(resolve));
  },
);
