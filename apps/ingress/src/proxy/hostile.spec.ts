import { once } from 'node:events';
import { type Server } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { createServer, type AddressInfo } from 'node:net';
import { FakeClock } from '#testing';
import { type Echo, loopback, ProxyLab, readAll } from '../testing/proxy-lab';

const start = 'POST / HTTP/1.1\r\nHost: a\r\n';
const hidden = 'GET /hidden HTTP/1.1\r\nHost: a\r\n\r\n';

describe('hostile clients', () => {
  let lab: ProxyLab;
  let server: Server | undefined;
  const urls: string[] = [];
  beforeEach(async () => {
    urls.length = 0;
    lab = new ProxyLab();
    await lab.serve([await lab.backend()]);
    [server] = lab.servers;
    server?.on('request', ({ url = '' }) => urls.push(url));
  });
  afterEach(() => lab.stop());

  it.each([
    ['both lengths', `${start}Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n${hidden}`],
    ['two lengths', `${start}Content-Length: 0\r\nContent-Length: ${hidden.length}\r\n\r\n${hidden}`],
    ['two equal lengths', `${start}Content-Length: 0\r\nContent-Length: 0\r\n\r\n`],
    ['a list of lengths', `${start}Content-Length: 0, 0\r\n\r\n`],
    ['a length with a sign', `${start}Content-Length: +0\r\n\r\n`],
    ['an unknown encoding', `${start}Transfer-Encoding: xchunked\r\n\r\n${hidden}`],
    ['two encodings', `${start}Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n0\r\n\r\n`],
    ['a list of encodings', `${start}Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n`],
    ['an encoding in HTTP/1.0', `POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n`],
    ['a space before the colon', `${start}Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n`],
    ['a folded line', `${start}X: 1\r\n Transfer-Encoding: chunked\r\n\r\n`],
    ['a bare line feed', `${start}X: 1\nTransfer-Encoding: chunked\r\n\r\n`],
    ['a bare carriage return', `${start}X: 1\rTransfer-Encoding: chunked\r\n\r\n`],
    ['a null byte', `${start}X: a\0b\r\n\r\n`],
    ['a field without colon', `${start}X\r\n\r\n`],
    ['two hosts', `GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n`],
    ['no host', 'GET / HTTP/1.1\r\n\r\n'],
    ['an invalid host', 'GET / HTTP/1.1\r\nHost: a/b\r\n\r\n'],
    ['a method with spaces', 'GET  / HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['another version', 'GET / HTTP/3.0\r\nHost: a\r\n\r\n'],
    ['a relative path', 'GET x HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a path above the root', 'GET /../x HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a tunnel', 'CONNECT a:1 HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a huge field', `GET / HTTP/1.1\r\nHost: a\r\nX: ${'x'.repeat(40_000)}\r\n\r\n`],
    ['a control character in the path', 'GET /\x01 HTTP/1.0\r\n\r\n'],
    ['endless empty lines', '\r\n'.repeat(20_000)],
    ['a huge path', `GET /${'x'.repeat(40_000)}`],
  ])('get an error for %s, and the backend gets nothing', async (_, request) => {
    const response = await lab.raw(request.replace('\r\nHost: a', '\r\nConnection: close\r\nHost: a'));
    expect(response).toMatch(/^HTTP\/1\.1 (?:4\d\d|501) /);
    expect(response.match(/HTTP\/1\.1/g)).toHaveLength(1);
    expect(urls).toEqual([]);
  });

  it.each([
    ['a size without digits', '\r\n'],
    ['a negative size', '-1\r\n'],
    ['a huge size', 'fffffffff\r\n'],
    ['a bare line feed', '1\nx\r\n0\r\n\r\n'],
    ['data that is longer than its size', '1\r\nxx\r\n0\r\n\r\n'],
    ['a bare line feed in an extension', '1;a\nb\r\nx\r\n0\r\n\r\n'],
    ['an endless extension', `1;${'a'.repeat(20_000)}`],
    ['endless trailers', `0\r\n${'a: b\r\n'.repeat(4000)}`],
  ])('get an error for chunks with %s', async (_, chunks) => {
    expect(await lab.raw(`${start}Transfer-Encoding: chunked\r\n\r\n${chunks}${hidden}`)).toMatch(/^HTTP\/1\.1 400 /);
    expect(urls).not.toContain('/hidden');
  });

  it('cannot send fields that end at the proxy, or remove its own', async () => {
    const fields =
      'Connection: close, X-Secret, X-Forwarded-For, Host\r\nX-Secret: 1\r\nKeep-Alive: 5\r\nTE: trailers\r\nUpgrade: h2c\r\nHTTP2-Settings: x\r\n';
    const response = await lab.raw(`GET / HTTP/1.1\r\nHost: a\r\n${fields}\r\n`);
    const { headers } = JSON.parse(response.slice(response.indexOf('{'))) as Echo;
    expect(headers).toMatchObject({ host: 'a', 'x-forwarded-for': loopback });
    for (const name of ['x-secret', 'keep-alive', 'te', 'upgrade', 'http2-settings'])
      expect(headers).not.toHaveProperty(name);
  });

  it('cannot hide a request in the path or host of HTTP/2', async () => {
    const session = connectHttp2(`http://${loopback}:${lab.port}`);
    const statusOf = async (headers: object): Promise<unknown> => {
      const stream = session.request({ ':path': '/', ':authority': 'a', ...headers });
      stream.resume();
      // Node refuses some of these itself, with an error of the stream.
      const [response] = await once(stream, 'response').catch(() => []);
      return (response as Record<string, unknown> | undefined)?.[':status'];
    };
    expect(await statusOf({})).toBe(200);
    urls.length = 0;
    for (const headers of [
      { ':path': '/hidden HTTP/1.1' },
      { ':path': 'x' },
      { ':authority': 'a b' },
      { ':method': 'GET /hidden' },
    ]) {
      expect(await statusOf(headers)).not.toBe(200);
    }
    expect(urls).toEqual([]);
    session.close();
  });

  it('end only their own request if a response cannot be written in HTTP/2', async () => {
    const backend = await lab.backend(({ url = '' }, response) => {
      const fields = ['Content-Type', 'a', 'Content-Type', 'b', 'Constructor', 'c', 'HTTP2-Settings', 'd'];
      response.writeHead(Number(url.slice(1)), fields).end();
    });
    await lab.serve([backend]);
    const session = connectHttp2(`http://${loopback}:${lab.port}`);
    const headersOf = (path: string) => once(session.request({ ':path': path }).resume(), 'response');
    await expect(headersOf('/999')).rejects.toThrow('NGHTTP2_INTERNAL_ERROR');
    expect((await headersOf('/200'))[0]).toMatchObject({ 'content-type': 'a, b', constructor: 'c' });
    session.close();
  });

  it('cannot read the responses to others, if a backend sends more than one', async () => {
    const connections = new Set<object>();
    const backend = createServer((socket) => {
      connections.add(socket);
      socket
        .on('error', () => undefined)
        .on('data', () => {
          const response = 'HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n';
          socket.write(`${response}1${response}2`);
        });
    }).listen(0, loopback);
    await once(backend, 'listening');
    await lab.serve([{ address: loopback, port: (backend.address() as AddressInfo).port }]);
    expect([(await lab.get('/')).body, (await lab.get('/')).body]).toEqual(['1', '1']);
    expect(connections.size).toBe(2);
    await lab.plane.stop();
    await new Promise((resolve) => backend.close(resolve));
  });

  it.each([
    ['an invalid status line', 'HTTP/1.1 OK\r\n\r\n'],
    ['a bare carriage return in its only line', 'HTTP/1.1 200 OK\r\rX: 1\r\n\r\n'],
    ['two encodings', `HTTP/1.1 200 OK\r\n${'Transfer-Encoding: chunked\r\n'.repeat(2)}\r\n0\r\n\r\n`],
    ['an invalid field', 'HTTP/1.1 200 OK\r\nX : 1\r\n\r\n'],
    ['two lengths', 'HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxx'],
    ['a switch of protocols that nobody asked for', 'HTTP/1.1 101 Switching Protocols\r\n\r\n'],
  ])('get 502 if the backend responds with %s', async (_, response) => {
    const backend = createServer(
      (socket) => void socket.on('error', () => undefined).once('data', () => socket.write(response)),
    ).listen(0, loopback);
    await once(backend, 'listening');
    await lab.serve([{ address: loopback, port: (backend.address() as AddressInfo).port }]);
    expect((await lab.get('/')).status).toBe(502);
    await lab.plane.stop();
    await new Promise((resolve) => backend.close(resolve));
  });

  it('notice that a response is incomplete', async () => {
    const backend = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nx'));
    }).listen(0, loopback);
    await once(backend, 'listening');
    await lab.serve([{ address: loopback, port: (backend.address() as AddressInfo).port }]);
    await expect(lab.get('/')).rejects.toThrow('aborted');
    await lab.plane.stop();
    await new Promise((resolve) => backend.close(resolve));
  });
});

describe('slow clients', () => {
  const first = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n';
  const forever = 1e9;
  const clock = new FakeClock();
  const lab = new ProxyLab({}, clock);
  const urls: string[] = [];
  beforeAll(async () => {
    const limits = { bodyBytes: 0, connectMs: forever, sendMs: forever, readMs: forever };
    await lab.serve([await lab.backend()], { route: { limits } });
    lab.servers[0]?.on('request', ({ url = '' }) => urls.push(url));
  });
  afterAll(() => lab.stop());

  /** Advances the clock until the connection has ended. */
  async function untilClosed(response: Promise<string>): Promise<string> {
    let isOver = false;
    void response.then(() => (isOver = true));
    while (!isOver) await clock.advance(1_000);
    return response;
  }

  it.each([
    ['the head', 'GET /slow HTTP/1.1\r\nHost: a\r\nX: ', 1],
    ['the body', 'POST /slow HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nx', 2],
  ])('get 408 while %s is incomplete', async (_, text, requests) => {
    urls.length = 0;
    const socket = lab.dial();
    const response = readAll(socket);
    // The complete request before it shows that the incomplete one has arrived.
    socket.write(first + text, 'latin1');
    while (urls.length < requests || socket.bytesRead === 0) await new Promise((resolve) => setImmediate(resolve));
    expect(await untilClosed(response)).toMatch(/^HTTP\/1\.1 200 [^]*HTTP\/1\.1 408 /);
  });

  it('lose their connection when they send nothing', async () => {
    expect(await untilClosed(readAll(lab.dial()))).toBe('');
  });
});
