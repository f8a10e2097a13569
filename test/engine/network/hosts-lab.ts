import { type Node } from '#api';
import { type HostFiles } from '#host-network';
import { NamespaceLab } from './namespace-lab';

/** A host of the lab: `host1`, with the pod `pod1`. */
export interface LabHost {
  readonly name: string;
  readonly ip: string;
  readonly podCidr: string;
  readonly pod: string;
  readonly podIp: string;
  /** The host's IPv6 address, if it has one. Its pods always have one. */
  readonly ipv6?: string;
  readonly podCidrIpv6: string;
  readonly podIpv6: string;
}

/**
 * Hosts on one network, each with a pod and a bridge. As with Docker, the subnet of every bridge is the cluster CIDR, and all
 * bridges have the same address:
 *
 *     switch ─┬─ host1 192.0.2.11 ── bridge 10.250.0.1 ── pod1 10.250.1.5
 *             ├─ host2 192.0.2.12 ── bridge 10.250.0.1 ── pod2 10.250.2.5
 *             └─ host3 …
 *
 * Pods also have IPv6 addresses: fd00:10:250::5, fd00:10:250:1::5 …, behind fd00:10:250::1.
 */
export class HostsLab extends NamespaceLab {
  static readonly clusterCidr = '10.250.0.0/16';
  static readonly ipv6ClusterCidr = 'fd00:10:250::/56';
  readonly hosts: readonly LabHost[];

  private constructor(count: number, hasIpv6: boolean) {
    super();
    this.hosts = Array.from({ length: count }, (_, i) => ({
      name: `host${i + 1}`,
      ip: `192.0.2.${11 + i}`,
      podCidr: `10.250.${i + 1}.0/24`,
      pod: `pod${i + 1}`,
      podIp: `10.250.${i + 1}.5`,
      ...(hasIpv6 ? { ipv6: `fd00:192::${11 + i}` } : {}),
      podCidrIpv6: `${ipv6Network(i)}/64`,
      podIpv6: `${ipv6Network(i)}5`,
    }));
  }

  /** @param hasIpv6 whether the hosts themselves have IPv6 addresses */
  static create(count: number, hasIpv6 = false): Promise<HostsLab> {
    return new HostsLab(count, hasIpv6).setUp();
  }

  /** Access to /proc/sys in a host's network namespace. */
  filesOf(host: string): HostFiles {
    return {
      read: async (path) => (await this.must(host, `cat ${path}`)).trim(),
      write: async (path, value) => {
        await this.must(host, `echo ${value} > ${path}`);
      },
      list: () => Promise.resolve([]),
      interfaces: () => Promise.resolve([]),
    };
  }

  protected async build(): Promise<void> {
    await this.addSwitch();
    for (const { name, ip, pod, podIp, ipv6, podIpv6 } of this.hosts) {
      await this.add(name);
      // Linux forwards IPv6 only through interfaces with a usable link-local address. A real host's uplink has had one
      // since boot, and the runtimes add one to their bridge.
      await this.must(name, 'echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad');
      await this.plug(name, ip, '192.0.2.1');
      await this.must(
        name,
        `ip link add br0 type bridge; ip addr add 10.250.0.1/16 dev br0; ip link set br0 up
         echo 1 > /proc/sys/net/ipv4/ip_forward
         ip addr add fd00:10:250::1/56 dev br0 nodad; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding`,
      );
      if (ipv6 !== undefined) await this.must(name, `ip addr add ${ipv6}/64 dev eth0 nodad`);
      await this.add(pod);
      await this.link(pod, name, 'veth0');
      await this.must(name, 'ip link set veth0 master br0');
      await this.must(
        pod,
        `ip addr add ${podIp}/16 dev eth0; ip route add default via 10.250.0.1
         ip addr add ${podIpv6}/128 dev eth0 nodad; ip route add default via fd00:10:250::1 dev eth0 onlink`,
      );
      await this.serve(pod);
    }
  }
}

/** As in a cluster, the first host's range contains the address of the bridges. */
function ipv6Network(index: number): string {
  return index === 0 ? 'fd00:10:250::' : `fd00:10:250:${index}::`;
}

/** The host's Node object. */
export function nodeOf({ name, ip, podCidr, ipv6, podCidrIpv6 }: LabHost): Node {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: { podCIDR: podCidr, podCIDRs: [podCidr, podCidrIpv6] },
    status: {
      addresses: [ip, ...(ipv6 === undefined ? [] : [ipv6])].map((address) => ({ type: 'InternalIP', address })),
    },
  };
}
