import fs from 'node:fs/promises';
import path from 'node:path';
import { ignoreMissing, readOptional, writeFileAtomically } from '#host';

/** What is needed to unmount a volume after a restart of the agent. */
export interface VolumeData {
  readonly driverName: string;
  readonly volumeHandle: string;
  readonly volumeLifecycleMode: 'Persistent' | 'Ephemeral';
  /** Name of the VolumeAttachment; absent if the driver does not attach volumes. */
  readonly attachmentID?: string;
  /** The driver has refused to mount the volume, so it may not know it. */
  readonly isRefused?: boolean;
}

const folder = 'volumes/kubernetes.io~csi';
/** Beside the mount, as with the kubelet. */
const file = 'vol_data.json';

export function volumeDirectory(podDirectory: string, name: string): string {
  return path.join(podDirectory, folder, name);
}

/** Volumes that were published for a pod, by their directory. */
export async function publishedVolumes(podDirectory: string): Promise<ReadonlyMap<string, VolumeData>> {
  const found = new Map<string, VolumeData>();
  for (const directory of await list(path.join(podDirectory, folder))) {
    const text = await readOptional(path.join(directory, file));
    // A power failure can leave the file empty. After the reboot there is nothing to unmount.
    if (text) found.set(directory, JSON.parse(text) as VolumeData);
  }
  return found;
}

/** Volumes of all pods below a directory. @param except the directory of a volume to leave out */
export async function volumesOfNode(podsDirectory: string, except?: string): Promise<VolumeData[]> {
  const found: VolumeData[] = [];
  for (const pod of await list(podsDirectory)) {
    for (const [directory, data] of await publishedVolumes(pod)) if (directory !== except) found.push(data);
  }
  return found;
}

export async function writeData(directory: string, data: VolumeData): Promise<void> {
  await fs.mkdir(directory, { recursive: true, mode: 0o750 });
  await writeFileAtomically(path.join(directory, file), JSON.stringify(data));
}

export async function removeData(directory: string): Promise<void> {
  await fs.rm(path.join(directory, file), { force: true });
}

/** Removes what a driver may have left: an empty directory or a file. Never removes data, because it is not recursive. */
export async function removeMountPoint(target: string): Promise<void> {
  const stat = await fs.lstat(target).catch(ignoreMissing);
  if (stat !== undefined) await (stat.isDirectory() ? fs.rmdir(target) : fs.unlink(target));
}

/** Paths of the entries of a directory; empty if it does not exist. */
async function list(directory: string): Promise<string[]> {
  return ((await fs.readdir(directory).catch(ignoreMissing)) ?? []).map((name) => path.join(directory, name));
}
