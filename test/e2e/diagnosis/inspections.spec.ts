/** @needs root */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Agent, fetch } from 'undici';
import { type Hop, type Problem, type Unread } from '#diagnosis';
import { eventually } from '../../tools/eventually';
import { NestorCluster } from '../../tools/nestor';
import { deployment, object, service } from './manifests';

/** It logs nothing, and its settings show no port, so only an inspection can tell what it does. */
const program = `
  require('http').createServer(({ url, headers }, response) => {
    if (!headers.host.includes('localhost')) response.writeHead(400).end('<h1>Go away</h1>');
    else if (url === '/loop') response.writeHead(302, { location: '/loop' }).end();
    else if (url === '/shop/cart') response.writeHead(302, { location: '/login' }).end();
    else if (url === '/orders') response.writeHead(500).end('connect ECONNREFUSED private:' + 80);
    else if (url === '/shop/main.js') response.end();
    else if (url.startsWith('/shop/page')) response.writeHead(200, { 'content-type': 'text/html' }).end('<script src="' + (url.split('?')[1] ?? 'main.js') + '">');
    else if (url === '/crash') response.writeHead(500).end('division by zero');
    else if (url !== '/hang') response.writeHead(url === '/' ? 200 : 404).end();
  })['listen'](8 * 1010, process.argv[1]);`;

function server(name: string, address: string, container: object = {}): object {
  const command = ['node', '-e', program, address];
  return deployment(
    name,
    { image: 'nestor.local/node', imagePullPolicy: 'Never', command, ...container },
    { terminationGracePeriodSeconds: 0 },
  );
}

function route(host: string, path: string, annotations: object = {}): object {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }];
  return object('networking.k8s.io/v1', 'Ingress', host, {
    metadata: { name: host, annotations },
    spec: { rules: [{ host, http: { paths } }] },
  });
}

const probe = { periodSeconds: 1, timeoutSeconds: 5, httpGet: { port: 8080 } };
const ports = [{ port: 80, targetPort: 8080 }];

describe('nestor why with running pods', () => {
  const cluster = new NestorCluster({ ingress: true, dashboard: true });
  let port = '';
  const apply = (...items: object[]) =>
    cluster.kubectlWith(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }), 'apply', '-f', '-');

  async function why(...args: string[]): Promise<{ causes: Problem[]; hops: Hop[]; unread: Unread[] }> {
    const { stdout } = await cluster
      .nestor('why', '--inspect-time=60s', '-o', 'json', '--kubeconfig', cluster.kubeconfig, ...args)
      .catch((error: Error & { code: number; stdout: string }) => (error.code === 1 ? error : Promise.reject(error)));
    return JSON.parse(stdout) as Awaited<ReturnType<typeof why>>;
  }
  const evidenceOf = (causes: Problem[], id: string) =>
    causes
      .find((cause) => cause.id === id)
      ?.evidence.map(({ source, text }) => `${source}: ${text}`)
      .join('\n');

  beforeAll(async () => {
    port = /^Ingress +ports (\d+)/m.exec((await cluster.up()).stdout)?.[1] ?? '';
    await apply(
      ...[server('web', '0.0.0.0'), server('private', '127.0.0.1'), server('probed', '0.0.0.0')],
      ...[service('web', { ports }), service('private', { ports }), service('wrong', { selector: { app: 'web' } })],
      ...[route('shop.localhost', '/'), route('prefix.localhost', '/shop')],
      route('tls.localhost', '/', { 'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS' }),
      route('rewrite.localhost', '/', { 'nginx.ingress.kubernetes.io/rewrite-target': '/shop/page' }),
      route('office.localhost', '/', { 'nginx.ingress.kubernetes.io/whitelist-source-range': '192.0.2.0/24' }),
    );
    await cluster.kubectl('wait', '--for=condition=Available', 'deployment', '--all', '--timeout=90s');
    await apply(server('probed', '0.0.0.0', { readinessProbe: probe, env: [{ name: 'TOKEN', value: 'hunter2' }] }));
    await eventually(async () => expect((await why()).causes).toHaveLength(4), 60_000);
  });
  afterAll(() => cluster.purge());

  it('shows sockets, responses and the last change', async () => {
    const { causes } = await why();
    expect(evidenceOf(causes, 'listens-on-localhost')).toBe('listens: 127.0.0.1:8080');
    expect(evidenceOf(causes, 'listens-on-other-port')).toBe('listens: 0.0.0.0:8080');
    expect(evidenceOf(causes, 'backend-protocol-wrong')).toMatch(/HTTPS to port 8080.*\n.*HTTP to port 8080.* 200 OK/);
    const ofProbe = evidenceOf(causes, 'probe-host-rejected');
    expect(ofProbe).toMatch(
      /400 Bad Request: Go away\n.*Host \S*localhost.* 200 OK\nlistens: 0.0.0.0:8080\nchange: .*revision 2: .*readinessProbe added/,
    );
    expect(ofProbe).not.toContain('hunter2');
  });

  it.each([
    ['shop', '/', undefined, 'url ok'],
    ['shop', '/crash', 'request-fails', 'pod failed'],
    ['shop', '/orders', 'listens-on-localhost', 'pod failed'],
    ['shop', '/loop', 'redirect-loop', 'pod ok'],
    ['shop', '/nothing', 'path-not-served', 'pod failed'],
    ['prefix', '/shop', 'path-not-rewritten', 'pod failed'],
    ['prefix', '/shop/cart', 'path-not-routed', 'url ok'],
    ['prefix', '/shop/page', undefined, 'url ok'],
    ['prefix', '/shop/page?/main.js', 'page-asset-fails', 'url ok'],
    ['rewrite', '/', 'rewrite-drops-path', 'url ok'],
    ['office', '/', 'route-fails', 'pod ok'],
  ])('finds the hop at which %s%s fails: %s', async (host, path, id, lastHop) => {
    const { causes, hops } = await why(`http://${host}.localhost:${port}${path}`);
    expect([causes[0]?.id, hops.map(({ name, result }) => `${name} ${result}`).at(-1)]).toEqual([id, lastHop]);
  });

  it('gives up on a request that hangs', async () => {
    const { hops, unread } = await why(`http://shop.localhost:${port}/hang`, '--inspect-time=1s');
    expect(hops[0]).toMatchObject({ name: 'url', result: 'failed' });
    expect(unread).toContainEqual(expect.objectContaining({ resource: 'pods/portforward' }));
  });

  it('shows the same in the dashboard', async () => {
    const link = (await cluster.nestor('dashboard', '--url')).stdout.trim();
    const { origin } = new URL(link);
    const ca = await cluster.kubectl('get', 'configmap', 'kube-root-ca.crt', '-o', 'jsonpath={.data.ca\\.crt}');
    const dispatcher = new Agent({ connect: { ca }, pipelining: 0 });
    const body = JSON.stringify({ code: link.split('=').at(-1) });
    const session = await fetch(`${origin}/api/session`, {
      dispatcher,
      method: 'POST',
      headers: { origin, 'content-type': 'application/json' },
      body,
    });
    const headers = { cookie: session.headers.get('set-cookie')?.split(';')[0] ?? '' };
    // An inspection that has timed out on a busy machine is repeated after a minute.
    await eventually(async () => {
      const { items } = (await (await fetch(`${origin}/api/causes`, { dispatcher, headers })).json()) as {
        items: Problem[];
      };
      expect(evidenceOf(items, 'listens-on-localhost')).toBe('listens: 127.0.0.1:8080');
    }, 150_000);
    await dispatcher.close();
  });

  it('does not inspect without the rights, or with --no-inspect', async () => {
    await cluster.kubectl('create', 'rolebinding', 'reader', '--clusterrole=view', '--user=reader');
    const config = JSON.parse(await cluster.kubectl('config', 'view', '--raw', '--flatten', '--minify', '-o', 'json'));
    config.users[0].user.as = 'reader';
    const file = join(cluster.home, 'reader.json');
    writeFileSync(file, JSON.stringify(config));
    const denied = await why('service/private', '--kubeconfig', file);
    expect(denied.unread).toContainEqual(expect.objectContaining({ resource: 'pods/exec', isForbidden: true }));
    for (const report of [denied, await why('service/private', '--no-inspect')])
      expect(report).toMatchObject({ causes: [], checked: { sockets: 0, requests: 0 } });
  });
});
