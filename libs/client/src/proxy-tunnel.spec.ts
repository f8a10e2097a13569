import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, type Socket } from 'node:net';
import { HttpConnection } from './http-client';
import { loadKubeconfig } from './load-kubeconfig';

const api = createServer((request, response) => response.end(JSON.stringify(request.headersDistinct)));
/** Stands for the only way to the host `api.invalid`. */
const proxy = createServer().on('connect', ({ url, headers }, socket: Socket) => {
  const isAllowed = url === 'api.invalid:80' && headers['proxy-authorization'] === `Basic ${btoa('ann:p@ss')}`;
  if (!isAllowed) return void socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  api.emit('connection', socket);
});
const addressOf = (server: Server): string => `127.0.0.1:${(server.address() as AddressInfo).port}`;

beforeAll(() => once(proxy.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void proxy.close());

async function headersSent(password: string, user: object = {}): Promise<unknown> {
  const cluster = { server: 'http://api.invalid', 'proxy-url': `http://ann:${password}@${addressOf(proxy)}` };
  const content = JSON.stringify({
    contexts: [{ name: 'east', context: { cluster: 'east', user: 'ann' } }],
    clusters: [{ name: 'east', cluster }],
    users: [{ name: 'ann', user }],
  });
  const connection = new HttpConnection({ ...(await loadKubeconfig({ content, context: 'east' })), userAgent: 'test' });
  try {
    return (await connection.call({ method: 'GET', path: '/' })).body;
  } finally {
    await connection.close();
  }
}

it('sends requests through the proxy of the kubeconfig, as the user to impersonate', async () => {
  const user = { as: 'jörg', 'as-uid': '7', 'as-groups': ['a', 'b'], 'as-user-extra': { 'x.io/scope': ['view'] } };
  expect(await headersSent('p%40ss', user)).toMatchObject({
    'impersonate-user': ['j\xc3\xb6rg'],
    'impersonate-uid': ['7'],
    'impersonate-group': ['a', 'b'],
    'impersonate-extra-x.io%2fscope': ['view'],
  });
});

it('reports a refusal of the proxy without the password', async () => {
  await expect(headersSent('wrong')).rejects.toThrow(
    `GET http://api.invalid/: the proxy ${addressOf(proxy)} did not connect to api.invalid:80: 407`,
  );
});
