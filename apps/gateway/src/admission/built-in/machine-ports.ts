import { type Node, type Service } from '#api';
import { type DeepReadonly } from '#machinery';
import { canonicalIp, listNodeIps } from '#network';
import { type GatewayConfig } from '../../config';
import { type AdmissionPlugin, refusal } from '../admission';

/**
 * Refuses a Service that adds a port or an address of the machines. It knows only this server's listeners, so it is an early
 * message: the node agents protect the ports.
 */
export function machinePortAdmission(
  { reservedPorts, virtualAddress, balancesOnNodes }: NonNullable<GatewayConfig['machine']>,
  nodes: () => readonly DeepReadonly<Node>[],
  services: () => readonly DeepReadonly<Service>[],
): AdmissionPlugin {
  const listPorts = ({ spec }: DeepReadonly<Service> = {}): string[] => {
    const isOnNodes = balancesOnNodes && spec?.type === 'LoadBalancer' && !spec.loadBalancerClass;
    return (spec?.ports ?? []).flatMap(({ port, nodePort, protocol = 'TCP' }) =>
      [isOnNodes && port, nodePort].filter(Boolean).map((number) => `${number}/${protocol}`),
    );
  };
  const listAddresses = ({ spec }: DeepReadonly<Service> = {}): string[] =>
    [...(spec?.externalIPs ?? []), balancesOnNodes ? '' : (spec?.loadBalancerIP ?? '')].flatMap(
      (ip) => canonicalIp(ip) ?? [],
    );
  return {
    name: 'MachinePorts',
    async validate(request) {
      const { group, kind } = request.resource.definition;
      if (group !== '' || kind !== 'Service') return;
      const [service, old] = [request.object, request.old] as (Service | undefined)[];
      const added = (list: typeof listPorts): string[] => {
        const earlier = new Set(list(old));
        return list(service).filter((one) => !earlier.has(one));
      };
      const machineIps = new Set([...listNodeIps(nodes()), virtualAddress]);
      const address = added(listAddresses).find((ip) => machineIps.has(ip));
      if (address !== undefined)
        throw refusal(request, `the address ${address} belongs to the machines; remove it, and use type LoadBalancer`);
      const ports = added(listPorts);
      if (ports.length === 0) return;
      const { readListeningSockets } = await import('#host-network');
      const listeners = (await readListeningSockets()).filter((one) => !one.address || machineIps.has(one.address));
      // An edited Service has its addresses already, and would get the traffic until the controller takes them away.
      const rivals = old && hasAddress(old) ? services().filter(hasAddress) : [];
      const owners = {
        'Nestor itself': reservedPorts,
        'a program on the server, such as SSH': listeners.map(({ port }) => port),
        'another Service': rivals.filter(({ metadata }) => metadata?.uid !== old?.metadata?.uid).flatMap(listPorts),
      };
      const advice = 'publish another port, or serve a website through an Ingress (x-nestor.domain in a Compose file)';
      for (const [owner, owned] of Object.entries(owners)) {
        const port = ports.find((one) => owned.includes(one));
        if (port !== undefined) throw refusal(request, `port ${port} of the machine is used by ${owner}; ${advice}`);
      }
    },
  };
}

function hasAddress({ status }: DeepReadonly<Service>): boolean {
  return Boolean(status?.loadBalancer?.ingress?.length);
}
