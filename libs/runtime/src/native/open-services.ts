import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { ImageStore, type ImageStoreOptions } from '#images';
import { Semaphore } from '#machinery';
import { removeDirectory, tryProgram } from '#host';
import { cgroupOf } from '../cgroups/parent';
import { RuntimeError } from '../container-runtime';
import { type PodNetworkConfig } from '../pod-network-config';
import { Containers } from './containers';
import { hostPrivileges } from './host-privileges';
import { type Layout } from './layout';
import { unmount } from './mounts';
import { type CniDirectories, CniNetwork, standardCniDirectories } from './network/cni/cni-network';
import { NativeNetwork } from './network/native-network';
import { findPrograms, type WantedPrograms } from './oci-runtime/find-programs';
import { type ContainerSupervisor } from './oci-runtime/supervisor';
import { NativeRecords } from './records';
import { type SandboxDependencies, preparePause, Sandboxes } from './sandboxes';
import { NativeSavedFiles } from './saved-files';
import { removeStagedMounts } from './staged-mounts';
import { SyscallHelper } from './syscall-helper';
import { settleUnfinished } from './unfinished';
import { userNamespaceObstacles } from './user-namespace';
import { type BaseDependencies } from '#telemetry';
import { type RootlessNetwork } from './rootless/host-ports';

export interface NativeServices extends SandboxDependencies {
  readonly images: ImageStore;
  readonly supervisor: ContainerSupervisor;
  readonly sandboxes: Sandboxes;
  readonly containers: Containers;
  readonly savedFiles: NativeSavedFiles;
}

/** The limit of concurrent starts, which mostly need CPU time. */
export const maxConcurrentStarts = Math.max(4, 2 * availableParallelism());

/** Opens the components of a runtime, and cleans up after a crash. */
export async function openServices(options: NativeRuntimeOptions, layout: Layout): Promise<NativeServices> {
  const { cluster, node, clock, random, logger } = options;
  if (process.getuid?.() !== 0) throw new RuntimeError('unavailable', await privilegeError());
  const records = new NativeRecords(layout);
  for (const file of await records.load()) {
    logger.warn({ file }, 'the record of a container or sandbox is damaged: removing what is left of it');
  }
  const syscalls = new SyscallHelper(layout.root);
  const { runtime, supervisor } = await findPrograms(layout, syscalls, options.programs);
  for (const program of ['nsenter', 'perl']) await tryProgram(program, ['--version']);
  await preparePause(layout);
  const host = await hostPrivileges(cgroupOf(cluster));
  const network = new NativeNetwork(options, node, syscalls, logger, options.rootless);
  const { plugins, ...configured } = options.cni ?? standardCniDirectories;
  // Plugins expect root's rights and the host's network namespace.
  const cni = new CniNetwork({ plugins, ...(options.rootless === undefined ? configured : {}) });
  const images = await ImageStore.open({ ...options.images, clock, random, logger });
  const dependencies = {
    layout,
    records,
    runtime,
    network,
    cni,
    syscalls,
    host,
    clock,
    cgroupParent: cgroupOf(cluster),
  };
  const prefix = `${createHash('sha256').update(options.directory).digest('hex').slice(0, 12)}-`;
  const user = (id: string): string => `${prefix}${id}`;
  const sandboxes = new Sandboxes(dependencies);
  const savedFiles = new NativeSavedFiles({ layout, syscalls, images, user });
  const containers = new Containers({ ...dependencies, supervisor, images, user, logger, savedFiles });
  try {
    await settleUnfinished(dependencies);
    await removeLeftovers(dependencies, sandboxes);
    await savedFiles.removeLeftovers();
    const holders = new Set([...records.containers.keys(), ...(await savedFiles.list())].map(user));
    for (const known of await images.users()) {
      if (known.startsWith(prefix) && !holders.has(known)) await images.release(known);
    }
    // Otherwise the first sandbox does it, so that a runtime that only prepares the machine leaves no table.
    if (records.sandboxes.size > 0) await sandboxes.applyFilter();
  } catch (error) {
    network.close();
    await Promise.all([images.close(), syscalls.close()]);
    throw error;
  }
  return { ...dependencies, supervisor, images, sandboxes, containers, savedFiles };
}

async function privilegeError(): Promise<string> {
  const obstacles = await userNamespaceObstacles();
  const why = obstacles.length === 0 ? 'this process is not in a user namespace of Nestor' : obstacles.join('; ');
  return `the native runtime needs root or a user namespace: ${why}`;
}

/** Completes pending requests and releases all resources. Containers keep running. */
export async function closeServices({ network, images, syscalls }: NativeServices): Promise<void> {
  network.close();
  await images.close();
  await syscalls.close();
}

/** Removes sandboxes that were never started, and directories without a record. */
async function removeLeftovers(
  { layout, records, runtime, syscalls }: SandboxDependencies,
  sandboxes: Sandboxes,
): Promise<void> {
  const unused = [...records.sandboxes.values()].filter(
    ({ id, pause, isUnfinished }) =>
      (pause === undefined || isUnfinished === true) && records.containersOf(id).length === 0,
  );
  const turns = new Semaphore(maxConcurrentStarts);
  await Promise.all(unused.map((record) => turns.run(() => sandboxes.remove(record))));
  for (const [parent, known] of [
    [layout.sandboxes, records.sandboxes],
    [layout.containers, records.containers],
  ] as const) {
    for (const id of await readdir(parent)) {
      if (known.has(id)) continue;
      if (await runtime.knows(id)) await runtime.delete(id);
      await removeStagedMounts(syscalls, id);
      for (const mount of [layout.rootfs(id), layout.shm(id)]) await unmount(syscalls, mount);
      await removeDirectory(path.join(parent, id));
    }
  }
}

export interface NativeRuntimeOptions extends PodNetworkConfig, BaseDependencies {
  /**
   * State of this node's runtime; created if missing. Not shared, and on a file system that overlayfs accepts as its upper layer.
   */
  readonly directory: string;
  /** The image store, which nodes may share. */
  readonly images: Omit<ImageStoreOptions, 'clock' | 'random' | 'logger'>;
  readonly node: string;
  /** Absent: the best installed ones (`findPrograms`). */
  readonly programs?: WantedPrograms;
  /** Absent: the standard ones. */
  readonly cni?: CniDirectories;
  /** Present if the node runs without root, in a `NodeNamespace`. */
  readonly rootless?: RootlessNetwork;
}
