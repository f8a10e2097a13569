import { type ReplicatedVolume, type VolumePool } from '#volumes/replicated';

/** What the API says about replicated volumes. */
export interface VolumeFacts {
  /** Includes those of deleted claims. */
  readonly volumes: readonly ReplicatedVolume[];
  readonly pools: readonly VolumePool[];
  readonly readyNodes: readonly string[];
  readonly cordonedNodes?: readonly string[];
}
