// Saved files are the upper directory of a container's overlay. It moves from container to container, and nothing is copied.
import { mkdir, readdir, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { exists, ignoreCodes, removeDirectory, writeFileAtomically } from '#host';
import { type ImageStore } from '#images';
import { unmount } from './mounts';
import { type ContainerRecord } from './records';
import { type SandboxDependencies } from './sandboxes';

interface Dependencies extends Pick<SandboxDependencies, 'layout' | 'syscalls'> {
  readonly images: ImageStore;
  /** The name under which saved files hold their image. */
  readonly user: (name: string) => string;
}

/** See `SavedFiles`. A name exists while its directory has `upper`, so one rename creates it, and one uses it up. */
export class NativeSavedFiles {
  constructor(private readonly dependencies: Dependencies) {}

  async save({ id, imageId }: ContainerRecord, name: string): Promise<void> {
    const { layout, syscalls, images, user } = this.dependencies;
    if (!(await exists(layout.writable(id)))) return;
    await images.rootfs(imageId, user(name));
    await mkdir(this.locate(name), { recursive: true, mode: 0o700 });
    await writeFileAtomically(this.locate(name, 'image'), imageId);
    await unmount(syscalls, layout.rootfs(id));
    await rename(layout.writable(id), this.locate(name, 'upper'));
  }

  async list(): Promise<string[]> {
    const names = (await readdir(this.dependencies.layout.savedFiles).catch(ignoreCodes('ENOENT'))) ?? [];
    const areComplete = await Promise.all(names.map((name) => exists(this.locate(name, 'upper'))));
    return names.filter((_, index) => areComplete[index]);
  }

  readImageId(name: string): Promise<string> {
    return readFile(this.locate(name, 'image'), 'utf8');
  }

  /** Call it before the container's root is mounted. Does nothing if an interrupted start has moved the files. */
  async moveInto(containerId: string, name: string): Promise<void> {
    const target = this.dependencies.layout.writable(containerId);
    if (!(await exists(target))) await rename(this.locate(name, 'upper'), target);
    await this.remove(name);
  }

  async remove(name: string): Promise<void> {
    const { images, user } = this.dependencies;
    await removeDirectory(this.locate(name));
    await images.release(user(name));
  }

  /** Removes what an interrupted `save` or `moveInto` has left. */
  async removeLeftovers(): Promise<void> {
    const complete = await this.list();
    const all = (await readdir(this.dependencies.layout.savedFiles).catch(ignoreCodes('ENOENT'))) ?? [];
    for (const name of all.filter((one) => !complete.includes(one))) await this.remove(name);
  }

  private locate(name: string, file = ''): string {
    return path.join(this.dependencies.layout.savedFiles, name, file);
  }
}
