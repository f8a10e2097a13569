import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { type Mount, type Volume } from '../load/keys';
import { parseBytes, resolvePath } from '../load/shapes';
import { ComposeError, positionOf } from '../problems';
import { isReplicated, type Named } from '../project';
import { claimOf, type ImageContent } from './claims';
import { byteQuantity, ServiceContext } from './context';
import { mountCopy, mountFiles } from './file-objects';
import { PodMounts, type VolumeSource } from './pod-mounts';
import { isProjectPath } from './project-directories';

export interface Storage {
  readonly pod: PodMounts;
  readonly imageContents: readonly ImageContent[];
}

/** All mounts of a service. @throws ComposeError */
export function storageOf(context: ServiceContext): Storage {
  const pod = new PodMounts();
  const imageContents: ImageContent[] = [];
  for (const { owner, mount } of mountsOf(context)) {
    if (mount.type === 'bind') mountBind(context, pod, mount);
    else if (mount.type === 'volume') imageContents.push(...mountVolume(owner, pod, mount));
    else if (mount.type === 'tmpfs') pod.add(memory(mount.tmpfs?.size), mountPointOf(mount));
    else if (mount.type === 'image')
      pod.add({ image: { reference: mount.source, pullPolicy: 'IfNotPresent' } }, mountPointOf(mount));
    else throw context.error('volumes', `the type ${mount.type} is not supported; use a volume or a bind mount`, mount);
  }
  for (const entry of context.service.tmpfs ?? []) mountTmpfs(context, pod, entry);
  const { shm_size: shmSize } = context.service;
  if (shmSize && !pod.has('/dev/shm')) pod.add(memory(shmSize), { mountPath: '/dev/shm' });
  mountFiles(context, pod);
  const paths = pod.mounts.map(({ mountPath }) => mountPath);
  const twice = paths.find((path, index) => paths.indexOf(path) !== index);
  if (twice !== undefined) throw context.error('volumes', `${twice} is mounted twice`);
  if (imageContents.length > 0 && !context.target.isManaged)
    context.note('volumes', "new volumes start empty, without the image's files and their owner");
  return { pod, imageContents };
}

/** The `VOLUME`s of the image, the mounts of `volumes_from`, and the service's own. Later ones win. */
function mountsOf(context: ServiceContext): { owner: ServiceContext; mount: Mount }[] {
  const inherited = (context.service.volumes_from ?? []).flatMap((entry) => {
    const [name = '', mode] = entry.split(':');
    if (name === 'container') throw context.error('volumes_from', `${entry} is not supported; name a service`);
    return mountsOf(new ServiceContext(context.parent, name))
      .filter(({ mount }) => mount.type !== 'tmpfs')
      .map(({ owner, mount }) => ({ owner, mount: mode === 'ro' ? { ...mount, read_only: true } : mount }));
  });
  const own = (context.service.volumes ?? []).map((mount) => ({ owner: context, mount }));
  const ofImage = (context.target.imageVolumes?.get(context.name) ?? []).map((target) => ({
    owner: context,
    mount: { type: 'volume' as const, target },
  }));
  return [...new Map([...ofImage, ...inherited, ...own].map((one) => [one.mount.target, one])).values()];
}

function mountPointOf({ target, read_only, volume, image }: Mount) {
  return {
    mountPath: posix.resolve('/', target),
    subPath: volume?.subpath ?? image?.subpath,
    readOnly: read_only || undefined,
  };
}

function memory(size?: number): VolumeSource {
  return { emptyDir: { medium: 'Memory', sizeLimit: size ? byteQuantity(size) : undefined } };
}

/** `/run:size=64m,mode=755` */
function mountTmpfs(context: ServiceContext, pod: PodMounts, entry: string): void {
  const [path = '', optionText] = entry.split(':');
  let size: number | undefined;
  for (const option of optionText?.split(',') ?? []) {
    const bytes = option.startsWith('size=') ? parseBytes(option.slice('size='.length)) : undefined;
    if (bytes !== undefined) size = bytes;
    else if (!['rw', 'exec'].includes(option)) context.note('tmpfs', `the option ${option} has no effect`);
  }
  pod.add(memory(size), { mountPath: posix.resolve('/', path) });
}

function mountBind(context: ServiceContext, pod: PodMounts, mount: Mount): void {
  const { source, bind } = mount;
  if (source === undefined) throw context.error('volumes', 'a bind mount needs a source', mount);
  const { local, forbidsHost } = context.target;
  const isOnNode = mount['x-nestor']?.on_node === true;
  const isOwn = isProjectPath(context, mount);
  if ((isOwn || (local === undefined && !isOnNode)) && mountCopy(context, pod, mount))
    return context.note('volumes', "the container gets read-only copies of the project's files", mount);
  if (isOwn) {
    const advice =
      'use a named volume for data, put code into the image, or add :ro to copy up to 100 files and 1 MiB from below the project directory';
    throw context.error('volumes', `the cluster would not have the files of ${source}; ${advice}`, mount);
  }
  if (forbidsHost && ['/etc/localtime', '/etc/timezone'].includes(source))
    return context.note('volumes', `${source} is left out, because the namespace forbids it; set TZ instead`, mount);
  if (local === undefined || forbidsHost) {
    if (!isOnNode)
      context.note('volumes', `${source} is a path on the pod's node; use a named volume or a config`, mount);
  } else if (!(bind?.create_host_path ?? bind !== undefined) && !existsSync(source))
    throw context.error('volumes', `${source} does not exist; create it, or set bind.create_host_path`, mount);
  const isEngineSocket = /(docker|podman)\.sock$/.test(source);
  if (isEngineSocket) context.note('volumes', "the engine's socket shows no containers of a Compose project", mount);
  // Without a type, a missing path becomes a directory. In place of a socket, that would keep the engine from starting.
  const hostPath = { path: source, type: isEngineSocket ? 'Socket' : undefined };
  pod.add({ hostPath }, { ...mountPointOf(mount), mountPropagation: propagationOf(context, mount) });
}

function propagationOf(context: ServiceContext, mount: Mount): string | undefined {
  const propagation = mount.bind?.propagation ?? 'private';
  if (propagation.endsWith('private')) return undefined;
  if (propagation.endsWith('slave')) return 'HostToContainer';
  if (context.service.privileged) return 'Bidirectional';
  context.note('volumes', 'mounts propagate only into the container, because it is not privileged', mount);
  return 'HostToContainer';
}

function mountVolume(owner: ServiceContext, pod: PodMounts, mount: Mount): ImageContent[] {
  const volume = mount.source ? owner.project.volumes[mount.source] : undefined;
  const mountPoint = mountPointOf(mount);
  if (volume === undefined && isReplicated(owner.service)) {
    owner.note('volumes', `${mount.target} starts empty in each replica, and ends with its pod`, mount);
    pod.add({ emptyDir: {} }, mountPoint);
    return [];
  }
  const direct = volume && driverSourceOf(owner, mount.source ?? '', volume);
  if (direct !== undefined) {
    pod.add(direct, mountPoint);
    return [];
  }
  if (owner.service.deploy?.mode === 'global')
    owner.note('volumes', `${mount.source} is on one node, so pods on other nodes cannot start`, mount);
  const claim = claimOf(owner, mount);
  const claimName = claim.metadata.name;
  pod.add({ persistentVolumeClaim: { claimName } }, mountPoint);
  if (volume?.external) return [];
  pod.objects.push(claim);
  return mount.volume?.nocopy || mountPoint.subPath ? [] : [{ claimName, mountPath: mountPoint.mountPath }];
}

/** What the options of the driver `local` mount. Undefined for an ordinary volume. */
function driverSourceOf({ parent }: ServiceContext, key: string, volume: Named<Volume>): VolumeSource | undefined {
  const { driver = 'local', driver_opts: { type, device, o = '', ...others } = {} } = volume;
  const position = positionOf(volume, driver === 'local' ? 'driver_opts' : 'driver');
  const note = (message: string): void => parent.note(position, `volumes.${key}: ${message}`);
  if (driver !== 'local') {
    note(`the driver ${driver} and its options have no effect; the default storage class provides the volume`);
    return undefined;
  }
  const options = [...o.split(',').filter(Boolean), ...Object.keys(others)];
  const unused = options.filter((option) => !/^(r?bind|rw|addr=.*)$/.test(option));
  if (unused.length > 0) note(`the options ${unused.map((option) => option.split('=')[0]).join(', ')} have no effect`);
  if (type === undefined && device === undefined) return undefined;
  if (type === 'tmpfs') {
    note('each pod gets a tmpfs of its own');
    return memory();
  }
  if (device && options.some((option) => /^r?bind$/.test(option))) {
    if (parent.target.local === undefined) note(`${device} is a path on the pod's node`);
    return { hostPath: { path: resolvePath(device, parent.project.directory) } };
  }
  const [, host, path] = /^(.*):(\/.*)$/.exec(device ?? '') ?? [];
  const server = options.find((option) => option.startsWith('addr='))?.slice('addr='.length) ?? host;
  if (type?.startsWith('nfs') && server && path) return { nfs: { server, path } };
  throw new ComposeError(position, `volumes.${key}: driver_opts can only mount a directory (o: bind), NFS or a tmpfs`);
}
