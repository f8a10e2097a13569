/** @needs root nats pebble */
import { eventually } from '../tools/eventually';
import { Pebble } from '../tools/pebble';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(2 * START_MS);

const crd = (kind: string, plural: string, scope: string): string => `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ${plural}.gateway.networking.k8s.io
  annotations: {api-approved.kubernetes.io: "https://github.com/kubernetes-sigs/gateway-api"}
spec:
  group: gateway.networking.k8s.io
  scope: ${scope}
  names: {kind: ${kind}, plural: ${plural}}
  versions:
  - {name: v1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
---`;

const gateway = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: main}
spec:
  gatewayClassName: nestor
  listeners: [{name: https, port: 443, protocol: HTTPS, hostname: gateway.test, tls: {certificateRefs: [{name: gateway}]}}]`;

describe('certificates on three servers', () => {
  let lab: ServersLab;
  let pebble: Pebble;
  let servers = ['host1', 'host2', 'host3'];
  const sh = (command: string): Promise<string> => lab.sh(servers[0]!, command);
  const apply = (yaml: string): Promise<string> => sh(`kubectl apply -f - <<'END'\n${yaml}\nEND`);
  const point = (name: string, hosts = servers): void =>
    pebble.setNames({ [`${name}.test`]: hosts.map((host) => ServersLab.ipOf(host)) });
  const createIngress = (name: string): Promise<string> =>
    sh(`kubectl create ingress ${name} --rule '${name}.test/*=web:80,tls=${name}'`);

  async function expectServed(name: string, timeoutMs = 90_000): Promise<void> {
    for (const host of servers) {
      const curl = `curl -sS --cacert ${pebble.rootFile} --resolve ${name}.test:443:${ServersLab.ipOf(host)} https://${name}.test`;
      await eventually(() => sh(curl), timeoutMs).catch(async (cause: unknown) => {
        throw new Error(`${await sh('kubectl get acmecertificates -o yaml || true')}\n${lab.logs(4)}`, { cause });
      });
    }
  }

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    pebble = await Pebble.startInLab(lab);
    const token = await lab.init('host1', `--runtime fake --ingress --acme-email ops@example.com ${pebble.flags}`);
    for (const host of servers.slice(1)) await lab.join(host, token, '--runtime fake');
    await lab.waitUntilHealthy('host1');
  });
  afterAll(async () => {
    await pebble?.destroy();
    await lab?.destroy();
  });

  it('prints the figures, with a challenge at each server', async () => {
    for (const [index, host] of servers.entries()) {
      point(host, [host]);
      await createIngress(host);
      const start = performance.now();
      await expectServed(host);
      const seconds = (performance.now() - start) / 1000;
      const what = `Ingress ${index + 1} to a valid certificate on 3 servers, with the CA's time`;
      process.stdout.write(`bench: ${what} ${seconds.toFixed(2)} s goal 5, ratio ${(seconds / 5).toFixed(2)}\n`);
    }
  });

  it('serves a Gateway whose CRDs are installed after the start', async () => {
    point('gateway');
    await apply(crd('Gateway', 'gateways', 'Namespaced') + crd('GatewayClass', 'gatewayclasses', 'Cluster'));
    await eventually(() => sh('kubectl get gatewayclass nestor'));
    await apply(gateway);
    await expectServed('gateway');
  });

  it.each([
    ['acmeEmail=nobody', 'must be one email address'],
    ['acmeDirectory=http://10.0.0.53/dir', 'must be an https URL'],
    ['acmeCaFile=/etc/hosts', 'must contain at least one CERTIFICATE'],
    ['acmeDomains=example.com', 'must be a namespace and a domain'],
  ])('refuses the setting %s', async (setting, message) => {
    await expect(sh(`nestor server config set ${setting}`)).rejects.toThrow(message);
  });

  it('names a wrong DNS record in status and why, and renews after its correction', async () => {
    await pebble.restart({ lifetimeSeconds: 45 });
    point('short');
    await createIngress('short');
    await expectServed('short');
    pebble.setNames({ 'short.test': ['10.0.0.53'] });
    await pebble.restart();
    const cause = 'short.test resolves to 10.0.0.53';
    await eventually(async () => expect(await sh('kubectl get acmecertificates')).toContain(cause), 60_000);
    await expectServed('short', 0);
    const { evidence } = await lab.waitForProblem('host1', { id: 'domain-certificate-failing', subject: 'short' });
    expect(evidence[0]?.text).toContain(cause);
    expect(await sh('nestor why ingress/short || true')).toContain(cause);
    point('short');
    await lab.waitUntilHealthy('host1');
    await expectServed('short');
    expect(await sh('nestor why ingress/short || true')).not.toContain(cause);
  });

  it('applies new domain limits, and orders nothing again after the restart of all servers', async () => {
    const { orders } = pebble.counts;
    await sh(`nestor server config set 'acmeDomains=*=orphan.test,default=later.test,default=short.test,other=*.test'`);
    point('forbidden');
    await createIngress('forbidden');
    await eventually(async () =>
      expect(await sh('nestor why ingress/forbidden || true')).toContain('may not use forbidden.test'),
    );
    await expectServed('short');
    expect(pebble.counts.orders).toBe(orders);
  });

  it('completes an order whose server dies', async () => {
    const holder = await sh('kubectl -n kube-system get leases | grep -E "^(nestor-)?ingress "');
    const leader = servers.find((host) => holder.includes(host))!;
    servers = servers.filter((host) => host !== leader);
    point('orphan');
    const { orders } = pebble.counts;
    // The CA's requests for the challenge stall, so the order stays pending.
    await lab.must(
      'switch',
      `nft 'add table ip stall; add chain ip stall out { type filter hook output priority 0; }; add rule ip stall out tcp dport 80 drop'`,
    );
    await createIngress('orphan');
    await eventually(() => expect(pebble.output).toContain('http://orphan.test'));
    await lab.crash(leader);
    await lab.must('switch', 'nft delete table ip stall');
    await expectServed('orphan');
    expect(pebble.counts.orders).toBe(orders + 1);

    point('later', [...servers, leader]);
    await createIngress('later');
    await expectServed('later');
  });
});
