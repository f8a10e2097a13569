import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import spdy from 'spdy-transport';
import { framesSent, spdyServer, type SpdyStream } from '#streaming';

test('a stream accepts no more data while the client does not read, and continues afterwards', async () => {
  let isReading = true;
  let resume = (): void => undefined;
  const read = (): void => undefined;
  const clientSide: Duplex = new Duplex({ read, write: (chunk, _, done) => (serverSide.push(chunk), done()) });
  const serverSide: Duplex = new Duplex({ read, write: (_chunk, _, done) => (isReading ? done() : (resume = done)) });
  const server = await spdyServer(serverSide);
  const opened = new Promise<SpdyStream>((resolve) => server.on('stream', resolve));
  server.start(3.1);
  const client = spdy.connection.create(clientSide, { protocol: 'spdy', isServer: false });
  client.start(3.1);
  client.request({ method: 'POST', path: '/', host: 'node', headers: {} }, () => undefined);
  const stream = await opened;
  stream.respond(200, {});

  isReading = false;
  let accepted = 0;
  // Less than the window of 1 MiB that this client announces, unlike the clients of Kubernetes.
  for (let count = 0; count < 15; count++) stream.write(Buffer.alloc(2 ** 16), () => (accepted += 2 ** 16));
  const finished = once(stream.end(), 'finish');
  // No data is queued until zlib has compressed the response headers, which happens asynchronously.
  while (accepted === 0) await nextTurn();
  for (let turn = 0; turn < 20; turn++) await nextTurn();
  expect(accepted).toBeLessThan(2 ** 19);

  const sent = jest.fn();
  const allSent = framesSent(server, serverSide).then(sent);
  await nextTurn();
  expect(sent).not.toHaveBeenCalled();

  isReading = true;
  resume();
  await Promise.all([finished, allSent]);
  expect(accepted).toBe(15 * 2 ** 16);
});

test('sends the reply to a stream that ends at once, before the socket may be closed', async () => {
  const written: Buffer[] = [];
  const read = (): void => undefined;
  const clientSide: Duplex = new Duplex({ read, write: (chunk, _, done) => (serverSide.push(chunk), done()) });
  const serverSide: Duplex = new Duplex({ read, write: (chunk: Buffer, _, done) => (written.push(chunk), done()) });
  const server = await spdyServer(serverSide);
  const opened = new Promise<SpdyStream>((resolve) => server.on('stream', resolve));
  server.start(3.1);
  const client = spdy.connection.create(clientSide, { protocol: 'spdy', isServer: false });
  client.start(3.1);
  client.request({ method: 'POST', path: '/', host: 'node', headers: {} }, () => undefined);
  const stream = await opened;
  await framesSent(server, serverSide);

  stream.respond(200, {});
  await new Promise<void>((resolve) => stream.end(() => resolve()));
  await framesSent(server, serverSide);
  const [synReply, endOfStream] = ['80030002', '0000000101000000'];
  expect(Buffer.concat(written).toString('hex')).toMatch(new RegExp(`${synReply}.*${endOfStream}$`));
});
