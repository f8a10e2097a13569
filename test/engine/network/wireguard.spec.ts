/** @needs root busybox wireguard */
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createOverlayHost } from '#host-network';
import { applyWireGuard, removeWireGuard } from '#host-network/wireguard';
import { computeOverlay, computeWireGuard, overlayDeviceName, renderFirewall, ServiceTable, wireGuard } from '#network';
import { silentLogger } from '#telemetry';
import { eventually } from '../../tools/eventually';
import { captureSwitch } from './capture';
import { HostsLab, type LabHost, nodeOf } from './hosts-lab';

const { clusterCidr, ipv6ClusterCidr } = HostsLab;
/** The payload of each ping. */
const PAYLOAD = 'Z'.repeat(32);

describe('two hosts with WireGuard, and one outside', () => {
  let lab: HostsLab;
  let directory: string;
  let a: LabHost, b: LabHost, outside: LabHost;
  const keys = new Map<string, string>();

  const optionsFor = ({ name, ip }: LabHost) => ({
    // The hosts share the folder of wireguard-go's sockets, so their devices need different names.
    cluster: `${directory}-${name}`,
    ...{ clusterCidr, ipv6ClusterCidr, nodeName: name, localIp: ip, uplink: 'eth0', keyFile: join(directory, name) },
    ...{ logger: silentLogger(), run: lab.run(name), files: lab.filesOf(name) },
  });
  const deviceOf = (host: LabHost): string => overlayDeviceName(optionsFor(host).cluster);
  async function apply(host: LabHost, options = optionsFor(host)): Promise<void> {
    const nodes = [a, b].map((one) => ({
      ...nodeOf(one),
      metadata: { name: one.name, annotations: { [wireGuard.keyAnnotation]: keys.get(one.name) ?? '' } },
    }));
    keys.set(host.name, (await applyWireGuard(computeWireGuard(nodes, options), options)).publicKey);
  }
  const nft = (host: LabHost, script: string) => lab.must(host.name, `nft -f - <<'END'\n${script}\nEND`);
  async function loadServiceTables(host: LabHost): Promise<void> {
    const tunnel = { device: deviceOf(host), uplink: 'eth0', clusterDns: '10.96.0.10', dnsPort: 10_053 };
    const common = { table: 'lab', masqueradeMark: 0x4000, masqueradesPods: false, tunnel };
    for (const ranges of [
      { clusterCidr, gateway: '10.250.0.1' },
      { clusterCidr: ipv6ClusterCidr, gateway: 'fd00:10:250::1', family: 'ip6' as const },
    ])
      await nft(host, new ServiceTable().changeTo({ rules: [] }, { ...common, ...ranges }));
    await nft(
      host,
      `add rule ip lab services ip daddr 10.96.0.20 meta mark set 0x4000 dnat to ${b.ip}
       add rule ip lab services ip daddr 10.96.0.10 dnat to ${outside.ip}
       add rule ip lab services fib daddr type local tcp dport { 30080, 30081 } meta mark set 0x4000 dnat to ${b.podIp}:8080`,
    );
  }
  const ping = async (from: string, to: string, seconds = 10): Promise<boolean> =>
    (await lab.run(from, 30_000)(`busybox ping -c 1 -p 5a -W ${seconds} ${to}`.split(' '))).code === 0;
  /** The distinct results of pings on all paths from the first host to the second. */
  async function pingAll(seconds?: number): Promise<boolean[]> {
    const fromPod = [b.podIp, b.podIpv6, b.ip, b.ipv6!, '10.96.0.20'].map((to) => ping(a.pod, to, seconds));
    const fromHost = [b.podIp, b.podIpv6, '10.96.0.20'].map((to) => ping(a.name, to, seconds));
    return [...new Set(await Promise.all([...fromPod, ...fromHost]))];
  }
  const showsPayload = async (act: () => Promise<unknown>) => (await captureSwitch(lab, act)).includes(PAYLOAD);

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-wireguard-'));
    lab = await HostsLab.create(3, true);
    [a, b, outside] = lab.hosts as [LabHost, LabHost, LabHost];
    // A router that responds to ARP makes packets visible that wrongly follow the default route.
    await lab.must('switch', 'ip address add 192.0.2.1/24 dev br0');
    for (const { name } of [a, b]) await lab.must(name, 'echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter');
  });
  afterAll(async () => {
    for (const host of [a, b]) await removeWireGuard(optionsFor(host));
    await lab.destroy();
    rmSync(directory, { recursive: true });
  });

  it('shows the payload in a capture with VXLAN', async () => {
    const options = { ...optionsFor(a), backend: 'vxlan', localNodes: new Set([a.name]) } as const;
    await createOverlayHost(options).apply(computeOverlay([a, b].map(nodeOf), options));
    expect(await showsPayload(() => ping(a.pod, b.podIp, 1))).toBe(true);
  });

  it('sends nothing to a node without a key, or to a DNS server without a node', async () => {
    for (const host of [a, b]) await loadServiceTables(host);
    await apply(a);
    expect(await showsPayload(() => Promise.all([pingAll(1), ping(a.pod, '10.96.0.10', 1)]))).toBe(false);
  });

  it('encrypts from pods and hosts to pods, nodes and Services, in both families', async () => {
    for (const host of [b, a]) await apply(host);
    expect(await showsPayload(async () => expect(await pingAll()).toEqual([true]))).toBe(false);
    expect(await lab.get(a.pod, `${b.podIp}:8080`)).toBe(`${b.pod} ${a.podIp}`);
  });

  it('keeps node ports and the way out of the cluster open', async () => {
    expect(await lab.get(outside.name, `${a.ip}:30080`)).toBe(`${b.pod} 10.250.1.0`);
    expect(await lab.get(a.name, `${b.ip}:30080`)).toBe(`${b.pod} 10.250.0.1`);
    expect([await ping(a.pod, outside.ip), await ping(a.pod, outside.ipv6!)]).toEqual([true, true]);
  });

  it('changes nothing if the host is up to date', async () => {
    const run = jest.fn(lab.run(a.name));
    await apply(a, { ...optionsFor(a), run });
    expect(run.mock.calls.filter(([argv]) => /-batch| set | add /.test(argv.join(' ')))).toEqual([]);
  });

  it('closes other ports to the outside with the firewall rules', async () => {
    const publicPorts = [{ purpose: 'a node port', protocol: 'tcp', ports: [30_081] }];
    await nft(
      a,
      renderFirewall({ publicPorts, trusted: [b.ip, b.ipv6!], clusterCidrs: [clusterCidr, ipv6ClusterCidr] }),
    );
    expect(await lab.reaches(outside.name, [`${a.ip}:30080`])).toEqual([false]);
    expect(await lab.get(outside.name, `${a.ip}:30081`)).toContain(b.pod);
    expect([await pingAll(), await ping(b.pod, a.podIp), await ping(b.pod, a.podIpv6)]).toEqual([[true], true, true]);
  });

  it('drops plaintext for pods, and goes on encrypting, while the packet filter is flushed', async () => {
    await lab.must(outside.name, `ip route add ${a.podCidr} via ${a.ip}; ip route add ${a.podIpv6} via ${a.ipv6}`);
    const countEchoes = () => lab.must(a.pod, 'nstat -asz IcmpInEchos Icmp6InEchos');
    const before = await countEchoes();
    for (const script of ['delete table inet nestor-firewall', 'flush ruleset']) {
      await nft(a, script);
      await Promise.all([a.podIp, a.podIpv6].map((to) => ping(outside.name, to, 1)));
      expect(await countEchoes()).toBe(before);
    }
    const pingBoth = async () => expect([await ping(a.pod, b.podIp), await ping(a.pod, b.ip)]).toEqual([true, true]);
    expect(await showsPayload(pingBoth)).toBe(false);
    await loadServiceTables(a);
  });

  it('sends nothing while the device is gone, and restores it', async () => {
    await lab.must(a.name, `ip link delete ${deviceOf(a)}`);
    expect(await showsPayload(async () => expect(await pingAll(1)).toEqual([false]))).toBe(false);
    await apply(a);
    await eventually(async () => expect(await pingAll(1)).toEqual([true]));
  });

  it('replaces a damaged key, and forgets the old peer', async () => {
    const [{ keyFile }, oldKey] = [optionsFor(a), keys.get(a.name)];
    writeFileSync(keyFile, 'garbage');
    for (const host of [a, b]) await apply(host);
    expect([keys.get(a.name) === oldKey, statSync(keyFile).mode & 0o777]).toEqual([false, 0o600]);
    expect(await lab.must(b.name, `wg show ${deviceOf(b)} peers`)).toBe(`${keys.get(a.name)}\n`);
    expect(await pingAll()).toEqual([true]);
  });

  it('gives wg only pipes, because AppArmor may deny it files and sockets', async () => {
    const confined = `#!/bin/sh
      for stream in 0 1 2; do [ -p /dev/fd/$stream ] || exit 1; done
      case "$*" in *${directory}*) echo 'fopen: Permission denied' >&2; exit 1 ;; esac
      PATH=\${PATH#*:} exec wg "$@"`;
    writeFileSync(join(directory, 'wg'), confined, { mode: 0o755 });
    rmSync(optionsFor(a).keyFile);
    const prefix = ['env', `PATH=${directory}:${process.env['PATH']}`];
    await apply(a, { ...optionsFor(a), run: (argv, input) => lab.run(a.name)([...prefix, ...argv], input) });
    expect(await lab.must(a.name, `wg show ${deviceOf(a)} public-key`)).toBe(`${keys.get(a.name)}\n`);
  });

  it('leaves no device, rule or route after its removal', async () => {
    await removeWireGuard(optionsFor(a));
    expect(await lab.must(a.name, 'ip link; ip rule; ip -6 rule; ip route show table all')).not.toMatch(
      /nsv|(table|lookup) \d/,
    );
  });
});
