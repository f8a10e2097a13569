import fs from 'node:fs/promises';
import path from 'node:path';
import { type ImageStore } from '#images';
import { errorMessage } from '#machinery';
import { exists, ignoreMissing, runProgram } from '#host';
import { RuntimeError } from './container-runtime';

/** Distinguishes volumes from containers among the users of images. */
const userPrefix = 'volume ';

/** KEP-4639 demands `ro` and `noexec`. Docker drops `noexec` when it mounts the directory into a container. */
const options = ['ro', 'noexec', 'nosuid', 'nodev'];

/**
 * Mounts the images of a store as read-only directories (KEP-4639). The store has each directory as a user of its image, so that
 * the image stays until it is unmounted, also across a restart of this process.
 */
export class ImageVolumes {
  /** @param isRootless overlayfs then reads its own attributes from the `user.` namespace */
  constructor(
    private readonly images: Pick<ImageStore, 'rootfs' | 'release' | 'users'>,
    private readonly isRootless = false,
  ) {}

  /** Succeeds if something is mounted at the directory already: the image of a volume never changes. */
  async mount(image: string, directory: string): Promise<void> {
    if (await isMounted(directory)) return;
    const { layers } = await this.images.rootfs(image, userPrefix + directory);
    try {
      await mountLayers(layers, directory, this.isRootless);
    } catch (error) {
      await this.images.release(userPrefix + directory);
      const message = errorMessage(error).trim();
      throw new RuntimeError('create-failed', `failed to mount image "${image}" at ${directory}: ${message}`);
    }
  }

  /** Succeeds if nothing is mounted at the directory. */
  async unmount(directory: string): Promise<void> {
    if (await isMounted(directory)) await runProgram('umount', ['--lazy', directory]);
    await fs.rm(lowerOf(directory), { recursive: true, force: true });
    await this.images.release(userPrefix + directory);
  }

  /** Releases the images of volumes whose pod was removed without this process. */
  async releaseStale(): Promise<void> {
    for (const user of await this.images.users()) {
      if (!user.startsWith(userPrefix)) continue;
      const directory = user.slice(userPrefix.length);
      if (!(await exists(directory))) await this.images.release(user);
    }
  }
}

/**
 * Links with short names stand for the layers: overlayfs takes at most a page of options, and splits them at commas and colons.
 * Empty layers are added because it needs two if there is none to write to.
 */
async function mountLayers(layers: readonly string[], directory: string, isRootless: boolean): Promise<void> {
  const lower = lowerOf(directory);
  await fs.rm(lower, { recursive: true, force: true });
  const empty = ['a', 'b'];
  for (const name of empty) await fs.mkdir(path.join(lower, name), { recursive: true, mode: 0o755 });
  const highestFirst = [...layers].reverse();
  await Promise.all(highestFirst.map((layer, index) => fs.symlink(layer, path.join(lower, String(index)))));
  const names = [...highestFirst.keys(), ...empty];
  const all = [...options, `lowerdir=${names.join(':')}`, ...(isRootless ? ['userxattr'] : [])];
  await runProgram('mount', ['-t', 'overlay', '-o', all.join(','), 'overlay', directory], { cwd: lower });
}

function lowerOf(directory: string): string {
  return `${directory}.lower`;
}

async function isMounted(directory: string): Promise<boolean> {
  const stats = Promise.all([fs.stat(directory), fs.stat(path.dirname(directory))]);
  const [own, parent] = (await stats.catch(ignoreMissing)) ?? [];
  return own?.dev !== parent?.dev;
}
