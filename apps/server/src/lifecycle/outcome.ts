/** The result of a plan if the command must not run. Nothing has been changed. */
export interface Refusal<Reason extends string = string> {
  readonly kind: 'refusal';
  readonly reason: Reason;
  /** What is wrong, and what to do next. */
  readonly message: string;
}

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
  /** For the kinds of snapshots: the name in the pool. */
  readonly snapshot?: string;
}

export function refuse<Reason extends string>(reason: Reason, message: string): Refusal<Reason> {
  return { kind: 'refusal', reason, message };
}
