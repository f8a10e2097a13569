import { mkdir, symlink } from 'node:fs/promises';
import path from 'node:path';
import { ignoreCodes } from '#host';
import { RuntimeError } from '../container-runtime';
import { type Step } from './launcher/encode-steps';
import { mountFlags } from './launcher/kernel-flags';
import { isErrno, KernelError, kernelErrors, type SyscallHelper } from './syscall-helper';

/**
 * Mounts a container's root file system: an overlay of the image's layers and a writable upper directory.
 * The mount options name the layers by numbered symbolic links. Mount options are limited to 4096 bytes, too few for the paths of
 * many layers, and a comma or colon in the data directory's path would end an option.
 * @param layers lowest first; may be empty
 * @param isRootless stores overlayfs metadata in `user.*` attributes, which do not need privileges (Linux 5.11)
 */
export async function mountRoot(
  syscalls: SyscallHelper,
  container: string,
  layers: readonly string[],
  isRootless: boolean,
): Promise<void> {
  const inside = (name: string): string => path.join(container, name);
  await Promise.all(
    ['upper', 'work', 'rootfs', 'empty', 'lower'].map((name) => mkdir(inside(name), { recursive: true, mode: 0o755 })),
  );
  const highestFirst = layers.length === 0 ? [inside('empty')] : [...layers].reverse();
  const cwd = inside('lower');
  await Promise.all(highestFirst.map((layer, index) => linkTo(layer, path.join(cwd, String(index)))));
  const options = `lowerdir=${Object.keys(highestFirst).join(':')},upperdir=../upper,workdir=../work${isRootless ? ',userxattr' : ''}`;
  const mount: Step = ['mount', 'overlay', inside('rootfs'), 'overlay', 0, options];
  await syscalls.ask(['in', cwd], mount).catch((error: unknown) => {
    if (!(error instanceof KernelError)) throw error;
    throw new RuntimeError('start-failed', `failed to mount the container's root: ${error.message}`);
  });
}

/** Succeeds if the link exists, as after an interrupted start. */
async function linkTo(target: string, link: string): Promise<void> {
  await symlink(target, link).catch(ignoreCodes('EEXIST'));
}

/** Mounts the tmpfs for a pod's /dev/shm, with Docker's default size. */
export async function mountShm(syscalls: SyscallHelper, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  const flags = mountFlags.nosuid | mountFlags.nodev | mountFlags.noexec;
  await syscalls.ask(['mount', 'shm', directory, 'tmpfs', flags, 'mode=1777,size=65536k']);
}

/** Unmounts a directory. Succeeds if nothing is mounted there. */
export async function unmount(syscalls: SyscallHelper, directory: string): Promise<void> {
  await syscalls.ask(['unmount', directory]).catch((error: unknown) => {
    if (!(error instanceof KernelError)) throw error;
    if (isErrno(error, kernelErrors.invalid) || isErrno(error, kernelErrors.noSuchFile)) return;
    throw new RuntimeError('unavailable', `cannot unmount ${directory}: ${error.message}`);
  });
}
