import { runProgram } from '#host';
import { bridgeLinkLocalAddress, type Ipv6Network } from '../pod-network-config';
import { readKernelFile } from '../stats/kernel-files';

/** Enables IPv6 in containers. Docker disables it if their network has only IPv4 addresses. */
export const ipv6Sysctls: Readonly<Record<string, string>> = { 'net.ipv6.conf.all.disable_ipv6': '0' };

const limitMs = 10_000;

/*
 * The engine does not know the IPv6 addresses of pods. Version 20.10 assigns other ones than requested in ranges larger than /64,
 * and its routes make the whole cluster CIDR a network of neighbours. For IPv4 the host responds to ARP requests for pods of other hosts,
 * but Linux has no such proxy for ranges of IPv6 addresses: pods send all packets to the bridge's address.
 */

/** Gives the pods' bridge its IPv6 addresses. Idempotent. */
export async function addBridgeAddresses(bridge: string, { clusterCidr, gateway }: Ipv6Network): Promise<void> {
  for (const address of [`${gateway}/${clusterCidr.split('/')[1]}`, `${bridgeLinkLocalAddress}/64`]) {
    await runProgram('ip', ['-6', 'address', 'replace', address, 'dev', bridge, 'nodad'], { limitMs });
  }
}

/** Gives a pod its IPv6 address. @param pid the process of the pod's sandbox, according to the engine */
export async function addPodAddress(
  { sandboxId, pid }: { readonly sandboxId: string; readonly pid: number },
  ip: string,
  { gateway }: Ipv6Network,
): Promise<void> {
  await checkProcess(pid, sandboxId);
  const input = [
    // In a network of an older version, the engine has assigned an address.
    'address flush dev eth0 scope global',
    `address add ${ip}/128 dev eth0 nodad`,
    `route replace default via ${gateway} dev eth0 onlink`,
    '',
  ].join('\n');
  await runProgram('nsenter', ['-t', String(pid), '-n', 'ip', '-6', '-batch', '-'], { input, limitMs });
}

/**
 * Rejects unless this PID is a process of the container. If Docker runs in a VM or on another machine, the PID that it reports may name an
 * unrelated local process, perhaps one in the host's network namespace.
 */
export async function checkProcess(pid: number, containerId: string): Promise<void> {
  // The engine names the control groups of containers after their IDs.
  const groups = await readKernelFile(`/proc/${pid}/cgroup`);
  if (groups?.includes(containerId) !== true) throw new Error(`no process of container ${containerId} on this machine`);
}
