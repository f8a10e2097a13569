import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { type Mount } from '../load/keys';
import { parseBytes } from '../load/shapes';
import { isReplicated } from '../project';
import { claimOf, type ImageContent } from './claims';
import { ServiceContext } from './context';
import { mountCopy, mountFiles } from './file-objects';
import { memory, PodMounts } from './pod-mounts';
import { isProjectPath } from './project-directories';
import { driverMountOf } from './volume-drivers';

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
  checkFileOwners(context);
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

/** All users can write to the tmpfs, and the container's cgroup allows no device files. */
const fulfilledTmpfsOption = /^(rw|ro|exec|suid|nodev|mode=[01]?777|[ug]id=\d+)$/;

/** `/run:size=64m,mode=755` */
function mountTmpfs(context: ServiceContext, pod: PodMounts, entry: string): void {
  const [path = '', optionText] = entry.split(':');
  let size: number | undefined;
  const options = optionText?.split(',') ?? [];
  for (const option of options) {
    const bytes = option.startsWith('size=') ? parseBytes(option.slice('size='.length)) : undefined;
    if (bytes !== undefined) size = bytes;
    else if (['noexec', 'nosuid'].includes(option))
      context.refuseOnServers(
        'tmpfs',
        `the option ${option} is not supported; remove it to run without that protection`,
      );
    else if (!fulfilledTmpfsOption.test(option)) context.note('tmpfs', `the option ${option} has no effect`);
  }
  pod.add(memory(size), { mountPath: posix.resolve('/', path), readOnly: options.includes('ro') || undefined });
}

/** A mounted config or secret belongs to root. Another owner could read it only if all users could. */
function checkFileOwners(context: ServiceContext): void {
  for (const kind of ['configs', 'secrets'] as const)
    for (const reference of context.service[kind] ?? []) {
      const { source, uid = '0', gid = '0', mode = 0o444 } = reference;
      if (uid === '0' && gid === '0') continue;
      const problem = `${source} belongs to root, and all users of the container can read it`;
      if ((mode & 0o004) === 0) context.refuseOnServers(kind, `${problem}; remove mode, or uid and gid`, reference);
      else context.note(kind, problem, reference);
    }
}

function mountBind(context: ServiceContext, pod: PodMounts, mount: Mount): void {
  const { source, bind } = mount;
  if (source === undefined) throw context.error('volumes', 'a bind mount needs a source', mount);
  const { local, forbidsHost } = context.target;
  const isOnNode = mount['x-nestor']?.on_node === true;
  const isOwn = isProjectPath(context, mount);
  if ((isOwn || (local === undefined && !isOnNode)) && mountCopy(context, pod, mount)) {
    if (!mount.read_only) context.note('volumes', 'the container gets a read-only copy of the file; add :ro', mount);
    return;
  }
  if (isOwn) {
    const advice =
      'use a named volume for data, put code into the image, or add :ro to copy up to 100 files and 1 MiB from below the project directory';
    throw context.error('volumes', `the cluster would not have the files of ${source}; ${advice}`, mount);
  }
  if (forbidsHost && ['/etc/localtime', '/etc/timezone'].includes(source))
    return context.note('volumes', `${source} is left out, because the namespace forbids it; set TZ instead`, mount);
  if (local === undefined || forbidsHost) {
    if (!isOnNode) checkNodePath(context, source, mount);
  } else if (!(bind?.create_host_path ?? bind !== undefined) && !existsSync(source))
    throw context.error('volumes', `${source} does not exist; create it, or set bind.create_host_path`, mount);
  const isEngineSocket = /(docker|podman)\.sock$/.test(source);
  if (isEngineSocket) context.note('volumes', "the engine's socket shows no containers of a Compose project", mount);
  // Without a type, a missing path becomes a directory. In place of a socket, that would keep the engine from starting.
  const hostPath = { path: source, type: isEngineSocket ? 'Socket' : undefined };
  pod.add({ hostPath }, { ...mountPointOf(mount), mountPropagation: propagationOf(context, mount) });
}

/** Every machine has these. Nobody expects them to move with a pod, or to be in a backup. */
const systemPath = /^\/((dev|proc|sys|run|var\/run|var\/log|lib\/modules)(\/|$)|(tmp|etc\/localtime|etc\/timezone)$)/;

/** Data in a path of the node is missing when the pod moves, and is in no backup. */
function checkNodePath(context: ServiceContext, source: string, mount: Mount): void {
  const { target, service } = context;
  if (systemPath.test(source) || service.deploy?.mode === 'global') return;
  const problem = `${source} is a path on the pod's node`;
  const mayMove = target.hasSeveralNodes === true && !service.deploy?.placement?.constraints?.length;
  if (mount.read_only || !mayMove) return context.note('volumes', `${problem}; use a named volume or a config`, mount);
  const wayOut = 'use a named volume, or mark the mount with x-nestor: { on_node: true }';
  throw context.error('volumes', `${problem}, and its data would be missing when the pod moves; ${wayOut}`, mount);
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
  const isEphemeral = mount['x-nestor']?.ephemeral === true;
  if (isEphemeral && volume !== undefined)
    throw owner.error('volumes', `only an anonymous volume can be ephemeral; remove the source ${mount.source}`, mount);
  if (isEphemeral) {
    pod.add({ emptyDir: {} }, mountPoint);
    return [];
  }
  if (volume === undefined && isReplicated(owner.service)) {
    const marked = `{ type: volume, target: ${mount.target}, x-nestor: { ephemeral: true } }`;
    const problem = `${mount.target} would start empty in each replica, and its data would end with the pod`;
    throw owner.error('volumes', `${problem}; use a named volume, or accept that with ${marked}`, mount);
  }
  const direct = volume && driverMountOf(owner.parent, mount.source ?? '', volume);
  if (direct !== undefined) {
    if (direct.source.hostPath && owner.target.local === undefined)
      checkNodePath(owner, direct.source.hostPath.path, mount);
    pod.add(direct.source, { ...mountPoint, readOnly: direct.isReadOnly || mountPoint.readOnly });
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
