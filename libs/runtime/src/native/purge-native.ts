import { readdir, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { type Clock } from '#machinery';
import { exists, ignoreCodes, ignoreMissing, removeDirectory } from '#host';
import { cgroupTree } from '../cgroups/directories';
import { cgroupOf } from '../cgroups/parent';
import { type PodNetworkConfig } from '../pod-network-config';
import { Layout } from './layout';
import { unmount } from './mounts';
import { CniNetwork, standardCniDirectories } from './network/cni/cni-network';
import { purgeNetwork } from './network/native-network';
import { findPrograms } from './oci-runtime/find-programs';
import { killAfter } from './processes';
import { NativeRecords } from './records';
import { networkNamespace } from './sandboxes';
import { removeStagedMounts } from './staged-mounts';
import { SyscallHelper } from './syscall-helper';

export interface NativePurge extends Pick<PodNetworkConfig, 'cluster' | 'bridge'> {
  /** Contains one directory for each node of the cluster. */
  readonly directory: string;
  readonly clock: Clock;
}

/**
 * Removes everything that the cluster's native runtimes have created except images: processes, mounts, network interfaces,
 * nftables tables, cgroups and files. Idempotent.
 * @throws AggregateError if CNI plugins failed to remove pods from their network; everything else is removed then
 */
export async function purgeNative({ directory, clock, ...network }: NativePurge): Promise<void> {
  if (!(await exists(directory))) return;
  const syscalls = new SyscallHelper(directory);
  const cni = new CniNetwork({ plugins: standardCniDirectories.plugins });
  const failures: unknown[] = [];
  const ids = new Set<string>();
  try {
    for (const name of await readdir(directory)) {
      const layout = new Layout(path.join(directory, name));
      const records = new NativeRecords(layout);
      await records.load();
      for (const id of [...records.containers.keys(), ...records.sandboxes.keys()]) ids.add(id);
      failures.push(...(await disconnectFromPlugins(records, cni)));
      await purgeRuntime(layout, records, syscalls, clock);
    }
    await purgeNetwork(network, syscalls);
  } finally {
    await syscalls.close();
  }
  for (const group of await cgroupTree(cgroupOf(network.cluster))) {
    // Nodes with other directories may run on the same kernel, as in network namespaces. Their cgroups stay.
    await rmdir(group).catch(ids.has(path.basename(group)) ? ignoreMissing : ignoreCodes('ENOENT', 'EBUSY'));
  }
  await removeDirectory(directory);
  if (failures.length > 0)
    throw new AggregateError(failures, `cannot release the network of pods: ${String(failures[0])}`);
}

/** @returns the errors */
async function disconnectFromPlugins(records: NativeRecords, network: CniNetwork): Promise<unknown[]> {
  const failures: unknown[] = [];
  for (const { id, config, cni, pause } of records.sandboxes.values()) {
    if (cni === undefined) continue;
    await network
      .remove(id, config, cni, await networkNamespace(pause))
      .catch((error: unknown) => failures.push(error));
  }
  return failures;
}

async function purgeRuntime(
  layout: Layout,
  records: NativeRecords,
  syscalls: SyscallHelper,
  clock: Clock,
): Promise<void> {
  const { runtime } = await findPrograms(layout, syscalls);
  const left = (await exists(runtime.state)) ? await readdir(runtime.state) : [];
  await Promise.all(left.map((id) => runtime.delete(id)));
  const processes = [
    ...[...records.containers.values()].flatMap(({ main, supervisor }) => [main, supervisor]),
    ...[...records.sandboxes.values()].map(({ pause }) => pause),
  ];
  for (const one of processes) await killAfter(clock, one, 0);
  for (const id of [...records.containers.keys(), ...records.sandboxes.keys()]) await removeStagedMounts(syscalls, id);
  for (const id of await readdir(layout.containers)) await unmount(syscalls, layout.rootfs(id));
  for (const id of await readdir(layout.sandboxes)) await unmount(syscalls, layout.shm(id));
}
