import { Injectable } from '@nestjs/common';
import { type Informer, type Watches } from '#controller';
import { type Stored } from '#machinery';
import {
  replicated,
  type ReplicatedVolume,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  volumeSnapshotClasses,
  type VolumeSnapshotContent,
  volumeSnapshotContents,
  volumeSnapshots,
} from '#volumes/replicated';

export type Snapshot = Stored<VolumeSnapshot>;
export type Content = Stored<VolumeSnapshotContent>;

export function contentNameOf({ metadata, spec }: Snapshot): string {
  return spec.source.volumeSnapshotContentName ?? `snapcontent-${metadata.uid}`;
}

/** The content decides, because anybody can name it in a VolumeSnapshot. */
export function isBound({ spec: { volumeSnapshotRef } }: Content, { metadata }: Snapshot): boolean {
  const { namespace, name, uid } = volumeSnapshotRef;
  return namespace === metadata.namespace && name === metadata.name && uid === metadata.uid;
}

/** The replicated volume of a content, and the name that its snapshot has or will have there. */
export function handleOf({ spec, status }: Content): { readonly volume: string; readonly name: string } {
  const planned = `${spec.source.volumeHandle}/${replicated.apiSnapshotPrefix}${spec.volumeSnapshotRef.uid}`;
  const [volume = '', name = ''] = (status?.snapshotHandle ?? spec.source.snapshotHandle ?? planned).split('/');
  return { volume, name };
}

/** The subvolume of a named snapshot. Undefined if no node reports it, or if it is being deleted. */
export function findNamed({ spec, status }: ReplicatedVolume, name: string): string | undefined {
  if (spec.isDeleted || spec.discarded?.includes(name)) return undefined;
  const copies = [status.copies[spec.primary], ...Object.values(status.copies)];
  return copies.flatMap((copy) => Object.entries(copy?.named ?? {})).find(([label]) => label === name)?.[1];
}

/** The cached objects of the VolumeSnapshot API, of all drivers. It is empty until `open`, because most clusters lack the CRDs. */
@Injectable()
export class SnapshotCache {
  private informers?: {
    readonly snapshots: Informer<VolumeSnapshot>;
    readonly contents: Informer<VolumeSnapshotContent>;
    readonly classes: Informer<VolumeSnapshotClass>;
  };

  /** Resolves when the caches have reached the revision. */
  async open(watches: Watches, key: string, revision: number): Promise<void> {
    const informers = {
      snapshots: watches.mapped(volumeSnapshots, () => [key]),
      contents: watches.mapped(volumeSnapshotContents, () => [key]),
      classes: watches.mapped(volumeSnapshotClasses, () => [key]),
    };
    const { snapshots, contents, classes } = informers;
    await Promise.all([snapshots.waitFor(0), contents.waitFor(revision), classes.waitFor(0)]);
    this.informers = informers;
  }

  close(): void {
    this.informers = undefined;
  }

  snapshots(namespace?: string): readonly Snapshot[] {
    return this.informers?.snapshots.lister.list(namespace) ?? [];
  }

  snapshot(namespace = '', name = ''): Snapshot | undefined {
    return this.informers?.snapshots.lister.get(namespace, name);
  }

  ownContents(): Content[] {
    return (this.informers?.contents.lister.list() ?? []).filter(({ spec }) => spec.driver === replicated.driver);
  }

  /** The content that the VolumeSnapshot names. It may belong to another one. */
  contentOf(snapshot: Snapshot): Content | undefined {
    return this.informers?.contents.lister.get('', contentNameOf(snapshot));
  }

  classes(): readonly Stored<VolumeSnapshotClass>[] {
    return this.informers?.classes.lister.list() ?? [];
  }
}
