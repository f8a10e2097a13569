import path from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import { resources, type Service } from '#api';
import { type Informer, type InformerFactory } from '#controller';
import { goQuote } from '#machinery';
import { exists } from '#host';
import { pidsLimitPrefix } from '#pods';
import { type ContainerConfig, type ContainerRuntime, type Mount } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { LocalNode } from '../node/local-node';
import { ObjectReader } from '../node/object-reader';
import { configError } from '../pod-model/errors';
import {
  type ContainerSpec,
  type PodObject,
  supportsRecursiveReadOnly,
  wantsRecursiveReadOnly,
} from '../pod-model/pod-containers';
import { CONFIG, INFORMERS, LOGGER, RUNTIME } from '../tokens';
import { type MountedVolume } from '../volumes/volume';
import { containerConfigOf, type ContainerInput } from './container-config';
import { valueFromFile } from './env-file';
import { environmentOf } from './environment';
import { PodFilesystem } from './pod-filesystem';

/** What the runtime's configuration of a container is made from. */
export interface ContainerSources extends Pick<ContainerInput, 'attempt' | 'round' | 'image'> {
  readonly pod: PodObject;
  readonly container: ContainerSpec;
  readonly ip: string | undefined;
  readonly volumes: ReadonlyMap<string, MountedVolume>;
}

/** Resolves the environment, mounts and devices of containers. */
@Injectable()
export class ContainerConfigurator {
  private readonly services: Informer<Service>;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(INFORMERS) informers: InformerFactory,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
    private readonly objects: ObjectReader,
    private readonly filesystem?: PodFilesystem,
  ) {
    this.services = informers.informer(resources.services);
  }

  /** Rejects with `ContainerError` if something is missing that the container requires. */
  async configOf(sources: ContainerSources): Promise<ContainerConfig> {
    const { pod, container, ip, volumes, attempt, round, image } = sources;
    const { node, filesystem } = this;
    // Each Service adds seven variables to each container, which limits the size of a simulated cluster.
    const needsServices = this.runtime.ignoresEnvironment !== true || mayExpandVariables(container);
    const env = await environmentOf(pod, container, {
      objects: this.objects,
      services: (namespace) => (needsServices ? this.services.lister.list(namespace) : []),
      addresses: node.podAddresses(ip),
      allocatable: node.allocatable,
      fromFile: async (reference) => filesystem && valueFromFile(reference, volumes, this.logger),
    });
    const config = containerConfigOf(pod, container, {
      attempt,
      round,
      image,
      env,
      mounts: await this.mountsOf(sources, env),
      devices: devicesOf(container, volumes),
      memoryCapacity: node.memoryCapacity,
      seccompRoot: await this.findSeccompRoot(sources),
    });
    // Each container has the pod's limit too, because pods have no cgroup with Docker's systemd driver.
    const asked = Number(pod.metadata?.annotations?.[`${pidsLimitPrefix}${container.name}`]);
    const ownLimit = Number.isSafeInteger(asked) && asked > 0 ? asked : Infinity;
    const pidsLimit = Math.min(this.config.podPidsLimit ?? Infinity, ownLimit);
    return pidsLimit === Infinity ? config : { ...config, resources: { ...config.resources, pidsLimit } };
  }

  /** The directory that has the container's `Localhost` profile. DaemonSets install profiles in the node's directory. */
  private async findSeccompRoot({ pod, container }: ContainerSources): Promise<string> {
    const profile = container.securityContext?.seccompProfile ?? pod.spec?.securityContext?.seccompProfile;
    const ofNode = path.join(this.config.directory, 'seccomp');
    const isInstalled =
      profile?.localhostProfile !== undefined && (await exists(path.join(ofNode, profile.localhostProfile)));
    return isInstalled ? ofNode : path.join(this.config.dataDir, 'seccomp');
  }

  private async mountsOf(sources: ContainerSources, env: ContainerConfig['env']): Promise<readonly Mount[]> {
    const { pod, container, attempt, volumes } = sources;
    const isRecursionSupported = await this.checkRecursiveReadOnly(sources);
    if (this.filesystem === undefined) return [];
    const variables = new Map(env.map(({ name, value }) => [name, value]));
    const { hasSelinux } = this.node.runtimeInfo ?? (await this.runtime.info());
    return this.filesystem.mountsOf(pod, container, attempt, volumes, variables, isRecursionSupported, hasSelinux);
  }

  /** Whether the container gets recursive read-only mounts. Rejects if a mount requires them and the runtime lacks support. */
  private async checkRecursiveReadOnly({ pod, container }: ContainerSources): Promise<boolean> {
    const wanting = (container.volumeMounts ?? []).filter(wantsRecursiveReadOnly);
    if (wanting.length === 0) return false;
    if (supportsRecursiveReadOnly(pod, await this.runtime.info())) return true;
    const required = wanting.find(({ recursiveReadOnly }) => recursiveReadOnly === 'Enabled');
    if (required === undefined) return false;
    throw configError(
      `failed to resolve recursive read-only mode: volume ${goQuote(required.name)} requested recursive read-only mode, but it is not supported by the runtime`,
    );
  }
}

function mayExpandVariables({ command = [], args = [] }: ContainerSpec): boolean {
  return [...command, ...args].some((word) => word.includes('$('));
}

/** Block devices of volumes. There are none if containers are simulated. */
function devicesOf(
  { volumeDevices = [] }: ContainerSpec,
  volumes: ContainerSources['volumes'],
): ContainerConfig['devices'] {
  return volumeDevices.flatMap(({ name, devicePath }) => {
    const volume = volumes.get(name);
    if (volume === undefined) return [];
    const permissions = volume.isReadOnly ? 'r' : 'mrw';
    return [{ hostPath: volume.hostPath, containerPath: devicePath, permissions }];
  });
}
