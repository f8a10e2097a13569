/** @needs any-runtime */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Pod, type ServiceSpec } from '#api';
import { eventually } from '../tools/eventually';
import { KubernetesApi } from '../tools/kubernetes-api';
import { NestorCluster } from '../tools/nestor';
import { Probe, ProbePods } from '../tools/probe-pods';
import { StubResolver } from '../tools/stub-resolver';

const DOMAIN = 'default.svc.cluster.local';
const NXDOMAIN = 'ENOTFOUND';
const NO_DATA = 'ENODATA';
/** Whether this machine has IPv6. The list of addresses is empty if it is turned off. */
const hasIpv6 = existsSync('/proc/net/if_inet6') && readFileSync('/proc/net/if_inet6', 'utf8') !== '';
const many = Array.from({ length: 60 }, (_, i) => `203.0.113.${i + 1}`);

describe('cluster DNS', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-resolver-'));
  const resolvConf = join(directory, 'resolv.conf');
  const resolver = new StubResolver(`127.53.${process.pid % 250}.1`, {
    'www.outside.test': ['203.0.113.7'],
    'many.outside.test': many,
  });
  const cluster = new NestorCluster({ resolvConf, dualStack: hasIpv6 });
  let api: KubernetesApi;
  let pods: ProbePods;
  let client: Probe;
  let webIp: string;
  let dnsIp: string;
  const ips: Record<'one' | 'two' | 'late', string> = { one: '', two: '', late: '' };

  const create = async (name: string, spec: ServiceSpec): Promise<string> =>
    (await pods.service(name, spec)).spec?.clusterIP ?? '';
  const sorted = (response: unknown): unknown =>
    Array.isArray(response) ? [...(response as string[])].sort() : response;

  beforeAll(async () => {
    writeFileSync(resolvConf, `nameserver ${resolver.address}\n`);
    await resolver.start();
    await cluster.up();
    api = await KubernetesApi.connect(cluster);
    pods = new ProbePods(api);
    await pods.install();
    const labels = { app: 'web' };
    await Promise.all([
      pods.pod('client'),
      pods.pod('one', { labels, spec: { hostname: 'first', subdomain: 'peers' } }),
      pods.pod('two', { labels }),
      pods.pod('late', { labels, isReady: false }),
    ]);
    webIp = await create('web', { selector: labels });
    dnsIp = webIp.split('.').slice(0, 2).join('.') + '.0.10';
    await create('peers', { clusterIP: 'None', selector: labels });
    await create('early', { clusterIP: 'None', selector: labels, publishNotReadyAddresses: true });
    await create('elsewhere', { type: 'ExternalName', externalName: 'www.outside.test', ports: [] });
    client = new Probe(await pods.address('client'));
    for (const name of ['one', 'two', 'late'] as const) ips[name] = await pods.address(name);
    await eventually(async () =>
      expect(sorted(await client.resolve('resolve4', `peers.${DOMAIN}`))).toEqual([ips.one, ips.two].sort()),
    );
  });
  afterAll(async () => {
    api?.close();
    await cluster.purge();
    await resolver.stop();
    rmSync(directory, { recursive: true });
  });

  it.each(['web', 'web.default', 'web.default.svc', `web.${DOMAIN}`, `WEB.${DOMAIN}.`])(
    '%s resolves to the cluster IP',
    async (name) => {
      expect(await client.lookup(name)).toBe(webIp);
    },
  );

  it('a pod can connect to a Service by name', async () => {
    expect((await client.get('http://web'))[0]).toMatch(/^(one|two) /);
  });

  it('a headless Service has a record for each ready pod, or for all with publishNotReadyAddresses', async () => {
    expect(sorted(await client.resolve('resolve4', `early.${DOMAIN}`))).toEqual(Object.values(ips).sort());
    expect(await client.resolve('resolve4', `first.peers.${DOMAIN}`)).toEqual([ips.one]);
    expect(await client.resolve('resolve4', `${ips.two.replaceAll('.', '-')}.peers.${DOMAIN}`)).toEqual([ips.two]);
    expect(await client.resolve('resolve4', `${ips.late.replaceAll('.', '-')}.peers.${DOMAIN}`)).toBe(NXDOMAIN);
  });

  it('named ports have SRV records', async () => {
    expect(await client.resolve('resolveSrv', `_http._tcp.web.${DOMAIN}`)).toMatchObject([
      { name: `web.${DOMAIN}`, port: 80, priority: 0, weight: 100 },
    ]);
    const peers = (await client.resolve('resolveSrv', `_http._tcp.peers.${DOMAIN}`)) as {
      name: string;
      port: number;
    }[];
    expect(peers.map(({ name, port }) => `${name}:${port}`).sort()).toEqual(
      [`first.peers.${DOMAIN}:8080`, `${ips.two.replaceAll('.', '-')}.peers.${DOMAIN}:8080`].sort(),
    );
    expect(await client.resolve('resolveSrv', `_ssh._tcp.web.${DOMAIN}`)).toBe(NXDOMAIN);
  });

  it('addresses of Services and endpoints have PTR records', async () => {
    expect(await client.resolve('reverse', webIp)).toEqual([`web.${DOMAIN}`]);
    expect(await client.resolve('reverse', ips.one)).toContain(`first.peers.${DOMAIN}`);
    expect(await client.resolve('reverse', dnsIp)).toEqual(['kube-dns.kube-system.svc.cluster.local']);
  });

  it('pods have records with their IP address as the name', async () => {
    expect(await client.resolve('resolve4', `${ips.two.replaceAll('.', '-')}.default.pod.cluster.local`)).toEqual([
      ips.two,
    ]);
  });

  it('an ExternalName Service has a CNAME record, which is resolved', async () => {
    expect(await client.resolve('resolveCname', `elsewhere.${DOMAIN}`)).toEqual(['www.outside.test']);
    expect(await client.lookup('elsewhere')).toBe('203.0.113.7');
  });

  it.each([
    ['a Service that does not exist', 'resolve4', `nobody.${DOMAIN}`, NXDOMAIN],
    ['a namespace that does not exist', 'resolve4', 'web.nowhere.svc.cluster.local', NXDOMAIN],
    ['addresses of the other IP family', 'resolve6', `web.${DOMAIN}`, NO_DATA],
  ] as const)('returns no records for %s', async (_, type, name, code) => {
    expect(await client.resolve(type, name)).toBe(code);
  });

  it("forwards other names to the host's resolver, over UDP and TCP", async () => {
    expect(await client.lookup('www.outside.test')).toBe('203.0.113.7');
    expect(await client.resolve('resolve4', 'nobody.outside.test')).toBe(NXDOMAIN);
    // The response is too long for UDP, so both the client and the DNS server retry over TCP.
    expect(sorted(await client.resolve('resolve4', 'many.outside.test'))).toEqual([...many].sort());
  });

  it('responds to all queries over TCP, too', async () => {
    expect(await client.dnsOverTcp(`web.${DOMAIN}`, dnsIp)).toEqual({ rcode: 0, count: 1, last: webIp });
    expect(await client.dnsOverTcp(`nobody.${DOMAIN}`, dnsIp)).toMatchObject({ rcode: 3, count: 0 });
    expect(await client.dnsOverTcp('www.outside.test', dnsIp)).toEqual({ rcode: 0, count: 1, last: '203.0.113.7' });
  });

  (hasIpv6 ? it : it.skip)('pods connect by IPv6 to pods, Services and names, unless a policy forbids it', async () => {
    const policies = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies';
    const selector = { app: 'web' };
    const { spec } = await pods.service('dual', { selector, ipFamilyPolicy: 'RequireDualStack' });
    const ipv6 = spec?.clusterIPs?.[1] ?? '';
    const { status } = await api.must<Pod>('GET', '/api/v1/namespaces/default/pods/one');
    const toPod = `http://[${status?.podIPs?.[1]?.ip}]:8080`;
    await eventually(async () => {
      expect((await client.get(`http://[${ipv6}]`))[0]).toMatch(/^(one|two) /);
      expect(await client.resolve('resolve6', `dual.${DOMAIN}`)).toEqual([ipv6]);
    });
    expect((await client.get(toPod))[0]).toMatch(/^one /);
    expect(await client.resolve('reverse', ipv6)).toEqual([`dual.${DOMAIN}`]);

    const policy = { metadata: { name: 'closed' }, spec: { podSelector: { matchLabels: selector }, ingress: [{}] } };
    const ingress = (cidr: string) => [{ from: [{ ipBlock: { cidr } }] }];
    await api.must('POST', policies, { ...policy, spec: { ...policy.spec, ingress: ingress('fd99::/64') } });
    await eventually(async () => expect(await client.get(toPod)).toEqual(['no response']));
    await api.must('PATCH', `${policies}/closed`, { spec: { ingress: ingress('fd00:10::/32') } });
    await eventually(async () => expect((await client.get(toPod))[0]).toMatch(/^one /));
    await api.must('DELETE', `${policies}/closed`);
  });

  (hasIpv6 ? it : it.skip)('pods connect by IPv6 while duplicate address detection runs on their bridge', async () => {
    const ip = (...args: string[]): string => execFileSync('ip', ['-6', '-o', ...args], { encoding: 'utf8' });
    const { status } = await api.must<Pod>('GET', '/api/v1/namespaces/default/pods/two');
    const podIp = status!.podIPs![1]!.ip;
    const bridge = / dev (\S+)/.exec(ip('route', 'get', podIp))![1]!;
    // A new bridge is in this state for up to two seconds: it knows no pod, and the kernel's own address is tentative.
    const address = /inet6 (\S+)/.exec(ip('address', 'show', 'dev', bridge, 'scope', 'link', '-nodad'))![1]!;
    writeFileSync(`/proc/sys/net/ipv6/conf/${bridge}/dad_transmits`, '600');
    ip('address', 'delete', address, 'dev', bridge);
    ip('address', 'add', address, 'dev', bridge);
    ip('neighbour', 'flush', 'dev', bridge);

    expect((await client.get(`http://[${podIp}]:8080`))[0]).toMatch(/^two /);
    expect(ip('address', 'show', 'dev', bridge, 'tentative')).toContain(address);
  });

  it('updates the records when a Service changes', async () => {
    expect(await client.resolve('resolve4', `new.${DOMAIN}`)).toBe(NXDOMAIN);
    const ip = await create('new', {});
    await eventually(async () => expect(await client.resolve('resolve4', `new.${DOMAIN}`)).toEqual([ip]));
    await api.must('DELETE', '/api/v1/namespaces/default/services/new');
    await eventually(async () => expect(await client.resolve('resolve4', `new.${DOMAIN}`)).toBe(NXDOMAIN));
  });

  it('works again after the cluster was killed and restarted', async () => {
    process.kill(cluster.pid, 'SIGKILL');
    await cluster.up();
    await eventually(async () => expect(await client.lookup('web')).toBe(webIp));
    expect(await client.lookup('www.outside.test')).toBe('203.0.113.7');
  });
});
