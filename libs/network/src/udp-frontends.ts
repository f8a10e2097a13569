import { ipBytes } from './ip';
import { type Backend, type RuleSet } from './service-rules';

/** An address and port where the host translates UDP packets, and the endpoints to which existing flows may lead. */
export interface UdpFrontend {
  readonly ip: string;
  readonly port: number;
  readonly endpoints: readonly Backend[];
}

/**
 * All frontends of UDP services. The kernel translates every packet of a UDP flow like its first one, so a flow to any other
 * address or port than the addresses and ports of the endpoints has to be forgotten for its client to reach the Service again.
 * @param nodeAddresses addresses of this host, of all IP families, on which node ports are served
 */
export function udpFrontends({ rules }: RuleSet, nodeAddresses: readonly string[]): UdpFrontend[] {
  return rules
    .filter(({ protocol }) => protocol === 'udp')
    .flatMap(({ clusterIp, externalIps, port, nodePort, flowEndpoints: endpoints }) => [
      ...[clusterIp, ...externalIps].map((ip) => ({ ip, port, endpoints })),
      ...(nodePort === undefined
        ? []
        : nodeAddresses
            .filter((ip) => ip.includes(':') === clusterIp.includes(':'))
            .map((ip) => ({ ip, port: nodePort, endpoints }))),
    ]);
}

/**
 * One line for each frontend, as `stale-flows.pl` reads them: address, port and endpoints. Addresses are hexadecimal
 * digits. An endpoint is its address, followed by four digits for its port.
 */
export function renderUdpFrontends(frontends: readonly UdpFrontend[]): string {
  const hex = (ip: string): string => Buffer.from(ipBytes(ip) ?? []).toString('hex');
  const endpointText = ({ ip, port }: Backend): string => `${hex(ip)}${port.toString(16).padStart(4, '0')}`;
  return frontends
    .map(({ ip, port, endpoints }) => `${[hex(ip), port, ...endpoints.map(endpointText)].join(' ')}\n`)
    .join('');
}
