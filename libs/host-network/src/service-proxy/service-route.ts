import { isInCidr, overlayDeviceName } from '#network';
import { type Logger } from '#telemetry';
import { type RunCommand } from '../host/command';

export interface ServiceRouteOptions {
  readonly cluster: string;
  /** Addresses of pods, of the same family as the addresses of Services. */
  readonly clusterCidr: string;
  readonly serviceCidr: string;
  readonly logger: Logger;
  readonly run: RunCommand;
}

/**
 * Adds a route to the service CIDR. The kernel looks up a route before it translates the destination: without this one, a host without a default route
 * could not reach Services, and packets for addresses without rules would leave the host. The kernel removes the route with the pods' bridge.
 * @returns whether the pods' bridge exists
 */
export async function routeServices({
  cluster,
  clusterCidr,
  serviceCidr,
  logger,
  run,
}: ServiceRouteOptions): Promise<boolean> {
  const isIpv6 = serviceCidr.includes(':');
  try {
    // Not os.networkInterfaces(), which omits a bridge without pods.
    const { stdout } = await run(['ip', isIpv6 ? '-6' : '-4', '-o', 'address']);
    // Not the address of the overlay's device, which exists only while there are other hosts. Packets to those hosts are masqueraded.
    const [bridge, source] =
      [...stdout.matchAll(/^\d+: (\S+) +inet6? ([0-9a-f.:]+)\//gm)]
        .map(([, device = '', address = '']) => [device, address] as const)
        .find(([device, address]) => device !== overlayDeviceName(cluster) && isInCidr(address, clusterCidr)) ?? [];
    if (bridge === undefined || source === undefined) return false;
    // IPv4: a route through the bridge would make the host send ICMP redirects to pods, so it leads through loopback.
    // IPv6: Linux supports no such routes through loopback. Pods ignore the redirects, which do not come from their gateway's address.
    const way = isIpv6 ? ['dev', bridge] : ['dev', 'lo', 'src', source];
    const { code, stderr } = await run(['ip', 'route', 'replace', serviceCidr, ...way]);
    if (code !== 0) logger.warn({ stderr, serviceCidr }, 'the route to cluster IPs cannot be added');
  } catch (error) {
    // Most hosts have a default route, which is sufficient.
    logger.warn({ err: error, serviceCidr }, 'the route to cluster IPs cannot be added');
  }
  return true;
}
