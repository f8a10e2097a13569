import { once } from 'node:events';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { pollUntil, systemClock } from '#machinery';
import { SharedPort } from './shared-port';

afterEach(() => jest.restoreAllMocks());

it.each([
  ['HTTP/2', 'PRI * HT', 'TP/2.0\r\n\r\nSM\r\n\r\n'],
  ['HTTP/1.1', 'P', 'OST /v3/kv/range HTTP/1.1\r\n\r\n'],
])(
  'recognizes %s if its first bytes arrive in two chunks, and passes all of them on',
  async (protocol, first, rest) => {
    const createServer = jest.spyOn(net, 'createServer');
    const chosen = Promise.withResolvers<[string, net.Socket]>();
    const port = new SharedPort({
      onHttp2: (socket) => chosen.resolve(['HTTP/2', socket]),
      onHttp1: (socket) => chosen.resolve(['HTTP/1.1', socket]),
      onRefused: () => undefined,
    });
    const connection = once(createServer.mock.results[0]!.value as net.Server, 'connection');
    const client = net.connect({ host: '127.0.0.1', port: await port.listen('127.0.0.1', 0), noDelay: true });
    try {
      const [accepted] = (await connection) as [net.Socket];
      client.write(first);
      // Otherwise TCP may join the two chunks.
      await pollUntil(systemClock, { timeoutMs: 5_000, intervalMs: 1 }, () => accepted.bytesRead > 0);
      client.end(rest);
      const [found, socket] = await chosen.promise;
      expect([found, await text(socket)]).toEqual([protocol, first + rest]);
    } finally {
      client.destroy();
      port.close();
      await port.destroy();
    }
  },
);
