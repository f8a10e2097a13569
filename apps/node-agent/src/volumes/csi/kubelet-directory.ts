import fs from 'node:fs/promises';
import path from 'node:path';

/**
 * Drivers in pods see only the directories that their manifests mount, mostly with the kubelet's fixed path. Such a
 * manifest works if that path is a link to the node's directory. The driver must then be given paths below the link.
 *
 * @param root the node's directory
 * @param link the kubelet's directory
 * @returns a function that converts a path below `root` to the path for drivers
 */
export async function pathsForDrivers(root: string, link: string): Promise<(file: string) => string> {
  const [linked, own] = await Promise.all([fs.realpath(link).catch(() => undefined), fs.realpath(root)]);
  return linked === own ? (file) => path.join(link, path.relative(root, file)) : (file) => file;
}
