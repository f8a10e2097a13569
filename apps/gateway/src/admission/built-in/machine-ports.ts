import { type Node, type Pod, type Service } from '#api';
import { type DeepReadonly } from '#machinery';
import { canonicalIp, listNodeIps } from '#network';
import { hostPortsOf } from '#pods';
import { type GatewayConfig } from '../../config';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../admission';

/**
 * Refuses a Service or pod that adds a port or an address of the machines. It knows only this server's listeners, so it is an early
 * message: the node agents protect the ports.
 */
export function machinePortAdmission(
  { reservedPorts, virtualAddress, balancesOnNodes }: NonNullable<GatewayConfig['machine']>,
  nodes: () => readonly DeepReadonly<Node>[],
  services: () => readonly DeepReadonly<Service>[],
  pods: () => readonly DeepReadonly<Pod>[],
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
  const listHostPorts = (pod: DeepReadonly<Pod>): string[] =>
    hostPortsOf(pod).map((one) => `${one.port}/${one.protocol}`);
  const listMachineIps = () => new Set([...listNodeIps(nodes()), virtualAddress]);

  const checkPorts = async (request: AdmissionRequest, ports: string[], ofServices: string[] = []): Promise<void> => {
    const { readListeningSockets } = await import('#host-network');
    const machineIps = listMachineIps();
    const listeners = (await readListeningSockets()).filter((one) => !one.address || machineIps.has(one.address));
    const owners = {
      'Nestor itself': reservedPorts,
      'a program on the server, such as SSH': listeners.map(({ port }) => port),
      'another Service': ofServices,
    };
    const advice = 'publish another port, or serve a website through an Ingress (x-nestor.domain in a Compose file)';
    for (const [owner, owned] of Object.entries(owners)) {
      const port = ports.find((one) => owned.includes(one));
      if (port !== undefined) throw refusal(request, `port ${port} of the machine is used by ${owner}; ${advice}`);
    }
  };
  const checkPod = (request: AdmissionRequest, pod: Pod): Promise<void> | undefined => {
    const { hostNetwork, nodeName, nodeSelector, affinity } = pod.spec ?? {};
    const ports = listHostPorts(pod);
    // A pod that chooses its nodes may be meant for a worker, which has other listeners.
    if (ports.length === 0 || hostNetwork || nodeName || nodeSelector || affinity?.nodeAffinity) return undefined;
    // Docker listens on the host ports of the pod that this one replaces.
    const ofPods = new Set(pods().flatMap(listHostPorts));
    const ofOthers = services().filter((one) => hasAddress(one) && one.metadata?.namespace !== request.namespace);
    return checkPorts(
      request,
      ports.filter((port) => !ofPods.has(port)),
      ofOthers.flatMap(listPorts),
    );
  };
  return {
    name: 'MachinePorts',
    validate(request) {
      const { group, kind } = request.resource.definition;
      if (group === '' && kind === 'Pod' && request.operation === 'CREATE' && request.subresource === '')
        return checkPod(request, request.object as Pod);
      if (group !== '' || kind !== 'Service') return;
      const [service, old] = [request.object, request.old] as (Service | undefined)[];
      const added = (list: typeof listPorts): string[] => {
        const earlier = new Set(list(old));
        return list(service).filter((one) => !earlier.has(one));
      };
      const machineIps = listMachineIps();
      const address = added(listAddresses).find((ip) => machineIps.has(ip));
      if (address !== undefined)
        throw refusal(request, `the address ${address} belongs to the machines; remove it, and use type LoadBalancer`);
      const ports = added(listPorts);
      if (ports.length === 0) return;
      // An edited Service has its addresses already, and would get the traffic until the controller takes them away.
      const rivals = old && hasAddress(old) ? services().filter(hasAddress) : [];
      return checkPorts(
        request,
        ports,
        rivals.filter(({ metadata }) => metadata?.uid !== old?.metadata?.uid).flatMap(listPorts),
      );
    },
  };
}

function hasAddress({ status }: DeepReadonly<Service>): boolean {
  return Boolean(status?.loadBalancer?.ingress?.length);
}
