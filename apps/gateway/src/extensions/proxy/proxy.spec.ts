import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { type AddressInfo, type Server } from 'node:net';
import { type Duplex } from 'node:stream';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type KeyPair, createCa, issueCertificate, kubeletClientRequest } from '#pki';
import { type TestResponse, type CallOptions, type Harness, startHarness } from '../../testing/harness';
import { Http2Client, responseOf } from '../../testing/http2-client';
import { type NodeAgentFixture, startNodeAgent } from '../../testing/node-agent';

const pods = '/api/v1/namespaces/default/pods';
const services = '/api/v1/namespaces/default/services';
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';
const portOf = (server: Server): number => (server.address() as AddressInfo).port;

describe('proxies', () => {
  let ca: KeyPair;
  let harness: Harness;
  /** The server in the pod. */
  let backend: http.Server;
  /** The agent of the pod's node, which connects tunnels to the backend. */
  let agent: NodeAgentFixture;
  let tunnels: string[];

  const call = (method: string, path: string, options?: CallOptions): Promise<TestResponse> =>
    harness.call(method, path, options);
  const made = async (path: string, body: { metadata: { name: string }; status?: object }): Promise<void> => {
    const { status, body: object } = await call('POST', path, { body });
    expect(status).toBe(201);
    if (body.status === undefined) return;
    const response = await call('PUT', `${path}/${body.metadata.name}/status`, {
      body: { ...(object as object), status: body.status },
    });
    expect(response.status).toBe(200);
  };

  beforeAll(async () => {
    const now = Date.now();
    ca = await createCa('test', now);
    const client = await issueCertificate(ca, kubeletClientRequest(), now);
    backend = http.createServer((request, response) => {
      if (request.url === '/moved') return response.writeHead(302, { location: '/there/' }).end();
      if (request.url === '/broken') return response.write('half', () => response.destroy());
      if (request.url === '/early') return response.writeHead(413, { 'http2-settings': 'a' }).end('too large');
      if (request.url === '/cookie') return response.writeHead(200, { 'set-cookie': 'a'.repeat(20_000) }).end();
      if (request.url === '/host') return response.end(request.headers['x-forwarded-host']);
      if (request.url === '/page') {
        response.writeHead(200, { 'content-type': 'text/html; charset=utf-8', 'content-encoding': 'gzip' });
        return response.end(gzipSync('<a href="/there">there</a>'));
      }
      let body = '';
      request.on('data', (chunk: Buffer) => (body += chunk.toString()));
      return request.on('end', () => {
        const { authorization, 'impersonate-user': impersonated, 'x-forwarded-uri': uri } = request.headers;
        const told = { method: request.method, url: request.url, body, authorization, impersonated, uri };
        response.writeHead(207, { 'content-type': 'application/json', 'set-cookie': ['a=1', 'b=2'] });
        response.end(JSON.stringify(told));
      });
    });
    backend.on('upgrade', (_request, socket: Duplex) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
      socket.on('error', () => undefined).pipe(socket);
    });
    await once(backend.listen(0, '127.0.0.1'), 'listening');
    agent = await startNodeAgent(ca, (port) => (port === 1 ? undefined : portOf(backend)));
    const { tunnels: opened } = agent;
    tunnels = opened;

    const agents = {
      certificatePem: client.certificatePem,
      keyPem: client.keyPem,
      caPem: ca.certificatePem,
    };
    harness = await startHarness(undefined, { agents: () => agents });
    const addresses = [{ type: 'InternalIP', address: '127.0.0.1' }];
    const daemonEndpoints = { kubeletEndpoint: { Port: agent.port } };
    await made('/api/v1/nodes', { metadata: { name: 'n1' }, status: { addresses, daemonEndpoints } });
    const containers = [{ name: 'main', image: 'web', ports: [{ containerPort: 8080 }] }];
    const serviceAccount = await call('POST', '/api/v1/namespaces/default/serviceaccounts', {
      body: { metadata: { name: 'default' } },
    });
    expect(serviceAccount.status).toBe(201);
    const spec = { nodeName: 'n1', containers };
    await made(pods, { metadata: { name: 'web' }, spec, status: { podIP: '10.0.0.1' } } as never);
    await made(pods, { metadata: { name: 'starting' }, spec } as never);
    const ports = [{ name: 'http', port: 80, targetPort: 8080 }];
    await made(services, { metadata: { name: 'web' }, spec: { ports } } as never);
    await made(services, { metadata: { name: 'empty' }, spec: { ports } } as never);
    await made(slices, {
      metadata: { name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
      addressType: 'IPv4',
      ports: [{ name: 'http', port: 8080 }],
      endpoints: [
        { addresses: ['10.0.0.1'], targetRef: { kind: 'Pod', name: 'web', namespace: 'default' } },
        { addresses: ['10.0.0.2'], conditions: { ready: false } },
      ],
    } as never);
  });
  afterAll(async () => {
    await harness.stop();
    backend.close();
    agent.stop();
  });

  it.each([
    [`${pods}/web/proxy/a/b%20c?x=%2F&y`, '/podTunnel/default/web?port=8080'],
    [`${pods}/web:9090/proxy/a/b%20c?x=%2F&y`, '/podTunnel/default/web?port=9090'],
    [`${services}/web:http/proxy/a/b%20c?x=%2F&y`, '/podTunnel/default/web?port=8080'],
    [`${services}/http:web:80/proxy/a/b%20c?x=%2F&y`, '/podTunnel/default/web?port=8080'],
  ])('forwards %s', async (path, tunnel) => {
    tunnels.length = 0;
    const headers = { 'impersonate-user': 'admin', 'impersonate-group': 'system:masters' };
    const response = await call('POST', path, { body: '{"a":1}', headers });
    expect(response.status).toBe(207);
    expect(response.headers['set-cookie']).toEqual(['a=1', 'b=2']);
    const [uri] = path.split('?');
    expect(response.body).toEqual({ method: 'POST', url: '/a/b%20c?x=%2F&y', body: '{"a":1}', uri });
    expect(tunnels).toEqual([tunnel]);
  });

  it.each(['GET', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])('forwards %s', async (method) => {
    expect((await call(method, `${pods}/web/proxy/`)).body).toMatchObject({ method, url: '/' });
  });

  describe('for a client of HTTP/2', () => {
    let client: Http2Client;
    beforeAll(() => void (client = new Http2Client(harness)));
    afterAll(() => client.session.destroy());

    it('forwards a body without a length, and the authority', async () => {
      const { headers, text } = await client.call('OPTIONS', `${pods}/web/proxy/`, { a: 1 });
      expect(headers).toMatchObject({ ':status': 207, 'set-cookie': ['a=1', 'b=2'] });
      expect(JSON.parse(text)).toMatchObject({ body: '{"a":1}' });
      expect(`https://${(await client.call('GET', `${pods}/web/proxy/host`)).text}`).toBe(harness.gateway.url);
    });

    it('returns a large header', async () => {
      const { headers } = await client.call('GET', `${pods}/web/proxy/cookie`);
      expect(headers['set-cookie']).toEqual(['a'.repeat(20_000)]);
    });

    it('forwards HEAD', async () => {
      expect(await client.call('HEAD', `${pods}/web/proxy/`)).toMatchObject({ status: 207, text: '' });
    });

    it('returns a response that precedes the end of the body, without headers that HTTP/2 forbids', async () => {
      const stream = client.open('POST', `${pods}/web/proxy/early`);
      stream.write('first');
      expect(await responseOf(stream)).toMatchObject({ status: 413, text: 'too large' });
    });

    it('resets the stream if the response is truncated', async () => {
      await expect(client.call('GET', `${pods}/web/proxy/broken`)).rejects.toThrow('NGHTTP2_INTERNAL_ERROR');
    });
  });

  it('frames the body of a DELETE request, so that it is not read as another request', async () => {
    const request = https.request(`${harness.gateway.url}${pods}/web/proxy/`, {
      method: 'DELETE',
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin', 'transfer-encoding': 'chunked' },
    });
    request.end('{"a":1}');
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer);
    expect(JSON.parse(Buffer.concat(chunks).toString())).toMatchObject({ method: 'DELETE', body: '{"a":1}' });
  });

  it('forwards HEAD', async () => {
    const { status, text } = await call('HEAD', `${pods}/web/proxy/`);
    expect([status, text]).toEqual([207, '']);
  });

  it('redirects to the path with a slash', async () => {
    const { status, headers } = await call('GET', `${pods}/web/proxy?q=1`);
    expect([status, headers.location]).toEqual([301, `${pods}/web/proxy/?q=1`]);
  });

  it('does not connect to the address of a deleted pod', async () => {
    await made(services, { metadata: { name: 'stale' }, spec: { ports: [{ port: 80 }] } } as never);
    await made(slices, {
      metadata: { name: 'stale-1', labels: { 'kubernetes.io/service-name': 'stale' } },
      addressType: 'IPv4',
      ports: [{ port: portOf(backend) }],
      endpoints: [{ addresses: ['10.0.0.1'], targetRef: { kind: 'Pod', name: 'deleted', namespace: 'default' } }],
    } as never);
    const { status, body } = await call('GET', `${services}/stale/proxy/`);
    expect([status, body.message]).toEqual([503, 'no endpoints available for service "stale"']);
  });

  it('rewrites links and redirects to lead through the proxy', async () => {
    const { status, headers } = await call('GET', `${services}/web:http/proxy/moved`);
    expect([status, headers.location]).toEqual([302, `${services}/web:http/proxy/there/`]);
    const page = await fetchRaw(`${pods}/web/proxy/page`);
    expect(gunzipSync(page).toString()).toBe(`<a href="${pods}/web/proxy/there">there</a>`);
  });

  it("connects to node agents with the gateway's certificate", async () => {
    expect((await call('GET', '/api/v1/nodes/n1/proxy/metrics')).text).toBe('agent /metrics');
    expect((await call('GET', `/api/v1/nodes/n1:${agent.port}/proxy/pods/?a=b`)).text).toBe('agent /pods/?a=b');
  });

  it("takes the kubelet's usual port for the port of the node agent", async () => {
    expect((await call('GET', '/api/v1/nodes/n1:10250/proxy/pods')).text).toBe('agent /pods');
  });

  it.each([
    [`${pods}/web:1/proxy/`, 503, 'error trying to reach service: connection refused'],
    [`${pods}/web:http/proxy/`, 503, 'error trying to reach service: dial tcp: lookup tcp/http: unknown port'],
    [`${pods}/starting/proxy/`, 400, 'address not allowed'],
    [`${pods}/ftp:web:21/proxy/`, 400, 'invalid pod request "ftp:web:21"'],
    [`${pods}/none/proxy/`, 404, 'pods "none" not found'],
    [`${services}/empty:http/proxy/`, 503, 'no endpoints available for service "empty"'],
    [`${services}/web/proxy/`, 503, 'no endpoints available for service "web"'],
    [`${services}/web:81/proxy/`, 503, 'no service port 81 found for service "web"'],
    [`${services}/none/proxy/`, 404, 'services "none" not found'],
    ['/api/v1/nodes/n1:80/proxy/', 400, 'address not allowed'],
    ['/api/v1/nodes/none/proxy/', 404, 'nodes "none" not found'],
  ])('refuses %s', async (path, code, message) => {
    const { status, body } = await call('GET', path);
    expect([status, (body as { message: string }).message]).toEqual([code, message]);
  });

  it('authorizes the subresource with the verb of the method', async () => {
    const headers = { 'impersonate-user': 'eve' };
    const { status, body } = await call('DELETE', `${services}/web:http/proxy/x`, { headers });
    expect(status).toBe(403);
    expect((body as { message: string }).message).toBe(
      'services "web:http" is forbidden: User "eve" cannot delete resource "services/proxy" in API group "" in the namespace "default"',
    );
  });

  it('forwards upgrade requests', async () => {
    const request = https.request(`${harness.gateway.url}${pods}/web/proxy/echo`, {
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin', connection: 'Upgrade', upgrade: 'echo' },
    });
    request.end();
    const [response, socket] = (await once(request, 'upgrade')) as [http.IncomingMessage, Duplex];
    expect(response.headers.upgrade).toBe('echo');
    socket.write('hello');
    expect(String((await once(socket, 'data')) as unknown[])).toBe('hello');
    socket.destroy();
  });

  async function fetchRaw(path: string): Promise<Buffer> {
    const request = https.request(`${harness.gateway.url}${path}`, {
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin', 'accept-encoding': 'gzip' },
    });
    request.end();
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer);
    return Buffer.concat(chunks);
  }
});
