import { type Writable } from 'node:stream';
import {
  ensureStoredLocalImages,
  type GarbagePolicy,
  type ImageCollection,
  type ImageCredentials,
  type ImageDetails,
  type ImageStatus,
  type ImageStore,
  type ImageContent,
  type ImageProgress,
} from '#images';
import { PeriodicTask, Semaphore } from '#machinery';
import { execBounded } from '../bounded-exec';
import { limitsOf } from '../cgroups/limits';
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
  type SandboxConfig,
  type SandboxStatus,
  type SavedFiles,
} from '../container-runtime';
import { ImageVolumes } from '../image-volumes';
import { isLocalImage } from '../local-image';
import { PodPorts } from '../pod-ports';
import { usageOf } from '../stats/cgroup-usage';
import { machineStats } from '../stats/machine-stats';
import { type PodStats } from '../stats/pod-stats';
import { attachToContainer } from './attach';
import { copyLog } from './container-log';
import { sandboxStatusOf } from './container-state';
import { EventHub } from './event-hub';
import { execInContainer } from './exec';
import { Layout } from './layout';
import { rotate } from './log-rotation';
import {
  closeServices,
  maxConcurrentStarts,
  type NativeRuntimeOptions,
  type NativeServices,
  openServices,
} from './open-services';
import { podStatsOf } from './pod-stats';
import { isAlive, signalProcess } from './processes';
import { type ContainerRecord, type SandboxRecord } from './records';
import { runtimeInfo } from './runtime-info';

/** The kubelet's `containerLogMonitorInterval`. */
const rotationMs = 10_000;
const networkRepairMs = 30_000;
const versionMs = 60_000;

/**
 * Runs pods without a container engine. crun, runc or Nestor's launcher creates containers, and a supervisor
 * monitors each of them. Containers keep running while this process restarts. Needs root, or a user namespace in which it is
 * root.
 */
export class NativeRuntime implements ContainerRuntime {
  readonly allocatableCgroup: HostAllocatableCgroup;
  readonly podCgroups: HostPodCgroups;
  readonly hasCgroupForEachPod = true;
  readonly savedFiles: SavedFiles = {
    save: async (id, name) => (await this.services()).savedFiles.save(await this.container(id), name),
    list: async () => (await this.services()).savedFiles.list(),
    remove: async (name) => (await this.services()).savedFiles.remove(name),
  };
  private readonly ports: PodPorts;
  private readonly layout: Layout;
  private readonly hub: EventHub;
  private opening: Promise<NativeServices> | undefined;
  private version: { readonly text: string; readonly readAt: number } | undefined;
  private readonly tasks: PeriodicTask[] = [];
  private isClosed = false;
  /** Containers whose `exited` event has not been published yet. */
  private readonly running = new Set<string>();
  /**
   * Limit concurrent starts, so that the first of a hundred new pods are ready early. Two queues, so that containers do not wait
   * for all sandboxes.
   */
  private readonly sandboxSlots = new Semaphore(maxConcurrentStarts);
  private readonly startSlots = new Semaphore(maxConcurrentStarts);

  constructor(private readonly options: NativeRuntimeOptions) {
    this.layout = new Layout(options.directory);
    this.ports = new PodPorts(options.clock, options.logger);
    this.hub = new EventHub(options.logger);
    this.allocatableCgroup = new HostAllocatableCgroup(options.cluster, () =>
      Promise.resolve(options.rootless === undefined ? 'cgroupfs' : 'none'),
    );
    this.podCgroups = new HostPodCgroups(options.cluster, () => Promise.resolve(options.rootless === undefined));
  }

  async info(): Promise<RuntimeInfo> {
    const { runtime, host, cni } = await this.services();
    const program = { name: runtime.name, version: await this.recentVersion(runtime) };
    const { rootless, images } = this.options;
    const info = await runtimeInfo(program, host, rootless?.problem);
    return { ...info, limits: [...(info.limits ?? []), await cni.condition()], imageDirectory: images.directory };
  }

  /** Which network pods get, if there are CNI configurations on this machine. */
  async networkNotes(): Promise<string[]> {
    const { reason, message } = await (await this.services()).cni.condition();
    return reason === 'NoCniConfiguration' ? [] : [message];
  }

  /** Name and version of the OCI runtime. */
  async program(): Promise<string> {
    const { runtime } = await this.services();
    return `${runtime.name} ${await runtime.version()}`;
  }

  /** Creates the pod network before the first pod does, so that servers can listen on the bridge's address. */
  async ensureNetwork(): Promise<void> {
    await (await this.services()).network.ensure();
  }

  /** Restores the rules, routes and devices that other programs have removed. Runs periodically by itself. */
  async repairNetwork(): Promise<void> {
    await (await this.services()).sandboxes.repairNetwork();
  }

  /** Builds the images of `nestor.local/` unless they exist. */
  async ensureLocalImages(progress?: (activity: string) => void): Promise<void> {
    await ensureStoredLocalImages(await this.images(), progress);
  }

  async runSandbox(config: SandboxConfig): Promise<SandboxStatus> {
    const { sandboxes } = await this.services();
    const sandbox = await this.withCgroupParent(config);
    const record = await this.sandboxSlots.run(() => sandboxes.run(sandbox));
    this.hub.emit('created', record.id, config.pod.uid);
    this.hub.emit('started', record.id, config.pod.uid);
    return sandboxStatusOf(record);
  }

  async stopSandbox(id: string): Promise<void> {
    const { sandboxes, records } = await this.services();
    const record = records.sandboxes.get(id);
    if (record === undefined) return;
    await Promise.all(records.containersOf(id).map((container) => this.stopContainer(container.id, 0)));
    const wasAlive = await isAlive(record.pause);
    await sandboxes.stop(record);
    if (wasAlive) this.hub.emit('exited', id, record.config.pod.uid);
  }

  async removeSandbox(id: string): Promise<void> {
    const { sandboxes, records } = await this.services();
    await Promise.all(records.containersOf(id).map((container) => this.removeContainer(container.id)));
    const record = records.sandboxes.get(id);
    if (record === undefined) return;
    await sandboxes.remove(record);
    this.hub.emit('removed', id, record.config.pod.uid);
  }

  async listSandboxes(podUid?: string): Promise<readonly SandboxStatus[]> {
    const { records } = await this.services();
    const found = [...records.sandboxes.values()].filter(({ config }) => isOf(config, podUid));
    return Promise.all(found.map(sandboxStatusOf));
  }

  async createContainer(sandboxId: string, pod: SandboxConfig, config: ContainerConfig): Promise<string> {
    const { containers } = await this.services();
    await this.sandbox(sandboxId);
    const { id } = await containers.create(sandboxId, await this.withCgroupParent(pod), config);
    this.hub.emit('created', id, pod.pod.uid);
    return id;
  }

  async startContainer(id: string, signal?: AbortSignal, attach?: () => Promise<void>): Promise<void> {
    const { containers } = await this.services();
    const record = await this.startSlots.run(async () => {
      signal?.throwIfAborted();
      const found = await this.container(id);
      this.running.add(id);
      await containers.start(found, attach);
      return found;
    });
    this.hub.emit('started', id, record.sandbox.pod.uid);
    await this.noticeExit(id);
  }

  async stopContainer(id: string, timeoutSeconds: number, signal?: string): Promise<void> {
    const { containers, records } = await this.services();
    const record = records.containers.get(id);
    if (record === undefined) return;
    await containers.stop(record, timeoutSeconds, signal);
    await this.noticeExit(id);
  }

  async signalContainer(id: string, signal: string): Promise<void> {
    const { records } = await this.services();
    await signalProcess(records.containers.get(id)?.main, signal as NodeJS.Signals);
  }

  async removeContainer(id: string): Promise<void> {
    const { containers, records } = await this.services();
    const record = records.containers.get(id);
    if (record === undefined) return;
    await this.stopContainer(id, 0);
    await containers.remove(record);
    this.running.delete(id);
    this.hub.emit('removed', id, record.sandbox.pod.uid);
  }

  async listContainers(podUid?: string): Promise<readonly ContainerStatus[]> {
    const { records, containers } = await this.services();
    const found = [...records.containers.values()].filter(({ sandbox }) => isOf(sandbox, podUid));
    return Promise.all(found.map((record) => containers.status(record)));
  }

  async containerStatus(id: string): Promise<ContainerStatus> {
    return (await this.services()).containers.status(await this.container(id));
  }

  async updateResources(id: string, resources: ContainerResources): Promise<void> {
    const { runtime, records, host } = await this.services();
    const record = await this.container(id);
    if ((await this.containerStatus(id)).state === 'running') {
      await runtime.update(id, this.layout.container(id), limitsOf(resources, host.controllers));
    }
    await records.putContainer({ ...record, config: { ...record.config, resources } });
  }

  execSync(id: string, command: readonly string[], timeoutMs: number) {
    return execBounded(this.options.clock, command, timeoutMs, (options) => this.exec(id, options));
  }

  async exec(id: string, options: ExecOptions): Promise<number> {
    const { runtime, containers } = await this.services();
    await this.runningContainer(id);
    const user =
      options.user === undefined ? undefined : await containers.findUser(await this.container(id), options.user);
    const { clock } = this.options;
    return execInContainer({ runtime, bundle: this.layout.container(id), id, clock }, options, user);
  }

  async attach(id: string, options: Omit<ExecOptions, 'command'>): Promise<void> {
    const { supervisor } = await this.services();
    await this.runningContainer(id);
    const { stdinOnce, tty } = (await this.container(id)).config;
    await attachToContainer(
      { supervisor, bundle: this.layout.container(id), id, closesInput: stdinOnce && !tty },
      options,
    );
  }

  async logs(id: string, options: LogOptions, stdout: Writable, stderr: Writable, signal?: AbortSignal): Promise<void> {
    await this.container(id);
    const isComplete = async (): Promise<boolean> => {
      const record = (await this.services()).records.containers.get(id);
      return record === undefined || (await this.containerStatus(id)).state === 'exited';
    };
    const source = { file: this.layout.log(id), clock: this.options.clock, isComplete };
    await copyLog(source, options, { stdout, stderr }, signal);
  }

  logFile(id: string): string {
    return this.layout.log(id);
  }

  async portForward(
    sandboxId: string,
    port: number,
    origin: ConnectionOrigin = 'pod',
  ): Promise<NodeJS.ReadWriteStream> {
    const { pause, config } = await this.sandbox(sandboxId);
    if (pause === undefined || !(await isAlive(pause))) {
      throw new RuntimeError('not-found', `sandbox "${sandboxId}" is not running`);
    }
    return this.ports.connect(
      { id: sandboxId, ip: config.ip, findPid: () => Promise.resolve(pause.pid) },
      port,
      origin,
    );
  }

  async stats(): Promise<readonly ContainerStats[]> {
    const { records } = await this.services();
    const found = await Promise.all(
      [...records.containers.values()].map(async ({ id, main, sandbox, config, createdAt, startedAt = createdAt }) => {
        const usage = (await isAlive(main)) ? await usageOf(main?.pid ?? 0) : undefined;
        if (usage === undefined) return [];
        const timestamp = this.options.clock.now();
        return [{ containerId: id, pod: sandbox.pod, name: config.name, timestamp, startedAt, ...usage }];
      }),
    );
    return found.flat();
  }

  async podStats(): Promise<readonly PodStats[]> {
    return podStatsOf((await this.services()).records, this.layout, this.options.clock);
  }

  machineStats(): Promise<MachineStats> {
    return machineStats(this.options.clock.now());
  }

  async imageStatus(image: string): Promise<ImageStatus | undefined> {
    return (await this.images()).status(image);
  }

  async inspectImage(image: string, name: string): Promise<ImageDetails | undefined> {
    return (await this.images()).inspect(image, name);
  }

  async listImages(): Promise<readonly ImageStatus[]> {
    return (await this.images()).list();
  }

  /** Images of `nestor.local/` are built on this machine and never pulled. */
  async addImage(name: string, image: ImageContent): Promise<void> {
    await (await this.images()).add(name, image);
  }

  async pullImage(image: string, credentials?: ImageCredentials, progress?: ImageProgress): Promise<string> {
    const images = await this.images();
    if (!isLocalImage(image)) return images.pull(image, credentials, progress);
    await ensureStoredLocalImages(images);
    const status = await images.status(image);
    if (status === undefined)
      throw new RuntimeError(
        'image-not-found',
        `image "${image}" does not exist: images of nestor.local/ are built on this machine`,
      );
    return status.id;
  }

  async removeImage(image: string): Promise<void> {
    await (await this.images()).remove(image);
  }

  async collectImages(policy: GarbagePolicy): Promise<ImageCollection> {
    return (await this.images()).collectGarbage(policy);
  }

  async mountImage(image: string, directory: string): Promise<void> {
    await (await this.imageVolumes()).mount(image, directory);
  }

  async unmountImage(directory: string): Promise<void> {
    await (await this.imageVolumes()).unmount(directory);
  }

  watch(listener: (event: RuntimeEvent) => void, resync: () => void = () => undefined): () => void {
    return this.hub.subscribe({ event: listener, resync });
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.hub.close();
    this.ports.close();
    await Promise.all(this.tasks.map((task) => task.stop()));
    const services = await this.opening?.catch(() => undefined);
    if (services !== undefined) await closeServices(services);
  }

  /** Opens the runtime on first use. After a failure, as when a program is missing, the next call tries again. */
  private services(): Promise<NativeServices> {
    this.opening ??= this.open().catch((error: unknown) => {
      this.opening = undefined;
      throw error;
    });
    return this.opening;
  }

  private async open(): Promise<NativeServices> {
    const services = await openServices(this.options, this.layout);
    await new ImageVolumes(services.images).releaseStale();
    for (const record of services.records.containers.values()) {
      if ((await services.containers.status(record)).state === 'running') this.running.add(record.id);
    }
    if (this.isClosed) {
      await closeServices(services);
      throw new RuntimeError('unavailable', 'the runtime is closed');
    }
    this.hub.follow(this.layout.exits, (name) => void this.noticeExit(name).catch((error: unknown) => this.log(error)));
    this.repeat(rotationMs, () => this.rotateLogs(services));
    this.repeat(networkRepairMs, () => this.repairNetwork());
    return services;
  }

  private async images(): Promise<ImageStore> {
    return (await this.services()).images;
  }

  private async imageVolumes(): Promise<ImageVolumes> {
    return new ImageVolumes(await this.images(), this.options.rootless !== undefined);
  }

  private async container(id: string): Promise<ContainerRecord> {
    const record = (await this.services()).records.containers.get(id);
    if (record === undefined) throw new RuntimeError('not-found', `container "${id}": not found`);
    return record;
  }

  private async runningContainer(id: string): Promise<void> {
    const { state } = await this.containerStatus(id);
    if (state !== 'running') throw new RuntimeError('invalid-argument', `container ${id} is not running`);
  }

  /** Puts the pod into its own control group if it has one, unless the caller has chosen another. */
  private async withCgroupParent(config: SandboxConfig): Promise<SandboxConfig> {
    const cgroupParent = config.cgroupParent ?? (await this.podCgroups.find(config.pod.uid));
    return cgroupParent === undefined ? config : { ...config, cgroupParent };
  }

  private async sandbox(id: string): Promise<SandboxRecord> {
    const record = (await this.services()).records.sandboxes.get(id);
    if (record === undefined) throw new RuntimeError('not-found', `sandbox "${id}": not found`);
    return record;
  }

  /** Publishes the `exited` event of a container that has ended, once. */
  private async noticeExit(id: string): Promise<void> {
    const { records, containers } = await this.services();
    const record = records.containers.get(id);
    if (record === undefined || !this.running.has(id)) return;
    const { state, reason } = await containers.status(record);
    if (state !== 'exited' || !this.running.delete(id)) return;
    if (reason === 'OOMKilled') this.hub.emit('oom', id, record.sandbox.pod.uid);
    this.hub.emit('exited', id, record.sandbox.pod.uid);
  }

  /** Node agents call `info` every few seconds, and reading the version starts a program. */
  private async recentVersion(runtime: NativeServices['runtime']): Promise<string> {
    const now = this.options.clock.monotonic();
    if (this.version === undefined || now - this.version.readAt >= versionMs)
      this.version = { text: await runtime.version(), readAt: now };
    return this.version.text;
  }

  private repeat(pauseMs: number, work: () => Promise<void>): void {
    const task = new PeriodicTask(this.options.clock, pauseMs, () => work().catch((error: unknown) => this.log(error)));
    this.tasks.push(task);
    task.start();
  }

  /** For containers that an older version has started with conmon. Nestor's supervisor rotates its log itself. */
  private async rotateLogs({ supervisor }: NativeServices): Promise<void> {
    for (const id of this.running) if (await rotate(this.layout.log(id))) await supervisor.reopenLog(id);
  }

  private log(error: unknown): void {
    this.options.logger.error({ err: error }, 'a background task of the native runtime failed');
  }
}

/**
 * Creates a runtime that opens its directory on first use. If a prerequisite is missing, its methods reject with `unavailable`.
 */
export function createNativeRuntime(options: NativeRuntimeOptions): NativeRuntime {
  return new NativeRuntime(options);
}

function isOf({ pod }: SandboxConfig, uid: string | undefined): boolean {
  return uid === undefined || pod.uid === uid;
}
