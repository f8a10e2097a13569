import { type ClaimIdentity, type LocalRecords } from '#volumes';
import { type ReplicatedVolume, type VolumePool } from '#volumes/replicated';

export const CLAIM = 'default/data';

export interface NodeState {
  readonly heartbeatAt: number;
  readonly notReadySince?: number;
  readonly isCordoned?: boolean;
  readonly isOutOfService?: boolean;
}

/** The contents of the store. Values are replaced, and never changed, so that `copyState` is cheap. */
export interface State {
  members: readonly string[];
  nodes: Map<string, NodeState>;
  volumes: Map<string, ReplicatedVolume>;
  pools: Map<string, VolumePool>;
  /** `node` is present for the class `local-path`. */
  claim?: ClaimIdentity & { readonly volume: string; readonly node?: string };
  /** The other PersistentVolumes, with the claim that each is bound to. */
  otherVolumes: Readonly<Record<string, string | undefined>>;
  /** The claims of local volumes that were deleted, which their nodes record. */
  releases?: readonly NonNullable<State['claim']>[];
  /** What each node has reported last. */
  localRecords: Readonly<Record<string, LocalRecords>>;
  migration?: { readonly oldClaimUid: string; readonly volume: ReplicatedVolume };
  /** The only pod of a StatefulSet. */
  pod?: { readonly uid: number; readonly node: string; readonly isTerminating?: boolean };
  isScaledDown?: boolean;
}

/** The files of a store member. */
export interface Replica {
  /** What it had when it fell behind. Absent while it is in the majority. */
  readonly behind?: {
    readonly state: State;
    readonly committed: number;
    readonly lastIndex: number;
    readonly term: number;
  };
}

export function copyState(state: State): State {
  return { ...state, nodes: new Map(state.nodes), volumes: new Map(state.volumes), pools: new Map(state.pools) };
}
