export interface VolumeControllerConfig {
  /** How long the data of a deleted claim stays. 0 or absent: it is deleted at once. */
  readonly retentionMs?: number;
  /** ID of the last recovery of the store. */
  readonly lineage?: string;
}
