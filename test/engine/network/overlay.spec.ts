import { type Node } from '#api';
import { createOverlayHost, type OverlayHost, removeOverlay } from '#host-network';
import { computeOverlay, type OverlayOptions, overlayDeviceName } from '#network';
import { silentLogger } from '#telemetry';
import { eventually } from '../../tools/eventually';
import { HostsLab, type LabHost, nodeOf } from './hosts-lab';
import { canMakeNamespaces } from './namespace-lab';

const cluster = 'lab';
const { clusterCidr, ipv6ClusterCidr } = HostsLab;
const suite = canMakeNamespaces() ? describe : describe.skip;

suite.each<OverlayOptions['backend']>(['vxlan', 'host-gw'])('three hosts, with %s', (backend) => {
  let lab: HostsLab;
  let overlays: ReadonlyMap<string, OverlayHost>;
  const optionsFor = (host: LabHost) => ({
    ...{ cluster, clusterCidr, ipv6ClusterCidr, localIp: host.ip, logger: silentLogger() },
    run: lab.run(host.name),
    files: lab.filesOf(host.name),
  });
  const planFor = (host: LabHost): OverlayOptions => ({
    ...{ backend, cluster, clusterCidr, ipv6ClusterCidr, localNodes: new Set([host.name]), localIp: host.ip },
  });
  /** Applies the overlay for these Node objects on each host, as its node agent does. */
  const apply = async (nodes: readonly Node[], hosts = lab.hosts): Promise<void> => {
    for (const host of hosts) {
      await overlays.get(host.name)?.apply(computeOverlay(nodes, planFor(host)));
    }
  };
  const all = (): Node[] => lab.hosts.map(nodeOf);
  const state = (host: string): Promise<string> =>
    lab.must(host, 'ip -4 route; ip -6 route; ip neigh show nud permanent; bridge fdb show; ip -o addr; ip -o link');

  beforeAll(async () => {
    // The tunnels carry IPv6 also between hosts that have only IPv4 addresses.
    lab = await HostsLab.create(3, backend === 'host-gw');
    overlays = new Map(lab.hosts.map((host) => [host.name, createOverlayHost(optionsFor(host))]));
    await apply(all());
  });
  afterAll(() => lab.destroy());

  test('pods reach pods of every other host, which see their addresses', async () => {
    for (const from of lab.hosts) {
      for (const to of lab.hosts) {
        if (from === to) continue;
        expect(await lab.get(from.pod, `${to.podIp}:8080`)).toBe(`${to.pod} ${from.podIp}`);
        expect(await lab.get(from.pod, `[${to.podIpv6}]:8080`)).toBe(`${to.pod} ${from.podIpv6}`);
      }
    }
  });

  test('pods reach pods of other hosts over UDP', async () => {
    const [a, b] = lab.hosts;
    expect(await lab.getUdp(a!.pod, b!.podIp, 8080)).toBe(`${b!.pod} ${a!.podIp}`);
  });

  test('a host reaches pods of another host with its own unique address', async () => {
    const [a, b] = lab.hosts;
    const seen = await lab.get(a!.name, `${b!.podIp}:8080`);
    expect(seen).toBe(`${b!.pod} ${backend === 'vxlan' ? '10.250.1.0' : a!.ip}`);
    const seenByIpv6 = await lab.get(a!.name, `[${b!.podIpv6}]:8080`);
    expect(seenByIpv6).toBe(`${b!.pod} ${backend === 'vxlan' ? 'fd00:10:250:0:ffff:ffff:ffff:ffff' : a!.ipv6}`);
  });

  test('transfers packets larger than the MTU', async () => {
    const [a, b] = lab.hosts;
    if (backend === 'vxlan') {
      expect(await lab.must(a!.name, `cat /sys/class/net/${overlayDeviceName(cluster)}/mtu`)).toBe('1450\n');
    }
    // Larger packets are fragmented by `ping`, or split by TCP after path MTU discovery.
    await lab.must(a!.pod, `busybox ping -c 1 -W 2 -s 1400 ${b!.podIp}`);
    await lab.must(a!.pod, `busybox ping -c 1 -W 2 -s 3000 ${b!.podIp}`);
    for (const address of [b!.podIp, `[${b!.podIpv6}]`]) {
      const script = `require('node:http').get('http://${address}:8080/' + 'x'.repeat(7000), (a) => a.resume().on('end', () => console.log('done')))`;
      const { stdout } = await lab.run(a!.pod)([process.execPath, '-e', script]);
      expect(stdout).toBe('done\n');
    }
  });

  test('changes nothing if the state is up to date', async () => {
    const before = await state('host1');
    const commands: string[] = [];
    const [host] = lab.hosts;
    const run = lab.run(host!.name);
    const watched = createOverlayHost({
      ...optionsFor(host!),
      run: (argv, input) => {
        if (argv.includes('-batch')) commands.push(`${argv.join(' ')} ${input}`);
        return run(argv, input);
      },
    });
    await watched.apply(computeOverlay(all(), planFor(host!)));
    expect(commands).toEqual([]);
    expect(await state('host1')).toBe(before);
  });

  test('restores deleted routes and entries', async () => {
    const [a, b] = lab.hosts;
    await lab.must(a!.name, `ip route del ${b!.podCidr}; ip route del ${b!.podCidrIpv6}`);
    if (backend === 'vxlan') {
      await lab.must(
        a!.name,
        `bridge fdb flush dev ${overlayDeviceName(cluster)} self; ip link set ${overlayDeviceName(cluster)} down`,
      );
    }
    await apply(all(), [a!]);
    expect(await lab.get(a!.pod, `${b!.podIp}:8080`)).toBe(`${b!.pod} ${a!.podIp}`);
    expect(await lab.get(a!.pod, `[${b!.podIpv6}]:8080`)).toBe(`${b!.pod} ${a!.podIpv6}`);
  });

  test('a disconnected host is reachable again after it reconnects', async () => {
    const [a, b, c] = lab.hosts;
    await lab.must('switch', `ip link set to-${b!.name} down`);
    expect(await lab.get(a!.pod, `${b!.podIp}:8080`)).toMatch(/no response|EHOSTUNREACH/);
    expect(await lab.get(a!.pod, `${c!.podIp}:8080`)).toBe(`${c!.pod} ${a!.podIp}`);
    await lab.must('switch', `ip link set to-${b!.name} up`);
    await eventually(async () => expect(await lab.get(a!.pod, `${b!.podIp}:8080`)).toBe(`${b!.pod} ${a!.podIp}`));
  });

  test('routes to a node that has moved to another host', async () => {
    const [a, b, c] = lab.hosts;
    const moved = { ...nodeOf(b!), status: { addresses: [{ type: 'InternalIP' as const, address: c!.ip }] } };
    await apply([nodeOf(a!), moved, nodeOf(c!)], [a!]);
    const routes = await lab.must(a!.name, 'ip -4 route');
    const ways = routes.split('\n').filter((line) => line.startsWith('10.250.') && line.includes('proto 78'));
    expect(new Set(ways.map((line) => / via (\S+)/.exec(line)?.[1])).size).toBe(1);
    await apply(all(), [a!]);
    expect(await lab.get(a!.pod, `${b!.podIp}:8080`)).toBe(`${b!.pod} ${a!.podIp}`);
  });

  test('deletes the route to a deleted node, and everything with removeOverlay', async () => {
    const [a, b, c] = lab.hosts;
    await apply([nodeOf(a!), nodeOf(c!)], [a!]);
    expect(await lab.must(a!.name, 'ip -4 route; ip -6 route')).not.toMatch(`${b!.podCidr}|${b!.podCidrIpv6}`);
    expect(await lab.get(a!.pod, `${c!.podIp}:8080`)).toBe(`${c!.pod} ${a!.podIp}`);
    await removeOverlay(optionsFor(a!));
    await removeOverlay(optionsFor(a!));
    expect(await lab.must(a!.name, 'ip -4 route; ip -6 route; ip -o link')).not.toMatch(/proto 78|vxlan|nsv/);
    await apply(all(), [a!]);
    expect(await lab.get(a!.pod, `${b!.podIp}:8080`)).toBe(`${b!.pod} ${a!.podIp}`);
  });
});
