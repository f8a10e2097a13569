import { mkdir } from 'node:fs/promises';
import { type Writable } from 'node:stream';
import { type ContainerCreateOptions, type ContainerInfo } from 'dockerode';
import {
  type GarbagePolicy,
  type ImageCredentials,
  type ImageDetails,
  type ImageStatus,
  type ImageContent,
  type ImageProgress,
} from '#images';
import { errorMessage, pollUntil } from '#machinery';
import { ignoreCodes } from '#host';
import { execBounded } from '../bounded-exec';
import { cgroupParentOf } from '../cgroups/parent';
import { HostAllocatableCgroup } from '../cgroups/allocatable-cgroup';
import { HostPodCgroups } from '../cgroups/pod-cgroups';
import {
  type ConnectionOrigin,
  type ContainerConfig,
  type ContainerResources,
  type ContainerRuntime,
  type ContainerStats,
  type ContainerStatus,
  type ExecOptions,
  type LogOptions,
  type MachineStats,
  RuntimeError,
  type RuntimeEvent,
  type RuntimeInfo,
  type RuntimeLimit,
  type SandboxConfig,
  type SandboxStatus,
} from '../container-runtime';
import { type PodNetworkConfig } from '../pod-network-config';
import { engineSupportsRecursiveReadOnly } from '../recursive-read-only';
import { isLocalImage, LocalImages } from '../local-image';
import { PodPorts } from '../pod-ports';
import { usageOf } from '../stats/cgroup-usage';
import { machineStats } from '../stats/machine-stats';
import { type PodStats } from '../stats/pod-stats';
import { copyLog } from './container-log';
import { toSandboxStatus } from './container-state';
import { containerOptions, forPodman, resourceOptions, sandboxOptions } from './create-options';
import { type DockerApi } from './docker-api';
import { Engine } from './engine';
import { engineUsageOf } from './engine-stats';
import { engineName } from './engine-version';
import { messageOf, statusOf } from './errors';
import { EventStream } from './event-stream';
import { attachToContainer, execInContainer } from './exec';
import { EngineImageGarbage } from './image-garbage';
import { ImageStore } from './image-store';
import { DockerImageVolumes, type DockerImageVolumesOptions } from './image-volumes';
import { Inspections } from './inspections';
import { addPodAddress, checkProcess } from './ipv6';
import { keys, type Owner, podAddressesOf } from './labels';
import { PodNetwork } from './network';
import { type NodeContainer, NodeContainerNetwork } from './node-container-network';
import { OomScores } from './oom-score';
import { podStatsOf } from './pod-stats';
import { DockerSavedFiles } from './saved-files';
import { addImage } from './add-image';

export interface DockerRuntimeOptions extends PodNetworkConfig, DockerImageVolumesOptions {
  /** Default: the socket in `DOCKER_HOST`, if that names one, else `/var/run/docker.sock`. */
  readonly socketPath?: string;
  /** The runtime manages the containers of this node only. Several nodes may share an engine. */
  readonly node: string;
  readonly nodeContainer?: NodeContainer | undefined;
}

type CreateOptions = ContainerCreateOptions & { readonly name: string };

type EngineInfo = Readonly<Record<string, string>> & {
  readonly Runtimes?: object;
  /** Only Podman has it. */
  readonly Rootless?: boolean;
  readonly SecurityOptions?: readonly string[] | null;
};

const withoutCgroups: RuntimeLimit = {
  type: 'ResourceLimitsIgnored',
  isTrue: true,
  reason: 'NoCgroups',
  message:
    'the engine has no cgroups, so pods have neither limits nor statistics; without root it needs cgroups v2 and systemd',
};

const pollMs = 50;
/** Handlers can be added to a running engine. */
const infoLifetimeMs = 60_000;

/** Runs pods on a Docker engine. Containers have the dockershim's names and labels. */
export class DockerRuntime implements ContainerRuntime {
  readonly allocatableCgroup: HostAllocatableCgroup;
  readonly podCgroups: HostPodCgroups;
  readonly savedFiles: DockerSavedFiles;
  private readonly ports: PodPorts;
  private readonly engine: Engine;
  private readonly owner: Owner;
  private readonly network: PodNetwork;
  /** Replaces `network` if the node is a container. */
  private readonly ownNetwork: NodeContainerNetwork | undefined;
  private resuming: Promise<void> | undefined;
  private readonly images: ImageStore;
  private garbage: EngineImageGarbage | undefined;
  private readonly local: LocalImages;
  private readonly imageVolumes: DockerImageVolumes;
  private readonly inspections: Inspections;
  private readonly events: EventStream;
  private readonly scores = new OomScores();
  private known: RuntimeInfo | undefined;
  private knownAt = 0;

  constructor(private readonly options: DockerRuntimeOptions) {
    const { socketPath, cluster, node, clock, nodeContainer } = options;
    this.engine = new Engine(socketPath === undefined ? undefined : { host: `unix://${socketPath}` });
    this.owner = { cluster, node };
    this.allocatableCgroup = new HostAllocatableCgroup(cluster, () => this.cgroupDriver());
    // Pods get no cgroup of their own with the systemd driver: systemd would overwrite limits that it has not set itself.
    this.podCgroups = new HostPodCgroups(cluster, async () => (await this.cgroupDriver()) === 'cgroupfs');
    this.network = new PodNetwork(this.engine, options, options.logger);
    this.ownNetwork = nodeContainer && new NodeContainerNetwork(this.engine, options, nodeContainer);
    this.ports = new PodPorts(clock, options.logger);
    this.images = new ImageStore(this.engine, clock);
    this.savedFiles = new DockerSavedFiles(this.engine, this.owner);
    this.local = new LocalImages(this.engine);
    this.imageVolumes = new DockerImageVolumes(this.engine, options);
    this.inspections = new Inspections(this.engine, this.images);
    this.events = new EventStream({ engine: this.engine, owner: this.owner, ...options });
    this.events.subscribe({
      event: (event) => this.inspections.forget(event),
      resync: () => {
        this.inspections.forgetAll();
        // The engine may have been upgraded.
        this.network.forget();
      },
    });
  }

  /** Checks that the Docker daemon responds. The runtime info is cached for a minute, or until the daemon's version changes. */
  async info(): Promise<RuntimeInfo> {
    const { known } = this;
    // Podman takes a second to report its version.
    if (known?.name === 'podman') return this.engine.call((docker) => docker.ping()).then(() => known);
    const version = await this.engine.version();
    const { Version, ApiVersion } = version;
    const now = this.options.clock.monotonic();
    if (this.known?.version === Version && now < this.knownAt + infoLifetimeMs) return this.known;
    const info = (await this.engine.call((docker) => docker.info())) as EngineInfo;
    const kernelVersion = info['KernelVersion'] ?? '';
    const hasModule = (name: string): boolean =>
      info.SecurityOptions?.some((option) => option.split(',').includes(`name=${name}`)) === true;
    // Without root, an engine has control groups only from systemd.
    const isRootless = hasModule('rootless') || info.Rootless === true;
    const driver = isRootless && info['CgroupDriver'] !== 'systemd' ? 'none' : info['CgroupDriver'];
    this.knownAt = now;
    this.known = {
      name: engineName(version),
      version: Version,
      cgroupVersion: info['CgroupVersion'] === '2' ? 2 : 1,
      cgroupDriver: driver === 'systemd' || driver === 'none' ? driver : 'cgroupfs',
      operatingSystem: info['OperatingSystem'] ?? '',
      kernelVersion,
      hasSelinux: hasModule('selinux'),
      ...(hasModule('apparmor') ? { appArmor: 'default' } : {}),
      ...(driver === 'none' ? { limits: [withoutCgroups] } : {}),
      imageDirectory: info['DockerRootDir'],
      // Names with dots belong to containerd's shims, and not valid in a RuntimeClass.
      handlers: Object.keys(info.Runtimes ?? {}).filter((name) => !name.includes('.')),
      hasRecursiveReadOnlyMounts: engineSupportsRecursiveReadOnly(
        ApiVersion,
        info['DefaultRuntime'] ?? '',
        kernelVersion,
      ),
    };
    return this.known;
  }

  /** Creates the pods' network, so that servers can listen on the bridge's address before the first pod starts. */
  ensureNetwork(): Promise<void> {
    return (this.ownNetwork ?? this.network).ensure();
  }

  async runSandbox(config: SandboxConfig): Promise<SandboxStatus> {
    const [image] = await Promise.all([this.local.pause(), config.hostNetwork ? undefined : this.ensureNetwork()]);
    const sandbox = await this.withCgroupParent(config);
    const plain = sandboxOptions(sandbox, { image, network: this.network.name, owner: this.owner });
    const options = this.ownNetwork?.adapt(plain, config) ?? plain;
    const id = await this.startSandbox(options, config).catch(async (error: unknown) => {
      if (!(await this.repairCause(error))) throw error;
      return this.startSandbox({ ...options, Image: await this.local.pause() }, config);
    });
    const { pod, ip, labels, annotations } = config;
    const createdAt = Math.floor(this.options.clock.now() / 1000) * 1000;
    return { id, pod, state: 'ready', createdAt, ...(ip === undefined ? {} : { ip }), labels, annotations };
  }

  async stopSandbox(id: string): Promise<void> {
    const containers = await this.list([`${keys.sandboxId}=${id}`]);
    const running = containers.filter(({ State }) => State === 'running');
    await Promise.all(running.map(({ Id }) => this.stopContainer(Id, 0)));
    await this.stopContainer(id, 0);
    await this.ownNetwork?.disconnect(id);
  }

  async removeSandbox(id: string): Promise<void> {
    const containers = await this.list([`${keys.sandboxId}=${id}`]);
    await Promise.all(containers.map(({ Id }) => this.removeContainer(Id)));
    await this.removeContainer(id);
    await this.ownNetwork?.disconnect(id);
  }

  async listSandboxes(podUid?: string): Promise<readonly SandboxStatus[]> {
    await this.resumeNetwork();
    return (await this.list([`${keys.type}=podsandbox`, ...ofPod(podUid)])).map(toSandboxStatus);
  }

  async createContainer(sandboxId: string, pod: SandboxConfig, config: ContainerConfig): Promise<string> {
    const [options] = await Promise.all([
      containerOptions(sandboxId, await this.withCgroupParent(pod), config, this.owner),
      ...config.mounts.map(({ hostPath }) => makeMissing(hostPath)),
    ]).catch((error: unknown) => {
      throw new RuntimeError('create-failed', errorMessage(error));
    });
    const adapted = this.ownNetwork?.adapt(options, pod) ?? options;
    return this.create(config.savedFiles ? this.savedFiles.applyTo(adapted, config.savedFiles) : adapted);
  }

  async startContainer(id: string, _signal?: AbortSignal, attach?: () => Promise<void>): Promise<void> {
    await attach?.();
    // A failed start causes no event, and the container is still listed as created.
    return this.start(id).finally(() => this.inspections.forget({ containerId: id }));
  }

  async stopContainer(id: string, timeoutSeconds: number, signal?: string): Promise<void> {
    if (signal !== undefined) return this.stopWith(id, timeoutSeconds, signal);
    const seconds = Math.max(0, Math.ceil(timeoutSeconds));
    await this.ignoring([304, 404], (docker) => docker.stopContainer(id, seconds));
  }

  async signalContainer(id: string, signal: string): Promise<void> {
    await this.ignoring([404, 409], (docker) => docker.killContainer(id, signal));
  }

  async removeContainer(id: string): Promise<void> {
    const savedFiles = await this.inspections.findUsedFiles(id);
    await this.ignoring([404], (docker) => docker.removeContainer(id));
    if (savedFiles !== undefined) await this.savedFiles.remove(savedFiles);
    this.inspections.forget({ containerId: id });
  }

  async listContainers(podUid?: string): Promise<readonly ContainerStatus[]> {
    return (await this.inspected(podUid)).map(({ status }) => status);
  }

  async containerStatus(id: string): Promise<ContainerStatus> {
    return (await this.inspections.inspect(id)).status;
  }

  async updateResources(id: string, resources: ContainerResources): Promise<void> {
    const { OomScoreAdj: _fixed, ...options } = resourceOptions(resources);
    await this.engine.call((docker) => docker.updateContainer(id, options), 'invalid-argument');
    this.inspections.forget({ containerId: id });
  }

  execSync(id: string, command: readonly string[], timeoutMs: number) {
    return execBounded(this.options.clock, command, timeoutMs, (options) => this.exec(id, options));
  }

  exec(id: string, options: ExecOptions): Promise<number> {
    return execInContainer(this.engine, this.options.clock, id, options);
  }

  async attach(id: string, options: Omit<ExecOptions, 'command'>): Promise<void> {
    const { tty } = await this.inspections.withoutState(id);
    await attachToContainer(this.engine, id, tty, options);
  }

  async logs(id: string, options: LogOptions, stdout: Writable, stderr: Writable, signal?: AbortSignal): Promise<void> {
    const { tty } = await this.inspections.withoutState(id);
    await copyLog(this.engine, { id, tty }, options, { stdout, stderr }, signal);
  }

  logFile(): undefined {
    return undefined;
  }

  async portForward(
    sandboxId: string,
    port: number,
    origin: ConnectionOrigin = 'pod',
  ): Promise<NodeJS.ReadWriteStream> {
    const info = await this.engine.call((docker) => docker.inspectContainer(sandboxId), 'not-found');
    if (!info.State.Running) throw new RuntimeError('not-found', `sandbox "${sandboxId}" is not running`);
    const ip = podAddressesOf(info.Config.Labels)?.ip ?? info.NetworkSettings.Networks[this.network.name]?.IPAddress;
    const findPid = async (): Promise<number> => {
      // A node in a container always sees the engine's processes, which have no cgroups if the engine is rootless.
      if (this.ownNetwork === undefined) await checkProcess(info.State.Pid, info.Id);
      return info.State.Pid;
    };
    return this.ports.connect({ id: info.Id, ip: ip || undefined, findPid }, port, origin);
  }

  async stats(): Promise<readonly ContainerStats[]> {
    if ((await this.cgroupDriver()) === 'none') return [];
    const running = (await this.inspected()).filter(({ status }) => status.state === 'running');
    return Promise.all(
      running.map(async ({ status: { id, pod, name, createdAt, startedAt = createdAt }, pid }) => {
        const usage = (await usageOf(pid)) ?? (await engineUsageOf(this.engine, id));
        return { containerId: id, pod, name, timestamp: this.options.clock.now(), startedAt, ...usage };
      }),
    );
  }

  async podStats(): Promise<readonly PodStats[]> {
    if ((await this.cgroupDriver()) === 'none') return [];
    const listed = (await this.list([])).map(async (info) => {
      const inspected = await this.inspections.ofListed(info);
      return inspected === undefined ? [] : [{ info, inspected }];
    });
    return podStatsOf((await Promise.all(listed)).flat(), this.engine, this.options.clock);
  }

  machineStats(): Promise<MachineStats> {
    return machineStats(this.options.clock.now());
  }

  imageStatus(image: string): Promise<ImageStatus | undefined> {
    return this.images.status(image);
  }

  inspectImage(image: string, name: string): Promise<ImageDetails | undefined> {
    return this.images.inspect(image, name);
  }

  listImages(): Promise<readonly ImageStatus[]> {
    return this.images.list();
  }

  /** Images of `nestor.local/` are created on this machine instead. */
  addImage(name: string, image: ImageContent): Promise<void> {
    return addImage(this.engine, name, image).then(() => this.garbage?.recordUpload(name));
  }

  async pullImage(image: string, credentials?: ImageCredentials, progress?: ImageProgress): Promise<string> {
    if (!isLocalImage(image)) return (this.garbage ?? this.images).pull(image, credentials, progress);
    await this.local.ensureAll();
    const status = await this.images.status(image);
    if (status === undefined)
      throw new RuntimeError(
        'image-not-found',
        `image "${image}" does not exist: nestor.local/ has only the images that Nestor creates`,
      );
    return status.id;
  }

  removeImage(image: string): Promise<void> {
    return this.images.remove(image);
  }

  /** From the first collection on, pulls are recorded. */
  async collectImages(policy: GarbagePolicy): ReturnType<ContainerRuntime['collectImages']> {
    if (policy.engineRecordsFile === undefined) return undefined;
    this.garbage ??= new EngineImageGarbage(this.engine, this.images, policy.engineRecordsFile, this.options);
    const { imageDirectory } = await this.info();
    return imageDirectory === undefined ? undefined : this.garbage.collect(policy, imageDirectory);
  }

  mountImage(image: string, directory: string): Promise<void> {
    return this.imageVolumes.mount(image, directory);
  }

  unmountImage(directory: string): Promise<void> {
    return this.imageVolumes.unmount(directory);
  }

  watch(listener: (event: RuntimeEvent) => void, resync: () => void = () => undefined): () => void {
    return this.events.subscribe({ event: listener, resync });
  }

  async close(): Promise<void> {
    this.events.close();
    this.ports.close();
    await Promise.all([this.imageVolumes.close(), this.ownNetwork?.close()]);
    this.engine.close();
  }

  /** Happens once, before the agent learns of any sandbox. */
  private async resumeNetwork(): Promise<void> {
    const { ownNetwork } = this;
    if (ownNetwork === undefined) return;
    await (this.resuming ??= this.list([`${keys.type}=podsandbox`])
      .then((sandboxes) => ownNetwork.resume(sandboxes))
      .catch((error: unknown) => {
        this.resuming = undefined;
        throw error;
      }));
  }

  /** Fails where the engine does not run on this machine. The pod has only its IPv4 address then. */
  private async addIpv6(sandboxId: string, ip: string): Promise<void> {
    const { ipv6, logger } = this.options;
    if (ipv6 === undefined) return;
    try {
      const { State } = await this.engine.call((docker) => docker.inspectContainer(sandboxId), 'not-found');
      await addPodAddress({ sandboxId, pid: State.Pid }, ip, ipv6);
    } catch (error) {
      logger.warn({ err: error, sandboxId, ip }, 'the IPv6 address of a pod does not work');
    }
  }

  /** Puts the pod into its own control group or the cluster's, unless the caller has chosen one. */
  private async withCgroupParent(config: SandboxConfig): Promise<SandboxConfig> {
    if (config.cgroupParent !== undefined) return config;
    const cgroupParent =
      (await this.podCgroups.find(config.pod.uid)) ?? cgroupParentOf(this.options.cluster, await this.cgroupDriver());
    return cgroupParent === undefined ? config : { ...config, cgroupParent };
  }

  private async cgroupDriver(): Promise<RuntimeInfo['cgroupDriver']> {
    return (this.known ?? (await this.info())).cgroupDriver;
  }

  private async inspected(podUid?: string) {
    const listed = await this.list([`${keys.type}=container`, ...ofPod(podUid)]);
    const inspected = await Promise.all(listed.map((info) => this.inspections.ofListed(info)));
    return inspected.flatMap((container) => container ?? []);
  }

  private list(labels: readonly string[]): Promise<ContainerInfo[]> {
    const { cluster, node } = this.owner;
    const filters = { label: [`${keys.cluster}=${cluster}`, `${keys.node}=${node}`, ...labels] };
    return this.engine.call((docker) => docker.listContainers({ all: true, filters }));
  }

  private async startSandbox(options: CreateOptions, config: SandboxConfig): Promise<string> {
    const id = await this.create(options);
    try {
      await this.start(id);
      if (this.ownNetwork !== undefined) await this.ownNetwork.connect(id, config);
      else if (config.ipv6 !== undefined) await this.addIpv6(id, config.ipv6);
      return id;
    } catch (error) {
      await this.removeContainer(id);
      await this.ownNetwork?.disconnect(id);
      throw error;
    }
  }

  /**
   * Repairs the cause of a failed sandbox start if possible: a removed image or network, or a score that the engine may not set.
   * @returns whether to retry
   */
  private async repairCause(error: unknown): Promise<boolean> {
    if (!(error instanceof RuntimeError)) return false;
    if (error.code === 'image-not-found') {
      this.local.forget();
      return true;
    }
    if (/network .* not found/i.test(error.message)) {
      this.network.forget();
      await this.network.ensure();
      return true;
    }
    return this.scores.learn(error);
  }

  /** Replaces a container of the same name that never ran: an agent that crashed between create and start has left it. */
  private async create(options: CreateOptions): Promise<string> {
    const { OomScoreAdj: score = 0 } = options.HostConfig ?? {};
    const limited = { ...options.HostConfig, OomScoreAdj: await this.scores.allowed(score) };
    const HostConfig = (this.known ?? (await this.info())).name === 'podman' ? forPodman(limited) : limited;
    const create = async (): Promise<string> =>
      (await this.engine.call((docker) => docker.createContainer({ ...options, HostConfig }), 'create-failed')).id;
    try {
      return await create();
    } catch (error) {
      if (!(error instanceof RuntimeError) || error.code !== 'already-exists') throw error;
      const { Config } = await this.engine.call((docker) => docker.inspectContainer(options.name), 'not-found');
      const { cluster } = this.owner;
      // The copy of a cluster, restored from a snapshot, has pods with the same UIDs.
      if (Config.Labels[keys.cluster] !== cluster)
        return this.create({ ...options, name: `${options.name}_${cluster}` });
      const { status } = await this.inspections.inspect(options.name);
      if (status.state !== 'created') throw error;
      await this.removeContainer(status.id);
      return create();
    }
  }

  /** Succeeds if the container is running already. */
  private async start(id: string): Promise<void> {
    await this.engine.call(async (docker) => {
      try {
        await docker.startContainer(id);
      } catch (error) {
        if (statusOf(error) === 304) return;
        if (statusOf(error) === 404 && !/no such container/i.test(String(error))) {
          // The engine also returns 404 when the container's executable does not exist.
          throw new RuntimeError('start-failed', `Error response from daemon: ${messageOf(error)}`);
        }
        if (statusOf(error) === 400)
          throw new RuntimeError('start-failed', `Error response from daemon: ${messageOf(error)}`);
        throw error;
      }
    }, 'start-failed');
  }

  /** Engines before 23 cannot stop with another signal than the container's own. */
  private async stopWith(id: string, timeoutSeconds: number, signal: string): Promise<void> {
    const { clock } = this.options;
    await this.signalContainer(id, signal);
    const polling = { timeoutMs: timeoutSeconds * 1000, intervalMs: pollMs };
    if (await pollUntil(clock, polling, async () => !(await this.isRunning(id)))) return;
    await this.ignoring([304, 404], (docker) => docker.stopContainer(id, 0));
  }

  private async isRunning(id: string): Promise<boolean> {
    try {
      return (await this.inspections.inspect(id)).status.state === 'running';
    } catch (error) {
      if (error instanceof RuntimeError && error.code === 'not-found') return false;
      throw error;
    }
  }

  /** Ignores responses with one of the statuses, and that the same operation is in progress already. */
  private async ignoring(statuses: readonly number[], work: (docker: DockerApi) => Promise<unknown>): Promise<void> {
    await this.engine.call(async (docker) => {
      try {
        await work(docker);
      } catch (error) {
        const isInProgress = statusOf(error) === 409 && /already in progress/.test(String(error));
        if (!isInProgress && !statuses.includes(statusOf(error) ?? 0)) throw error;
      }
    }, 'invalid-argument');
  }
}

/**
 * Creates a runtime on a Docker engine. Connects in the background. Calls reject with `unavailable` while the engine does not
 * respond.
 */
export function createDockerRuntime(options: DockerRuntimeOptions): DockerRuntime {
  return new DockerRuntime(options);
}

function ofPod(uid: string | undefined): string[] {
  return uid === undefined ? [] : [`${keys.podUid}=${uid}`];
}

/** Creates the source of a mount as a directory if it does not exist, like containerd. */
async function makeMissing(hostPath: string): Promise<void> {
  // An agent in a container with a read-only root does not see the path. The engine reports it if the host lacks it, too.
  await mkdir(hostPath, { recursive: true }).catch(ignoreCodes('EEXIST', 'EROFS', 'ENOENT'));
}
