/** @needs root nats */
import { eventually } from '../tools/eventually';
import { onlyInLongRun } from '../tools/run-settings';
import { ServersLab, START_MS } from './servers-lab';

const [server, worker, stranger] = ['host1', 'host2', 'host3'] as const;

/** Responds with its first argument over HTTP and UDP, on the ports that follow. */
const DAEMON = `const [name, ...ports] = process.argv.slice(1);
for (const port of ports.map(Number)) {
  require("http").createServer((_, response) => response.end(name)).listen(port);
  const udp = require("dgram").createSocket("udp6", (_, from) => udp.send(name, from.port, from.address)).bind(port);
}
setTimeout(console.log, 0, "listening");`;
const LOOK_UP = `const resolver = new (require("dns").promises.Resolver)({ timeout: 500, tries: 1 });
if (process.argv[1]) resolver.setServers([process.argv[1]]);
resolver.resolve4("kubernetes.default.svc.cluster.local").then(String, (error) => error.code).then(console.log)`;

const bothProtocols = <T extends object>(port: T) =>
  ['TCP', 'UDP'].map((protocol) => ({
    ...port,
    protocol,
    name: `${protocol.toLowerCase()}-${Object.values(port)[0]}`,
  }));
const service = (name: string, port: number, spec: object = {}, nodePort?: number) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: {
    type: 'LoadBalancer',
    selector: { app: 'web' },
    ports: bothProtocols({ port, nodePort, targetPort: 8080 }),
    ...spec,
  },
});
const pod = (name: string, nodeName: string, hostPort: number) => {
  const ports = bothProtocols({ hostPort, containerPort: 8080 });
  const command = ['node', '-e', DAEMON, 'pod', '8080'];
  const containers = [{ name, image: 'nestor.local/node', imagePullPolicy: 'IfNotPresent', command, ports }];
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: name } }, spec: { nodeName, containers } };
};

jest.setTimeout(2 * START_MS);

describe('the ports of a server and a worker', () => {
  let lab: ServersLab;
  const apply = (object: object, flags = '') =>
    lab.sh(server, `kubectl apply ${flags} -f - <<'END'\n${JSON.stringify(object)}\nEND`);
  const listen = (host: string, ports: string) =>
    lab.start(host, `exec node -e '${DAEMON}' machine ${ports}`).printed(/listening/);
  const expectResponse = (from: string, address: string, text: string) =>
    eventually(async () =>
      expect([address, await lab.sh(from, `curl -sS -m 2 -g http://${address}`)]).toEqual([address, text]),
    );
  const lookUp = async (from: string) => (await lab.sh(from, `node -e '${LOOK_UP}' 10.0.0.11:10053`)).trim();

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    for (const host of lab.hosts) await lab.sh(host, `ip address add fd00:1::${host.at(-1)}/64 dev eth0 nodad`);
    await lab.sh(server, 'echo "dualStack: true" > /var/lib/settings.yaml');
    await lab.init(server, '--ingress --runtime native --config /var/lib/settings.yaml');
    // The node's address is not the one that the kernel chooses as the source.
    await lab.sh(worker, 'ip address add 10.0.0.22/24 dev eth0');
    const join = /nestor node join .*/.exec(await lab.sh(server, 'nestor token create'))?.[0];
    lab.start(worker, `exec ${join} --node-ip 10.0.0.22`);
    await lab.sh(server, 'kubectl wait --for=create node/host2 --timeout 100s');
    await apply(pod('web', worker, 7001));
    await apply(service('open', 7000, {}, 30_700));
    await lab.sh(server, 'kubectl wait --for=condition=Ready pod/web --timeout 100s');
    await expectResponse(stranger, '10.0.0.11:7000', 'pod');
  });
  afterAll(() => lab?.destroy());

  it('demand a certificate from a stranger or stay silent, except for the API and the ingress', async () => {
    const audit = async (host: string, ip: string): Promise<Record<string, string>> => {
      const sockets = await lab.sh(
        host,
        `ss -Hlntu | awk '$5 !~ /^(127\\.|\\[::1])/ { sub(/.*:/, "", $5); print $5 "/" $1 }'`,
      );
      return JSON.parse(
        await lab.sh(stranger, `node test/server/probe-ports.mjs ${ip} ${sockets.replaceAll('\n', ' ')}`),
      ) as never;
    };
    const ofEachNode = { '8472/udp': 'silent', '9345/tcp': 'refuses', '10250/tcp': 'refuses' };
    expect(await audit(worker, '10.0.0.22')).toEqual(ofEachNode);
    expect(await audit(server, '10.0.0.11')).toEqual({
      ...ofEachNode,
      ...Object.fromEntries([80, 443, 6443].map((port) => [`${port}/tcp`, 'open'])),
      ...Object.fromEntries([2379, 2380, 4222, 6222, 10_260].map((port) => [`${port}/tcp`, 'refuses'])),
      '10053/tcp': 'silent',
      '10053/udp': 'silent',
    });
  });

  it('resolve names for pods, and not for a stranger', async () => {
    expect(await lab.sh(server, `kubectl exec web -- node -e '${LOOK_UP}'`)).toBe('10.96.0.1\n');
    expect(await lookUp(stranger)).toBe('ETIMEOUT');
  });

  it("do not forward a neighbour's packets to pods and cluster IPs", async () => {
    const ips = await lab.sh(
      server,
      "kubectl get pod/web service/open -o jsonpath='{..podIP}:8080 {..clusterIP}:7000'",
    );
    await lab.sh(stranger, 'ip route replace default via 10.0.0.22');
    for (const address of ips.split(' ')) await expectResponse(server, address, 'pod');
    expect(await lab.reaches(stranger, ips.split(' '))).toEqual([false, false]);
  });

  it('respond to the health checks of a load balancer in both IP families', async () => {
    const spec = { ipFamilyPolicy: 'RequireDualStack', externalTrafficPolicy: 'Local', healthCheckNodePort: 30_020 };
    await apply(service('checked', 7020, spec));
    for (const ip of ['10.0.0.22', '[fd00:1::2]'])
      await eventually(async () =>
        expect(await lab.sh(stranger, `curl -sS -m 2 -g http://${ip}:30020`)).toContain('"localEndpoints": 1'),
      );
    await lab.sh(server, 'kubectl delete service checked');
  });

  it('are refused to a new Service, also in a dry run', async () => {
    await listen(server, '2222');
    const dryRun = (object: object) => apply(object, '--dry-run=server');
    await expect(dryRun(service('a', 443))).rejects.toThrow('port 443/TCP of the machine is used by Nestor');
    await expect(dryRun(service('a', 8472))).rejects.toThrow('port 8472/UDP');
    await expect(dryRun(service('a', 2222))).rejects.toThrow('used by a program on the server');
    await expect(dryRun(service('a', 81, { externalIPs: ['10.0.0.22'] }))).rejects.toThrow('belongs to the machines');
    await dryRun(service('a', 443, { loadBalancerClass: 'example.com/other' }));
  });

  it('go to a daemon that starts after the Service or pod, and nestor why says so', async () => {
    await listen(worker, '30702');
    await apply(service('late', 7002, {}, 30_702));
    await apply(service('six', 7003, { ipFamilies: ['IPv6'] }));
    const ports = [7001, 7002];
    const addresses = [...ports.map((port) => `10.0.0.22:${port}`), '[fd00:1::2]:7001', '[fd00:1::2]:7003'];
    for (const address of addresses) await expectResponse(stranger, address, 'pod');
    await listen(worker, '7001 7002 7003');
    for (const address of addresses)
      for (const from of [stranger, worker]) await expectResponse(from, address, 'machine');
    for (const port of ports) expect(await lab.getUdp(stranger, '10.0.0.12', port)).toBe('machine');
    await expectResponse(stranger, '10.0.0.22:30702', 'machine');
    await expectResponse(worker, '127.0.0.1:7001', 'machine');
    await expectResponse(server, '10.0.0.22:7002', 'machine');
    await expectResponse(stranger, '10.0.0.11:7002', 'pod');
    await listen(server, '7002');
    await lab.sh(server, 'kubectl label service late edited=true');
    await expect(apply(service('late', 7000))).rejects.toThrow('used by another Service');
    await apply(pod('taker', server, 80));
    await eventually(async () => {
      const causes = await lab.sh(server, 'nestor why || true');
      for (const port of [80, 7001, 7002]) expect(causes).toContain(`Port ${port} gets no traffic`);
    });
    expect(await lab.get(stranger, '10.0.0.11:80')).not.toBe('pod');
  });

  it('stay closed to pods behind an unknown firewall, for which status and why name the commands', async () => {
    const rules = 'chain guard { type filter hook forward priority 0; policy drop; }';
    // The agent checks the firewall each minute, and earlier if a sysctl has been reset. This one exists only if it has loaded br_netfilter.
    const resetSysctl = 'echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables';
    const readProblems = async () => (await lab.status(server)).problems.join();
    const waitForCondition = (status: string) =>
      lab.sh(server, `kubectl wait --for=condition=HostFailure=${status} node/${worker} --timeout 50s`);
    await lab.sh(worker, `nft 'table ip mine { ${rules}; }'; ${resetSysctl}`);
    await waitForCondition('True');
    expect(await lab.sh(server, `nestor why node/${worker} || true`)).toContain('nft insert rule ip mine guard');
    await lab.sh(worker, `${/sudo nft .* accept/.exec(await readProblems())?.[0]}; ${resetSysctl}`);
    await waitForCondition('False');
    expect(await readProblems()).not.toContain('drops packets');
    await expectResponse(stranger, '10.0.0.11:7000', 'pod');
  });

  onlyInLongRun(() => {
    it('are closed by the firewall, through a reboot and until it is turned off', async () => {
      const configure = (settings: string) => lab.sh(server, `nestor server config set ${settings}`);
      const ports = [443, 2200, 4222, 6443, 7000, 7100, 7101, 9345, 30_700];
      const expectOpen = (open: number[]) =>
        eventually(async () => {
          const reached = await lab.reaches(
            stranger,
            ports.map((port) => `10.0.0.11:${port}`),
          );
          expect(ports.filter((_, index) => reached[index])).toEqual(open);
        }, 60_000);
      await lab.sh(server, 'nestor server firewall | nft -f -; nestor status; nft delete table inet nestor-firewall');
      await expect(lab.sh(server, 'nestor status')).rejects.toThrow('loaded by hand is gone');
      await expect(configure('firewallOpen=70000')).rejects.toThrow('must be a port');
      await expect(configure('trustedNetworks=nonsense')).rejects.toThrow('neither an IP address nor a network');
      await configure('firewall=true firewallOpen=7100 trustedNetworks=10.0.0.12');
      await listen(server, '7100 7101');
      lab.start(server, `exec node -e 'fs.writeFileSync("/proc/self/comm", "sshd"); ${DAEMON}' ssh 2200`);
      await expectOpen([443, 2200, 6443, 7000, 7100]);
      await expectResponse(stranger, '[fd00:1::1]:2200', 'ssh');
      await lab.crash(server);
      await lab.must(server, 'nft flush ruleset');
      await lab.boot(server);
      lab.startServer(server);
      await expectOpen([443, 6443, 7000]);
      await lab.waitUntilHealthy(server);
      await configure('firewall=false');
      await expectOpen([443, 4222, 6443, 7000, 9345, 30_700]);
      await configure('firewall=true trustedNetworks=10.0.0.12,10.0.0.13');
      expect(await lookUp(stranger)).toBe('10.96.0.1');
      await lab.sh(server, 'nestor server leave --force');
      expect(await lab.sh(server, 'nft list tables')).not.toContain('nestor');
    });
  });
});
