import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { resolveLowerPath } from '#images';
import { exists, removeDirectory, runProgram } from '#host';
import { type Mount, RuntimeError } from '../container-runtime';
import { type Layout } from './layout';
import { type ContainerRecord } from './records';

/**
 * The mounts that keep the `VOLUME`s of an image writable on a read-only root. With a writable root, or in a volume of the pod, the path
 * needs none: it would only hide the pod's data.
 */
export function anonymousVolumes(layout: Layout, { id, config, image }: ContainerRecord): Mount[] {
  if (!config.security.readOnlyRootFilesystem) return [];
  const mounted = config.mounts.map(({ containerPath }) => path.join('/', containerPath, '/'));
  return [...new Set(image.volumes.map((volume) => path.resolve('/', volume)))]
    .filter((volume) => volume !== '/' && !mounted.some((mount) => `${volume}/`.startsWith(mount)))
    .map((containerPath, index) => ({
      hostPath: path.join(layout.anonymousVolumes(id), String(index)),
      containerPath,
      readOnly: false,
      propagation: 'private',
    }));
}

/** Creates the volumes with the files, owner and mode that their paths have in the image. The root must be mounted, and unused. */
export async function fillAnonymousVolumes(layout: Layout, record: ContainerRecord): Promise<void> {
  for (const { hostPath, containerPath } of anonymousVolumes(layout, record)) {
    await removeDirectory(hostPath);
    await mkdir(hostPath, { recursive: true, mode: 0o755 });
    const resolved = await resolveLowerPath(record.layers.toReversed(), Buffer.from(containerPath).toString('latin1'));
    if (resolved === undefined) continue;
    const source = path.join(layout.rootfs(record.id), Buffer.from(resolved, 'latin1').toString());
    // Bytes that are not UTF-8 have changed the path, so that it may lead through a link.
    if (source.includes('\ufffd') || !(await exists(source))) continue;
    await runProgram('cp', ['-a', '--', `${source}/.`, hostPath]).catch((error: Error) => {
      throw new RuntimeError('start-failed', `cannot copy the image's volume ${containerPath}: ${error.message}`);
    });
  }
}
