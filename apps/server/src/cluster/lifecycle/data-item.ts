import { type Deletion } from '#plans';

/** Data of which a server may have the last copy. */
export interface DataItem {
  readonly kind:
    | 'local-volume'
    | 'held-volume'
    | 'only-copy'
    | 'unknown-copy'
    | 'kept-snapshot'
    | 'named-snapshot'
    | 'deleted-claim';
  /** The name of the PersistentVolume, or the path of a local volume on this machine. */
  readonly volume: string;
  /** `namespace/name`, if known. */
  readonly claim?: string;
  /** True for a local volume that no PersistentVolumeClaim is bound to. `claim` is then its former claim, which may use another volume now. */
  readonly isUnbound?: boolean;
  /** For the kinds of snapshots: the name in the pool. */
  readonly snapshot?: string;
  /** The name that somebody gave a named snapshot. */
  readonly name?: string;
}

export function describeItem({ kind, volume, claim, snapshot, name: given, isUnbound }: DataItem): string {
  if (isUnbound)
    return `the local volume ${volume}, which has no claim${claim ? `; it has former files of ${claim}` : ''}`;
  const name = claim ?? volume;
  const descriptions: Record<DataItem['kind'], string> = {
    'local-volume': claim === undefined ? `the local volume ${volume}` : `the local volume of ${claim} (${volume})`,
    'held-volume': `the restored volume ${volume}, which waits for its machine`,
    'only-copy': `the copy of ${name}, which may be the only one with its last writes`,
    'unknown-copy': `the copy ${volume}${claim === undefined ? '' : ` of ${claim}`}, which the cluster does not know`,
    'kept-snapshot': `the kept snapshot ${snapshot} of ${name}`,
    'named-snapshot': `the named snapshot ${given ?? snapshot} of ${name}`,
    'deleted-claim': `the retained data of the deleted claim ${name}`,
  };
  return descriptions[kind];
}

/** Backups have the present data of claims. They have neither snapshots nor data without a claim. */
export function toDeletion(item: DataItem): Deletion {
  const { kind, claim, isUnbound } = item;
  const what = describeItem(item);
  if (kind === 'held-volume') return { what, wayBack: 'nestor server backup restore <backup> --node <machine>' };
  if (claim === undefined || isUnbound || (kind !== 'local-volume' && kind !== 'only-copy')) return { what };
  return { what, wayBack: `nestor server backup restore <backup> --claim ${claim} --overwrite, if a backup has it` };
}
