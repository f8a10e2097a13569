import { type Volume, type VolumeMount } from '#api';
import { jsonEquals } from '#machinery';
import { objectName } from '../labels';
import { byteQuantity, type Manifest } from './context';

export type VolumeSource = Omit<Volume, 'name'>;

export function memory(size?: number): VolumeSource {
  return { emptyDir: { medium: 'Memory', sizeLimit: size ? byteQuantity(size) : undefined } };
}

/** Collects the volumes of a pod, the mounts of its container, and the objects that they need. */
export class PodMounts {
  readonly volumes: Volume[] = [];
  readonly mounts: VolumeMount[] = [];
  readonly objects: Manifest[] = [];

  has(mountPath: string): boolean {
    return this.mounts.some((mount) => mount.mountPath === mountPath);
  }

  add(source: VolumeSource, mount: Omit<VolumeMount, 'name'>): void {
    const claim = source.persistentVolumeClaim;
    const known = this.volumes.find((volume) => isSameClaim(volume, source));
    const name = known?.name ?? this.freeName(objectName(claim?.claimName ?? mount.mountPath));
    if (known === undefined) this.volumes.push({ name, ...source });
    this.mounts.push({ name, ...mount });
  }

  /** Adds what another container of the pod needs and this one lacks. Returns the mounts of that container. */
  adopt(other: PodMounts): VolumeMount[] {
    const isNew = (object: Manifest): boolean => !this.objects.some((one) => jsonEquals(one, object));
    this.objects.push(...other.objects.filter(isNew));
    const names = new Map<string, string>();
    for (const volume of other.volumes) {
      // Volumes are named after their claim or mount path, so the same name and source are the same volume.
      const known = this.volumes.find((one) => jsonEquals(one, volume) || isSameClaim(one, volume));
      const name = known?.name ?? this.freeName(volume.name);
      if (known === undefined) this.volumes.push({ ...volume, name });
      names.set(volume.name, name);
    }
    return other.mounts.map((mount) => ({ ...mount, name: names.get(mount.name) ?? mount.name }));
  }

  private freeName(wanted: string): string {
    return this.volumes.some(({ name }) => name === wanted) ? `${wanted}-${this.volumes.length}` : wanted;
  }
}

/** A pod cannot have one claim twice. */
function isSameClaim({ persistentVolumeClaim: claim }: VolumeSource, other: VolumeSource): boolean {
  return claim !== undefined && claim.claimName === other.persistentVolumeClaim?.claimName;
}
