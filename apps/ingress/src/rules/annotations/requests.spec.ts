import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, request, type RequestOptions } from 'node:https';
import { type AddressInfo } from 'node:net';
import { type TLSSocket } from 'node:tls';
import { type Ingress } from '#api';
import { createCa, issueCertificate, type KeyPair } from '#pki';
import { FakeClock } from '#testing';
import { canServe } from '../../nginx/plan';
import { selfSigned } from '../../testing/certificates';
import { ingress, rulesFor, secret, type Surroundings } from '../../testing/ingresses';
import { type Echo, loopback, ProxyLab } from '../../testing/proxy-lab';

// Each test computes the table from Ingresses, and sends requests through the data plane.

let clock: FakeClock;
let lab: ProxyLab;
beforeEach(async () => {
  clock = new FakeClock();
  lab = new ProxyLab({ fallbackCertificate: await selfSigned([]) }, clock);
});
afterEach(() => lab.stop());

async function serve(ingresses: Ingress[], { services, secrets }: Surroundings = {}) {
  const rules = rulesFor(ingresses, { services: { web: [await lab.backend()], ...services }, secrets });
  await lab.plane.apply(rules.table);
  return rules;
}
const get = (path: string, headers: Record<string, string> = {}) =>
  lab.get(path, { headers: { host: 'a.com', ...headers } });
const status = async (path: string, headers?: Record<string, string>) => (await get(path, headers)).status;
const echoed = async (path: string, headers?: Record<string, string>) =>
  JSON.parse((await get(path, headers)).body) as Echo;

describe('external authentication', () => {
  const asked: IncomingMessage[] = [];
  /** Responds with the status that the request's cookie names. */
  const login = () =>
    lab.backend((received, response) => {
      asked.push(received);
      const headers = { 'x-user': 'eve', 'set-cookie': ['a=1', 'b=2'], 'www-authenticate': 'Bearer' };
      response.writeHead(Number(received.headers.cookie ?? 401), headers).end('body');
    });
  const protect = async (annotations: Record<string, string>, ...others: Ingress[]) => {
    const own = { 'auth-url': 'http://login.default.svc.cluster.local/check?for=$host', ...annotations };
    const secrets = { users: secret({ auth: 'eve:{PLAIN}pw' }) };
    return serve([ingress('a', own), ...others], { services: { login: [await login()], down: [] }, secrets });
  };

  it("forwards the service's fields and cookies in place of the client's", async () => {
    await protect({ 'auth-response-headers': 'X-User, X-Groups' });
    const headers = {
      host: 'a.com',
      cookie: '202',
      'x-user': 'root',
      'x-groups': 'admins',
      'x-forwarded-uri': '/public',
    };
    const response = await lab.get('/x?y', { method: 'POST', body: 'tea', headers });
    const seen = JSON.parse(response.body) as Echo;
    expect([seen.body, seen.headers['x-user'], seen.headers['x-groups']]).toEqual(['tea', 'eve', undefined]);
    expect(response.headers['set-cookie']).toEqual(['a=1', 'b=2']);
    expect(asked.at(-1)).toMatchObject({
      method: 'GET',
      url: '/check?for=a.com',
      headers: {
        host: 'login.default.svc.cluster.local',
        'x-original-url': 'http://a.com/x?y',
        'x-original-method': 'POST',
      },
    });
    expect(asked.at(-1)?.headers['x-forwarded-uri']).toBeUndefined();
  });

  it('passes on 401 and 403, and responds with 500 to all else', async () => {
    await protect({});
    expect((await get('/')).headers['www-authenticate']).toBe('Bearer');
    const statuses = await Promise.all(['401', '403', '302', '404'].map((cookie) => status('/', { cookie })));
    expect(statuses).toEqual([401, 403, 500, 500]);
  });

  it.each(['http://down.default/', 'http://localhost:1/', 'http://$host/loop', 'http://$host/oauth2/down'])(
    'refuses requests if %s cannot decide',
    async (url) => {
      await protect({ 'auth-url': url }, ingress('b', {}, { paths: ['/oauth2'], service: 'down' }));
      expect(await status('/', { cookie: '200' })).toBe(500);
      const { headers } = await get('/', { cookie: '200', 'content-type': 'application/grpc' });
      expect(headers['grpc-message']).toBe('the authentication service has failed');
    },
  );

  it('asks another Ingress of the host, and redirects to the sign-in page', async () => {
    const annotations = { 'auth-url': 'https://$host/oauth2/auth', 'auth-signin': 'https://$host/oauth2/start' };
    await protect(annotations, ingress('b', {}, { paths: ['/oauth2'], service: 'login' }));
    expect((await get('/x?y=1')).headers.location).toBe('https://a.com/oauth2/start?rd=http://a.com%2Fx%3Fy%3D1');
    expect((await echoed('/x', { cookie: '200' })).url).toBe('/x');
  });

  it('needs all checks, or one of them with satisfy: any', async () => {
    const checks = { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-response-headers': 'x-user' };
    const password = { authorization: `Basic ${btoa('eve:pw')}` };
    const attempts: Record<string, string>[] = [{}, password, { cookie: '200' }, { ...password, cookie: '200' }];
    const statuses = () => Promise.all(attempts.map((headers) => status('/', headers)));
    await protect(checks);
    expect(await statuses()).toEqual([401, 401, 401, 200]);
    await protect({ ...checks, satisfy: 'any', 'whitelist-source-range': '10.0.0.0/8' });
    expect(await statuses()).toEqual([401, 200, 200, 200]);
    await protect({ ...checks, satisfy: 'any', 'whitelist-source-range': loopback });
    const { headers } = await echoed('/', { ...password, 'x-user': 'root' });
    expect([headers['x-user'], headers.authorization]).toEqual([undefined, undefined]);
  });
});

describe('client certificates', () => {
  let ca: KeyPair;
  let eve: KeyPair;
  let stranger: KeyPair;
  beforeAll(async () => {
    const issue = (ca: KeyPair) =>
      issueCertificate(ca, { commonName: 'eve', organizations: ['shop'], usages: ['client'] }, Date.now());
    ca = await createCa('clients', Date.now());
    eve = await issue(ca);
    stranger = await issue(await createCa('others', Date.now()));
  });
  const protect = (annotations: Record<string, string> = {}) =>
    serve(
      [
        ingress('a', { 'auth-tls-secret': 'default/ca', ...annotations }),
        ingress('b', {}, { paths: ['/b'] }),
        ingress('c', {}, { host: 'public.com' }),
      ],
      { secrets: { ca: secret({ 'ca.crt': ca.certificatePem }) } },
    );
  async function send(client: KeyPair | undefined, options: RequestOptions = {}) {
    const sent = request({
      host: loopback,
      port: lab.plane.portOf(443),
      servername: 'a.com',
      headers: { host: 'a.com', 'ssl-client-verify': 'SUCCESS', 'ssl-client-cert': 'forged' },
      rejectUnauthorized: false,
      agent: false,
      cert: client?.certificatePem,
      key: client?.keyPem,
      ...options,
    }).end();
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const body = (await response.toArray()).join('');
    return response.statusCode === 200 ? (JSON.parse(body) as Echo).headers : response.statusCode;
  }

  it('are needed for all paths of the host, and described to the backend', async () => {
    const { table } = await protect({ 'auth-tls-pass-certificate-to-upstream': 'true' });
    expect([await send(undefined), await send(stranger), await send(undefined, { path: '/b' })]).toEqual([
      400, 400, 400,
    ]);
    expect(await send(eve)).toMatchObject({
      'ssl-client-verify': 'SUCCESS',
      'ssl-client-subject-dn': 'CN=eve,O=shop',
      'ssl-client-issuer-dn': 'CN=clients',
      'ssl-client-cert': expect.stringMatching(/^-----BEGIN%20CERT/) as string,
    });
    expect(canServe(443, table)).toBe(false);
  });

  it('cannot be avoided with another server name, or without TLS', async () => {
    await protect();
    expect([await send(eve, { servername: 'public.com' }), await send(eve, { servername: '' })]).toEqual([421, 421]);
    expect(await status('/')).toBe(400);
  });

  it('can be optional, and limited to subjects', async () => {
    await protect({ 'auth-tls-verify-client': 'optional' });
    expect(await send(undefined)).toMatchObject({ 'ssl-client-verify': 'NONE' });
    expect(await send(undefined)).not.toHaveProperty('ssl-client-cert');
    expect(await send(stranger)).toBe(400);
    await protect({ 'auth-tls-verify-client': 'optional_no_ca' });
    expect(await send(stranger)).toMatchObject({ 'ssl-client-verify': expect.stringMatching(/^FAILED:/) as string });
    await protect({ 'auth-tls-match-cn': 'CN=(bob|ann)' });
    expect(await send(eve)).toBe(403);
  });

  it('are presented to backends, whose own certificate is verified', async () => {
    const own = await selfSigned([{ type: 'dns', value: 'inner.test' }]);
    const options = { cert: own.certificatePem, key: own.keyPem, ca: ca.certificatePem, requestCert: true };
    const server = createServer(options, ({ socket }, response) =>
      response.end((socket as TLSSocket).getPeerCertificate().subject.CN),
    );
    lab.servers.push(server.listen(0, loopback));
    await once(server, 'listening');
    const services = { web: [{ address: loopback, port: (server.address() as AddressInfo).port }] };
    const secrets = {
      tls: secret({ 'ca.crt': own.certificatePem, 'tls.crt': eve.certificatePem, 'tls.key': eve.keyPem }),
    };
    const annotations = { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'default/tls', 'proxy-ssl-verify': 'on' };
    await serve([ingress('a', { ...annotations, 'proxy-ssl-name': 'inner.test' })], { services, secrets });
    expect((await get('/')).body).toBe('eve');
    await serve([ingress('a', { ...annotations, 'proxy-ssl-name': 'other.test' })], { services, secrets });
    expect(await status('/')).toBe(502);
  });
});

describe('rate limits', () => {
  it('admit a burst, then the rate, also after a new table', async () => {
    const limited = [ingress('a', { 'limit-rpm': '2', 'limit-burst-multiplier': '1' })];
    await serve(limited);
    expect([await status('/'), await status('/'), await status('/'), await status('/')]).toEqual([200, 200, 200, 503]);
    await serve(limited);
    await clock.advance(30_000);
    expect([await status('/'), await status('/')]).toEqual([200, 503]);
    await serve([ingress('a', { 'limit-rpm': '2', 'limit-burst-multiplier': '1', 'limit-whitelist': '127.0.0.0/8' })]);
    expect(await status('/')).toBe(200);
  });

  it('count requests in progress', async () => {
    const slow = await lab.backend(({ url }, response) => {
      if (url !== '/slow') response.end();
    });
    const arrived = once(lab.servers[0]!, 'request') as Promise<[IncomingMessage, ServerResponse]>;
    await serve([ingress('a', { 'limit-connections': '1' })], { services: { web: [slow] } });
    const first = status('/slow');
    const [, response] = await arrived;
    expect(await status('/')).toBe(503);
    response.end();
    expect([await first, await status('/')]).toEqual([200, 200]);
  });
});

describe('paths and hosts', () => {
  it.each([
    ['/', '/', '/static/app.js?v=1', '/static/app.js?v=1'],
    ['/shop', '/shop', '/shop/cart', '/shop/cart'],
    ['/shop(/|$)(.*)', '/$2', '/shop/a%0d%0ab?x=1', '/a%0D%0Ab?x=1'],
    ['/shop', '/$host$uri?', '/shop/cart?x=1', '/a.com/shop/cart'],
    ['/shop', '/a%20b', '/shop', '/a%20b'],
  ])('rewrite %s to %s', async (path, target, requested, seen) => {
    await serve([ingress('a', { 'rewrite-target': target }, { paths: [path] })]);
    expect((await echoed(requested)).url).toBe(seen);
  });

  it('redirect to URLs with variables', async () => {
    await serve([
      ingress('a', { 'permanent-redirect': 'https://b.com$request_uri' }),
      ingress('b', { 'rewrite-target': 'https://c.com/$1' }, { paths: ['/old/(.*)'] }),
    ]);
    expect((await get('/x?y')).headers.location).toBe('https://b.com/x?y');
    expect((await get('/old/x?y')).headers.location).toBe('https://c.com/x?y');
  });

  it('match ImplementationSpecific by characters, as nginx', async () => {
    const options = { paths: ['/admin'], pathType: 'ImplementationSpecific' };
    const others = ingress('b', {}, { paths: ['/', '/admin/help'] });
    await serve([ingress('a', { 'whitelist-source-range': '10.0.0.0/8' }, options), others]);
    expect([await status('/admin.php'), await status('/admin/help'), await status('/adm')]).toEqual([403, 200, 200]);
  });

  it('serve aliases with the protections of the host, and redirect from www', async () => {
    const names = { 'server-alias': 'b.com, c.com', 'from-to-www-redirect': 'true' };
    const admin = ingress('b', { 'whitelist-source-range': '10.0.0.0/8' }, { paths: ['/admin'] });
    await serve([ingress('a', names), admin]);
    expect([await status('/', { host: 'c.com' }), await status('/admin', { host: 'b.com' })]).toEqual([200, 403]);
    expect((await get('/x', { host: 'www.a.com' })).headers.location).toBe(`http://a.com:${lab.port}/x`);
  });

  it('change header fields', async () => {
    const annotations = {
      'rewrite-target': '/$2',
      'x-forwarded-prefix': '/$1',
      'upstream-vhost': '$service_name.$namespace',
      'configuration-snippet': 'more_set_headers "X-Frame-Options: DENY";\nproxy_set_header X-Seen $http_x_sent;',
    };
    const { messages } = await serve([ingress('a', annotations, { paths: ['/(app)/(.*)'] })]);
    const { body, headers } = await get('/app/x', { 'x-sent': '1' });
    expect([messages, headers['x-frame-options']]).toEqual([[], 'DENY']);
    expect((JSON.parse(body) as Echo).headers).toMatchObject({
      host: 'web.default',
      'x-forwarded-prefix': '/app',
      'x-seen': '1',
    });
  });

  it.each([
    ['http://inner/', 'https://$host/app/'],
    ['~^http://[^/]+/(.*)', 'https://$host/app/$1'],
  ])('change redirects of the backend from %s', async (from, to) => {
    const web = [await lab.backend((_, response) => response.writeHead(302, { location: 'http://inner/x' }).end())];
    await serve([ingress('a', { 'proxy-redirect-from': from, 'proxy-redirect-to': to })], { services: { web } });
    expect((await get('/')).headers.location).toBe('https://a.com/app/x');
  });
});

describe('the choice of the endpoint', () => {
  /** A Service keeps one port for each address. Both names lead to this machine. */
  const endpoints = async () => [
    await lab.backend((_, response) => response.end('one')),
    { ...(await lab.backend((_, response) => response.end('two'))), address: 'localhost' },
  ];
  const reached = async (paths: readonly string[], headers?: Record<string, string>) =>
    new Set(await Promise.all(paths.map(async (path) => (await get(path, headers)).body)));

  it.each(['balanced', 'persistent'])('follows a cookie in the mode %s', async (mode) => {
    const annotations = { affinity: 'cookie', 'affinity-mode': mode, 'session-cookie-max-age': '60' };
    await serve([ingress('a', annotations)], { services: { web: await endpoints() } });
    const first = await get('/');
    const [cookie = '', ...attributes] = first.headers['set-cookie']?.[0]?.split('; ') ?? [];
    expect(attributes).toEqual(['Max-Age=60', 'Path=/', 'HttpOnly']);
    expect(await reached(['/', '/', '/a', '/b'], { cookie })).toEqual(new Set([first.body]));
    expect((await get('/', { cookie })).headers['set-cookie']).toBeUndefined();
  });

  it('follows a hash key', async () => {
    await serve([ingress('a', { 'upstream-hash-by': '$request_uri' })], { services: { web: await endpoints() } });
    expect((await reached(['/a', '/a', '/a', '/a'])).size).toBe(1);
    expect((await reached(Array.from({ length: 40 }, (_, index) => `/${index}`))).size).toBe(2);
  });
});
