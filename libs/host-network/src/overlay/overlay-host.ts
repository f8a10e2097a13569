import {
  type OverlayChanges,
  type OverlayPlan,
  type OverlayState,
  OVERLAY_ROUTE_PROTOCOL,
  isInCidr,
  overlayChanges,
  overlayDeviceName,
} from '#network';
import { ignoreMissing } from '#host';
import { type Logger } from '#telemetry';
import { createRunCommand, type RunCommand, runForJson } from '../host/command';
import { type HostFiles, hostFiles } from '../host/host-files';

/** Configures the kernel's routes, neighbours and VXLAN device for the overlay. */
export interface OverlayHost {
  /**
   * Applies the differences between the kernel's state and the plan. Rejects with the errors of `ip` after it has made all other changes; the next call
   * tries the rest again. Resolves to false if the pods' bridge, which the runtime creates, does not exist yet: the caller has to call again.
   */
  apply(plan: OverlayPlan): Promise<boolean>;
  /** A text that changes when the pods' bridge gets its address. Reading it starts no program. */
  routingTable(): Promise<string>;
}

export interface OverlayHostOptions {
  readonly cluster: string;
  readonly clusterCidr: string;
  /** IPv6 addresses of pods, in a dual-stack cluster. */
  readonly ipv6ClusterCidr?: string | undefined;
  /** This host's address on the network that connects the hosts. */
  readonly localIp: string;
  readonly logger: Logger;
  readonly run?: RunCommand;
  readonly files?: HostFiles;
}

// The fields of the output of `ip -json` that are used here.
interface Link extends Pick<Interface, 'ifname' | 'mtu' | 'flags'> {
  readonly address: string;
  readonly linkinfo?: {
    readonly info_data?: { readonly id?: number; readonly port?: number; readonly local?: string };
  };
}
export interface Interface {
  readonly ifname: string;
  readonly mtu: number;
  readonly flags: readonly string[];
  /** Only with `-details`. */
  readonly linkinfo?: { readonly info_kind?: string };
  readonly addr_info: readonly { readonly family?: string; readonly local?: string; readonly prefixlen?: number }[];
}
interface Route {
  readonly dst: string;
  readonly gateway?: string;
  readonly dev?: string;
}
interface Neighbour {
  readonly dst: string;
  readonly lladdr?: string;
}
interface ForwardingEntry {
  readonly mac: string;
  readonly dst?: string;
}

const DEFAULT_MTU = 1500;

export function createOverlayHost(options: OverlayHostOptions): OverlayHost {
  return new LinuxOverlayHost(options);
}

/** Removes the cluster's overlay from this host. Does nothing if there is none. */
export async function removeOverlay(options: Omit<OverlayHostOptions, 'localIp'>): Promise<void> {
  const host = createOverlayHost({ ...options, localIp: '' });
  // Without `ip` there is no overlay.
  await host.apply({ routes: [], neighbours: [], forwarding: [] }).catch(ignoreMissing);
}

class LinuxOverlayHost implements OverlayHost {
  private readonly name: string;
  private readonly run: RunCommand;
  private readonly files: HostFiles;

  constructor(private readonly options: OverlayHostOptions) {
    this.name = overlayDeviceName(options.cluster);
    this.run = options.run ?? createRunCommand();
    this.files = options.files ?? hostFiles;
  }

  async apply(plan: OverlayPlan): Promise<boolean> {
    const interfaces = await this.json<Interface>(['ip', '-json', 'address', 'show']);
    const state = await this.state(interfaces);
    const underlayMtu = this.interfaceWith(interfaces, this.options.localIp)?.mtu ?? DEFAULT_MTU;
    const errors = await this.execute(overlayChanges(state, plan, { name: this.name, underlayMtu }));
    const isComplete = plan.routes.length === 0 || (await proxyArpForRemotePods(interfaces, this.options));
    if (errors.length > 0) throw new Error(errors.join('\n'));
    return isComplete;
  }

  routingTable(): Promise<string> {
    return this.files.read('/proc/net/route');
  }

  private async state(interfaces: readonly Interface[]): Promise<OverlayState> {
    const links = await this.json<Link>(['ip', '-json', '-details', 'link', 'show', 'type', 'vxlan']);
    const link = links.find(({ ifname }) => ifname === this.name);
    const routes = [...(await this.routes('-4')), ...(await this.routes('-6'))];
    return {
      ...(link === undefined ? {} : { device: this.deviceOf(link, interfaces) }),
      routes: routes.map(({ dst, gateway = '', dev }) => ({
        destination: dst.includes('/') ? dst : `${dst}/${dst.includes(':') ? 128 : 32}`,
        gateway,
        ...(dev === this.name ? { device: dev } : {}),
      })),
      neighbours: link === undefined ? [] : await this.neighbours(),
      forwarding: link === undefined ? [] : await this.forwarding(),
    };
  }

  /** The cluster's routes. Other clusters on this host have routes with the same protocol number. */
  private async routes(family: '-4' | '-6'): Promise<readonly Route[]> {
    const { clusterCidr, ipv6ClusterCidr = '' } = this.options;
    const own = ['proto', String(OVERLAY_ROUTE_PROTOCOL)];
    const routes = await this.json<Route>(['ip', '-json', family, 'route', 'show', ...own]);
    return routes.filter(
      ({ dst, dev }) =>
        dev === this.name || isInCidr(dst.replace(/\/.*/, ''), family === '-4' ? clusterCidr : ipv6ClusterCidr),
    );
  }

  private deviceOf(
    { linkinfo, address: mac, mtu, flags }: Link,
    interfaces: readonly Interface[],
  ): OverlayState['device'] {
    const { id: vni = 0, port = 0, local: localIp = '' } = linkinfo?.info_data ?? {};
    const addresses = interfaces.find(({ ifname }) => ifname === this.name)?.addr_info ?? [];
    const address = addresses.find(({ family }) => family === 'inet')?.local ?? '';
    const ipv6Address = addresses.find(({ family }) => family === 'inet6')?.local;
    const own = { name: this.name, vni, port, localIp, mac, address, mtu, isUp: flags.includes('UP') };
    return ipv6Address === undefined ? own : { ...own, ipv6Address };
  }

  private async neighbours(): Promise<OverlayState['neighbours']> {
    const argv = ['ip', '-json', 'neighbour', 'show', 'dev', this.name, 'nud', 'permanent'];
    return (await this.json<Neighbour>(argv)).map(({ dst: ip, lladdr: mac = '' }) => ({ ip, mac }));
  }

  private async forwarding(): Promise<OverlayState['forwarding']> {
    const entries = await this.json<ForwardingEntry>(['bridge', '-json', 'fdb', 'show', 'dev', this.name]);
    return entries.flatMap(({ mac, dst: ip }) => (ip === undefined ? [] : [{ mac, ip }]));
  }

  /** Resolves to the errors. On a host without IPv6, all IPv6 lines fail, and IPv4 must work nevertheless. */
  private async execute({ ip, bridge }: OverlayChanges): Promise<readonly string[]> {
    const errors: string[] = [];
    for (const [program, lines] of [
      ['ip', ip],
      ['bridge', bridge],
    ] as const) {
      if (lines.length === 0) continue;
      // `-force` continues after an error, so that one failing line does not cut off the other hosts.
      const { code, stderr } = await this.run([program, '-force', '-batch', '-'], `${lines.join('\n')}\n`);
      if (code !== 0) errors.push(`${program}: ${stderr.trim().slice(0, 2000)}`);
      else this.options.logger.info({ program, lines }, 'applied overlay changes');
    }
    return errors;
  }

  private interfaceWith(interfaces: readonly Interface[], address: string): Interface | undefined {
    return interfaces.find(({ addr_info: addresses }) => addresses.some(({ local }) => local === address));
  }

  private json<T>(argv: readonly string[]): Promise<readonly T[]> {
    return runForJson(this.run, argv);
  }
}

/**
 * The subnet of the pods' bridge is the whole cluster CIDR, so pods send ARP requests even for pods of other hosts. Proxy ARP makes this host respond to them
 * and forward the packets (RFC 1027); `proxy_delay` 0 avoids Linux' delay before such responses.
 * @returns whether the bridge exists
 */
export async function proxyArpForRemotePods(
  interfaces: readonly Interface[],
  options: OverlayHostOptions,
): Promise<boolean> {
  const { cluster, clusterCidr, logger, files = hostFiles } = options;
  let hasBridge = false;
  for (const { ifname, addr_info: addresses } of interfaces) {
    if (ifname === overlayDeviceName(cluster) || !addresses.some(({ local = '' }) => isInCidr(local, clusterCidr)))
      continue;
    hasBridge = true;
    for (const [name, value] of [
      [`conf/${ifname}/proxy_arp`, '1'],
      [`neigh/${ifname}/proxy_delay`, '0'],
    ] as const) {
      const path = `/proc/sys/net/ipv4/${name}`;
      if ((await files.read(path)) === value) continue;
      await files.write(path, value);
      logger.info({ path, value }, 'changed a kernel setting');
    }
  }
  return hasBridge;
}
