import { readdir, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { reportLeftovers } from '#cluster';
import { ignoreCodes } from '#host';
import { UserError } from '#machinery';
import { connectToDocker } from '#runtime';

/**
 * Removes the Compose project of the container in which this process runs, and the cluster's keys. May be repeated.
 * @throws UserError outside of such a container, or if Docker refuses to remove something
 */
export async function removeServices(keysDirectory: string): Promise<void> {
  const docker = connectToDocker();
  try {
    reportLeftovers(await docker.purgeComposeProject(await ownContainerId()));
  } finally {
    docker.close();
  }
  await removeKeys(keysDirectory);
  console.log('Removed the services, their volumes and networks, and the keys.');
}

/** The host name is not the ID in the host's network, but the path of its file has the ID. */
async function ownContainerId(): Promise<string> {
  const id = /\/([\da-f]{64})\/\S*hostname \/etc\/hostname /.exec(await readFile('/proc/self/mountinfo', 'utf8'))?.[1];
  if (id === undefined) throw new UserError('this command runs only as a service: docker compose run --rm remove');
  return id;
}

/** The directory may have other files too. Each folder of `nestor pki init` has a certificate of the same name in `authority`. */
async function removeKeys(directory: string): Promise<void> {
  const files = (await readdir(join(directory, 'authority')).catch(ignoreCodes('ENOENT'))) ?? [];
  if (files.length === 0) return;
  const folders = files.filter((file) => file.endsWith('.crt')).map((file) => basename(file, '.crt'));
  for (const folder of [...folders, 'authority']) await rm(join(directory, folder), { recursive: true, force: true });
}
