import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from 'node:net';
import { FakeClock } from '#testing';
import { type Exchange } from './exchange';
import { Http2Sessions } from './http2-sessions';
import { headersMs, idleMs, lingerMs } from './server-limits';

describe('a connection of HTTP/2', () => {
  const clock = new FakeClock();
  let onRequest: (exchange: Exchange) => void;
  const onTooManyCancellations = jest.fn();
  const sessions = new Http2Sessions(clock, (exchange) => onRequest(exchange), onTooManyCancellations);
  const server = createServer((socket) => sessions.serve(socket));
  const port = (): number => (server.address() as AddressInfo).port;

  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => void server.close());

  it('is closed if it sends no request, even if the client does not close its side', async () => {
    const client = connectTcp({ host: '127.0.0.1', port: port(), allowHalfOpen: true }).resume();
    const [socket] = (await once(server, 'connection')) as [Socket];
    await clock.advance(headersMs + 2 * lingerMs);
    expect(socket.destroyed).toBe(true);
    client.destroy();
  });

  it('gets GOAWAY without an error after too many cancellations, and completes its other requests', async () => {
    const client = connect(`http://127.0.0.1:${port()}`);
    const goaway = once(client, 'goaway');
    const kept = client.request({ ':path': '/' }).resume();
    const exchange = await new Promise<Exchange>((resolve) => (onRequest = resolve));
    for (let count = 0; count <= 800; count++) {
      const stream = client.request({ ':path': '/' });
      await new Promise((resolve) => (onRequest = resolve));
      stream.close(constants.NGHTTP2_CANCEL);
    }
    expect((await goaway)[0]).toBe(constants.NGHTTP2_NO_ERROR);
    expect(onTooManyCancellations).toHaveBeenCalledTimes(1);
    exchange.send(200, {}, Buffer.from('ok'));
    expect((await once(kept, 'response'))[0]).toMatchObject({ ':status': 200 });
    await once(client, 'close');
  });

  it('stays open during a request, and is closed when it has been idle', async () => {
    const client = connect(`http://127.0.0.1:${port()}`);
    const stream = client.request({ ':path': '/' }).resume();
    const exchange = await new Promise<Exchange>((resolve) => (onRequest = resolve));
    await clock.advance(3 * idleMs);
    exchange.send(200, {}, Buffer.from('ok'));
    await once(stream, 'close');
    await clock.advance(idleMs - 1);
    await new Promise((resolve) => client.ping(resolve));
    expect(client.closed).toBe(false);
    const closed = once(client, 'close');
    await clock.advance(1);
    await closed;
  });
});
