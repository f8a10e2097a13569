import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { groupParts, partBytes } from '../../core/cache/encoded-parts';
import { type Head } from './exchange';
import { Http1Exchange } from './http1-exchange';
import { addWarnings, send, sendPlain } from './send';

test('warnings are headers in UTF-8, except for texts with control characters', () => {
  const head: Head = {};
  addWarnings(head, ['costs 1 €', 'two\nlines']);
  addWarnings(head, ['say "no"']);
  const sent = (head['warning'] as string[]).map((value) => Buffer.from(value, 'latin1').toString('utf8'));
  expect(sent).toEqual(['299 - "costs 1 €"', '299 - "say \\"no\\""']);
});

test.each([
  ['GET', 10, 10],
  ['GET', 1_000_000, 1_000_000],
  ['HEAD', 1_000_000, 0],
])('a %s request for %i bytes gets %i, and their length', async (method, length, received) => {
  const server = createServer((incoming, response) =>
    sendPlain(new Http1Exchange(incoming, response), 200, { 'x-first': 'a' }, Buffer.alloc(length, 'x')),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port, method, agent: false }, resolve).on('error', reject).end();
    });
    expect(response.headers).toMatchObject({ 'content-length': String(length), 'x-first': 'a' });
    expect(String(await buffer(response))).toBe('x'.repeat(received));
  } finally {
    server.close();
  }
});

test('a large response arrives completely, whatever the sizes of its pieces', async () => {
  const sizes = [10, partBytes - 5, 3, 3 * partBytes, 1, partBytes, 7];
  const pieces = sizes.map((size, index) => Buffer.alloc(size, index + 65));
  const server = createServer(
    (incoming, response) => void send(new Http1Exchange(incoming, response), 200, {}, groupParts(pieces)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port, agent: false }, resolve).on('error', reject).end();
    });
    const received = await buffer(response);
    expect(received.equals(Buffer.concat(pieces))).toBe(true);
    expect(response.headers['content-length']).toBe(String(received.length));
  } finally {
    server.close();
  }
});

test('sending ends when the client disconnects', async () => {
  const pieces = Array.from({ length: 200 }, () => Buffer.alloc(partBytes, 'x'));
  let sent: Promise<void> | undefined;
  const server = createServer((incoming, response) => {
    sent = send(new Http1Exchange(incoming, response), 200, {}, groupParts(pieces));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const sending = request({ host: '127.0.0.1', port, agent: false }).on('error', () => undefined);
  sending.end();
  const [response] = (await once(sending, 'response')) as [IncomingMessage];
  response.destroy();
  await expect(sent).resolves.toBeUndefined();
  server.close();
});
