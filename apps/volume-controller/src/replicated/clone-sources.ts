import { Injectable } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { InjectLister, type Lister } from '#controller';
import { formatBytes, type Stored } from '#machinery';
import { boundVolumeOf } from '#volumes';
import { holdersOf, replicated, type ReplicatedVolume, volumeSnapshots, type VolumeSpec } from '#volumes/replicated';
import { findNamed, handleOf, isBound, SnapshotCache } from './snapshot-cache';
import { VolumeCache } from './volume-cache';

interface Origin {
  readonly source: VolumeSpec['source'];
  /** The nodes that have its data. */
  readonly nodes: readonly string[];
}

/** Resolves the `dataSource` of a claim to a replicated volume, and to the nodes that have its data. */
@Injectable()
export class CloneSources {
  constructor(
    private readonly cache: VolumeCache,
    private readonly snapshots: SnapshotCache,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
  ) {}

  /** Sources are claims and VolumeSnapshots of the same namespace, so that no tenant reads another's data. @throws */
  find({ metadata, spec }: Stored<PersistentVolumeClaim>, bytes: number): Origin | undefined {
    const snapshot = metadata.annotations?.[replicated.snapshotAnnotation];
    if ((spec?.dataSourceRef ?? snapshot) === undefined) return undefined;
    const { kind, apiGroup, name = '', namespace = metadata.namespace ?? '' } = spec?.dataSourceRef ?? {};
    if (namespace === metadata.namespace && kind === 'PersistentVolumeClaim' && !apiGroup)
      return this.findClaim(namespace, name, snapshot, bytes);
    if (namespace === metadata.namespace && kind === volumeSnapshots.kind && apiGroup === volumeSnapshots.group)
      return this.findVolumeSnapshot(namespace, name, bytes);
    throw new Error('dataSource must name a PersistentVolumeClaim or a VolumeSnapshot in the same namespace');
  }

  private findClaim(namespace: string, name: string, snapshot: string | undefined, bytes: number): Origin {
    const persistent = boundVolumeOf(this.claims.get(namespace, name), (wanted) => this.volumes.get('', wanted));
    const volume = persistent && this.cache.get(persistent.metadata.name);
    if (volume === undefined) throw new Error(`the claim ${name} is not bound to a replicated volume`);
    if (bytes < volume.spec.bytes)
      throw new Error(`the request is smaller than the ${formatBytes(volume.spec.bytes)} of the claim ${name}`);
    if (snapshot === undefined) return { source: { volume: volume.metadata.name }, nodes: [volume.spec.primary] };
    const origin = originOf(volume, findNamed(volume, snapshot) ?? snapshot);
    if (origin.nodes.length === 0) throw new Error(`the claim ${name} has no snapshot ${snapshot}`);
    return origin;
  }

  private findVolumeSnapshot(namespace: string, name: string, bytes: number): Origin {
    const snapshot = this.snapshots.snapshot(namespace, name);
    if (snapshot === undefined) throw new Error(`the VolumeSnapshot ${name} does not exist`);
    const content = this.snapshots.contentOf(snapshot);
    if (!content?.status?.readyToUse || !isBound(content, snapshot))
      throw new Error(`the VolumeSnapshot ${name} is not ready to use`);
    const { restoreSize = 0 } = content.status;
    const handle = handleOf(content);
    const volume = content.spec.driver === replicated.driver ? this.cache.get(handle.volume) : undefined;
    const subvolume = volume && findNamed(volume, handle.name);
    if (volume === undefined || subvolume === undefined)
      throw new Error(`no replicated volume has the data of the VolumeSnapshot ${name}`);
    if (bytes < restoreSize)
      throw new Error(`the request is smaller than the ${formatBytes(restoreSize)} of the VolumeSnapshot ${name}`);
    return originOf(volume, subvolume);
  }
}

function originOf(volume: ReplicatedVolume, snapshot: string): Origin {
  const nodes = holdersOf(volume).filter((node) => {
    const { history = [], kept = [], named = {} } = volume.status.copies[node] ?? {};
    return [...history, ...kept, ...Object.values(named)].includes(snapshot);
  });
  return { source: { volume: volume.metadata.name, snapshot }, nodes };
}
