import { stringify } from 'node:querystring';
import { type Duplex, type Readable } from 'node:stream';
import type {
  ContainerCreateOptions,
  ContainerInfo,
  ContainerInspectInfo,
  DockerVersion,
  ExecCreateOptions,
  ExecInspectInfo,
  ExecStartOptions,
  HostConfig,
  ImageInfo,
  ImageInspectInfo,
  NetworkCreateOptions,
  NetworkInspectInfo,
} from 'dockerode';
import { type ImageCredentials } from '#images';
import { type Client } from './dockerode';

interface Filtered {
  readonly filters?: Readonly<Record<string, readonly string[]>>;
}

type Query = Readonly<Record<string, string | number | boolean | object>>;

interface Size {
  readonly w: number;
  readonly h: number;
}

/** The calls of the Engine API (https://docs.docker.com/reference/api/engine/) that the runtime makes, one method each. */
export class DockerApi {
  constructor(private readonly client: Client) {}

  private get docker(): Client['docker'] {
    return this.client.docker;
  }

  version(): Promise<DockerVersion> {
    return this.docker.version();
  }

  async ping(): Promise<void> {
    await this.docker.ping();
  }

  info(): Promise<Readonly<Record<string, unknown>>> {
    return this.docker.info() as Promise<Readonly<Record<string, unknown>>>;
  }

  async events(query: Query): Promise<Readable> {
    return (await this.docker.getEvents({ ...query })) as Readable;
  }

  async createContainer({ name, ...body }: ContainerCreateOptions): Promise<{ readonly id: string }> {
    const { id } = await this.docker.createContainer(split({ ...(name === undefined ? {} : { name }) }, body));
    return { id };
  }

  listContainers(query: Filtered & { readonly all: true }): Promise<ContainerInfo[]> {
    return this.docker.listContainers(query as object);
  }

  inspectContainer(id: string): Promise<ContainerInspectInfo> {
    return this.docker.getContainer(id).inspect();
  }

  /** Resolves with a tar archive of a file or directory. The container need not run. */
  async containerArchive(id: string, path: string): Promise<Readable> {
    return (await this.docker.getContainer(id).getArchive({ path })) as Readable;
  }

  /** Resolves with a tar archive of the container's root file system. */
  async exportContainer(id: string): Promise<Readable> {
    return (await this.docker.getContainer(id).export()) as Readable;
  }

  /** Makes an image of the container's files and configuration. */
  async commitContainer(
    id: string,
    target: { readonly repo: string; readonly tag: string },
    changes: Pick<ContainerCreateOptions, 'Labels'>,
  ): Promise<void> {
    await this.docker.getContainer(id).commit(split({ ...target, container: id }, changes));
  }

  async startContainer(id: string): Promise<void> {
    await this.docker.getContainer(id).start();
  }

  async stopContainer(id: string, seconds: number): Promise<void> {
    await this.docker.getContainer(id).stop({ t: seconds });
  }

  async killContainer(id: string, signal: string): Promise<void> {
    await this.docker.getContainer(id).kill({ signal });
  }

  /** Removes a container with its anonymous volumes, whether it runs or not. */
  async removeContainer(id: string): Promise<void> {
    const remove = (): Promise<unknown> => this.docker.getContainer(id).remove({ force: true, v: true });
    await remove().catch((error: unknown) => {
      // Podman fails if the container ends between its signals.
      if (!/container state improper/.test(String(error))) throw error;
      return remove();
    });
  }

  async updateContainer(id: string, resources: HostConfig): Promise<void> {
    await this.docker.getContainer(id).update(split({}, resources));
  }

  async resizeContainer(id: string, size: Size): Promise<void> {
    await this.docker.getContainer(id).resize(size);
  }

  containerStats(id: string): Promise<unknown> {
    return this.docker.getContainer(id).stats({ stream: false, 'one-shot': true });
  }

  async containerLogs(id: string, query: Query): Promise<Readable> {
    // Without `follow` dockerode collects the log, and parses it if it is JSON.
    const options = { follow: true, ...split(query, {}) } as const;
    return (await this.docker.getContainer(id).logs(options)) as Readable;
  }

  attachContainer(id: string, query: Readonly<Record<string, string | boolean>>): Promise<Duplex> {
    return this.client.upgrade(`/containers/${id}/attach?${stringify(query)}`);
  }

  async createExec(container: string, options: ExecCreateOptions): Promise<string> {
    return (await this.docker.getContainer(container).exec(options)).id;
  }

  startExec(id: string, options: ExecStartOptions): Promise<Duplex> {
    return this.docker.getExec(id).start({ ...options, hijack: true, stdin: true });
  }

  inspectExec(id: string): Promise<ExecInspectInfo> {
    return this.docker.getExec(id).inspect();
  }

  async resizeExec(id: string, size: Size): Promise<void> {
    await this.docker.getExec(id).resize(size);
  }

  listImages(query: Filtered = {}): Promise<ImageInfo[]> {
    return this.docker.listImages(query as object);
  }

  inspectImage(name: string): Promise<ImageInspectInfo> {
    return this.docker.getImage(name).inspect();
  }

  /** Resolves with the pull's progress: one JSON object per line. */
  async pullImage(name: string, credentials: ImageCredentials | undefined, signal: AbortSignal): Promise<Readable> {
    const auth = credentials === undefined ? undefined : authOf(credentials);
    return (await this.docker.createImage(auth, { fromImage: name, abortSignal: signal })) as Readable;
  }

  /** Resolves with the load's progress. */
  async loadImage(archive: Readable): Promise<Readable> {
    return (await this.docker.loadImage(archive, { quiet: true })) as Readable;
  }

  /** Resolves with the import's progress, whose last status is the image's ID. */
  async importImage(archive: Readable, name: string | undefined): Promise<Readable> {
    return (await this.docker.importImage(archive, name === undefined ? {} : { repo: name })) as Readable;
  }

  /** Resolves with the build's progress. @param context an archive with a Dockerfile */
  async buildImage(context: Readable, query: Query): Promise<Readable> {
    return (await this.docker.buildImage(context, { ...query })) as Readable;
  }

  /** Resolves with an archive as of `docker save`. */
  async saveImage(name: string): Promise<Readable> {
    return (await this.docker.getImage(name).get()) as Readable;
  }

  async tagImage(name: string, target: { readonly repo: string; readonly tag: string }): Promise<void> {
    await this.docker.getImage(name).tag(target);
  }

  async removeImage(name: string, query: { readonly force: boolean }): Promise<void> {
    await this.docker.getImage(name).remove(query);
  }

  listNetworks(query: Filtered): Promise<NetworkInspectInfo[]> {
    return this.docker.listNetworks(query as object);
  }

  inspectNetwork(id: string): Promise<NetworkInspectInfo> {
    return this.docker.getNetwork(id).inspect();
  }

  async createNetwork(options: NetworkCreateOptions): Promise<void> {
    await this.docker.createNetwork(split({}, options));
  }

  /** Removes a container's endpoint from a network, even if the engine has forgotten the container. */
  async disconnectFromNetwork(network: string, container: string): Promise<void> {
    await this.docker.getNetwork(network).disconnect({ Container: container, Force: true });
  }

  async removeNetwork(id: string): Promise<void> {
    await this.docker.getNetwork(id).remove();
  }

  /** Resolves with its directory on the engine's host. */
  async volumeDirectory(name: string): Promise<string> {
    return (await this.docker.getVolume(name).inspect()).Mountpoint;
  }

  async listVolumeNames(query: Filtered): Promise<string[]> {
    const { Volumes } = await this.docker.listVolumes(query as object);
    return (Volumes ?? []).map(({ Name }) => Name);
  }

  async createVolume(Name: string, Labels: Readonly<Record<string, string>>): Promise<void> {
    await this.docker.createVolume(split({}, { Name, Labels }));
  }

  async removeVolume(name: string): Promise<void> {
    await this.docker.getVolume(name).remove();
  }

  close(): void {
    this.client.close();
  }
}

/**
 * Without this dockerode sends all options twice: as the query and as the body. Large ones exceed the engine's limit for a URL.
 */
function split<T extends object>(_query: object, _body: T): T {
  return { _query, _body } as unknown as T;
}

function authOf({ username, password, identityToken, serverAddress = '' }: ImageCredentials): object {
  return { username, password, identitytoken: identityToken, serveraddress: serverAddress };
}
