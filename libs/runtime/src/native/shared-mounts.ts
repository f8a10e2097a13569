import { readFile, realpath } from 'node:fs/promises';
import { isWithin, unescapePath } from '#host';
import { type Mount, RuntimeError } from '../container-runtime';

/** Rejects if the source of a bidirectional mount is not on a shared mount: the host would never see what the container mounts. */
export async function checkSharedMounts(mounts: readonly Mount[]): Promise<void> {
  for (const { hostPath, propagation } of mounts) {
    if (propagation !== 'bidirectional') continue;
    const point = findUnsharedMount(await readFile('/proc/self/mountinfo', 'utf8'), await realpath(hostPath));
    if (point === undefined) continue;
    throw new RuntimeError(
      'create-failed',
      `path "${hostPath}" is mounted on "${point}" but it is not a shared mount; run "mount --make-rshared ${point}" on the node`,
    );
  }
}

/** The mount point that contains `file`, unless that mount is shared. Of several mounts at one point, the last is on top. */
export function findUnsharedMount(mountinfo: string, file: string): string | undefined {
  const containing = mountinfo
    .trim()
    .split('\n')
    .map((line) => ({ point: unescapePath(line.split(' ')[4] ?? ''), isShared: / shared:\d+ (.* )?- /.test(line) }))
    .filter(({ point }) => isWithin(file, point));
  const innermost = containing.sort((a, b) => a.point.length - b.point.length).at(-1);
  return innermost?.isShared === false ? innermost.point : undefined;
}
