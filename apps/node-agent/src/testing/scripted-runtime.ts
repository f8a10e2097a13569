import { type ImageCollection, type ImageStatus } from '#images';
import { type Clock, delay } from '#machinery';
import {
  type ContainerConfig,
  type ContainerResources,
  type ContainerRuntime,
  type ContainerStats,
  type ContainerStatus,
  type PodCgroups,
  type RuntimeEvent,
  RuntimeError,
  type SandboxConfig,
  type SandboxStatus,
} from '#runtime';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * An in-memory container runtime for tests of the agent. It records every call. Containers run until a test ends them,
 * and calls fail if a test says so.
 */
export class ScriptedRuntime implements ContainerRuntime {
  readonly calls: string[] = [];
  readonly sandboxes = new Map<string, Mutable<SandboxStatus>>();
  readonly containers = new Map<string, Mutable<ContainerStatus>>();
  readonly configs = new Map<string, ContainerConfig>();
  readonly images = new Map<string, ImageStatus>();
  /** Errors by verb and name (`create main`). Calls fail with them until they are removed. */
  readonly failures = new Map<string, Error>();
  /** Results of `execSync` by command line. */
  readonly execResults = new Map<string, { exitCode: number; output: string }>();
  /** Result of `stats`. */
  usage: readonly ContainerStats[] = [];
  /** Result of `machineStats`, except the time. */
  machine = {
    startedAt: 0,
    cpuNanoseconds: 7e9,
    memoryWorkingSetBytes: 500,
    memoryUsageBytes: 700,
    memoryRssBytes: 300,
    swapUsageBytes: 10,
    swapCapacityBytes: 100,
  };
  /** Result of `collectImages`. */
  collection: ImageCollection | undefined;
  /** Names of containers that ignore their stop signal. */
  readonly stubborn = new Set<string>();
  /** Tracked for each pod that has a cgroup. */
  podMemoryUsage = 0;
  /** Returned by `info`. */
  handlers: readonly string[] | undefined;
  hasRecursiveReadOnlyMounts = false;
  isAvailable = true;
  private sequence = 0;
  private readonly listeners = new Set<(event: RuntimeEvent) => void>();

  private readonly limitedPods = new Set<string>();
  readonly podCgroups: PodCgroups = {
    create: async (uid, resources) => {
      this.limitedPods.add(uid);
      this.call('create-pod-cgroup', `create-pod-cgroup ${limitsText(resources)}`);
    },
    update: async (uid, resources) => {
      if (this.limitedPods.has(uid)) this.call('update-pod-cgroup', `update-pod-cgroup ${limitsText(resources)}`);
    },
    exists: async (uid) => this.limitedPods.has(uid),
    memoryUsage: async (uid) => (this.limitedPods.has(uid) ? this.podMemoryUsage : undefined),
    remove: async (uid) => {
      if (this.limitedPods.delete(uid)) this.call('remove-pod-cgroup');
    },
  };

  constructor(private readonly clock: Clock) {}

  /** Returns the calls since the last time, and forgets them. */
  takeCalls(): string[] {
    return this.calls.splice(0);
  }

  running(name: string): Mutable<ContainerStatus> | undefined {
    return [...this.containers.values()].find((container) => container.name === name && container.state === 'running');
  }

  /** Ends the process of a running container. */
  exit(name: string, exitCode = 0): void {
    const container = this.running(name);
    if (container !== undefined) this.end(container, exitCode);
  }

  async info() {
    this.check('info');
    return {
      name: 'docker',
      version: '1.0',
      cgroupVersion: 2 as const,
      cgroupDriver: 'none' as const,
      operatingSystem: 'Test OS',
      kernelVersion: '6.0',
      hasRecursiveReadOnlyMounts: this.hasRecursiveReadOnlyMounts,
      ...(this.handlers === undefined ? {} : { handlers: this.handlers }),
    };
  }

  async runSandbox(config: SandboxConfig) {
    const verb = `sandbox ${config.pod.name}`;
    this.call(verb, `${verb}${handlerText(config)}`);
    const id = `s${++this.sequence}`;
    const { labels, annotations, pod, ip, ipv6 } = config;
    const status = {
      id,
      pod,
      state: 'ready' as const,
      createdAt: this.clock.now(),
      labels,
      annotations,
      ...(ip === undefined ? {} : { ip, ipv6 }),
    };
    this.sandboxes.set(id, status);
    return status;
  }

  async stopSandbox(id: string) {
    this.call(`stop-sandbox ${id}`);
    const sandbox = this.sandboxes.get(id);
    if (sandbox === undefined) return;
    sandbox.state = 'not-ready';
    for (const container of this.containers.values()) {
      if (container.sandboxId === id && container.state === 'running') this.end(container, 137);
    }
  }

  async removeSandbox(id: string) {
    this.call(`remove-sandbox ${id}`);
    this.sandboxes.delete(id);
  }

  async listSandboxes(podUid?: string) {
    this.check('list');
    return [...this.sandboxes.values()]
      .filter(({ pod }) => podUid === undefined || pod.uid === podUid)
      .map((sandbox) => ({ ...sandbox }));
  }

  async createContainer(sandboxId: string, pod: SandboxConfig, config: ContainerConfig) {
    this.call(
      `create ${config.name}`,
      `create ${config.name}${config.attempt === 0 ? '' : ` #${config.attempt}`}${handlerText(pod)}`,
    );
    const id = `c${++this.sequence}`;
    const { name, attempt, labels, annotations, image } = config;
    const status: Mutable<ContainerStatus> = {
      id,
      sandboxId,
      pod: pod.pod,
      name,
      attempt,
      state: 'created',
      createdAt: this.clock.now(),
      image,
      imageId: this.images.get(image)?.id ?? image,
      labels,
      annotations,
    };
    this.containers.set(id, status);
    this.configs.set(id, config);
    return id;
  }

  async startContainer(id: string) {
    const container = this.containers.get(id);
    this.call(`start ${container?.name}`);
    if (container === undefined) throw new RuntimeError('not-found', `no container ${id}`);
    container.state = 'running';
    container.startedAt = this.clock.now();
  }

  async stopContainer(id: string, timeoutSeconds: number, signal?: string) {
    const container = this.containers.get(id);
    this.call(`stop ${container?.name} ${timeoutSeconds}s${signal === undefined ? '' : ` ${signal}`}`);
    if (container?.state !== 'running') return;
    if (this.stubborn.has(container.name)) {
      await delay(this.clock, timeoutSeconds * 1000);
    }
    if (container.state === 'running') this.end(container, this.stubborn.has(container.name) ? 137 : 0);
  }

  async removeContainer(id: string) {
    this.call(`remove ${this.containers.get(id)?.name}`);
    this.containers.delete(id);
  }

  async listContainers(podUid?: string) {
    this.check('list');
    return [...this.containers.values()]
      .filter(({ pod }) => podUid === undefined || pod.uid === podUid)
      .map((container) => ({ ...container }));
  }

  async containerStatus(id: string) {
    const container = this.containers.get(id);
    if (container === undefined) throw new RuntimeError('not-found', `no container ${id}`);
    return { ...container };
  }

  async updateResources(id: string, resources: ContainerResources) {
    const limits = limitsText(resources);
    this.call(`update ${this.containers.get(id)?.name}`, `update ${this.containers.get(id)?.name} ${limits}`);
  }

  async execSync(_id: string, command: readonly string[]) {
    const result = this.execResults.get(command.join(' ')) ?? { exitCode: 0, output: '' };
    return { exitCode: result.exitCode, stdout: Buffer.from(result.output), stderr: Buffer.alloc(0), timedOut: false };
  }

  exec = (): Promise<number> => Promise.resolve(0);
  attach = (): Promise<void> => Promise.resolve();
  logs = (): Promise<void> => Promise.resolve();
  logFile = (): undefined => undefined;
  portForward = (): Promise<never> => Promise.reject(new RuntimeError('not-found', 'no port'));
  stats = () => Promise.resolve(this.usage);
  podStats = () => Promise.resolve([]);
  machineStats = () => Promise.resolve({ timestamp: this.clock.now(), ...this.machine });

  async imageStatus(image: string) {
    this.check('image');
    return this.images.get(image);
  }

  async listImages() {
    return [...this.images.values()];
  }

  async pullImage(image: string) {
    this.call(`pull ${image}`);
    this.images.set(image, { id: `id-${image}`, tags: [image], digests: [], sizeBytes: 1000 });
    return `id-${image}`;
  }

  async removeImage(image: string) {
    this.images.delete(image);
  }

  async collectImages() {
    return this.collection;
  }

  async mountImage(image: string) {
    this.call(`mount ${image}`);
  }

  async unmountImage() {
    this.call('unmount');
  }

  watch(listener: (event: RuntimeEvent) => void) {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  async close() {
    this.listeners.clear();
  }

  private end(container: Mutable<ContainerStatus>, exitCode: number): void {
    container.state = 'exited';
    container.exitCode = exitCode;
    container.finishedAt = this.clock.now();
    container.reason = exitCode === 0 ? 'Completed' : 'Error';
    for (const listener of this.listeners)
      listener({ type: 'exited', containerId: container.id, podUid: container.pod.uid });
  }

  private call(verb: string, text = verb): void {
    this.check(verb);
    this.calls.push(text);
  }

  private check(verb: string): void {
    if (!this.isAvailable) throw new RuntimeError('unavailable', 'the engine does not respond');
    const failure = this.failures.get(verb);
    if (failure !== undefined) throw failure;
  }
}

function limitsText({ memoryLimitBytes, cpuQuota, cpuShares }: ContainerResources): string {
  return `memory=${memoryLimitBytes} quota=${cpuQuota} shares=${cpuShares}`;
}

function handlerText({ runtimeHandler }: SandboxConfig): string {
  return runtimeHandler === undefined ? '' : ` with ${runtimeHandler}`;
}
