import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { Agent, createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createCa } from '#pki';
import { FakeClock } from '#testing';
import { sendRequest } from './send-request';

const timeoutMs = 30_000;

describe('sendRequest', () => {
  let server: Server;

  /** Resolves with `127.0.0.1:<port>`. */
  async function listen(created: Server): Promise<string> {
    server = created.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }
  const serve = (listener: RequestListener): Promise<string> => listen(createServer(listener));

  /** Resolves when the next request arrives, with a promise of the end of its connection. */
  async function nextRequest(): Promise<{ closed: Promise<unknown> }> {
    const [{ socket }] = (await once(server, 'request')) as [IncomingMessage];
    return { closed: new Promise((resolve) => socket.once('close', resolve)) };
  }

  afterEach(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  it('sends the method, headers and body, and resolves with a response of any status', async () => {
    const host = await serve(({ method, url, headers }, response) => {
      void text(response.req).then((body) =>
        response.writeHead(503, { 'retry-after': '7' }).end(`${method} ${url} ${headers.accept} ${body}`),
      );
    });
    const options = { timeoutMs, method: 'POST', headers: { accept: 'text/plain' }, body: 'grüße' };
    expect(await sendRequest(`http://${host}/a?b=c`, options)).toMatchObject({
      status: 503,
      headers: { 'retry-after': '7' },
      text: 'POST /a?b=c text/plain grüße',
    });
  });

  it('does not follow a redirect', async () => {
    const host = await serve((_, response) => response.writeHead(302, { location: '/' }).end());
    expect(await sendRequest(`http://${host}`, { timeoutMs })).toMatchObject({ status: 302 });
  });

  it('verifies the certificate unless told otherwise', async () => {
    const { certificatePem: cert, keyPem: key } = await createCa('test', Date.now());
    const host = await listen(createHttpsServer({ cert, key }, (_, response) => response.end('ok')));
    await expect(sendRequest(`https://${host}`, { timeoutMs })).rejects.toMatchObject({
      code: expect.stringMatching(/SELF_SIGNED|UNABLE_TO_VERIFY/),
    });
    expect(await sendRequest(`https://${host}`, { timeoutMs, rejectUnauthorized: false })).toMatchObject({
      text: 'ok',
    });
  });

  (process.platform === 'win32' ? it.skip : it)('uses a Unix socket, and names it in errors', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'http-'));
    const socketPath = join(directory, 'socket');
    const send = (): Promise<unknown> => sendRequest('http://localhost/status', { timeoutMs, socketPath });
    try {
      await expect(send()).rejects.toThrow(`the request to ${socketPath} failed: connect ENOENT`);
      server = createServer((request, response) => response.end(request.url)).listen(socketPath);
      await once(server, 'listening');
      expect(await send()).toMatchObject({ text: '/status' });
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it('uses the connection that the caller creates', async () => {
    const port = Number((await serve((_, response) => response.end('ok'))).split(':')[1]);
    const createConnection = jest.fn(() => connect(port, '127.0.0.1'));
    expect(await sendRequest(`http://127.0.0.1:${port}`, { timeoutMs, createConnection })).toMatchObject({
      text: 'ok',
    });
    expect(createConnection).toHaveBeenCalledTimes(1);
  });

  it('keeps a connection open only for an agent', async () => {
    const host = await serve(({ socket }, response) => response.end(String(socket.remotePort)));
    const clientPort = async (agent?: Agent): Promise<string> =>
      (await sendRequest(`http://${host}`, { timeoutMs, agent })).text;
    const agent = new Agent({ keepAlive: true });
    expect(await clientPort(agent)).toBe(await clientPort(agent));
    expect(await clientPort()).not.toBe(await clientPort());
    agent.destroy();
  });

  it('gives up on a silent server, and names it without the path and the login', async () => {
    const clock = new FakeClock();
    const host = await serve(() => undefined);
    const failure = sendRequest(`http://user:secret@${host}/secret`, { timeoutMs, clock }).catch(
      (error: unknown) => error,
    );
    const { closed } = await nextRequest();
    await clock.advance(timeoutMs);
    expect(await failure).toMatchObject({
      message: `the request to ${host} failed: timed out after 30 s`,
      code: 'ETIMEDOUT',
      status: undefined,
    });
    await closed;
  });

  it('gives up on a body that keeps trickling', async () => {
    const host = await serve((_, response) => {
      const timer = setInterval(() => response.write('.'), 5);
      response.on('close', () => clearInterval(timer));
    });
    const failure = sendRequest(`http://${host}`, { timeoutMs: 300 }).catch((error: unknown) => error);
    expect(await failure).toMatchObject({ code: 'ETIMEDOUT' });
  });

  it('accepts a body of maxBytes, and rejects a larger one', async () => {
    const host = await serve((_, response) => response.end('12345'));
    expect(await sendRequest(`http://${host}`, { timeoutMs, maxBytes: 5 })).toMatchObject({ text: '12345' });
    await expect(sendRequest(`http://${host}`, { timeoutMs, maxBytes: 4 })).rejects.toMatchObject({
      reason: 'the response has more than 4 bytes',
      code: 'EMSGSIZE',
      status: 200,
    });
  });

  it.each<[string, RequestListener, number | undefined]>([
    ['before the response', ({ socket }) => socket.resetAndDestroy(), undefined],
    ['within the body', ({ socket }, response) => response.write('half', () => socket.end()), 200],
  ])('rejects if the connection breaks %s', async (_, listener, status) => {
    const host = await serve(listener);
    await expect(sendRequest(`http://${host}`, { timeoutMs })).rejects.toMatchObject({ code: 'ECONNRESET', status });
  });

  it('resolves if the server switches protocols unasked', async () => {
    const host = await serve(({ socket }) =>
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'),
    );
    expect(await sendRequest(`http://${host}`, { timeoutMs })).toMatchObject({ status: 101, text: '' });
  });

  it('rejects with the reason of the signal, and closes the connection', async () => {
    const host = await serve((_, response) => response.write('half'));
    const stopping = new AbortController();
    const reason = new Error('stopping');
    const send = (): Promise<unknown> =>
      sendRequest(`http://${host}`, { timeoutMs, signal: stopping.signal }).catch((error: unknown) => error);
    const failure = send();
    const { closed } = await nextRequest();
    stopping.abort(reason);
    expect(await failure).toBe(reason);
    await closed;
    expect(await send()).toBe(reason);
  });
});
