import { systemClock, withTimeout } from '#machinery';
import { holdHostMutex } from '#process';
import { findMountUsers, readOptional, unescapePath } from '#host';
import { whileContainersStop } from '#runtime';
import { pauseMutexOf } from '#volumes';

const MAX_PAUSE_MS = 10_000;

interface VolumeMount {
  readonly volume: string;
  readonly path: string;
}

/** The mounts of replicated volumes that this process sees. */
export async function volumeMounts(): Promise<VolumeMount[]> {
  return parseVolumeMounts((await readOptional('/proc/self/mountinfo')) ?? '');
}

/** Each mount has the name of its volume as its source. */
function parseVolumeMounts(mountInfo: string): VolumeMount[] {
  const found = mountInfo.matchAll(/^(?:\S+ ){4}(\S+) .* - overlay nestor:(\S+) /gm);
  return [...found].map(([, path = '', volume = '']) => ({ volume, path: unescapePath(path) }));
}

/** Whoever pauses the containers of a group holds this mutex, so that a snapshot and a backup do not resume each other's containers. */
export function pauseMutex(volumes: readonly string[]): string {
  return pauseMutexOf(volumes.toSorted()[0] ?? '');
}

/**
 * Runs `work` while the containers that have mounted one of the volumes are stopped. It uses signals on every runtime, because exec
 * probes fail in a frozen cgroup.
 * @returns false, without running it, if a backup is pausing them
 */
export async function whileUsersStop(volumes: readonly string[], work: () => Promise<void>): Promise<boolean> {
  const mutex = await holdHostMutex(pauseMutex(volumes));
  if (mutex === undefined) return false;
  try {
    const late = (): Error =>
      new Error(`the snapshots took more than ${MAX_PAUSE_MS / 1000} s, so their pod was resumed`);
    await whileContainersStop(await findUsers(volumes), systemClock, () =>
      withTimeout(systemClock, MAX_PAUSE_MS, work(), late),
    );
    return true;
  } finally {
    await mutex.release();
  }
}

/** The processes of these containers. */
function findUsers(volumes: readonly string[]): Promise<{ readonly pid: number }[]> {
  // The host's programs, and containers that mount its root, see the volumes at the paths of the node agent.
  const isOfContainer = ({ volume, path }: VolumeMount): boolean =>
    volumes.includes(volume) && !/kubernetes\.io[~/]csi|volume-subpaths/.test(path);
  return findMountUsers((mountInfo) => parseVolumeMounts(mountInfo).some(isOfContainer));
}
