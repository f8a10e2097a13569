import { once } from 'node:events';
import { type AddressInfo } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { WebSocketServer } from 'ws';
import { execInPod, type ExecRequest } from './exec';

describe('execInPod', () => {
  let server: WebSocketServer;
  beforeEach(() => once((server = new WebSocketServer({ host: '127.0.0.1', port: 0 })), 'listening'));
  afterEach(() => new Promise((resolve) => server.close(resolve)));

  function exec(request: Partial<ExecRequest> = {}) {
    const access = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}/prefix` };
    const pod = { metadata: { namespace: 'shop', name: 'web' } };
    return execInPod(access, pod, { container: 'app', command: ['cat', '-'], stderr: new PassThrough(), ...request });
  }

  it('connects the streams, and resolves with the status', async () => {
    server.on('connection', (socket, { url }) => {
      socket.send(`\x02${url}`);
      socket.on('message', (data: Buffer) => {
        if (data[0] === 0) return socket.send(`\x01${data.toString('utf8', 1)}`);
        socket.send('\x03{"status":"Success"}');
        socket.close();
      });
    });
    const [stdin, stdout, stderr] = [Readable.from([Buffer.from('hello')]), new PassThrough(), new PassThrough()];
    expect(await exec({ stdin, stdout, stderr })).toEqual({ status: 'Success' });
    expect(String(stdout.read())).toBe('hello');
    expect(String(stderr.read())).toBe(
      '/prefix/api/v1/namespaces/shop/pods/web/exec?container=app&stdin=true&stdout=true&stderr=true&command=cat&command=-',
    );
  });

  it('has no status if the connection closes early', async () => {
    server.on('connection', (socket) => socket.terminate());
    expect(await exec()).toBeUndefined();
  });

  it('rejects with the response to a refused upgrade', async () => {
    server.shouldHandle = () => false;
    await expect(exec()).rejects.toThrow('Bad Request');
  });

  it.each(['during', 'after'])('closes the connection if it is aborted %s the handshake', async (when) => {
    const abort = new AbortController();
    if (when === 'during') server.on('headers', () => abort.abort());
    await expect(exec({ signal: abort.signal, onTerminal: () => abort.abort() })).rejects.toThrow('aborted');
  });
});
