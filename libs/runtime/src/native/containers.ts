import { chown, mkdir, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { type ImageStore, lowerFile } from '#images';
import { pollUntil } from '#machinery';
import { exists, removeDirectory } from '#host';
import { type Logger } from '#telemetry';
import { removeCgroup } from '../cgroups/directories';
import { type ContainerConfig, type ContainerStatus, RuntimeError, type SandboxConfig } from '../container-runtime';
import { anonymousVolumes, fillAnonymousVolumes } from './anonymous-volumes';
import { prepareAppArmorProfile } from './app-armor';
import { containerStatusOf } from './container-state';
import { devicesOf } from './devices';
import { mountRoot, unmount } from './mounts';
import { type ContainerSupervisor } from './oci-runtime/supervisor';
import { capabilitiesOf } from './oci/capabilities';
import { type ResolvedUser, resolveUser } from './oci/image-user';
import { containerSpec } from './oci/oci-spec';
import { withJoinedUserNamespace } from './oci/pod-user-namespace';
import { type OciSpec } from './oci/spec-types';
import { isAlive, killAfter, processRef, signalProcess } from './processes';
import { type ContainerRecord, newId } from './records';
import { type SandboxDependencies } from './sandboxes';
import { type NativeSavedFiles } from './saved-files';
import { seccompProfile } from './seccomp/seccomp-profile';
import { checkSharedMounts } from './shared-mounts';
import { removeStagedMounts, StagedMounts } from './staged-mounts';
import { signalNumber } from './stop-signal';

const pollMs = 5;
/** How long a process may take to end after SIGKILL. */
const killMs = 10_000;

export interface ContainerDependencies extends SandboxDependencies {
  readonly images: ImageStore;
  readonly logger: Logger;
  readonly savedFiles: NativeSavedFiles;
  readonly supervisor: ContainerSupervisor;
  /** The name under which a container of this node holds its image: nodes may share images. */
  readonly user: (containerId: string) => string;
}

/**
 * The containers of a node. Before its start a container is only a record and a bundle; its root file system is mounted when it
 * starts.
 */
export class Containers {
  constructor(private readonly dependencies: ContainerDependencies) {}

  async create(sandboxId: string, sandbox: SandboxConfig, config: ContainerConfig): Promise<ContainerRecord> {
    const { records, images, user, clock, savedFiles } = this.dependencies;
    const taken = records.named(sandbox.pod, config);
    if (taken !== undefined) {
      if ((await this.status(taken)).state !== 'created') {
        const message = `failed to reserve container name "${config.name}": name is reserved for "${taken.id}"`;
        throw new RuntimeError('already-exists', message);
      }
      // Left over by a crash between create and start.
      await this.remove(taken);
    }
    await Promise.all(config.mounts.map(({ hostPath }) => makeMissing(hostPath)));
    await checkSharedMounts(config.mounts);
    const id = newId();
    const savedImage = config.savedFiles === undefined ? undefined : await savedFiles.readImageId(config.savedFiles);
    const { imageId, layers, config: image } = await images.rootfs(savedImage ?? config.image, user(id));
    const record: ContainerRecord = {
      id,
      sandboxId,
      sandbox,
      config,
      imageId,
      layers,
      image,
      stopSignal: config.stopSignal ?? image.stopSignal ?? 'SIGTERM',
      createdAt: Math.floor(clock.now()),
    };
    try {
      const { uid, gid, additionalGids = [] } = (await this.writeBundle(record)).process.user;
      const supplementalGroups = [...additionalGids].sort((a, b) => a - b);
      const created = { ...record, user: { uid, gid, supplementalGroups } };
      await records.putContainer(created);
      return created;
    } catch (error) {
      await rm(this.dependencies.layout.container(id), { recursive: true, force: true });
      await images.release(user(id));
      throw error;
    }
  }

  /**
   * Succeeds if the container runs already. If it cannot be started, its state becomes `exited` with the reason, and this
   * rejects.
   */
  async start(record: ContainerRecord, attach?: () => Promise<void>): Promise<void> {
    const { state } = await this.status(record);
    if (state === 'running') return;
    if (state === 'exited') throw new RuntimeError('start-failed', `container ${record.id} has already ended`);
    const { records, clock, runtime, layout, syscalls } = this.dependencies;
    try {
      refuseNulBytes(record.config);
      await this.launch(record, attach);
    } catch (error) {
      if (!(error instanceof RuntimeError) || error.code === 'unavailable') throw error;
      const { message } = error;
      const at = Math.ceil(clock.now());
      await records.putContainer({ ...record, failure: { exitCode: exitCodeOf(message), message, at } });
      if (await runtime.knows(record.id)) await runtime.delete(record.id);
      await removeStagedMounts(syscalls, record.id);
      await unmount(syscalls, layout.rootfs(record.id));
      throw new RuntimeError('start-failed', message);
    }
  }

  /** Sends the stop signal, and SIGKILL after `timeoutSeconds`. Resolves when the container has ended. */
  async stop(record: ContainerRecord, timeoutSeconds: number, signal?: string): Promise<void> {
    if ((await this.status(record)).state !== 'running') return;
    if (timeoutSeconds > 0) {
      await signalProcess(record.main, stopSignalOf(record, signal));
      if (await this.ends(record, timeoutSeconds * 1000)) return;
    }
    await signalProcess(record.main, 'SIGKILL');
    if (await this.ends(record, killMs)) return;
    throw new RuntimeError('unavailable', `container ${record.id} did not end after SIGKILL`);
  }

  /** Removes a container with its files, mounts and cgroup; kills it first if it runs. */
  async remove(record: ContainerRecord): Promise<void> {
    const { layout, runtime, syscalls, records, images, user, clock, cgroupParent } = this.dependencies;
    await this.stop(record, 0);
    // Before it ends, the supervisor removes the container from the OCI runtime's state.
    await killAfter(clock, record.supervisor, killMs);
    if (await runtime.knows(record.id)) await runtime.delete(record.id);
    await removeCgroup(path.join(record.sandbox.cgroupParent ?? cgroupParent, record.id));
    await removeStagedMounts(syscalls, record.id);
    await unmount(syscalls, layout.rootfs(record.id));
    // First what the container has written: on a full disk there is no room for the changed list of images.
    await Promise.all([layout.writable(record.id), layout.anonymousVolumes(record.id)].map(removeDirectory));
    await images.release(user(record.id));
    await records.dropContainer(record.id);
  }

  status(record: ContainerRecord): Promise<ContainerStatus> {
    return containerStatusOf(this.dependencies.layout, record);
  }

  /** Resolves `user[:group]` in the container's image. */
  async findUser({ layers, config }: ContainerRecord, user: string): Promise<ResolvedUser> {
    const [passwd, group] = await Promise.all([userFile(layers, 'passwd'), userFile(layers, 'group')]);
    return resolveUser(user, { passwd, group }, config.security.supplementalGroups);
  }

  private async launch(record: ContainerRecord, attach?: () => Promise<void>): Promise<void> {
    const { layout, runtime, syscalls, records, clock, savedFiles } = this.dependencies;
    const { id, sandboxId } = record;
    // Undo an interrupted start.
    if (await runtime.knows(id)) await runtime.delete(id);
    await unmount(syscalls, layout.rootfs(id));
    if (record.config.savedFiles !== undefined) await savedFiles.moveInto(id, record.config.savedFiles);
    const hasUserNamespace = records.sandboxes.get(sandboxId)?.firstHostId !== undefined;
    const created = await (hasUserNamespace ? this.createInUserNamespace(record) : this.createProcess(record));
    const [main, supervisor] = await Promise.all([processRef(created.pid), processRef(created.supervisor)]);
    // Recorded before the start, so that the start time of a short-lived container is not after its end.
    await records.putContainer({ ...record, startedAt: Math.floor(clock.now()), main, supervisor });
    await attach?.();
    try {
      await runtime.start(id);
    } catch (error) {
      // `start` may fail because the container has already ended, and its supervisor has removed it.
      if (!(await exists(layout.exit(id)))) throw error;
    }
  }

  private async createProcess(record: ContainerRecord): ReturnType<ContainerSupervisor['create']> {
    const { layout, syscalls, supervisor, host } = this.dependencies;
    await mountRoot(syscalls, layout.container(record.id), record.layers, host.userNamespace !== undefined);
    await fillAnonymousVolumes(layout, record);
    return supervisor.create(record.id, record.config);
  }

  /** Like `createProcess`, with idmapped mounts of the image's layers and of the volumes, so that no file changes its owner on disk. */
  private async createInUserNamespace(record: ContainerRecord): ReturnType<ContainerSupervisor['create']> {
    const { layout, runtime, syscalls, supervisor, records } = this.dependencies;
    const { id, sandboxId } = record;
    const { pause, firstHostId } = records.sandboxes.get(sandboxId) ?? {};
    if (pause === undefined || firstHostId === undefined || !(await isAlive(pause)))
      throw new RuntimeError('start-failed', `sandbox ${sandboxId} does not run`);
    const namespace = `/proc/${pause.pid}/ns/user`;
    const spec = withJoinedUserNamespace(await this.specOf(record), firstHostId, namespace);
    const staged = new StagedMounts(syscalls, id, firstHostId);
    await staged.open();
    try {
      const layers = [];
      for (const layer of record.layers) layers.push(await staged.add(layer, namespace));
      await mountRoot(syscalls, layout.container(id), layers, false);
      await chown(layout.rootfs(id), firstHostId, firstHostId);
      await fillAnonymousVolumes(layout, record);
      const copies = anonymousVolumes(layout, record).map(({ hostPath }) => hostPath);
      const stagedSpec = await staged.addVolumes(await staged.addRoot(spec), namespace, copies);
      await runtime.writeBundle(layout.container(id), stagedSpec);
      const created = await supervisor.create(id, record.config);
      // Only the owner of the supervisor's pipes can open /dev/stdout, and runc cannot change the owner from inside the namespace.
      for (const stream of [0, 1, 2].map((descriptor) => `/proc/${created.pid}/fd/${descriptor}`))
        if ((await stat(stream)).isFIFO()) await chown(stream, firstHostId + spec.process.user.uid, firstHostId);
      return created;
    } finally {
      await staged.release();
    }
  }

  /**
   * Creates the OCI bundle. Rejects if the image or this machine cannot run the container, so that `CreateContainer` fails, as in
   * CRI.
   */
  private async writeBundle(record: ContainerRecord): Promise<OciSpec> {
    const { layout, runtime } = this.dependencies;
    const bundle = layout.container(record.id);
    const spec = await this.specOf(record);
    await mkdir(bundle, { recursive: true, mode: 0o700 });
    await runtime.writeBundle(bundle, spec);
    return spec;
  }

  private async specOf(record: ContainerRecord) {
    const { layout, records, host, cgroupParent, runtime, logger } = this.dependencies;
    const { id, sandboxId, sandbox, config, image, layers } = record;
    const sandboxPid = records.sandboxes.get(sandboxId)?.pause?.pid;
    if (sandboxPid === undefined) throw new RuntimeError('create-failed', `sandbox ${sandboxId} does not run`);
    const rootfs = layout.rootfs(id);
    const [passwd, group, devices, seccomp] = await Promise.all([
      userFile(layers, 'passwd'),
      userFile(layers, 'group'),
      devicesOf(config),
      seccompProfile(config.security.seccomp, capabilitiesOf(config.security, host.capabilities)),
    ]);
    const appArmor = await prepareAppArmorProfile(config.security, runtime.name, logger);
    const mounts = [...config.mounts, ...anonymousVolumes(layout, record)];
    return containerSpec({
      sandbox,
      config: { ...config, mounts, security: { ...config.security, appArmor } },
      image,
      users: { passwd, group },
      rootfs,
      cgroupsPath: path.join(sandbox.cgroupParent ?? cgroupParent, id),
      shm: sandbox.hostIpc ? '/dev/shm' : layout.shm(sandboxId),
      sandboxPid,
      ...this.target(config),
      devices,
      seccomp,
      host,
    });
  }

  private target({ targetContainerId }: ContainerConfig): { targetPid?: number } {
    if (targetContainerId === undefined) return {};
    const pid = this.dependencies.records.containers.get(targetContainerId)?.main?.pid;
    if (pid === undefined) throw new RuntimeError('create-failed', `container ${targetContainerId} does not run`);
    return { targetPid: pid };
  }

  private async ends(record: ContainerRecord, timeoutMs: number): Promise<boolean> {
    const hasEnded = async (): Promise<boolean> => (await this.status(record)).state !== 'running';
    return (await pollUntil(this.dependencies.clock, { timeoutMs, intervalMs: pollMs }, hasEnded)) ?? false;
  }
}

const maxUserFile = 4 * 2 ** 20;

/** The text of a file in the image's /etc; empty if the file does not exist. */
async function userFile(layers: readonly string[], name: string): Promise<string> {
  return (await lowerFile([...layers].reverse(), `etc/${name}`, maxUserFile)) ?? '';
}

/**
 * The exit code that Docker reports for a container that cannot be started: 127 no such program, 126 not executable, 128 anything
 * else.
 */
export function exitCodeOf(message: string): number {
  if (/executable file not found|exec: .*no such file or directory/.test(message)) return 127;
  return /exec: .*(permission denied|is a directory|exec format error)/.test(message) ? 126 : 128;
}

/** An image whose `STOPSIGNAL` does not exist gets SIGTERM, so that its pod can still end. */
function stopSignalOf({ stopSignal }: ContainerRecord, requested: string | undefined): number | NodeJS.Signals {
  const number = signalNumber(requested ?? stopSignal);
  if (number !== undefined || requested === undefined) return number ?? 'SIGTERM';
  throw new RuntimeError('invalid-argument', `invalid signal: ${requested}`);
}

/** Creates the source directory of a mount if it does not exist, as containerd does. */
async function makeMissing(hostPath: string): Promise<void> {
  try {
    await mkdir(hostPath, { recursive: true });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EEXIST') throw new RuntimeError('create-failed', message);
  }
}

/** runc refuses these, too. crun and the launcher would cut the text off at the byte. */
function refuseNulBytes({ env, command = [], args = [], workingDir = '' }: ContainerRecord['config']): void {
  const name = env.find(({ value }) => value.includes('\0'))?.name;
  if (name !== undefined)
    throw new RuntimeError('start-failed', `invalid environment variable "${name}": value contains nul byte (\\x00)`);
  if ([...command, ...args, workingDir].some((text) => text.includes('\0')))
    throw new RuntimeError('start-failed', 'invalid argument: command, args or workingDir contains nul byte (\\x00)');
}
