import { sendToKernel } from '../netlink/links';
import { addAddress, addDefaultRouteBy, addLocalNetwork, addPair, setUp } from '../netlink/rtnetlink';
import { isErrno, KernelError, kernelErrors, SyscallHelper } from '../syscall-helper';
import { nodeAddress, outwardsAddress, resolverAddress } from './addresses';
import { outwardsFilter } from './outwards-filter';

export interface NodeNetworkOptions {
  readonly clusterCidr: string;
  readonly serviceCidr: string;
}

/**
 * Configures the network of a node without root, from inside its network namespace: an address, a default route, local addresses
 * for Services, and rules that redirect outgoing TCP connections to the relay. Idempotent.
 * @returns why outgoing connections do not work, if the kernel does not accept the rules
 */
export async function ensureNodeNetwork(options: NodeNetworkOptions): Promise<string | undefined> {
  const syscalls = new SyscallHelper('/');
  try {
    await connectNode(syscalls, options);
    return await redirectOutgoing(syscalls, options);
  } finally {
    await syscalls.close();
  }
}

/** Gives a node in a container its address, which stays the same whichever address the engine has assigned. Idempotent. */
export async function ensureNodeAddress(): Promise<void> {
  const syscalls = new SyscallHelper('/');
  try {
    await addUplink(syscalls);
  } finally {
    await syscalls.close();
  }
}

async function addUplink(syscalls: SyscallHelper): Promise<void> {
  await sendToKernel(syscalls, addPair('uplink', 'uplink-end')).catch((error: unknown) => {
    if (!isErrno(error, kernelErrors.exists)) throw error;
  });
  await sendToKernel(
    syscalls,
    setUp('lo'),
    setUp('uplink-end'),
    addAddress('uplink', nodeAddress, 32),
    setUp('uplink'),
  );
}

async function connectNode(syscalls: SyscallHelper, { serviceCidr }: NodeNetworkOptions): Promise<void> {
  const [services = '', length] = serviceCidr.split('/');
  await addUplink(syscalls);
  await sendToKernel(
    syscalls,
    ...[outwardsAddress.ip, resolverAddress].map((ip) => addAddress('lo', ip, 32)),
    // The veth pair has no peer host. Packets that are not redirected fail there with "no route to host".
    addDefaultRouteBy('uplink', nodeAddress),
    addLocalNetwork(services, Number(length ?? 32), nodeAddress),
  );
}

/** Redirects outgoing connections to the relay. Resolves with the error message if the kernel rejects the rules. */
async function redirectOutgoing(
  syscalls: SyscallHelper,
  { clusterCidr, serviceCidr }: NodeNetworkOptions,
): Promise<string | undefined> {
  try {
    await sendToKernel(syscalls, { filter: outwardsFilter([clusterCidr, serviceCidr]) });
    return undefined;
  } catch (error) {
    if (!(error instanceof KernelError)) throw error;
    return error.message;
  }
}
