import { type Pod } from '#api';
import { eventually } from '../../tools/eventually';
import { type HostCommand, ServersLab, START_MS } from '../servers-lab';

const homes = { host7: ['host4', 'host6'], host8: ['host5'] };

/**
 * A provider with 1:1 NAT and without hairpin NAT, and two homes with the same private addresses.
 *
 *     switch ─┬─ host1 to host3   10.0.0.1x/32, with the public addresses 203.0.113.1x
 *             ├─ router host7     198.51.100.7 ── host4 192.168.1.10, host6 192.168.1.11
 *             └─ router host8     198.51.100.8 ── host5 192.168.1.10
 *
 * @param hasNat false: the addresses 10.0.0.1x stand for public ones, and the homes reach them
 */
export async function createNatLab(hasNat = true): Promise<ServersLab> {
  const lab = await ServersLab.create(8);
  const viaGateway = (address: string, gateway: string): string =>
    `ip address flush dev eth0 scope global; ip address add ${address} dev eth0
     ip route replace default via ${gateway} dev eth0 onlink; echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter`;
  const forward = 'echo 1 >/proc/sys/net/ipv4/ip_forward';
  const inward =
    'dnat to ip daddr map { 203.0.113.11 : 10.0.0.11, 203.0.113.12 : 10.0.0.12, 203.0.113.13 : 10.0.0.13 }';
  const provider = `nft 'table ip provider {
    chain private { type filter hook prerouting priority -150; iifname "internet" ip daddr 10.0.0.0/8 drop; }
    chain inward { type nat hook prerouting priority -100; iifname "internet" ${inward}; }
    chain own { type nat hook output priority -100; ${inward}; }
    chain outward { type nat hook postrouting priority 100; oifname "internet" snat ip prefix to ip saddr map { 10.0.0.0/24 : 203.0.113.0/24 }; }
  }'`;
  await lab.must(
    'switch',
    `${forward}; ip address add 10.0.0.1/24 dev br0; ip route add blackhole 203.0.113.0/24 table 9
     ip rule add iif br0 table 9; ip link add internet up type bridge; ip address add 198.51.100.1/24 dev internet
     ip route add 203.0.113.0/24 dev internet; ${hasNat ? provider : ''}`,
  );
  for (const host of lab.hosts.slice(0, 3)) await lab.must(host, viaGateway(`${ServersLab.ipOf(host)}/32`, '10.0.0.1'));
  for (const [router, machines] of Object.entries(homes)) {
    await lab.must('switch', `ip link set to-${router} master internet`);
    const namespace = await lab.must(
      router,
      `${viaGateway(`198.51.100.${router.at(-1)}/24`, '198.51.100.1')}; ${forward}
       ip link add home up type bridge; ip address add 192.168.1.1/24 dev home; ip netns identify
       nft 'table ip home { chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade fully-random; }; }'`,
    );
    for (const [index, host] of machines.entries()) {
      await lab.must('switch', `ip link set to-${host} netns ${namespace}`);
      await lab.must(router, `ip link set to-${host} up master home`);
      await lab.must(host, viaGateway(`192.168.1.1${index}/24`, '192.168.1.1'));
    }
  }
  return lab;
}

/** Runs the command that `nestor token create` prints, and resolves when the node is ready. */
export async function joinWorker(lab: ServersLab, host: string, flags = '--behind-nat'): Promise<HostCommand> {
  const worker = lab.start(host, `exec ${await lab.sh('host1', `nestor token create ${flags}`)}`);
  lab.supervisors.set(host, worker);
  await worker.printed(/has joined/);
  await settle(lab, () => lab.sh('host1', `kubectl wait --for=condition=Ready node/${host}`));
  return worker;
}

export function settle<T>(lab: ServersLab, check: () => Promise<T>): Promise<T> {
  return eventually(check, START_MS / 2).catch(lab.throwWithLogs);
}

/** Starts a pod, and one with hostNetwork, on each node. */
export async function deploy(lab: ServersLab): Promise<Pod[]> {
  await lab.sh('host1', `kubectl apply -f ${__dirname}/application.yaml`);
  await lab.sh('host1', 'kubectl rollout status daemonset --timeout 100s');
  return (JSON.parse(await lab.sh('host1', 'kubectl get pods -o json')) as { items: Pod[] }).items;
}

/** Each pod requests all pods, and the Services by name. Hosts do not request each other, which is not the overlay's job. */
export function expectTraffic(lab: ServersLab, pods: readonly Pod[]): Promise<void> {
  const services = ['pod', 'host'].map((kind) => `confidential-name-${kind}.default.svc.cluster.local.`);
  return settle(lab, async () => {
    for (const { spec, status } of pods) {
      const others = pods.filter((other) => !(spec?.hostNetwork && other.spec?.hostNetwork));
      const addresses = others.flatMap((other) => other.status!.podIPs!).map(({ ip }) => ip.replace(/.*:.*/, '[$&]'));
      const url = `http://${status?.podIP}:8080/${[...addresses, ...services, ...services].join()}`;
      expect(`${status?.podIP} ${await lab.sh(spec!.nodeName!, `curl -gsSm 20 '${url}'`)}`).toMatch(/ ok$/);
    }
  });
}
