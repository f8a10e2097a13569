/** @needs root nats wireguard */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Pod } from '#api';
import { wireGuard } from '#network';
import { captureSwitch } from '../../engine/network/capture';
import { eventually } from '../../tools/eventually';
import { type HostCommand, ServersLab, START_MS } from '../servers-lab';

const secrets = ['confidential-text', 'confidential-name'];
const outside = 'host4';
const SETTLE_MS = 90_000;

jest.setTimeout(2 * START_MS);

// The tests share one cluster, and run in order.
describe('two servers and a worker with WireGuard', () => {
  let lab: ServersLab;
  let worker: HostCommand | undefined;
  let token: string;
  let pods: Pod[];
  const machines = ['host1', 'host2', 'host3'];

  async function startWorker(flags = ''): Promise<void> {
    await worker?.stop();
    worker = lab.start('host3', `exec ${(await lab.sh('host1', 'nestor token create')).trim()} ${flags}`);
    await worker.printed(/has joined/);
  }
  async function loadFirewall(flags: string): Promise<void> {
    const file = join(lab.directory, 'firewall.nft');
    await lab.sh('host1', `nestor server firewall ${flags} > ${file}`);
    for (const host of machines) await lab.sh(host, `nft -f ${file}`);
  }
  /** Each pod requests all pods and both Services. A client outside requests the ingress and the node ports. */
  async function useAllPaths(): Promise<void> {
    // Full names: after a timeout a resolver would try the bare name, which cluster DNS forwards like any outside name.
    const names = ['pod', 'host'].map((kind) => `confidential-name-${kind}.default.svc.cluster.local.`);
    const services = Array<string>(6).fill(names.join());
    for (const { spec, status } of pods) {
      const addresses = pods
        .filter((other) => !(spec?.hostNetwork && other.spec?.hostNetwork))
        .flatMap((other) => other.status!.podIPs!.map(({ ip }) => (ip.includes(':') ? `[${ip}]` : ip)));
      const url = `http://${status?.podIP}:8080/${[...addresses, ...services].join()}`;
      expect(`${status?.podIP} ${await lab.sh(spec!.nodeName!, `curl -gsSm 20 '${url}'`)}`).toMatch(/ ok$/);
    }
    const urls = [80, 30_080, 30_081].map((port) => `http://10.0.0.11:${port}`);
    await lab.sh(outside, `for i in 1 2 3 4 5 6; do curl --fail-early -fsSm 5 ${urls.join(' ')}; done`);
  }
  async function findSecrets(act = useAllPaths): Promise<string[]> {
    const frames = await captureSwitch(lab, act, `not host ${ServersLab.ipOf(outside)}`);
    return secrets.filter((secret) => frames.includes(secret));
  }
  const settle = () => eventually(useAllPaths, SETTLE_MS);
  async function expectProblem(text: string): Promise<void> {
    await lab.sh('host1', `kubectl wait --for=condition=${wireGuard.condition}=False node/host1 --timeout 60s`);
    await eventually(() => expect(lab.sh('host1', 'nestor status')).rejects.toThrow(text), SETTLE_MS);
  }
  async function blockWireGuard(): Promise<void> {
    const chain = 'chain in { type filter hook input priority 0; udp dport 51820 drop; }';
    await lab.sh('host2', `nft 'table inet blocked { ${chain}; }'`);
  }
  async function readPods(): Promise<void> {
    await lab.sh('host1', 'kubectl rollout status daemonset --timeout 100s');
    pods = (JSON.parse(await lab.sh('host1', 'kubectl get pods -o json')) as { items: Pod[] }).items;
    expect(pods).toHaveLength(6);
  }
  // Each host has a PID namespace, so this finds only its own daemon.
  const killDaemon = (host: string) =>
    lab.sh(host, 'kill -KILL $(pidof wireguard-go) || ip link delete $(wg show interfaces)');

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    // A router that responds to ARP makes packets visible that wrongly follow the default route.
    await lab.must('switch', 'ip address add 10.0.0.1/24 dev br0');
    const config = join(lab.directory, 'cluster.yaml');
    writeFileSync(config, 'dualStack: true');
    token = await lab.init('host1', `--overlay wireguard --ingress --config ${config}`);
  });
  afterAll(() => lab?.destroy());

  it('joins machines that the firewall trusts, and closes the other ports to the outside', async () => {
    await expect(loadFirewall('--trust nonsense')).rejects.toThrow('neither an IP address nor a network');
    await expect(loadFirewall('--open 70000')).rejects.toThrow('must be a port or a range');
    expect(await lab.sh('host1', 'SSH_CONNECTION="a 1 b 2222" nestor server firewall')).toContain('{ 22, 2222 }');
    await loadFirewall('--trust 10.0.0.12 10.0.0.13/32');
    await blockWireGuard();
    await expect(lab.join('host2', token)).rejects.toThrow('51820/udp');
    await lab.sh('host2', 'nft delete table inet blocked');
    const joinWithoutWg = `unshare --mount sh -c 'mount --bind /dev/null $(which wg); nestor server join ${token}'`;
    await expect(lab.sh('host2', joinWithoutWg)).rejects.toThrow('apt-get install -y wireguard-tools');
    await lab.join('host2', token);
    await startWorker();
    await lab.sh(
      'host1',
      'kubectl wait --for=create node/host3 --timeout 100s; kubectl wait --for=condition=Ready node/host3',
    );
    await lab.sh('host1', 'kubectl apply -f test/server/private-network/application.yaml');
    await readPods();
    const ports = [80, 443, 2379, 2380, 4222, 6222, 6443, 8080, 9345, 10_053, 10_250, 30_080];
    const reached = await lab.reaches(
      outside,
      ports.map((port) => `10.0.0.11:${port}`),
    );
    expect(ports.filter((_, index) => reached[index])).toEqual([80, 443, 6443]);
    await loadFirewall('--open 30080-30081');
  });

  it('shows no text and no DNS name on the switch', async () => {
    await settle();
    expect(await findSecrets()).toEqual([]);
    await lab.waitUntilHealthy('host1');
  });

  it("refuses a node that changes or copies another node's key", async () => {
    const key = (await lab.sh('host2', 'wg show $(wg show interfaces) public-key')).trim();
    const annotate = (node: string) =>
      lab.sh(
        'host1',
        `kubectl --as system:node:host1 --as-group system:nodes annotate --overwrite node ${node} ${wireGuard.keyAnnotation}=${key}`,
      );
    await expect(annotate('host3')).rejects.toThrow('Forbidden');
    await expect(annotate('host1')).rejects.toThrow('WireGuard key of another node');
  });

  it('carries traffic while an agent restarts, and again after the device was lost', async () => {
    const readDevice = () => lab.sh('host3', 'cat /sys/class/net/nsv*/ifindex; wg show all public-key');
    const before = await readDevice();
    await worker?.stop();
    await useAllPaths();
    await startWorker();
    await lab.waitUntilHealthy('host1');
    await settle();
    expect(await readDevice()).toBe(before);
    expect(await findSecrets(() => killDaemon('host3').then(settle))).toEqual([]);
  });

  it('shows nothing during a reload of the firewall, and recovers', async () => {
    const reload = `nft flush ruleset; nft -f ${lab.directory}/firewall.nft`;
    expect(await findSecrets(() => lab.sh('host2', reload).then(settle))).toEqual([]);
  });

  it('names a blocked port', async () => {
    await blockWireGuard();
    await killDaemon('host1');
    await expectProblem('no handshake with host2');
    await lab.sh('host2', 'nft delete table inet blocked');
  });

  it('changes to VXLAN, which shows both', async () => {
    await lab.sh('host1', 'nestor server config set overlay=vxlan');
    await startWorker();
    await settle();
    expect(await findSecrets()).toEqual(secrets);
    expect(await lab.sh('host1', 'kubectl get nodes -o yaml; ip rule; wg; ps -eo comm')).not.toMatch(
      /wireguard|fwmark/i,
    );
  });

  it('changes to WireGuard with running pods, and names a worker that has not followed', async () => {
    // These are the MTUs of pods that have started under VXLAN.
    for (const host of machines) {
      await lab.sh(
        host,
        `for port in /sys/class/net/*/brport; do echo 1450 > \${port%/*}/mtu; echo 1450 > $port/bridge/mtu; done
        for pid in $(pgrep -f '^node /app'); do nsenter -n -t $pid sh -c 'ip link show eth0 | grep -q 1500 || ip link set eth0 mtu 1450'; done`,
      );
      // Every 30 s the agent would restore the MTU that it has found at its start.
      if (host === 'host1') await lab.sh(host, "pkill -KILL -f '[r]un node-agent'");
    }
    await lab.waitUntilHealthy('host1');
    await lab.sh('host1', 'nestor server config set overlay=wireguard');
    await expectProblem('host3 has no WireGuard key');
    await startWorker('--set OVERLAY=vxlan --overlay wireguard');
    await settle();
    expect(await findSecrets()).toEqual([]);
    expect(await lab.sh('host1', 'cat /sys/class/net/*/brport/bridge/mtu | uniq')).toBe('1450\n');
    await lab.waitUntilHealthy('host1');
  });

  it('leaves nothing on a server that leaves', async () => {
    await lab.sh('host2', 'nestor server leave');
    expect(await lab.sh('host2', 'ip link; ip rule; ip -6 rule; ps -eo comm')).not.toMatch(/nsv|fwmark|wireguard/);
  });
});
