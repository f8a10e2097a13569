/** @needs root nats wireguard */
import { type Pod } from '#api';
import { wireGuard } from '#network';
import { captureSwitch } from '../../engine/network/capture';
import { type ServersLab, START_MS } from '../servers-lab';
import { createNatLab, deploy, expectTraffic, joinWorker, settle } from './nat-lab';

jest.setTimeout(2 * START_MS);

// The tests of each group share one cluster, and run in order.
describe('three servers, of which two have a public address', () => {
  let lab: ServersLab;
  let pods: Pod[];

  beforeAll(async () => {
    lab = await createNatLab();
    await lab.sh('host1', `printf 'dualStack: true\\ntrustedNetworks: [10.0.0.0/24]' >/run/cluster.yaml`);
    const addresses = '--public-addresses 10.0.0.11=203.0.113.11,10.0.0.12=203.0.113.12';
    await lab.formCluster(
      `${addresses} --firewall --overlay wireguard --config /run/cluster.yaml`,
      lab.hosts.slice(0, 3),
    );
  });
  afterAll(() => lab?.destroy());

  it('connects two workers behind one router with all nodes, without plaintext between servers', async () => {
    await Promise.all(['host4', 'host6'].map((host) => joinWorker(lab, host)));
    pods = await deploy(lab);
    expect((await captureSwitch(lab, () => expectTraffic(lab, pods))).includes('confidential')).toBe(false);
    await settle(lab, () => lab.sh('host3', 'nestor status'));
  });

  it('lets no worker become a relay', async () => {
    const annotate = `kubectl --as system:node:host4 --as-group system:nodes annotate --overwrite node host4`;
    await expect(lab.sh('host1', `${annotate} ${wireGuard.relayAnnotation}=198.51.100.7`)).rejects.toThrow('no server');
  });

  it('relays through the second server when the first is lost', async () => {
    await lab.setCable('host1', 'down');
    await lab.crash('host1');
    await expectTraffic(
      lab,
      pods.filter(({ spec }) => spec?.nodeName !== 'host1'),
    );
    await settle(lab, () => lab.sh('host3', 'kubectl get --raw /api/v1/nodes/host4/proxy/healthz'));
  });
});

describe('a server whose public address is a /32', () => {
  let lab: ServersLab;
  const reachAgent = () => settle(lab, () => lab.sh('host1', 'kubectl get --raw /api/v1/nodes/host4/proxy/healthz'));

  beforeAll(async () => {
    lab = await createNatLab(false);
    await lab.init('host1');
  });
  afterAll(() => lab?.destroy());

  it('refuses the command with VXLAN, and reports a worker that has joined without it', async () => {
    await expect(lab.sh('host1', 'nestor token create --behind-nat')).rejects.toThrow('overlay=wireguard');
    await expect(lab.sh('host1', 'nestor server config set publicAddresses=203.0.113.11')).rejects.toThrow('<private');
    const worker = await joinWorker(lab, 'host4', '');
    const { nextStep } = await lab.waitForProblem('host1', { id: 'worker-unreachable', subject: 'host4' });
    expect(nextStep).toContain('--behind-nat');
    await worker.stop();
  });

  it('names a blocked port, and then joins the same worker', async () => {
    await lab.sh('host1', 'nestor server config set overlay=wireguard firewall=true');
    await lab.must(
      'host7',
      `nft 'table ip blocked { chain out { type filter hook forward priority 0; udp dport 51820 drop; }; }'`,
    );
    await expect(joinWorker(lab, 'host6')).rejects.toThrow('open 51820/udp');
    const second = lab.start('host6', await lab.sh('host1', 'nestor token create --behind-nat'));
    expect(await second.exitCode).toBe(1);
    await lab.sh('host6', /nestor node reset [^,]+/.exec(second.output)![0]);
    await lab.sh('host1', /kubectl delete node \S+/.exec(second.output)![0]);
    expect(await lab.sh('host6', 'ip link')).not.toContain('nsv');
    await expect(joinWorker(lab, 'host4')).rejects.toThrow('open 51820/udp');
    await lab.must('host7', 'nft delete table ip blocked');
    await joinWorker(lab, 'host4');
    await reachAgent();
    await expectTraffic(lab, await deploy(lab));
  });

  it("opens the tunnel again after the server's key has changed", async () => {
    await lab.sh('host1', 'rm /var/lib/nestor/identity/wireguard-host1.key; ip link delete $(wg show interfaces)');
    await reachAgent();
  });

  it('registers again after its Node was deleted', async () => {
    await lab.sh('host1', 'kubectl delete node host4');
    await reachAgent();
    await settle(lab, () => lab.sh('host1', 'nestor status'));
  });

  it('starts as a unit, and leaves no device or route after a reset', async () => {
    await lab.supervisors.get('host4')!.stop();
    await lab.sh('host4', `${(await lab.sh('host1', 'nestor token create --behind-nat')).trim()} --systemd`);
    await reachAgent();
    await lab.sh('host4', 'systemctl stop nestor-worker; nestor node reset');
    expect(await lab.sh('host4', 'ip link; ip rule; ip route show table all')).not.toMatch(/nsv|(table|lookup) \d/);
  });
});

describe('a server with a private and a public interface', () => {
  let lab: ServersLab;
  afterAll(() => lab?.destroy());

  it('relays between a worker in its network and one at home', async () => {
    lab = await createNatLab();
    const namespace = await lab.must('host1', 'ip netns identify');
    await lab.must('switch', `ip link add public up master internet type veth peer name eth1 netns ${namespace}`);
    await lab.must(
      'host1',
      `ip link set eth1 up; ip address add 198.51.100.11/32 dev eth1; ip route add 10.0.0.0/16 via 10.0.0.1 dev eth0 onlink
       ip route replace default via 198.51.100.1 dev eth1 onlink`,
    );
    await lab.init('host1', '--firewall --overlay wireguard');
    await lab.sh(
      'host1',
      'nestor server config set publicAddresses=10.0.0.11=198.51.100.11 trustedNetworks=10.0.0.0/24',
    );
    await Promise.all([joinWorker(lab, 'host2', ''), joinWorker(lab, 'host4')]);
    await expectTraffic(lab, await deploy(lab));
    await settle(lab, () => lab.sh('host1', 'nestor status'));
  });
});
