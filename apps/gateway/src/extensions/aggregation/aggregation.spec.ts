import { once } from 'node:events';
import { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { type Duplex } from 'node:stream';
import { createBusClient } from '#client';
import { systemClock } from '#machinery';
import { createCa, frontProxyRequest, issueCertificate, type KeyPair, kubeletClientRequest } from '#pki';
import { type ExtensionServerFixture, startExtensionServer } from '../../testing/extension-server';
import { type TestResponse, type CallOptions, type Harness, startHarness } from '../../testing/harness';
import { type NodeAgentFixture, startNodeAgent } from '../../testing/node-agent';

const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices';
const api = '/apis/widgets.example.com/v1';
const widgets = `${api}/namespaces/default/widgets`;
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';
const aggregated = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

interface Group {
  readonly name: string;
  readonly versions: readonly { readonly version: string }[];
}

describe('API aggregation', () => {
  let harness: Harness;
  let agent: NodeAgentFixture;
  let server: ExtensionServerFixture;
  let frontProxy: KeyPair;

  const call = (method: string, path: string, options?: CallOptions): Promise<TestResponse> =>
    harness.call(method, path, options);
  const create = async (path: string, body: object): Promise<void> => {
    const response = await call('POST', path, { body });
    expect([response.status, response.text]).toEqual([201, expect.anything()]);
  };
  const patch = (path: string, body: object): Promise<TestResponse> =>
    call('PATCH', path, { body, contentType: 'application/merge-patch+json' });
  /** Waits for a reason of the condition `Available`. @returns its status and message */
  const availability = async (reason: string): Promise<[string, string]> => {
    for (;;) {
      const { body } = await call('GET', `${apiServices}/v1.widgets.example.com`);
      const [condition] = (body as { status?: { conditions?: Record<string, string>[] } }).status?.conditions ?? [];
      if (condition?.['reason'] === reason) return [condition['status'] ?? '', condition['message'] ?? ''];
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  };
  const discovered = async (): Promise<object | undefined> => {
    const { text } = await call('GET', '/apis', { accept: aggregated });
    const { items } = JSON.parse(text) as { items: { metadata: { name: string }; versions: object[] }[] };
    return items.find(({ metadata }) => metadata.name === 'widgets.example.com')?.versions[0];
  };

  beforeAll(async () => {
    const now = Date.now();
    const ca = await createCa('test', now);
    frontProxy = await createCa('front-proxy-ca', now);
    const own = await issueCertificate(frontProxy, frontProxyRequest(), now);
    const agentClient = await issueCertificate(ca, kubeletClientRequest(), now);
    server = await startExtensionServer(frontProxy);
    agent = await startNodeAgent(ca, (port) => (port === 8443 ? server.port : undefined));
    harness = await startHarness(undefined, {
      agents: () => ({ ...agentClient, caPem: ca.certificatePem }),
      frontProxy: { caPem: frontProxy.certificatePem, keyPair: () => own },
    });
    await create('/api/v1/nodes', { metadata: { name: 'n1' } });
    const status = {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: agent.port } },
    };
    await patch('/api/v1/nodes/n1/status', { status });
    await create('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
    const spec = { nodeName: 'n1', containers: [{ name: 'main', image: 'widgets' }] };
    await create('/api/v1/namespaces/default/pods', { metadata: { name: 'widgets' }, spec });
  });
  afterAll(async () => {
    await harness.stop();
    agent.stop();
    await server.stop();
  });

  it('has an APIService for each built-in group version', async () => {
    const { body } = await call('GET', apiServices);
    const { items } = body as { items: { metadata: { name: string; labels: object }; spec: object }[] };
    expect(items.find(({ metadata }) => metadata.name === 'v1.')?.spec).toEqual({
      groupPriorityMinimum: 18_000,
      version: 'v1',
      versionPriority: 1,
    });
    const apps = items.find(({ metadata }) => metadata.name === 'v1.apps');
    expect(apps).toMatchObject({
      metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'onstart' } },
      spec: { group: 'apps', groupPriorityMinimum: 17_800, version: 'v1', versionPriority: 15 },
      status: { conditions: [{ type: 'Available', status: 'True', reason: 'Local' }] },
    });
  });

  it('publishes how extension API servers authenticate requests', async () => {
    const { body } = await call('GET', '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication');
    expect((body as { data: object }).data).toEqual({
      'client-ca-file': harness.ca.certificatePem,
      'requestheader-client-ca-file': frontProxy.certificatePem,
      'requestheader-allowed-names': '["front-proxy-client"]',
      'requestheader-username-headers': '["X-Remote-User"]',
      'requestheader-uid-headers': '["X-Remote-Uid"]',
      'requestheader-group-headers': '["X-Remote-Group"]',
      'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
    });
  });

  it('reports why an API is unavailable', async () => {
    const service = { namespace: 'default', name: 'widgets', port: 443 };
    const spec = { group: 'widgets.example.com', version: 'v1', groupPriorityMinimum: 17_850, versionPriority: 1 };
    await create(apiServices, { metadata: { name: 'v1.widgets.example.com' }, spec: { ...spec, service } });
    expect(await availability('ServiceNotFound')).toEqual(['False', 'service/widgets in "default" is not present']);
    expect(await discovered()).toEqual({ version: 'v1', freshness: 'Stale' });
    const { status, text, headers } = await call('GET', widgets);
    expect([status, text, headers['content-type']]).toEqual([
      503,
      'service unavailable\n',
      'text/plain; charset=utf-8',
    ]);

    const ports = [{ name: 'https', port: 444, targetPort: 8443 }];
    await create('/api/v1/namespaces/default/services', { metadata: { name: 'widgets' }, spec: { ports } });
    await availability('ServicePortError');
    await patch('/api/v1/namespaces/default/services/widgets', { spec: { ports: [{ ...ports[0], port: 443 }] } });
    await availability('EndpointsNotFound');
    const slice = {
      metadata: { name: 'widgets-1', labels: { 'kubernetes.io/service-name': 'widgets' } },
      addressType: 'IPv4',
      ports: [{ name: 'https', port: 8443 }],
    };
    await create(slices, { ...slice, endpoints: [] });
    await availability('MissingEndpoints');

    const endpoint = { addresses: ['10.0.0.1'], targetRef: { kind: 'Pod', name: 'widgets', namespace: 'default' } };
    await patch(`${slices}/widgets-1`, { endpoints: [endpoint] });
    const url = `https://10.0.0.1:8443${api}`;
    expect(await availability('FailedDiscoveryCheck')).toEqual([
      'False',
      `failing or missing response from ${url}: Get "${url}": tls: failed to verify certificate: x509: certificate signed by unknown authority`,
    ]);

    const caBundle = Buffer.from(server.ca.certificatePem).toString('base64');
    await patch(`${apiServices}/v1.widgets.example.com`, { spec: { caBundle } });
    expect(await availability('Passed')).toEqual(['True', 'all checks passed']);
  });

  it('merges the API into discovery by its priority', async () => {
    const { groups } = (await call('GET', '/apis')).body as { groups: Group[] };
    expect(groups.slice(0, 3).map(({ name }) => name)).toEqual([
      'apiregistration.k8s.io',
      'widgets.example.com',
      'apps',
    ]);
    expect((await call('GET', '/apis/widgets.example.com')).body).toMatchObject({
      preferredVersion: { groupVersion: 'widgets.example.com/v1' },
    });
    expect(await discovered()).toEqual({
      version: 'v1',
      freshness: 'Current',
      resources: [
        {
          resource: 'widgets',
          responseKind: { group: '', version: '', kind: 'Widget' },
          scope: 'Namespaced',
          singularResource: 'widget',
          verbs: ['get', 'list', 'watch'],
          subresources: [
            { subresource: 'status', responseKind: { group: '', version: '', kind: 'Widget' }, verbs: ['get'] },
          ],
        },
      ],
    });
  });

  it('forwards requests as the authenticated user', async () => {
    server.received.length = 0;
    const response = await call('GET', `${widgets}?limit=5&x=%2F`, {
      headers: {
        'x-remote-user': 'eve',
        'x-remote-group': 'system:masters',
        'x-remote-extra-scopes': 'all',
        'impersonate-user': Buffer.from('jané').toString('latin1'),
        'impersonate-group': 'system:masters',
        'impersonate-uid': '7',
        'impersonate-extra-example.com%2fteam': 'a',
      },
    });
    expect(response.body).toMatchObject({ kind: 'WidgetList' });
    const [request] = server.received;
    expect(request).toMatchObject({ method: 'GET', url: `${widgets}?limit=5&x=%2F`, client: 'front-proxy-client' });
    const { authorization, ...headers } = request?.headers ?? {};
    const identity = Object.entries(headers).filter(([name]) => /^(x-remote|impersonate)-/.test(name));
    expect(authorization).toBeUndefined();
    expect(Object.fromEntries(identity)).toEqual({
      'x-remote-user': [Buffer.from('jané').toString('latin1')],
      'x-remote-group': ['system:masters', 'system:authenticated'],
      'x-remote-uid': ['7'],
      'x-remote-extra-example.com%2fteam': ['a'],
    });
  });

  it('authorizes requests before it forwards them', async () => {
    server.received.length = 0;
    const { status, body } = await call('DELETE', `${widgets}/a`, { headers: { 'impersonate-user': 'eve' } });
    expect([status, (body as { message: string }).message]).toEqual([
      403,
      'widgets.widgets.example.com "a" is forbidden: User "eve" cannot delete resource "widgets" in API group "widgets.example.com" in the namespace "default"',
    ]);
    // `fetch` would normalize the path before sending it.
    const { host } = new URL(harness.gateway.url);
    const request = https.get(`https://${host}`, {
      path: `${widgets}/%2e%2e/secrets`,
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin' },
    });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    expect(response.resume().statusCode).toBe(400);
    expect(server.received).toEqual([]);
  });

  it.each(['POST', 'DELETE', 'GET'])('forwards the body of a %s request of unknown length', async (method) => {
    server.received.length = 0;
    const smuggled = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n';
    const request = https.request(`${harness.gateway.url}${widgets}`, {
      method,
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin', 'transfer-encoding': 'chunked' },
    });
    request.end(smuggled);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    await once(response.resume(), 'end');
    expect(server.received.map(({ method: received, body }) => [received, body])).toEqual([[method, smuggled]]);
  });

  it('refuses redirects', async () => {
    const { status, text } = await call('GET', `${api}/moved`);
    expect([status, text]).toEqual([502, 'the backend attempted to redirect this request, which is not permitted']);
  });

  it('streams watches', async () => {
    const request = https.get(`${harness.gateway.url}${widgets}?watch=true`, {
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin' },
    });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const [event] = (await once(response, 'data')) as [Buffer];
    expect(JSON.parse(event.toString())).toMatchObject({ type: 'ADDED' });
    request.destroy();
  });

  it('forwards upgrade requests', async () => {
    server.received.length = 0;
    const request = https.request(`${harness.gateway.url}${widgets}/a/echo`, {
      ca: harness.ca.certificatePem,
      headers: { authorization: 'Bearer admin', connection: 'Upgrade', upgrade: 'echo', 'x-remote-user': 'eve' },
    });
    request.end();
    const [, socket] = (await once(request, 'upgrade')) as [IncomingMessage, Duplex];
    socket.write('hello');
    expect(String((await once(socket, 'data')) as unknown[])).toBe('hello');
    expect(server.received[0]?.headers['x-remote-user']).toEqual(['admin']);
    socket.destroy();
  });

  it('removes the bearer token from Sec-WebSocket-Protocol', async () => {
    server.received.length = 0;
    const token = `base64url.bearer.authorization.k8s.io.${Buffer.from('admin').toString('base64url')}`;
    const request = https.request(`${harness.gateway.url}${widgets}/a/echo`, {
      ca: harness.ca.certificatePem,
      headers: { connection: 'Upgrade', upgrade: 'websocket', 'sec-websocket-protocol': `${token}, a, b` },
    });
    request.end();
    const [, socket] = (await once(request, 'upgrade')) as [IncomingMessage, Duplex];
    expect(server.received[0]?.headers).toMatchObject({
      'x-remote-user': ['admin'],
      'sec-websocket-protocol': ['a, b'],
    });
    socket.destroy();
  });

  it('serves the API to components on the bus', async () => {
    const client = createBusClient({
      bus: harness.bus,
      user: 'admin',
      clock: systemClock,
      random: Math.random,
      userAgent: 'test',
    });
    expect(await client.raw({ method: 'GET', path: widgets })).toMatchObject({ kind: 'WidgetList' });
  });

  it('merges the OpenAPI documents', async () => {
    const { paths, definitions } = (await call('GET', '/openapi/v2')).body as Record<string, Record<string, object>>;
    expect(Object.keys(paths ?? {}).filter((path) => path.startsWith(api))).toEqual([`${api}/widgets`]);
    expect(paths?.['/apis/apps/v1/deployments']).toHaveProperty('get.operationId');
    const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
    expect(definitions?.['example.Widget']).toMatchObject({
      properties: { metadata: { $ref: `#/definitions/${meta}_v2` } },
    });
    expect(definitions?.[`${meta}_v2`]).toMatchObject({ description: 'Other metadata.' });
    expect(definitions).not.toHaveProperty('unused');

    const protobuf = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
    expect((await call('GET', '/openapi/v2', { accept: protobuf })).text).toContain('example.Widget');

    const index = JSON.parse((await call('GET', '/openapi/v3')).text) as { paths: Record<string, object> };
    expect(index.paths[api.slice(1)]).toEqual({ serverRelativeURL: `/openapi/v3${api}?hash=1` });
    expect(index.paths['apis/apps/v1']).not.toEqual({ serverRelativeURL: '/openapi/v3/apis/apps/v1?hash=1' });
    expect((await call('GET', `/openapi/v3${api}?hash=1`)).body).toMatchObject({ info: { title: 'widgets' } });
  });

  it.each<[string, object | null]>([
    ['unknown properties', { paths: { [`${api}/widgets`]: { get: { novelty: 1 } } } }],
    ['no content', null],
  ])('serves OpenAPI if a document has %s', async (name, document) => {
    server.documents['/openapi/v2'] = server.documents['/openapi/v3'] = document;
    // With another definition the documents are read again.
    await patch(`${apiServices}/v1.widgets.example.com`, { spec: { versionPriority: name.length } });
    const protobuf = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
    for (const accept of [protobuf, 'application/json']) {
      const { status, text } = await call('GET', '/openapi/v2', { accept });
      expect([status, text.includes('io.k8s.api.core.v1.Pod')]).toEqual([200, true]);
    }
    expect((await call('GET', '/openapi/v3')).status).toBe(200);
  });

  it('reports when the server stops answering', async () => {
    await patch(`${slices}/widgets-1`, { ports: [{ name: 'https', port: 9 }] });
    expect(await availability('FailedDiscoveryCheck')).toEqual([
      'False',
      expect.stringContaining('connection refused'),
    ]);
    expect(await discovered()).toEqual({ version: 'v1', freshness: 'Stale' });
    const { text } = await call('GET', '/metrics');
    expect(text).toContain('aggregator_unavailable_apiservice{name="v1.widgets.example.com"} 1');
    expect(text).toContain('aggregator_unavailable_apiservice{name="v1.apps"} 0');
    expect(text).toMatch(
      /aggregator_unavailable_apiservice_total\{name="v1.widgets.example.com",reason="FailedDiscoveryCheck"\} 1/,
    );
  });
});
