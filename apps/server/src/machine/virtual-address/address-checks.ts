import { networkInterfaces } from 'node:os';
import { type ServerAddress } from '#cluster';
import { UserError } from '#machinery';
import { isInCidr } from '#network';
import { type ClusterConfig } from '../../../../composition';
import { unreachablePorts } from '../port-checks';

/** Why a server at `own` cannot hold the virtual address. ARP reaches only the machines of one network. */
export function virtualAddressProblem(
  address: string,
  own: string,
  interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []),
): string | undefined {
  if (interfaces.some((one) => one.address === address && !one.internal))
    return `the virtual address ${address} is an address of this machine; choose an unused one`;
  const network = interfaces.find((one) => one.address === own)?.cidr ?? undefined;
  if (network === undefined || isInCidr(address, network)) return undefined;
  return `the virtual address ${address} is not in the network of this server, ${network}; all servers must share its network`;
}

/** @throws UserError if this machine cannot hold the cluster's virtual address */
export function checkVirtualAddress({ options }: ClusterConfig, self: ServerAddress): void {
  const problem = options.virtualAddress && virtualAddressProblem(options.virtualAddress, self.address);
  if (problem) throw new UserError(problem);
}

/** For a new cluster. Throws a UserError also if another machine responds at the address. */
export async function checkNewVirtualAddress(config: ClusterConfig, self: ServerAddress): Promise<void> {
  const { virtualAddress, port } = config.options;
  if (virtualAddress === undefined) return;
  checkVirtualAddress(config, self);
  const { [port]: failure } = await unreachablePorts(virtualAddress, [port]);
  if (failure === 'ENETUNREACH')
    throw new UserError(`the virtual address ${virtualAddress} cannot belong to a machine; choose another one`);
  if (failure === undefined || failure === 'ECONNREFUSED')
    throw new UserError(`another machine has the virtual address ${virtualAddress}; choose an unused one`);
}
