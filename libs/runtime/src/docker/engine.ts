import { type DockerVersion, type ImageInspectInfo } from 'dockerode';
import { RuntimeError, type RuntimeErrorCode } from '../container-runtime';
import { DockerApi } from './docker-api';
import { connectDockerode } from './dockerode';
import { type EngineAddress, engineOfHost } from './engine-address';
import { askEngine, engineName, engineVersion, negotiateApiVersion } from './engine-version';
import { messageOf, toRuntimeError } from './errors';

/** By address. Podman asks the package manager for each response, which takes a second. It accepts any version of the API. */
const podmanVersions = new Map<string, DockerVersion>();

/** A Docker engine whose errors are `RuntimeError`s. Loads its client when the engine first responds to a call. */
export class Engine {
  private docker: Promise<DockerApi> | undefined;

  constructor(readonly address: EngineAddress = engineOfHost()) {}

  /** The engine's version. Needs no client, so that looking for an engine costs little. */
  async version(): Promise<DockerVersion> {
    try {
      const version = podmanVersions.get(this.address.host) ?? (await engineVersion(this.address));
      if (engineName(version) === 'podman') podmanVersions.set(this.address.host, version);
      return version;
    } catch (error) {
      throw toRuntimeError(error, 'unavailable');
    }
  }

  /** All versions of the API have these fields, so an image that exists needs neither the client nor the engine's version. */
  async inspectImage(name: string): Promise<Pick<ImageInspectInfo, 'Id' | 'Config'>> {
    const response = await askEngine(this.address, `/images/${name}/json`).catch((error: unknown) => {
      throw toRuntimeError(error, 'unavailable');
    });
    if (response.status === 200) return JSON.parse(response.text) as ImageInspectInfo;
    return this.call((docker) => docker.inspectImage(name), 'image-not-found');
  }

  /** @param fallback the error's code when neither its status nor its message determines one */
  async call<T>(work: (docker: DockerApi) => Promise<T>, fallback: RuntimeErrorCode = 'unavailable'): Promise<T> {
    const docker = await this.connect();
    try {
      return await work(docker);
    } catch (error) {
      if (/client version \S+ is too (old|new)/.test(String(error))) {
        // The engine has been replaced. The next call negotiates again.
        docker.close();
        this.docker = undefined;
        throw new RuntimeError('unavailable', messageOf(error));
      }
      throw toRuntimeError(error, fallback);
    }
  }

  close(): void {
    this.docker?.then(
      (docker) => docker.close(),
      () => undefined,
    );
  }

  private connect(): Promise<DockerApi> {
    this.docker ??= this.open().catch((error: unknown) => {
      this.docker = undefined;
      throw error;
    });
    return this.docker;
  }

  private async open(): Promise<DockerApi> {
    return new DockerApi(await connectDockerode(this.address, negotiateApiVersion(await this.version())));
  }
}
