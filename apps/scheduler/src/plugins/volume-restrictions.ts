import { type DeepReadonly } from '#machinery';
import { type PersistentVolumeClaim, type Volume } from '#api';
import { type FilterPlugin, type NodeFilter, resolvable, type Volumes } from '../framework';
import { type PodInfo } from '../pod-info';
import { usesClaim } from '../volume-plan';

/** A disk in a volume of a pod, without a claim. */
interface Disk {
  readonly id: string;
  /** Only of RBD, where equal IDs mean the same disk if the lists have a common monitor. */
  readonly monitors?: readonly string[];
  /** Several pods of a node may use the disk if all only read it. */
  readonly isReadOnly: boolean;
}

const NONE: readonly Disk[] = [];

const DISK_CONFLICT = resolvable('node(s) had no available disk');
const IN_USE = resolvable(
  'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
);

/**
 * Rejects nodes with pods that use the same disk, and all nodes while another pod uses a claim that only one pod may use
 * (`ReadWriteOncePod`).
 */
export const volumeRestrictions: FilterPlugin = {
  name: 'VolumeRestrictions',

  prepareFilter(pod, { nodes, volumes }) {
    const disks = disksOf(pod);
    const exclusive = exclusiveClaims(pod, volumes);
    let conflicts = 0;
    if (exclusive.size > 0)
      for (const node of nodes)
        for (const other of node.pods.values()) conflicts += uses(other, pod.namespace, exclusive);
    if (conflicts === 0 && disks.length === 0) return undefined;
    const filter: NodeFilter = (node) => {
      if (disks.length > 0)
        for (const other of node.pods.values()) if (isDiskConflict(disks, disksOf(other))) return DISK_CONFLICT;
      return conflicts > 0 ? IN_USE : undefined;
    };
    return Object.assign(filter, {
      adjust: (other: PodInfo, _node: unknown, sign: 1 | -1) =>
        void (conflicts += sign * uses(other, pod.namespace, exclusive)),
    });
  },

  canBenefit(pod, event, { volumes }) {
    if (event.kind === 'Node') return event.old === undefined;
    if (event.kind === 'PersistentVolumeClaim') return event.old === undefined && usesClaim(pod, event.new, volumes);
    if (event.kind !== 'AssignedPod' || event.new !== undefined || event.old === undefined) return false;
    return (
      uses(event.old, pod.namespace, new Set(claimNames(pod))) > 0 || isDiskConflict(disksOf(pod), disksOf(event.old))
    );
  },
};

function exclusiveClaims(pod: PodInfo, volumes: Volumes): ReadonlySet<string> {
  const isExclusive = (claim: DeepReadonly<PersistentVolumeClaim> | undefined): boolean =>
    claim?.spec?.accessModes?.includes('ReadWriteOncePod') ?? false;
  return new Set(claimNames(pod).filter((name) => isExclusive(volumes.claim(pod.namespace, name))));
}

function claimNames({ pod }: PodInfo): readonly string[] {
  return (pod.spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

/** How many of the claims a pod uses. */
function uses(other: PodInfo, namespace: string, claims: ReadonlySet<string>): number {
  if (other.namespace !== namespace) return 0;
  return claimNames(other).filter((name) => claims.has(name)).length;
}

function disksOf({ pod }: PodInfo): readonly Disk[] {
  const volumes = pod.spec?.volumes;
  return volumes === undefined ? NONE : volumes.flatMap((volume) => diskOf(volume) ?? []);
}

function diskOf(volume: DeepReadonly<Volume>): Disk | undefined {
  const { gcePersistentDisk: gce, awsElasticBlockStore: aws, iscsi, rbd } = volume;
  if (gce !== undefined) return { id: `gce/${gce.pdName}`, isReadOnly: gce.readOnly ?? false };
  // EBS volumes can never be used twice.
  if (aws !== undefined) return { id: `aws/${aws.volumeID}`, isReadOnly: false };
  if (iscsi !== undefined) return { id: `iscsi/${iscsi.iqn}`, isReadOnly: iscsi.readOnly ?? false };
  if (rbd === undefined) return undefined;
  return { id: `rbd/${rbd.pool}/${rbd.image}`, monitors: rbd.monitors, isReadOnly: rbd.readOnly ?? false };
}

function isDiskConflict(disks: readonly Disk[], others: readonly Disk[]): boolean {
  return disks.some((disk) => others.some((other) => isSame(disk, other) && !(disk.isReadOnly && other.isReadOnly)));
}

function isSame(a: Disk, b: Disk): boolean {
  return a.id === b.id && (a.monitors === undefined || a.monitors.some((monitor) => b.monitors?.includes(monitor)));
}
