/** @needs root nats haproxy nginx postgres */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(2 * START_MS);

const haproxy = `defaults
  timeout connect 5s
  timeout client 30s
  timeout server 30s
listen version1
  bind :81
  option httpchk GET /nestor-healthz
  server ingress 10.0.0.11:80 send-proxy check inter 200ms
listen version2
  bind :82,[::1]:82
  option httpchk GET /nestor-healthz
  server ingress 10.0.0.11:80 send-proxy-v2 proxy-v2-options crc32c check inter 200ms
listen tls
  bind :443
  server ingress 10.0.0.11:443 send-proxy-v2
listen headers
  mode http
  bind :83
  option forwardfor
  server ingress 10.0.0.11:80
`;
const backend = `http.createServer(({ headers }, response) => response.end(headers["x-real-ip"])).listen(8080)`;
const application = `kubectl create -f - <<END
{ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "web" }, "spec": { "ports": [{ "port": 80 }] } }
{ "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": { "name": "web", "labels": { "kubernetes.io/service-name": "web" } },
  "addressType": "IPv4", "endpoints": [{ "addresses": ["10.0.0.12"] }], "ports": [{ "name": "", "port": 8080 }] }
END
prefix=nginx.ingress.kubernetes.io
kubectl create ingress private --rule /private=web:80 --annotation $prefix/allowlist-source-range=10.0.0.50
kubectl create ingress limited --rule /limited=web:80 --annotation $prefix/limit-rpm=1 --annotation $prefix/limit-burst-multiplier=1
kubectl create ingress open --rule '/*=web:80'`;

// host1 is the server. host2 has HAProxy, the backend, and two more addresses for clients.
describe('the ingress behind HAProxy', () => {
  let lab: ServersLab;
  const [ann, bob] = ['10.0.0.50', '10.0.0.51'];
  const sh = (command: string): Promise<string> => lab.sh('host1', command);
  const curl = (client: string, rest: string): Promise<string> =>
    lab.sh('host2', `curl -fsSk -m 10 --interface ${client} ${rest}`);

  beforeAll(async () => {
    lab = await ServersLab.create(2);
    const ingress = {
      INGRESS_DATA_PLANE: 'nginx',
      INGRESS_TRUSTED_PROXIES: ['10.0.0.12'],
      INGRESS_USE_PROXY_PROTOCOL: true,
      INGRESS_USE_FORWARDED_HEADERS: true,
      INGRESS_ACCESS_LOG: true,
      INGRESS_SHUTDOWN_DELAY: '5s',
    };
    writeFileSync(join(lab.directory, 'cluster.yaml'), JSON.stringify({ components: { ingress } }));
    writeFileSync(join(lab.directory, 'haproxy.cfg'), haproxy);
    await lab.init('host1', `--runtime fake --ingress --config ${lab.directory}/cluster.yaml`);
    await lab.sh('host2', `ip address add ${ann}/24 dev eth0; ip address add ${bob}/24 dev eth0`);
    lab.start('host2', `exec node -e '${backend}'`);
    lab.start('host2', `exec haproxy -n 100 -f ${lab.directory}/haproxy.cfg`);
    await sh(application);
    await eventually(() => Promise.all([81, 82].map((port) => curl(ann, `10.0.0.12:${port}`))), 30_000);
  });
  afterAll(() => lab?.destroy());

  it.each([
    '10.0.0.12:81',
    '10.0.0.12:82',
    '--http2-prior-knowledge 10.0.0.12:82',
    'https://10.0.0.12',
    '10.0.0.12:83',
    '10.0.0.11',
  ])('shows the client to allow lists and backends through %s', async (target) => {
    expect(await curl(ann, `${target}/private`)).toBe(ann);
    await expect(curl(bob, `${target}/private -H 'X-Forwarded-For: ${ann}'`)).rejects.toThrow('error: 403');
  });

  it('reads the address of an IPv6 client', async () => expect(await curl('::1', 'http://[::1]:82')).toBe('::1'));

  it('limits the rate of each client', async () => {
    await expect(curl(ann, `'10.0.0.12:82/limited?[1-5]'`)).rejects.toThrow('error: 503');
    expect(await curl(bob, '10.0.0.12:82/limited')).toBe(bob);
  });

  it('keeps the access log until the log service starts', async () => {
    await curl(bob, '10.0.0.12:81/early');
    const search = `nestor logs -n kube-system -w ingress -o raw path:early client:${bob}`;
    await eventually(
      async () =>
        expect(JSON.parse(await sh(search))).toMatchObject({ ingress: 'default/open', endpoint: '10.0.0.12:8080' }),
      90_000,
    );
  });

  it('refuses an invalid network', async () => {
    await expect(sh('nestor server config set components.ingress.INGRESS_TRUSTED_PROXIES=balancer')).rejects.toThrow(
      /nothing was changed[^]*neither an IP address nor a CIDR/,
    );
  });

  it('lets nginx serve without the PROXY protocol', async () => {
    await sh('nestor server config unset components.ingress.INGRESS_USE_PROXY_PROTOCOL');
    await eventually(async () => expect(await sh('ss -Hltnp sport = 80')).toMatch(/nginx/), 30_000);
    await eventually(async () => expect(await curl(ann, '10.0.0.12:83/private')).toBe(ann), 30_000);
    expect(await curl(ann, '10.0.0.12:83')).toBe(ann);
  });

  it('fails its health check before it stops without a successor', async () => {
    const stopped = lab.supervisors.get('host1')!.stop('SIGINT');
    await eventually(() => expect(curl(ann, '10.0.0.11/nestor-healthz')).rejects.toThrow('error: 503'));
    expect(await curl(ann, '10.0.0.11')).toBe(ann);
    await stopped;
  });
});
