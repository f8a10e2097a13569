// Saved files are an image that the engine commits from the container. Only a commit records deleted files, and works with every
// storage driver and on an engine in a virtual machine.
import { type ContainerCreateOptions, type ContainerInspectInfo } from 'dockerode';
import { type SavedFiles } from '../container-runtime';
import { findBaseImage } from './container-state';
import { type DockerApi } from './docker-api';
import { type Engine } from './engine';
import { ignoreNotFound } from './errors';
import { keys, type Owner } from './labels';
import { readMessages } from './load-archive';

const repository = 'nestor.local/saved-files';
/** Each commit adds a layer, and the engine allows 125. */
const MAX_LAYERS = 100;

export function nameSavedImage(name: string): string {
  return `${repository}:${name}`;
}

/** Also the names that a container has used up. An image has the labels of the container that it was made of. */
export async function listSavedFiles(docker: DockerApi, labels: readonly string[]): Promise<string[]> {
  const images = await docker.listImages({ filters: { label: labels } });
  const prefix = nameSavedImage('');
  return images
    .flatMap(({ RepoTags }) => RepoTags ?? [])
    .flatMap((tag) => (tag.startsWith(prefix) ? tag.slice(prefix.length) : []));
}

/** The image stays for as long as the container that has used it up. */
export class DockerSavedFiles implements SavedFiles {
  private readonly labels: readonly string[];

  constructor(
    private readonly engine: Engine,
    { cluster, node }: Owner,
  ) {
    this.labels = [`${keys.cluster}=${cluster}`, `${keys.node}=${node}`];
  }

  save(containerId: string, name: string): Promise<void> {
    return this.engine.call(async (docker) => {
      if ((await docker.inspectImage(nameSavedImage(name)).catch(ignoreNotFound)) !== undefined) return;
      const container = await docker.inspectContainer(containerId);
      const base = findBaseImage(container);
      const Labels = { ...container.Config.Labels, [keys.baseImage]: base.reference, [keys.baseImageId]: base.id };
      const layers = (await docker.inspectImage(container.Image)).RootFS.Layers ?? [];
      if (layers.length < MAX_LAYERS)
        await docker.commitContainer(containerId, { repo: repository, tag: name }, { Labels });
      else await commitAsOneLayer(docker, container, name, Labels);
    }, 'create-failed');
  }

  list(): Promise<readonly string[]> {
    return this.engine.call(async (docker) => {
      const names = await listSavedFiles(docker, this.labels);
      if (names.length === 0) return [];
      const containers = await docker.listContainers({ all: true, filters: { label: this.labels } });
      const used = containers.filter(({ State }) => State !== 'created').map(({ Labels }) => Labels[keys.savedFiles]);
      return names.filter((name) => !used.includes(name));
    });
  }

  /** The engine also removes the images of earlier commits below it, which have no tag. */
  async remove(name: string): Promise<void> {
    await this.engine.call((docker) => docker.removeImage(nameSavedImage(name), { force: true }).catch(ignoreNotFound));
  }

  /** The container inherits the labels of the image below the files. */
  applyTo<Options extends ContainerCreateOptions>(options: Options, name: string): Options {
    return { ...options, Image: nameSavedImage(name), Labels: { ...options.Labels, [keys.savedFiles]: name } };
  }
}

/** An import has no configuration, so a container that never runs adds it. */
async function commitAsOneLayer(
  docker: DockerApi,
  { Id, Config }: ContainerInspectInfo,
  name: string,
  Labels: Record<string, string>,
): Promise<void> {
  const Image = nameSavedImage(`${name}-files`);
  await readMessages(await docker.importImage(await docker.exportContainer(Id), Image));
  try {
    const { Env, Cmd, Entrypoint, WorkingDir, User, Volumes } = Config;
    const { StopSignal } = Config as ContainerCreateOptions;
    const config = { Image, Env, Cmd, Entrypoint, WorkingDir, User, Volumes, StopSignal };
    const { id } = await docker.createContainer({ ...config, Labels: { [keys.cluster]: Labels[keys.cluster] ?? '' } });
    await docker
      .commitContainer(id, { repo: repository, tag: name }, { Labels })
      .finally(() => docker.removeContainer(id));
  } finally {
    await docker.removeImage(Image, { force: true });
  }
}
