import { type PathMatch, type PathRewrite, type Route } from '../../table/routing-table';
import { type Echo, ProxyLab, route } from '../../testing/proxy-lab';
import { CompiledRoute } from '../compiled-route';
import { type Exchange } from '../exchange';
import { matchedPath } from '../request-path';
import { RoutedRequest } from '../routed-request';
import { isForCanary, weighted } from './choose-backend';
import { matchesHash } from './password-hashes';
import { rewrittenTarget } from './rewrites';

describe('hashes of passwords', () => {
  it.each([
    '$apr1$abcdefgh$FBwExRW4dCc8aL.OvjpIE1',
    '{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=',
    '{PLAIN}password',
    '$1$abcdefgh$G//4keteveJp0qb8z2DxG/',
    '$2y$05$abcdefghijklmnopqrstuuWG29KuyeAicPCJODk1zjyGvyQUU2awu',
    '$6$abcdefgh$yVfUwsw5T.JApa8POvClA1pQ5peiq97DUNyXCZN5IrF.BMSkiaLQ5kvpuEm/VQ1Tvh/KV2TcaWh8qinoW5dhA1',
  ])('match only their password: %s', async (hash) => {
    expect(await matchesHash('password', hash)).toBe(true);
    expect(await matchesHash('passwort', hash)).toBe(false);
    expect(await matchesHash('', hash)).toBe(false);
  });

  it('match a password that is not ASCII', async () => {
    expect(await matchesHash('Füße 店', '$apr1$abcdefgh$cXbysCeVg3nwjCHKz2FZr.')).toBe(true);
  });

  it('match nothing if their kind is unknown', async () => {
    expect(await matchesHash('password', 'password')).toBe(false);
    expect(await matchesHash('', '')).toBe(false);
  });
});

it('chooses backends by weight, evenly spread', () => {
  const backends = [
    { name: 'a', weight: 9 },
    { name: 'b', weight: 1 },
    { name: 'c', weight: 0 },
  ];
  const chosen = Array.from({ length: 100 }, (_, count) => weighted(backends, count)?.name);
  expect([chosen.filter((name) => name === 'a').length, chosen.includes('c')]).toEqual([90, false]);
});

it('chooses the canary by header, then cookie, then weight', () => {
  const canary = { backends: [], header: 'x-canary', cookie: 'canary', weight: 100, totalWeight: 100 };
  const choose = (...fields: string[]) => isForCanary(canary, undefined, fields, 0);
  expect(choose()).toBe(true);
  expect(choose('x-canary', 'never', 'cookie', 'canary=always')).toBe(false);
  expect(choose('x-canary', 'other', 'cookie', 'a=b; canary=never')).toBe(false);
  expect(isForCanary({ ...canary, headerValue: 'eu', weight: 0 }, undefined, ['x-canary', 'eu'], 0)).toBe(true);
  expect(isForCanary({ ...canary, headerValue: 'eu', weight: 0 }, undefined, ['x-canary', 'always'], 0)).toBe(false);
});

it('rewrites paths, and keeps the query', () => {
  const rewrite = (path: PathMatch, type: PathRewrite['type'], value: string, target: string) => {
    const compiled = new CompiledRoute(route('', { path, variables: {} as Route['variables'] }));
    const exchange = { request: { target } } as Exchange;
    return rewrittenTarget({ type, value }, new RoutedRequest(exchange, compiled, matchedPath(target), 'id'));
  };
  const groups = { type: 'expression', value: '/x(/|$)(.*)' } as const;
  const prefix = { type: 'prefix', value: '/x' } as const;
  expect(rewrite(groups, 'groups', '/$2', '/x/a%20b%3Fc?d=1')).toBe('/a%20b%3Fc?d=1');
  expect(rewrite(groups, 'groups', '/new?own=$2', '/x/1?d=1')).toBe('/new?own=1&d=1');
  expect(rewrite(groups, 'groups', '$2', '/x')).toBe('/');
  expect(rewrite(prefix, 'prefix', '/', '/x/y?z')).toBe('/y?z');
  expect(rewrite(prefix, 'prefix', '/new/', '/x')).toBe('/new');
  expect(rewrite(prefix, 'full', '/new', '/x/y')).toBe('/new');
});

describe('a route', () => {
  let lab: ProxyLab;
  beforeEach(() => {
    lab = new ProxyLab();
  });
  afterEach(() => lab.stop());
  const serve = async (route: Partial<Route>) => lab.serve([await lab.backend()], { route, certificates: [] });

  it('redirects', async () => {
    await serve({ redirectsToHttps: true });
    const { status, headers } = await lab.get('/x?y', { headers: { host: 'a.com:81' } });
    expect([status, headers.location]).toEqual([308, `https://a.com:${lab.plane.portOf(443)}/x?y`]);
    await serve({ applicationRoot: '/app' });
    expect((await lab.get('/', { headers: { host: 'a.com' } })).headers.location).toBe('http://a.com/app');
    expect((await lab.get('/x')).status).toBe(200);
  });

  it('changes header fields, the host and the URL of a redirect', async () => {
    await serve({
      rewriteHost: 'b.com',
      requestFields: { set: [['x-set', '1']], add: [['x-add', '2']], remove: ['x-gone'] },
      responseFields: { set: [['x-set', '1']], add: [], remove: ['date'] },
    });
    const { headers, body } = await lab.get('/', { headers: { 'X-Set': '0', 'X-Add': '1', 'X-Gone': '1' } });
    const seen = (JSON.parse(body) as Echo).headers;
    expect(seen).toMatchObject({ host: 'b.com', 'x-set': '1', 'x-add': '1,2' });
    expect([seen['x-gone'], headers.date, headers['x-set']]).toEqual([undefined, undefined, '1']);
    await serve({ redirect: { status: 302, scheme: 'https', port: 443, path: { type: 'full', value: '/new' } } });
    const host = 'a.com';
    expect((await lab.get('/x?y', { headers: { host } })).headers.location).toBe('https://a.com/new?y');
    await serve({ redirect: { status: 302, host: 'b.com' } });
    expect((await lab.get('/x', { headers: { host } })).headers.location).toBe(`http://b.com:${lab.port}/x`);
  });

  it('applies only if its conditions do', async () => {
    const conditions = {
      method: 'GET',
      fields: [{ name: 'x-version', value: 'v[12]', isExpression: true }],
      query: [{ name: 'a', value: 'b c' }],
    };
    await serve({ conditions });
    const headers = { 'x-version': 'v2' };
    expect((await lab.get('/?a=b+c', { headers })).status).toBe(200);
    expect((await lab.get('/?a=b', { headers })).status).toBe(404);
    expect((await lab.get('/?a=b+c', { headers: { 'x-version': 'v23' } })).status).toBe(404);
    expect((await lab.get('/?a=b+c', { headers, method: 'DELETE' })).status).toBe(404);
  });

  it('asks for a password', async () => {
    await serve({ basicAuth: { realm: 'the "shop"', users: { eve: '$apr1$abcdefgh$FBwExRW4dCc8aL.OvjpIE1' } } });
    const { status, headers } = await lab.get('/');
    expect([status, headers['www-authenticate']]).toEqual([401, 'Basic realm="the \\"shop\\""']);
    expect((await lab.get('/', { auth: 'eve:wrong' })).status).toBe(401);
    expect((await lab.get('/', { auth: 'constructor:password' })).status).toBe(401);
    expect((await lab.get('/', { auth: 'eve:password' })).status).toBe(200);
    expect((await lab.get('/', { auth: 'eve:password', method: 'POST', body: 'x' })).status).toBe(200);
  });

  it('refuses clients of other networks', async () => {
    await serve({ allowedClients: ['10.0.0.0/8'] });
    expect((await lab.get('/')).status).toBe(403);
    await serve({ allowedClients: ['127.0.0.0/8'] });
    expect((await lab.get('/')).status).toBe(200);
    await serve({ deniedClients: ['127.0.0.1'] });
    expect((await lab.get('/')).status).toBe(403);
  });

  it('responds to browsers that ask for another origin', async () => {
    const cors = { methods: 'GET', headers: 'X-A', exposedHeaders: 'X-B', allowsCredentials: true, maxAgeSeconds: 9 };
    await serve({ cors: { ...cors, origins: ['https://*.example.com'] } });
    const origin = 'https://shop.example.com';
    const preflight = await lab.get('/', { method: 'OPTIONS', headers: { origin } });
    expect(preflight.status).toBe(204);
    expect(preflight.headers).toMatchObject({
      'access-control-allow-origin': origin,
      'access-control-allow-methods': 'GET',
      'access-control-max-age': '9',
    });
    expect((await lab.get('/', { headers: { origin } })).headers).toMatchObject({
      'access-control-allow-origin': origin,
      'access-control-expose-headers': 'X-B',
    });
    const { headers } = await lab.get('/', { headers: { origin: 'https://a.b.example.com' } });
    expect(headers['access-control-allow-origin']).toBeUndefined();
  });

  it('names what browsers ask for where all is allowed', async () => {
    const cors = { methods: '*', headers: '*', exposedHeaders: '', allowsCredentials: true, maxAgeSeconds: 5 };
    await serve({ cors: { ...cors, origins: ['https://*', 'http://*.b.com'], matchesSubdomains: true } });
    const ask = async (origin: string) => {
      const headers = { origin, 'access-control-request-method': 'PUT' };
      const response = await lab.get('/', { method: 'OPTIONS', headers });
      const field = (name: string) => response.headers[`access-control-${name}`];
      return [response.status, field('allow-origin'), field('allow-methods'), field('allow-headers')];
    };
    expect(await ask('https://a.com:81')).toEqual([204, 'https://a.com:81', 'PUT', undefined]);
    expect(await ask('http://x.a.b.com')).toEqual([204, 'http://x.a.b.com', 'PUT', undefined]);
    expect(await ask('http://a.com')).toEqual([204, undefined, undefined, undefined]);
  });

  it('changes requests for one of its backends after its own changes', async () => {
    const change = (value: string) => ({ set: [], add: [['x-add', value]] as const, remove: [] });
    const path = { type: 'prefix', value: '/old' } as const;
    const prefix = (value: string) => ({ type: 'prefix', value }) as const;
    const backend = { name: 'main', weight: 1, rewrite: prefix('/own'), requestFields: change('2') };
    await serve({ path, rewrite: prefix('/new'), requestFields: change('1'), backends: [backend] });
    const seen = JSON.parse((await lab.get('/old/a')).body) as Echo;
    expect([seen.url, seen.headers['x-add']]).toEqual(['/own/a', '1,2']);
    await serve({ backends: [{ name: 'main', weight: 1, redirect: { status: 302, url: 'http://b.com/' } }] });
    expect((await lab.get('/')).headers.location).toBe('http://b.com/');
  });

  it('copies requests with their body to other backends, and ignores what these return', async () => {
    let onCopy: ((text: string) => void) | undefined;
    const copy = new Promise<string>((resolve) => (onCopy = resolve));
    const mirror = await lab.backend((received, response) => {
      void received.toArray().then((parts) => onCopy?.(`${received.method} ${received.url} ${parts.join('')}`));
      response.writeHead(500).end();
    });
    const own = route('/', { mirrors: [{ backend: 'mirror', share: 1 }] });
    await lab.plane.apply({
      listeners: [{ port: 80, hosts: [{ name: '*', routes: [own] }] }],
      backends: {
        main: { protocol: 'http', endpoints: [await lab.backend()] },
        mirror: { protocol: 'http', endpoints: [mirror] },
      },
    });
    const reply = await lab.get('/x?y', { method: 'POST', body: 'tea' });
    expect([reply.status, (JSON.parse(reply.body) as Echo).body]).toEqual([200, 'tea']);
    expect(await copy).toBe('POST /x?y tea');
  });
});
