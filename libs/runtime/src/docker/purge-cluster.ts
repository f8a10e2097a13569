import { rmdir } from 'node:fs/promises';
import { type ContainerInfo } from 'dockerode';
import { ignoreCodes } from '#host';
import { cgroupTree } from '../cgroups/directories';
import { cgroupOf } from '../cgroups/parent';
import { isLocalImage } from '../local-image';
import { type DockerApi } from './docker-api';
import { ignoreNotFound, messageOf, statusOf } from './errors';
import { keys } from './labels';
import { listSavedFiles, nameSavedImage } from './saved-files';

const COMPOSE_PROJECT = 'com.docker.compose.project';

/** Something that the engine refuses to remove. */
export interface Leftover {
  /** `network nestor-demo` */
  readonly name: string;
  /** The engine's message. */
  readonly reason: string;
  /** The shell command that removes it. */
  readonly command: string;
}

/**
 * Removes the containers, saved files, networks and pods' control group of a cluster. May be repeated.
 * @returns what the engine refuses to remove; everything else is gone
 */
export async function purgeCluster(docker: DockerApi, cluster: string): Promise<readonly Leftover[]> {
  const filters = { label: [`${keys.cluster}=${cluster}`] };
  const containers = await docker.listContainers({ all: true, filters });
  const remove = (container: ContainerInfo): Promise<readonly Leftover[]> => removeContainer(docker, container);
  const isSandbox = ({ Labels }: ContainerInfo): boolean => Labels[keys.type] === 'podsandbox';
  // Podman refuses to remove a sandbox before its containers.
  const leftovers = [
    ...(await Promise.all(containers.filter((container) => !isSandbox(container)).map(remove))),
    ...(await Promise.all(containers.filter(isSandbox).map(remove))),
  ];
  leftovers.push(await removeNetworks(docker, filters, containers));
  for (const image of (await listSavedFiles(docker, filters.label)).map(nameSavedImage))
    leftovers.push(
      await attempt(docker.removeImage(image, { force: false }), `image ${image}`, async () => `docker rmi ${image}`),
    );
  for (const place of await cgroupTree(cgroupOf(cluster))) await removeIfEmpty(place);
  return leftovers.flat();
}

/**
 * Removes the containers, networks and volumes of the Compose project that a container belongs to, except that container. May be repeated.
 * @returns what the engine refuses to remove; everything else is gone
 */
export async function purgeComposeProject(docker: DockerApi, keptId: string): Promise<readonly Leftover[]> {
  const project = (await docker.inspectContainer(keptId)).Config.Labels[COMPOSE_PROJECT];
  if (project === undefined) throw new Error(`the container ${keptId} belongs to no Compose project`);
  const filters = { label: [`${COMPOSE_PROJECT}=${project}`] };
  const containers = (await docker.listContainers({ all: true, filters })).filter(({ Id }) => Id !== keptId);
  const leftovers: (readonly Leftover[])[] = [];
  // If containers leave a network at once, Docker 20.10 can miscount its endpoints, and then never removes it.
  for (const container of containers) leftovers.push(await removeContainer(docker, container));
  leftovers.push(await removeNetworks(docker, filters, containers));
  for (const name of await docker.listVolumeNames({ filters })) {
    // Unlike for containers, a conflict does not mean that the removal is in progress: the volume is in use.
    const refusal = await docker.removeVolume(name).catch((error: unknown) => messageOf(error));
    if (refusal !== undefined)
      leftovers.push([{ name: `volume ${name}`, reason: refusal, command: `docker volume rm ${name}` }]);
  }
  return leftovers.flat();
}

function removeContainer(docker: DockerApi, { Id, Names: [name = Id] }: ContainerInfo): Promise<readonly Leftover[]> {
  const shortName = name.replace(/^\//, '');
  const command = `docker rm --force --volumes ${shortName}`;
  return attempt(docker.removeContainer(Id), `container ${shortName}`, async () => command);
}

async function removeNetworks(
  docker: DockerApi,
  filters: { readonly label: readonly string[] },
  removedContainers: readonly ContainerInfo[],
): Promise<readonly Leftover[]> {
  const removed = new Set(removedContainers.map(({ Id }) => Id));
  const leftovers: Leftover[] = [];
  for (const { Id, Name } of await docker.listNetworks({ filters })) {
    const removal = removeNetwork(docker, Id, removed);
    leftovers.push(...(await attempt(removal, `network ${Name}`, () => networkCommand(docker, Id, Name))));
  }
  return leftovers;
}

async function attempt(
  removal: Promise<void>,
  name: string,
  commandOf: () => Promise<string>,
): Promise<readonly Leftover[]> {
  try {
    await ignoreConflicts(removal);
    return [];
  } catch (error) {
    if (statusOf(error) === undefined) throw error;
    return [{ name, reason: messageOf(error), command: await commandOf() }];
  }
}

/** Disconnects the containers of others, which are left running, and removes the network. */
async function networkCommand(docker: DockerApi, id: string, name: string): Promise<string> {
  const { Containers } = await docker.inspectNetwork(id);
  const disconnects = Object.values(Containers ?? {}).map(
    ({ Name }) => `docker network disconnect --force ${name} ${Name}`,
  );
  return [...disconnects, `docker network rm ${name}`].join(' && ');
}

/**
 * After many removals at once, the engine may still have endpoints of containers that are gone, and refuses to remove their
 * network.
 * @param removed containers that were just removed, or whose removal is in progress
 */
async function removeNetwork(docker: DockerApi, id: string, removed: ReadonlySet<string>): Promise<void> {
  try {
    await docker.removeNetwork(id);
  } catch (error) {
    if (statusOf(error) === undefined || statusOf(error) === 404) throw error;
    if (!(await disconnectStaleEndpoints(docker, id, removed))) throw error;
    await docker.removeNetwork(id);
  }
}

/** @returns whether there were any */
async function disconnectStaleEndpoints(
  docker: DockerApi,
  network: string,
  removed: ReadonlySet<string>,
): Promise<boolean> {
  const { Containers } = await docker.inspectNetwork(network);
  let hasDisconnected = false;
  for (const [container, { Name }] of Object.entries(Containers ?? {})) {
    if (!removed.has(container) && (await containerExists(docker, container))) continue;
    // The engine finds the endpoint of a container that it has forgotten by name only.
    await ignoreConflicts(docker.disconnectFromNetwork(network, Name));
    hasDisconnected = true;
  }
  return hasDisconnected;
}

async function containerExists(docker: DockerApi, id: string): Promise<boolean> {
  return (await docker.inspectContainer(id).catch(ignoreNotFound)) !== undefined;
}

/** The engine removes the control groups of containers, but not the parents that it created for them. systemd removes its own. */
async function removeIfEmpty(directory: string): Promise<void> {
  // It does not exist, another engine of this machine uses it, or only root may remove it. An empty group does no harm.
  await rmdir(directory).catch(ignoreCodes('ENOENT', 'ENOTDIR', 'EBUSY', 'ENOTEMPTY', 'EACCES', 'EPERM', 'EROFS'));
}

/** Removes the images of `nestor.local/`, unless a cluster has containers on this engine. */
export async function removeLocalImages(docker: DockerApi): Promise<void> {
  const others = await docker.listContainers({ all: true, filters: { label: [keys.cluster] } });
  if (others.length > 0) return;
  for (const { RepoTags } of await docker.listImages()) {
    for (const tag of (RepoTags ?? []).filter(isLocalImage))
      await ignoreConflicts(docker.removeImage(tag, { force: false }));
  }
}

/** Ignores that something is gone, is being removed already or, for an image, is in use. */
export async function ignoreConflicts(removal: Promise<unknown>): Promise<void> {
  try {
    await removal;
  } catch (error) {
    const status = statusOf(error);
    if (status !== 404 && status !== 409) throw error;
  }
}
