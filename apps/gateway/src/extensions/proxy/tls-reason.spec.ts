import { createServer } from 'node:http';
import { get } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net';
import { tlsReason } from './tls-reason';

it.each<[string, Server, string]>([
  ['HTTP', createServer((_, response) => response.end()), 'http: server gave HTTP response to HTTPS client'],
  ['an echo', createTcpServer((socket) => socket.pipe(socket)), 'tls: unexpected message'],
])('explains a handshake that is served with %s', async (_, server, reason) => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const error = await new Promise<Error>((resolve) => get({ host: '127.0.0.1', port }).on('error', resolve));
  expect(tlsReason(error)).toBe(reason);
  await new Promise((resolve) => server.close(resolve));
});
