import { Injectable } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { InjectLister, type Lister } from '#controller';
import { type Stored } from '#machinery';
import { bytes as formatBytes } from '#terminal';
import { holdersOf, replicated, type VolumeSpec } from '#volumes/replicated';
import { VolumeCache } from './volume-cache';

/** Resolves the `dataSource` of a claim to a replicated volume, and to the nodes that have its data. */
@Injectable()
export class CloneSources {
  constructor(
    private readonly cache: VolumeCache,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
  ) {}

  /** Sources are claims of the same namespace, so that no tenant reads another's snapshots. @throws */
  find(
    { metadata, spec }: Stored<PersistentVolumeClaim>,
    bytes: number,
  ): { source: VolumeSpec['source']; nodes: string[] } | undefined {
    const snapshot = metadata.annotations?.[replicated.snapshotAnnotation];
    if ((spec?.dataSourceRef ?? snapshot) === undefined) return undefined;
    const { kind, apiGroup, name = '', namespace = metadata.namespace } = spec?.dataSourceRef ?? {};
    if (kind !== 'PersistentVolumeClaim' || apiGroup || namespace !== metadata.namespace)
      throw new Error('dataSource must name a PersistentVolumeClaim in the same namespace');
    const original = this.claims.get(namespace ?? '', name);
    const volume = this.cache.get(original?.spec?.volumeName ?? '');
    if (
      volume === undefined ||
      this.volumes.get('', volume.metadata.name)?.spec?.claimRef?.uid !== original?.metadata.uid
    )
      throw new Error(`the claim ${name} is not bound to a replicated volume`);
    if (bytes < volume.spec.bytes)
      throw new Error(`the request is smaller than the ${formatBytes(volume.spec.bytes)} of the claim ${name}`);
    const nodes = holdersOf(volume).filter((node) => {
      const { history = [], kept = [] } = volume.status.copies[node] ?? {};
      return snapshot === undefined ? node === volume.spec.primary : [...history, ...kept].includes(snapshot);
    });
    if (nodes.length === 0) throw new Error(`the claim ${name} has no snapshot ${snapshot}`);
    return { source: { volume: volume.metadata.name, snapshot }, nodes };
  }
}
