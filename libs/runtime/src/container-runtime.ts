import { type Readable, type Writable } from 'node:stream';
import {
  type GarbagePolicy,
  type ImageCollection,
  type ImageCredentials,
  type ImageDetails,
  type ImageStatus,
  type ImageContent,
  type ImageProgress,
} from '#images';
import { type PodIdentity, type PodStats, type ResourceStats } from './stats/pod-stats';

export { RuntimeError, type RuntimeErrorCode } from '#host';

export interface PortMapping {
  readonly containerPort: number;
  readonly hostPort: number;
  readonly hostIp?: string;
  readonly protocol: 'TCP' | 'UDP' | 'SCTP';
}

export interface SandboxConfig {
  readonly pod: PodIdentity;
  readonly hostname: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  /** An address of the node's podCIDR. Absent with `hostNetwork`. */
  readonly ip?: string;
  /** In a dual-stack cluster. */
  readonly ipv6?: string;
  readonly hostNetwork: boolean;
  readonly hostPid: boolean;
  readonly hostIpc: boolean;
  readonly shareProcessNamespace: boolean;
  /** `hostUsers: false`. Requires `hasUserNamespaces` of the runtime. */
  readonly hasUserNamespace?: boolean;
  readonly portMappings: readonly PortMapping[];
  readonly sysctls: Readonly<Record<string, string>>;
  /** The parent cgroup, in the notation of the cgroup driver. Absent: the runtime's default. */
  readonly cgroupParent?: string;
  /** One of `RuntimeInfo.handlers`. Absent: the default. */
  readonly runtimeHandler?: string;
}

export interface SandboxStatus {
  readonly id: string;
  readonly pod: PodIdentity;
  readonly state: 'ready' | 'not-ready';
  /** Milliseconds since the epoch. */
  readonly createdAt: number;
  readonly ip?: string;
  readonly ipv6?: string;
  /** A network plugin has chosen the addresses, so they need not be in the node's podCIDRs. */
  readonly hasPluginAddresses?: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface Mount {
  readonly hostPath: string;
  readonly containerPath: string;
  readonly readOnly: boolean;
  /** Makes mounts below `hostPath` read-only, too. Requires `readOnly`, and `hasRecursiveReadOnlyMounts` of the runtime. */
  readonly isRecursivelyReadOnly?: boolean;
  /** Gives the files an SELinux label with which containers may use them. Only Docker does so. */
  readonly isRelabeled?: boolean;
  readonly propagation: 'private' | 'host-to-container' | 'bidirectional';
}

export interface ContainerResources {
  readonly cpuShares?: number;
  readonly cpuQuota?: number;
  readonly cpuPeriod?: number;
  readonly memoryLimitBytes?: number;
  readonly oomScoreAdj?: number;
  readonly pidsLimit?: number;
}

export interface ContainerSecurity {
  readonly privileged: boolean;
  readonly user?: string;
  readonly supplementalGroups: readonly number[];
  /** Whether the process does not get the groups that list its user in the image (`supplementalGroupsPolicy: Strict`). */
  readonly ignoresImageGroups?: boolean;
  readonly capabilitiesAdd: readonly string[];
  readonly capabilitiesDrop: readonly string[];
  readonly readOnlyRootFilesystem: boolean;
  readonly noNewPrivileges: boolean;
  /** `unconfined`, `runtime/default`, or the path of a profile on the host. */
  readonly seccomp?: string;
  readonly appArmor?: string;
  readonly selinux?: {
    readonly user?: string;
    readonly role?: string;
    readonly type?: string;
    readonly level?: string;
  };
  /** `procMount: Unmasked`. */
  readonly unmaskedProc: boolean;
}

export interface ContainerConfig {
  readonly name: string;
  /** The container's restart count. Part of its name and labels. */
  readonly attempt: number;
  /** The id or reference of an image that is present. */
  readonly image: string;
  /** Absent or empty: the image's. */
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly workingDir?: string;
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly mounts: readonly Mount[];
  readonly devices: readonly {
    readonly hostPath: string;
    readonly containerPath: string;
    readonly permissions: string;
  }[];
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly resources: ContainerResources;
  readonly security: ContainerSecurity;
  readonly stdin: boolean;
  readonly stdinOnce: boolean;
  readonly tty: boolean;
  readonly stopSignal?: string;
  /**
   * The pod waits for this container to end before it starts the next: it is an init container, and not a sidecar. Only
   * simulations need to know.
   */
  readonly isInit?: boolean;
  /**
   * A running container whose process namespace this one joins (CRI's `NamespaceMode_TARGET`). Ignored if the whole pod shares
   * one.
   */
  readonly targetContainerId?: string;
  /** A name of `SavedFiles`. The container starts with these files, on the image that they were written on. Its start uses them up. */
  readonly savedFiles?: string;
}

export interface ContainerUser {
  readonly uid: number;
  readonly gid: number;
  readonly supplementalGroups: number[];
}

export interface ContainerStatus {
  readonly id: string;
  readonly sandboxId: string;
  readonly pod: PodIdentity;
  readonly name: string;
  readonly attempt: number;
  readonly state: 'created' | 'running' | 'exited';
  /** Milliseconds since the epoch. */
  readonly createdAt: number;
  readonly startedAt?: number;
  readonly finishedAt?: number;
  readonly exitCode?: number;
  /** `Completed`, `Error`, `OOMKilled`, `ContainerCannotRun` … */
  readonly reason?: string;
  readonly message?: string;
  readonly image: string;
  readonly imageId: string;
  /** The identity of the container's first process, if the runtime knows it. */
  readonly user?: ContainerUser;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface LogOptions {
  readonly follow: boolean;
  readonly timestamps: boolean;
  /** Absent: all lines. */
  readonly tailLines?: number;
  /** Milliseconds since the epoch. */
  readonly since?: number;
  readonly limitBytes?: number;
  readonly stream?: 'All' | 'Stdout' | 'Stderr';
}

export interface ExecOptions {
  readonly command: readonly string[];
  /** Only for `exec`: `user[:group]`, as names or numbers. Default: the container's user. */
  readonly user?: string;
  /** Only for `attach`: called when the streams are connected. */
  readonly onAttached?: () => void;
  readonly tty: boolean;
  readonly stdin?: Readable;
  readonly stdout: Writable;
  /** Absent with a tty. */
  readonly stderr?: Writable;
  /** Yields each new size of the terminal. */
  readonly resize?: AsyncIterable<{ readonly width: number; readonly height: number }>;
  readonly signal?: AbortSignal;
}

export interface MachineStats extends ResourceStats {
  readonly swapUsageBytes: number;
  readonly swapCapacityBytes: number;
}

export interface ContainerStats extends ResourceStats {
  readonly containerId: string;
  readonly pod: PodIdentity;
  readonly name: string;
}

/** A container or sandbox has changed. Events may be lost, so callers also relist periodically. */
export interface RuntimeEvent {
  readonly type: 'created' | 'started' | 'exited' | 'removed' | 'oom' | 'readiness';
  readonly containerId: string;
  readonly podUid: string;
}

export interface RuntimeInfo {
  readonly name: string;
  readonly version: string;
  readonly cgroupVersion: 1 | 2;
  readonly cgroupDriver: 'cgroupfs' | 'systemd' | 'none';
  readonly operatingSystem: string;
  readonly kernelVersion: string;
  /** A directory of the runtime's host, on the file system with images and containers. Absent if they are simulated. */
  readonly imageDirectory?: string;
  /** The handlers that RuntimeClasses may name. Absent: pods are simulated, and any handler is accepted. */
  readonly handlers?: readonly string[];
  /** Whether `ignoresImageGroups` always works, and statuses have `user` (KEP-3619). */
  readonly hasSupplementalGroupsPolicy?: boolean;
  /** Whether the default handler supports `Mount.isRecursivelyReadOnly` (KEP-3857). */
  readonly hasRecursiveReadOnlyMounts?: boolean;
  /** Whether `SandboxConfig.hasUserNamespace` is supported (KEP-127). */
  readonly hasUserNamespaces?: boolean;
  /** Whether SELinux labels of containers take effect. The native runtime labels no files, so it sets none, like containerd by default. */
  readonly hasSelinux?: boolean;
  /** `default`: the runtime has a profile for `RuntimeDefault`. `named`: it only applies profiles of the host. Absent: AppArmor is off. */
  readonly appArmor?: 'default' | 'named';
  /** Node conditions about what does not work on this host. Absent: no limit is known. */
  readonly limits?: readonly RuntimeLimit[];
}

/** A node condition. `isTrue` is its status: True or False. */
export interface RuntimeLimit {
  readonly type: string;
  readonly isTrue: boolean;
  readonly reason: string;
  readonly message: string;
}

/** A container that an earlier process has simulated. */
export interface FormerContainer extends Pick<
  ContainerStatus,
  'id' | 'startedAt' | 'finishedAt' | 'exitCode' | 'reason' | 'message'
> {
  readonly state: 'running' | 'exited';
  readonly config: ContainerConfig;
}

/**
 * Per-pod cgroups, which enforce pod-level limits (KEP-2837). Call `create` before creating the sandbox: existing
 * containers are not moved into the cgroup. All methods are no-ops if this process cannot manage cgroups.
 */
export interface PodCgroups {
  /** Creates the group unless it exists, and sets its limits. */
  create(podUid: string, resources: ContainerResources): Promise<void>;
  /**
   * Changes the given limits and keeps the others. No-op if the pod has no cgroup. With cgroup v1, the kernel rejects a
   * CPU quota that is lower than a container's quota.
   */
  update(podUid: string, resources: ContainerResources): Promise<void>;
  /** Memory usage of the pod's cgroup in bytes, including page cache and tmpfs. Undefined if the pod has no cgroup. */
  memoryUsage(podUid: string): Promise<number | undefined>;
  exists(podUid: string): Promise<boolean>;
  /** To be called when the pod has no sandbox left. Succeeds if it has no group. */
  remove(podUid: string): Promise<void>;
}

/**
 * Holds what removed containers have written outside their mounts, until a new container takes it. Survives a restart of the process.
 * Names consist of lower-case letters, digits and hyphens.
 */
export interface SavedFiles {
  /** The container must have exited, and must be removed afterwards. A repeated call does nothing. */
  save(containerId: string, name: string): Promise<void>;
  /** The names that no container has used up. */
  list(): Promise<readonly string[]>;
  /** Succeeds if there is no such name. */
  remove(name: string): Promise<void>;
}

/** `Infinity` removes a limit. */
export interface AllocatableLimits {
  readonly cpuShares: number;
  readonly pids: number;
  /** Absent: the limit stays as it is. The kernel may kill containers to get below a new limit. */
  readonly memoryBytes?: number;
}

/** The cgroup that contains all pods, as the kubelet's `kubepods`. */
export interface AllocatableCgroup {
  /** Skips the limits of controllers that this process cannot use. */
  limit(limits: AllocatableLimits): Promise<void>;
  /** The usage excludes caches that the kernel can reclaim. Undefined if the cgroup does not exist. */
  memory(): Promise<{ readonly usedBytes: number; readonly limitBytes: number } | undefined>;
}

/**
 * The container runtime interface, with the verbs of CRI. Calls are idempotent where CRI says so: stopping or removing something
 * that does not exist succeeds. State that outlives the agent is in the runtime's labels. Methods reject with `RuntimeError`;
 * after `unavailable`, the engine does not respond, the call may be repeated.
 */
export interface ContainerRuntime {
  info(): Promise<RuntimeInfo>;
  /** Absent if pods are simulated. */
  readonly podCgroups?: PodCgroups;
  /** Whether pods without limits of their own get a cgroup, too. An engine may not see the cgroups of this process. */
  readonly hasCgroupForEachPod?: boolean;
  /** Absent if pods are simulated. */
  readonly allocatableCgroup?: AllocatableCgroup;
  /** Absent if pods are simulated. */
  readonly savedFiles?: SavedFiles;

  runSandbox(config: SandboxConfig): Promise<SandboxStatus>;
  /** Kills the sandbox's running containers and releases its network. */
  stopSandbox(id: string): Promise<void>;
  removeSandbox(id: string): Promise<void>;
  listSandboxes(podUid?: string): Promise<readonly SandboxStatus[]>;
  /**
   * Only of runtimes whose containers are simulated, and lost when the process ends: continues the containers of a pod. Does nothing if the
   * runtime has the pod.
   */
  resumePod?(config: SandboxConfig, containers: readonly FormerContainer[]): Promise<void>;
  /** Only of simulated containers, which cannot be probed. A change is reported with the event `readiness`. */
  isUnready?(id: string): boolean;

  createContainer(sandboxId: string, pod: SandboxConfig, config: ContainerConfig): Promise<string>;
  /**
   * @param signal cancels a start that has to wait; the call then rejects with the signal's reason. A start that has begun is
   * completed.
   * @param attach awaited at a moment when a client can attach without missing any output
   */
  startContainer(id: string, signal?: AbortSignal, attach?: () => Promise<void>): Promise<void>;
  /** Signals the container, and kills it after `timeoutSeconds`. Resolves when it has exited. */
  stopContainer(id: string, timeoutSeconds: number, signal?: string): Promise<void>;
  /** Sends a signal such as `SIGHUP` to the main process, if it runs. Absent if containers have no processes. */
  signalContainer?(id: string, signal: string): Promise<void>;
  removeContainer(id: string): Promise<void>;
  listContainers(podUid?: string): Promise<readonly ContainerStatus[]>;
  containerStatus(id: string): Promise<ContainerStatus>;
  updateResources(id: string, resources: ContainerResources): Promise<void>;

  /** Runs a command and collects at most 16 KiB of each stream. */
  execSync(
    id: string,
    command: readonly string[],
    timeoutMs: number,
  ): Promise<{ exitCode: number; stdout: Buffer; stderr: Buffer; timedOut: boolean }>;
  /** Resolves with the exit code when the command has ended. */
  exec(id: string, options: ExecOptions): Promise<number>;
  attach(id: string, options: Omit<ExecOptions, 'command'>): Promise<void>;
  /**
   * Writes the container's log to the streams. Resolves at the end of the log, or when `signal` aborts. Timestamps are RFC 3339
   * with nanoseconds.
   */
  logs(id: string, options: LogOptions, stdout: Writable, stderr: Writable, signal?: AbortSignal): Promise<void>;
  /**
   * The path of the container's log on this host, if the runtime keeps it in CRI's format. When the log reaches its size limit, the file is renamed
   * and another one takes its place.
   */
  logFile(id: string): string | undefined;
  /** Connects to a port of the sandbox, by default from the `pod`. Each direction of the stream ends on its own. */
  portForward(sandboxId: string, port: number, origin?: ConnectionOrigin): Promise<NodeJS.ReadWriteStream>;
  /** The usage of running containers. */
  stats(): Promise<readonly ContainerStats[]>;
  /** The usage of pods in detail, which takes longer than `stats`. */
  podStats(): Promise<readonly PodStats[]>;
  /** The usage of the machine on which the containers run. */
  machineStats(): Promise<MachineStats>;

  /** Whether containers are simulated, and so do not read their environment variables. */
  readonly ignoresEnvironment?: boolean;
  /** Whether images are simulated. Containers with the pull policy `Never` then start, as if their image were present. */
  readonly hasSimulatedImages?: boolean;
  imageStatus(image: string): Promise<ImageStatus | undefined>;
  /**
   * Like `imageStatus`, with what the image declares. Absent if images are simulated.
   * @param name the tag to which `pulledDigest` refers
   */
  inspectImage?(image: string, name: string): Promise<ImageDetails | undefined>;
  listImages(): Promise<readonly ImageStatus[]>;
  /** Rejects after a minute without progress. Waiting behind other pulls does not count. @returns the image's id */
  pullImage(image: string, credentials?: ImageCredentials, progress?: ImageProgress): Promise<string>;
  /** Adds an image that no registry has, and verifies its layers. Absent if images are simulated. */
  addImage?(name: string, image: ImageContent): Promise<void>;
  removeImage(image: string): Promise<void>;
  /**
   * Removes unused images, the least recently used first, if disk usage exceeds the policy's high threshold. Undefined: the
   * runtime collects no images with this policy.
   */
  collectImages(policy: GarbagePolicy): Promise<ImageCollection | undefined>;
  /**
   * Mounts the file system of a present image, read-only, at an existing directory of this host. The image is in use, and not
   * collected, until `unmountImage`. Succeeds if it is mounted there already.
   */
  mountImage(image: string, directory: string): Promise<void>;
  /** Succeeds if no image is mounted at the directory. */
  unmountImage(directory: string): Promise<void>;

  /**
   * Subscribes to events, and reconnects when the connection to the engine is lost. `resync` is called when events may have been
   * missed: relist then. Neither callback may throw. Returns a function that ends the subscription.
   */
  watch(listener: (event: RuntimeEvent) => void, resync?: () => void): () => void;
  /** Releases the runtime's connections and files. Containers keep running. */
  close(): Promise<void>;
}

/**
 * Where a server in a pod sees a connection come from. `pod` is for port-forward: the pod's own loopback address, which many servers
 * trust, or the node if nothing listens there. `node` is for the API server's proxy and webhooks, which must not get that trust.
 */
export type ConnectionOrigin = 'pod' | 'node';
