import { once } from 'node:events';
import { createServer as createHttp2Server, connect as connectHttp2 } from 'node:http2';
import { type AddressInfo } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { systemClock } from '#machinery';
import { createCa } from '#pki';
import { selfSigned } from '../testing/certificates';
import { planes } from '../testing/nginx-plane';
import { ask, type Echo, limits, loopback, ProxyLab, readAll, route } from '../testing/proxy-lab';

describe.each(planes)('the data plane, with %s', (name, createPlane) => {
  let lab: ProxyLab;
  beforeEach(() => {
    lab = new ProxyLab({}, systemClock, createPlane);
  });
  afterEach(() => lab.stop());

  it('forwards requests with their body, and says where they come from', async () => {
    await lab.serve([await lab.backend()]);
    const response = await lab.get('/cart?id=1', {
      method: 'POST',
      body: 'tea',
      headers: { host: 'shop.example.com', 'x-forwarded-for': '8.8.8.8', proxy: 'evil', x_user: 'admin', 'x-own': '1' },
    });
    expect(response.status).toBe(200);
    const seen = JSON.parse(response.body) as Echo;
    expect(seen).toMatchObject({ method: 'POST', url: '/cart?id=1', body: 'tea' });
    expect(seen.headers).toMatchObject({
      host: 'shop.example.com',
      'x-forwarded-for': loopback,
      'x-original-forwarded-for': '8.8.8.8',
      'x-forwarded-host': 'shop.example.com',
      'x-forwarded-port': String(lab.port),
      'x-forwarded-proto': 'http',
      'x-real-ip': loopback,
      'x-own': '1',
      'x-request-id': expect.stringMatching(/^[\da-f]{32}$/),
    });
    expect(response.headers.server).toBe('nestor');
    expect(Object.keys(seen.headers)).not.toContain('proxy');
    expect(Object.keys(seen.headers)).not.toContain('x_user');
  });

  it('chooses the route by host and path', async () => {
    const responds = (text: string) => lab.backend((_, response) => void response.end(text));
    const table = {
      listeners: [
        {
          port: 80,
          hosts: [
            {
              name: 'a.example.com',
              routes: [
                route('/', { backends: [{ name: 'root', weight: 1 }] }),
                route('/docs/', { backends: [{ name: 'docs', weight: 1 }] }),
                route('', {
                  path: { type: 'exact' as const, value: '/docs/one' },
                  backends: [{ name: 'exact', weight: 1 }],
                }),
              ],
            },
            { name: '*.example.com', routes: [route('/', { backends: [{ name: 'wildcard', weight: 1 }] })] },
          ],
        },
      ],
      backends: {
        root: { protocol: 'http' as const, endpoints: [await responds('root')] },
        docs: { protocol: 'http' as const, endpoints: [await responds('docs')] },
        exact: { protocol: 'http' as const, endpoints: [await responds('exact')] },
        wildcard: { protocol: 'http' as const, endpoints: [await responds('wildcard')] },
      },
    };
    await lab.plane.apply(table);
    const body = async (host: string, path: string) => (await lab.get(path, { headers: { host } })).body;
    expect(await body('a.example.com', '/docs')).toBe('docs');
    expect(await body('A.example.com:80', '/docs/two')).toBe('docs');
    expect(await body('a.example.com', '/docs/one')).toBe('exact');
    expect(await body('a.example.com', '/docs2')).toBe('root');
    expect(await body('a.example.com', '/x/..%2fdocs/one')).toBe('exact');
    expect(await body('b.example.com', '/')).toBe('wildcard');
    expect((await lab.get('/', { headers: { host: 'c.b.example.com' } })).status).toBe(404);
    expect((await lab.get('/', { headers: { host: 'example.com' } })).status).toBe(404);
  });

  it('balances requests, and tries another endpoint if one refuses the connection', async () => {
    const endpoints = await Promise.all(
      ['a', 'b'].map((text) => lab.backend((_, response) => void response.end(text))),
    );
    const gone = { address: loopback, port: 1 };
    await lab.serve([...endpoints, gone]);
    const seen: string[] = [];
    for (let count = 0; count < 6; count++) seen.push((await lab.get('/')).body);
    // Each worker of nginx has a sequence of its own.
    if (name === 'nginx') expect(new Set(seen)).toEqual(new Set(['a', 'b']));
    else expect(seen.sort()).toEqual(['a', 'a', 'a', 'a', 'b', 'b']);
    await lab.serve([gone]);
    expect((await lab.get('/')).status).toBe(502);
    await lab.serve([]);
    expect((await lab.get('/')).status).toBe(503);
  });

  it('keeps connections to clients and backends open', async () => {
    const connections = new Set();
    await lab.serve([
      await lab.backend((received, response) => (connections.add(received.socket), void response.end('ok'))),
    ]);
    const socket = lab.dial();
    const all = readAll(socket);
    // The second request arrives with the first.
    socket.write('GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n');
    socket.write('GET /3 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    expect((await all).match(/HTTP\/1.1 200 OK/g)).toHaveLength(3);
    expect(connections.size).toBe(1);
  });

  it('streams server-sent events and large bodies', async () => {
    const big = 'x'.repeat(3 << 20);
    let finish: (() => void) | undefined;
    const endpoint = await lab.backend((received, response) => {
      if (received.url === '/big') return void response.end(big);
      response.writeHead(200, { 'content-type': 'text/event-stream' });
      response.write('data: 1\n\n');
      finish = () => response.end('data: 2\n\n');
    });
    await lab.serve([endpoint]);
    const socket = lab.dial().setEncoding('latin1');
    socket.write('GET /events HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
    let received = '';
    while (!received.includes('data: 1')) received += String((await once(socket, 'data'))[0]);
    const rest = readAll(socket);
    finish?.();
    expect(await rest).toContain('data: 2');
    expect((await lab.get('/big')).body).toBe(big);
    await lab.serve([await lab.backend()]);
    const reply = await lab.get('/', { method: 'PUT', body: big, headers: { 'transfer-encoding': 'chunked' } });
    expect((JSON.parse(reply.body) as Echo).body).toBe(big);
  });

  it('forwards WebSocket connections', async () => {
    const endpoint = await lab.backend();
    await lab.serve([endpoint]);
    const [server] = lab.servers;
    server?.on('upgrade', (_received, socket, head) => {
      socket.write(
        'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nX-Own: 1\r\n\r\nhello',
      );
      if (head.length > 0) socket.write(head);
      socket.pipe(socket);
    });
    const socket = lab.dial().setEncoding('latin1');
    socket.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nearly');
    let received = '';
    while (!received.endsWith('early')) received += String((await once(socket, 'data'))[0]);
    expect(received).toMatch(/^HTTP\/1.1 101 [^]*upgrade: websocket\r\n[^]*x-own: 1\r\n[^]*helloearly$/);
    const rest = readAll(socket);
    // nginx does not wait for the response to a connection that the client has closed in one direction.
    if (name === 'nginx') socket.destroy();
    else socket.end('late');
    expect(await rest).toBe(name === 'nginx' ? '' : 'late');
  });

  it('refuses bodies that are too large, and returns 504 for backends that are too slow', async () => {
    const silent = await lab.backend(() => undefined);
    await lab.serve([await lab.backend()], { route: { limits: { ...limits, bodyBytes: 10 } } });
    expect((await lab.get('/', { method: 'POST', body: 'x'.repeat(11) })).status).toBe(413);
    const chunked = { method: 'POST', body: 'x'.repeat(11), headers: { 'transfer-encoding': 'chunked' } };
    expect((await lab.get('/', chunked)).status).toBe(413);
    await lab.serve([silent], { route: { limits: { ...limits, readMs: 1 } } });
    expect((await lab.get('/')).status).toBe(504);
  });

  it('serves HTTP/1.1 and HTTP/2 with the certificate of the name', async () => {
    const now = Date.now();
    const [shop, other] = [await createCa('shop', now), await createCa('other', now)];
    const certificates = [
      { hosts: ['shop.example.com'], ...shop },
      { hosts: ['*.example.org'], ...other },
    ];
    const endpoint = await lab.backend();
    await lab.serve([endpoint], { certificates });
    const port = lab.plane.portOf(443);
    for (const [servername, ca] of [
      ['shop.example.com', shop],
      ['a.example.org', other],
    ] as const) {
      const session = connectHttp2(`https://${loopback}:${port}`, {
        servername,
        ca: ca.certificatePem,
        checkServerIdentity: () => undefined,
      });
      const stream = session.request({
        ':method': 'POST',
        ':path': '/x',
        ':authority': servername,
        cookie: ['a=1', 'b=2'],
      });
      stream.end('body');
      let body = '';
      for await (const data of stream.setEncoding('utf8')) body += String(data);
      const seen = JSON.parse(body) as Echo;
      expect(seen).toMatchObject({ method: 'POST', url: '/x', body: 'body' });
      expect(seen.headers).toMatchObject({ host: servername, cookie: 'a=1; b=2', 'x-forwarded-proto': 'https' });
      session.close();
    }
    const plain = ask({ protocol: 'http:', host: loopback, port, path: '/' });
    expect(
      await plain.then(
        ({ status }) => status,
        () => 400,
      ),
    ).toBe(400);
  });

  it('serves certificates with another type of key than the key of the default one', async () => {
    const rsa = await selfSigned([{ type: 'dns', value: 'shop.example.com' }], 'rsa');
    await lab.plane.stop();
    lab = new ProxyLab({ fallbackCertificate: await createCa('own', Date.now()) }, systemClock, createPlane);
    await lab.serve([await lab.backend()], { certificates: [{ hosts: ['shop.example.com'], ...rsa }] });
    const socket = connectTls({
      host: loopback,
      port: lab.plane.portOf(443),
      servername: 'shop.example.com',
      rejectUnauthorized: false,
    });
    await once(socket, 'secureConnect');
    expect(socket.getPeerX509Certificate()?.publicKey.asymmetricKeyType).toBe('rsa');
    socket.destroy();
  });

  it('has other hosts and TLS for the same port of other addresses', async () => {
    const own = '127.0.0.2';
    const responds = async (text: string) => ({
      protocol: 'http' as const,
      endpoints: [await lab.backend((_, response) => void response.end(text))],
    });
    const hosts = (name: string) => [{ name: '*', routes: [route('/', { backends: [{ name, weight: 1 }] })] }];
    await lab.plane.stop();
    lab = new ProxyLab(
      { host: '0.0.0.0', fallbackCertificate: await createCa('own', Date.now()) },
      systemClock,
      createPlane,
    );
    await lab.plane.apply({
      listeners: [
        { port: 80, hosts: hosts('shared') },
        { port: 80, address: own, certificates: [], hosts: hosts('own') },
      ],
      backends: { shared: await responds('shared'), own: await responds('own') },
    });
    expect((await lab.get('/')).body).toBe('shared');
    const session = connectHttp2(`https://${own}:${lab.port}`, { rejectUnauthorized: false });
    let body = '';
    for await (const data of session.request({ ':path': '/' }).setEncoding('utf8')) body += String(data);
    expect(body).toBe('own');
    session.close();
  });

  it('refuses requests on a connection for a host of another owner', async () => {
    const certificates = [{ hosts: ['*'], ...(await createCa('any', Date.now())) }];
    const hosts = [{ name: '*', routes: [route('/')] }];
    await lab.plane.apply({
      listeners: [{ port: 443, certificates, hosts, serverNames: ['*', '*.a.com'] }],
      backends: { main: { protocol: 'http', endpoints: [await lab.backend()] } },
    });
    const session = connectHttp2(`https://${loopback}:${lab.plane.portOf(443)}`, {
      servername: 'x.a.com',
      rejectUnauthorized: false,
    });
    const ask = async (host: string) => {
      const stream = session.request({ ':path': '/', ':authority': host });
      const [headers] = (await once(stream, 'response')) as [{ ':status': number }];
      stream.resume();
      return headers[':status'];
    };
    expect([await ask('x.a.com'), await ask('y.a.com'), await ask('b.com')]).toEqual([200, 200, 421]);
    session.close();
  });

  it('forwards gRPC with its trailers, with and without TLS', async () => {
    const server = createHttp2Server((received, response) => {
      response.writeHead(200, { 'content-type': 'application/grpc' });
      received.on('data', (data: Buffer) => void response.write(data));
      received.on('end', () => {
        response.addTrailers({ 'grpc-status': '0' });
        response.end();
      });
    });
    server.listen(0, loopback);
    await once(server, 'listening');
    const endpoint = { address: loopback, port: (server.address() as AddressInfo).port };
    const certificates = [{ hosts: ['*'], ...(await createCa('any', Date.now())) }];
    await lab.serve([endpoint], { protocol: 'grpc', certificates });
    const withTls = `https://${loopback}:${lab.plane.portOf(443)}`;
    // Without TLS, nginx needs version 1.25.1 for it.
    for (const url of name === 'nginx' ? [withTls] : [withTls, `http://${loopback}:${lab.port}`]) {
      const session = connectHttp2(url, { rejectUnauthorized: false });
      const stream = session.request({
        ':method': 'POST',
        ':path': '/s/M',
        te: 'trailers',
        'content-type': 'application/grpc',
      });
      const trailers = once(stream, 'trailers');
      stream.end('message');
      let body = '';
      for await (const data of stream.setEncoding('utf8')) body += String(data);
      expect(body).toBe('message');
      expect((await trailers)[0]).toMatchObject({ 'grpc-status': '0' });
      session.close();
    }
    await lab.plane.stop();
    await new Promise((resolve) => server.close(resolve));
  });

  it('responds to gRPC with a status of gRPC if there is no route', async () => {
    await lab.serve([], { hosts: [], certificates: [{ hosts: ['*'], ...(await createCa('any', Date.now())) }] });
    const session = connectHttp2(`https://${loopback}:${lab.plane.portOf(443)}`, { rejectUnauthorized: false });
    const stream = session.request({ ':method': 'POST', ':path': '/s/M', 'content-type': 'application/grpc' });
    stream.end('message');
    const [headers] = (await once(stream, 'response')) as [object];
    const unimplemented = { 'grpc-status': '12', 'grpc-message': 'no rule for this host and path' };
    expect(headers).toMatchObject({ ':status': 200, 'content-type': 'application/grpc', ...unimplemented });
    stream.resume();
    session.close();
  });

  it('completes current requests when it stops, and accepts no others', async () => {
    let finish: (() => void) | undefined;
    const started = new Promise<void>((resolve) => {
      void lab
        .backend((_, response) => {
          finish = () => response.end('done');
          resolve();
        })
        .then((endpoint) => lab.serve([endpoint]))
        .then(() => (reply = lab.get('/')));
    });
    let reply: ReturnType<ProxyLab['get']> | undefined;
    await started;
    const { port } = lab;
    const stopped = lab.plane.stop();
    // nginx stops in a process of its own, a moment later.
    if (name !== 'nginx') await expect(ask({ host: loopback, port, path: '/' })).rejects.toThrow('ECONNREFUSED');
    finish?.();
    expect((await reply)?.body).toBe('done');
    await stopped;
  });
});

it('applies the next table while a request to a removed port is in progress', async () => {
  const lab = new ProxyLab();
  let finish: (() => void) | undefined;
  let onStarted: (() => void) | undefined;
  const started = new Promise<void>((resolve) => (onStarted = resolve));
  const endpoint = await lab.backend((_, response) => {
    finish = () => response.end('done');
    onStarted?.();
  });
  const hosts = [{ name: '*', routes: [route('/')] }];
  const backends = { main: { protocol: 'http' as const, endpoints: [endpoint] } };
  await lab.plane.apply({ listeners: [{ port: 443, hosts }], backends });
  const reply = ask({ host: loopback, port: lab.plane.portOf(443), path: '/' });
  await started;
  await lab.plane.apply({ listeners: [{ port: 80, hosts }], backends });
  expect(lab.port).toBeGreaterThan(0);
  finish?.();
  expect((await reply).body).toBe('done');
  await lab.stop();
});
