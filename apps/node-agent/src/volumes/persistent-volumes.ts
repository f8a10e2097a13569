import path from 'node:path';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { controllerOf, type DeepReadonly, findCondition, ignoring } from '#machinery';
import { areBound, areWritersStopped, claimIdentity, isClaimOf, localPath, volumeAnnotations } from '#volumes';
import { containersOf, hasStarted, isCriticalPod, type PodObject } from '../pod-model/pod-containers';
import { persistentCsiVolume } from './csi/volume-request';
import { reserveVolume } from './exclusive-use';
import { applyFsGroup, fsGroupChangePolicy } from './fs-group';
import { checkHostPath, setUpHostPath, visiblePath } from './host-path';
import { locateLocalVolume } from './local-volumes';
import { mountNfs } from './nfs';
import { mayWrite, type MountedVolume, type VolumeContext, type VolumePlugin, type VolumeServices } from './volume';

type Volume = DeepReadonly<PersistentVolume>;
type Claim = DeepReadonly<PersistentVolumeClaim>;

/** With the kubelet, adds a group to the pods that use a PersistentVolume. */
const groupAnnotation = 'pv.beta.kubernetes.io/gid';

/** Volumes of claims, including the claims that are created for a pod from `ephemeral`. */
export function persistentVolumeClaim(services: VolumeServices): VolumePlugin {
  return {
    folder: 'kubernetes.io~persistent-volume',
    handles: ({ persistentVolumeClaim: source, ephemeral }) => source !== undefined || ephemeral !== undefined,
    isLive: false,
    async setUp(context): Promise<MountedVolume> {
      const claim = await findClaim(context, services);
      const { name: claimName, namespace } = claim.metadata ?? {};
      const name = claim.spec?.volumeName;
      if (claim.status?.phase !== 'Bound' || name === undefined) {
        throw new Error(`PVC ${namespace}/${claimName} is not bound`);
      }
      // The protection of claims in use relies on this: a deleted claim is removed when no started pod uses it.
      if (claim.metadata?.deletionTimestamp !== undefined && !hasStarted(context.pod)) {
        throw new Error(`error processing PVC ${namespace}/${claimName}: PVC is being deleted`);
      }
      checkVolumeMode(context, claim);
      checkDiskUsage(context, claim);
      const volume = await services.client.get(resources.persistentVolumes, { namespace: '', name });
      // The claim's phase is outdated until the volume controller has noticed that the volume has another claim.
      if (!areBound(claim, volume)) throw new Error(`PV ${name} is not bound to PVC ${namespace}/${claimName}`);
      const modes = volume.spec?.accessModes ?? [];
      if (modes.length === 1 && modes[0] === 'ReadWriteOncePod') await reserveVolume(context.podDirectory, name);
      const mounted = await mountVolume(context, services, claim, volume);
      return { ...mounted, isReadOnly: mounted.isReadOnly || isReadOnly(context) };
    },
  };
}

async function findClaim(
  { pod, volume: { name: volumeName, persistentVolumeClaim: source } }: VolumeContext,
  { client }: VolumeServices,
): Promise<Claim> {
  const { namespace = '', name: podName = '' } = pod.metadata ?? {};
  const name = source?.claimName ?? `${podName}-${volumeName}`;
  const claim = await ignoring(client.get(resources.persistentVolumeClaims, { namespace, name }), 'NotFound');
  if (claim === undefined) throw new Error(`persistentvolumeclaim "${name}" not found`);
  if (source !== undefined || isClaimOf(claim, pod)) return claim;
  throw new Error(`PVC ${namespace}/${name} was not created for pod ${namespace}/${podName} (pod is not owner)`);
}

function isReadOnly({ volume }: VolumeContext): boolean {
  return volume.persistentVolumeClaim?.readOnly === true;
}

/** The replacement of an evicted writer waits. A pod without a controller may start, so that somebody can delete files. */
function checkDiskUsage({ pod, volume }: VolumeContext, { status }: Claim): void {
  const { reason, message } = findCondition(status, localPath.condition) ?? {};
  const isExempt = controllerOf(pod) === undefined || isCriticalPod(pod) || !mayWrite(pod, volume);
  if (areWritersStopped(reason) && !isExempt) throw new Error(`${message} nestor why shows what to do.`);
}

/** A volume is either a file system or a block device, and containers must use it as such. */
function checkVolumeMode({ pod, volume: { name } }: VolumeContext, { spec }: Claim): void {
  const mode = spec?.volumeMode ?? 'Filesystem';
  const field = mode === 'Block' ? 'volumeMounts' : 'volumeDevices';
  if (containersOf(pod).some(({ spec: container }) => container[field]?.some((use) => use.name === name)))
    throw new Error(`volume ${name} has volumeMode ${mode}, but is specified in ${field}`);
}

async function mountVolume(
  context: VolumeContext,
  services: VolumeServices,
  claim: Claim,
  volume: Volume,
): Promise<MountedVolume> {
  const { metadata, spec } = volume;
  const { csi, local, hostPath, nfs, mountOptions, volumeMode } = spec ?? {};
  const name = metadata?.name ?? '';
  const ignored = [
    ...(local !== undefined && (mountOptions ?? []).length > 0 ? ['mountOptions'] : []),
    ...(metadata?.annotations?.[groupAnnotation] === undefined ? [] : [groupAnnotation]),
  ];
  for (const field of context.previous === undefined ? ignored : []) {
    services.recorder?.event(context.pod, 'Warning', 'UnsupportedField', `${field} of volume ${name} has no effect`);
  }
  if (volumeMode === 'Block' && local !== undefined) {
    return { ...(await checkHostPath({ path: local.path, type: 'BlockDevice' }, services.hostRoot)), isDevice: true };
  }
  if (csi !== undefined && services.csi !== undefined) {
    const request = persistentCsiVolume(volume, claim, isReadOnly(context));
    const mounted = await services.csi.mount(context, request);
    if (request.expandTo !== undefined) await reportExpansion(services, context.pod, claim, volume);
    return mounted;
  }
  if (hostPath !== undefined) return { ...(await setUpHostPath(hostPath, services.hostRoot)), isStatic: true };
  if (nfs !== undefined) return mountNfs(services, context.podDirectory, name, nfs, mountOptions);
  if (local === undefined)
    throw new Error(`the volume type of persistent volume ${name} is not supported by this node`);
  const isProvisioned = metadata?.annotations?.[volumeAnnotations.provisionedBy] === localPath.provisioner;
  const nodeDirectory = path.join(context.podDirectory, '../..');
  const wasUsed = hasStarted(context.pod) || metadata?.annotations?.[localPath.used] !== undefined;
  const use = { name, path: local.path, size: spec?.capacity?.storage, wasUsed };
  const directory = isProvisioned ? await locateLocalVolume(nodeDirectory, use, claimIdentity(claim)) : local.path;
  const check = (): Promise<MountedVolume> => checkHostPath({ path: directory, type: 'Directory' }, services.hostRoot);
  const mounted = await check();
  // As the kubelet: fsGroup does not apply to the other types.
  if (!isReadOnly(context)) {
    const changePolicy = fsGroupChangePolicy(context.pod);
    await applyFsGroup(await visiblePath(directory, services.hostRoot), context.pod, { changePolicy });
  }
  return { ...mounted, isLocal: true, isStatic: !isProvisioned, verify: check };
}

/** Completes the expansion that an external controller has begun. */
async function reportExpansion(
  { client, recorder }: VolumeServices,
  pod: PodObject,
  claim: Claim,
  { metadata, spec }: Volume,
): Promise<void> {
  const { allocatedResourceStatuses: _done, conditions = [], ...status } = claim.status ?? {};
  const remaining = conditions.filter(({ type }) => type !== 'FileSystemResizePending' && type !== 'Resizing');
  const next = { ...claim, status: { ...status, capacity: spec?.capacity, conditions: remaining } };
  await client.update(resources.persistentVolumeClaims, next, { subresource: 'status' });
  const text = `MountVolume.NodeExpandVolume succeeded for volume "${metadata?.name}" ${pod.spec?.nodeName}`;
  for (const about of [pod, claim]) recorder?.event(about, 'Normal', 'FileSystemResizeSuccessful', text);
}
