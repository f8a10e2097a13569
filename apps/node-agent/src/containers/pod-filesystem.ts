import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { ignoreMissing, readOptional } from '#host';
import { type Mount } from '#runtime';
import { type Logger } from '#telemetry';
import { type PodAddresses } from '../pod-model/downward';
import { configError } from '../pod-model/errors';
import { expand } from '../pod-model/expand';
import {
  type ContainerSpec,
  type PodObject,
  podText,
  uidOf,
  wantsRecursiveReadOnly,
} from '../pod-model/pod-containers';
import { prepareSubPath, validateSubPath } from '../volumes/sub-path';
import { isPodDirectory, type MountedVolume, type VolumeError, withoutUnusedVolumes } from '../volumes/volume';
import { type VolumeManager } from '../volumes/volume-manager';
import { readHostResolver } from './host-resolver';
import { type ClusterDns, etcHosts, hostnameOf, resolvConf } from './pod-files';

const maxMessageBytes = 4096;

const propagations: Readonly<Record<string, Mount['propagation']>> = {
  HostToContainer: 'host-to-container',
  Bidirectional: 'bidirectional',
};

/**
 * Creates what containers mount from the host: volumes, /etc/hosts, /etc/hostname, /etc/resolv.conf and the termination
 * log.
 */
export class PodFilesystem {
  constructor(
    readonly volumes: VolumeManager,
    private readonly dns: ClusterDns,
    private readonly logger: Logger,
  ) {}

  /** Writes the files that all containers of the pod share. Resolves to warnings about its DNS configuration. */
  async writePodFiles(pod: PodObject, ips: readonly string[]): Promise<readonly string[]> {
    const directory = this.volumes.podDirectory(uidOf(pod));
    await fs.mkdir(directory, { recursive: true, mode: 0o750 });
    const { hostname, domain } = hostnameOf(pod, this.dns.clusterDomain);
    const hostFile = pod.spec?.hostNetwork === true ? await readIfThere('/etc/hosts') : '';
    const resolver = await readHostResolver(readIfThere);
    await writeShared(path.join(directory, 'etc-hosts'), etcHosts(pod, { ips, hostname, domain, hostFile }));
    const { text, warnings } = resolvConf(pod, this.dns, resolver);
    await writeShared(path.join(directory, 'resolv.conf'), text);
    await writeShared(
      path.join(directory, 'hostname'),
      `${pod.spec?.hostNetwork === true ? os.hostname() : hostname}\n`,
    );
    return warnings;
  }

  /** The mounts of a container. Creates its subPaths and its termination log. Throws `ContainerError`. */
  async mountsOf(
    pod: PodObject,
    container: ContainerSpec,
    attempt: number,
    mounted: ReadonlyMap<string, MountedVolume>,
    env: ReadonlyMap<string, string>,
    supportsRecursiveReadOnly: boolean,
    hasSelinux = false,
  ): Promise<Mount[]> {
    const directory = this.volumes.podDirectory(uidOf(pod));
    const mounts: Mount[] = [];
    const label = hasSelinux ? { isRelabeled: true } : {};
    for (const [index, mount] of (container.volumeMounts ?? []).entries()) {
      const volume = mounted.get(mount.name);
      if (volume === undefined)
        throw configError(`cannot find volume "${mount.name}" to mount into container "${container.name}"`);
      const target = path.join(directory, 'volume-subpaths', mount.name, container.name, String(index));
      mounts.push({
        hostPath: await this.sourceOf(container, mount, volume, env, target, pod),
        containerPath: path.posix.resolve('/', mount.mountPath),
        readOnly: mount.readOnly === true || volume.isReadOnly,
        ...(supportsRecursiveReadOnly && wantsRecursiveReadOnly(mount) ? { isRecursivelyReadOnly: true } : {}),
        ...(mayBeRelabeled(pod, mount.name, volume) ? label : {}),
        propagation: propagations[mount.mountPropagation ?? ''] ?? 'private',
      });
    }
    const isTaken = (file: string): boolean => mounts.some(({ containerPath }) => containerPath === file);
    for (const { name, subPath = '', subPathExpr = '', mountPath } of container.volumeMounts ?? []) {
      if (subPath !== '' || subPathExpr !== '') continue;
      for (const [folder, hostPath] of mounted.get(name)?.nested ?? []) {
        const containerPath = path.posix.resolve('/', mountPath, folder);
        if (!isTaken(containerPath)) mounts.push({ ...shared(hostPath, containerPath), readOnly: true });
      }
    }
    const isRootReadOnly = container.securityContext?.readOnlyRootFilesystem === true;
    const own = [
      { name: 'etc-hosts', file: '/etc/hosts', readOnly: false },
      { name: 'resolv.conf', file: '/etc/resolv.conf', readOnly: isRootReadOnly },
      { name: 'hostname', file: '/etc/hostname', readOnly: isRootReadOnly },
    ];
    for (const { name, file, readOnly } of own) {
      if (!isTaken(file)) mounts.push({ ...shared(path.join(directory, name), file), readOnly, ...label });
    }
    const log = container.terminationMessagePath ?? '/dev/termination-log';
    if (log !== '' && !isTaken(log))
      mounts.push({ ...shared(await this.makeTerminationLog(pod, container, attempt), log), ...label });
    return mounts;
  }

  /** The end of what a container wrote to its termination log. Undefined if it wrote nothing. */
  async terminationMessage(uid: string, container: string, attempt: number): Promise<string | undefined> {
    const file = this.terminationLog(uid, container, attempt);
    const handle = await fs.open(file, 'r').catch(ignoreMissing);
    if (handle === undefined) return undefined;
    try {
      const start = Math.max(0, (await handle.stat()).size - maxMessageBytes);
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(maxMessageBytes), 0, maxMessageBytes, start);
      return bytesRead === 0 ? undefined : buffer.subarray(0, bytesRead).toString('utf8');
    } finally {
      await handle.close();
    }
  }

  setUpVolumes(pod: PodObject, addresses: PodAddresses): Promise<ReadonlyMap<string, MountedVolume>> {
    return this.volumes.setUp(withoutUnusedVolumes(pod), addresses, (error: VolumeError) => {
      this.logger.warn({ err: error, pod: podText(pod), volume: error.volume }, 'volume content is stale');
    });
  }

  private async sourceOf(
    container: ContainerSpec,
    mount: NonNullable<ContainerSpec['volumeMounts']>[number],
    volume: MountedVolume,
    env: ReadonlyMap<string, string>,
    target: string,
    pod: PodObject,
  ): Promise<string> {
    const subPath =
      mount.subPathExpr === undefined || mount.subPathExpr === ''
        ? mount.subPath
        : expandSubPath(mount.subPathExpr, env);
    if (subPath === undefined || subPath === '') return volume.hostPath;
    const problem = validateSubPath(subPath);
    if (problem !== undefined) throw configError(problem);
    try {
      return await prepareSubPath(volume.visiblePath ?? volume.hostPath, subPath, target);
    } catch (error) {
      // Logged only: the cause could reveal files of the host to the owner of the pod.
      this.logger.warn({ err: error, pod: podText(pod), volume: mount.name }, 'subPath not prepared');
      throw configError(`failed to prepare subPath for volumeMount "${mount.name}" of container "${container.name}"`);
    }
  }

  private async makeTerminationLog(pod: PodObject, container: ContainerSpec, attempt: number): Promise<string> {
    const file = this.terminationLog(uidOf(pod), container.name, attempt);
    await fs.mkdir(path.dirname(file), { recursive: true, mode: 0o755 });
    await fs.writeFile(file, '');
    // The container may run as any user.
    await fs.chmod(file, 0o666);
    return file;
  }

  private terminationLog(uid: string, container: string, attempt: number): string {
    return path.join(this.volumes.podDirectory(uid), 'containers', container, String(attempt));
  }
}

/** Throws `ContainerError` if a variable is missing or empty: pods would share a directory that each should have alone. */
function expandSubPath(expression: string, env: ReadonlyMap<string, string>): string {
  const missing = new Set<string>();
  const subPath = expand(expression, (name) => {
    if ((env.get(name) ?? '') === '') missing.add(name);
    return env.get(name);
  });
  if (missing.size > 0) throw configError(`missing value for ${[...missing].sort().join(', ')}`);
  return subPath;
}

/** As with the kubelet, files that the host or a server also uses keep their SELinux label. */
function mayBeRelabeled({ spec }: PodObject, name: string, { isLocal }: MountedVolume): boolean {
  return isLocal === true || spec?.volumes?.some((volume) => volume.name === name && isPodDirectory(volume)) === true;
}

function shared(hostPath: string, containerPath: string): Mount {
  return { hostPath, containerPath, readOnly: false, propagation: 'private' };
}

/**
 * Writes in place, because running containers have mounted the file itself: after a rename they would keep the old one.
 */
async function writeShared(file: string, content: string): Promise<void> {
  if ((await readIfThere(file)) === content) return;
  await fs.writeFile(file, content);
  await fs.chmod(file, 0o644);
}

async function readIfThere(file: string): Promise<string> {
  return (await readOptional(file)) ?? '';
}
