import { type DataDirectory, describeVolumes, recordedClaim, someOf, storedVolumes } from '#cluster';
import { readOptional } from '#host';
import { type Deletion } from '#plans';

/** What a purge deletes, and what the restore of a snapshot replaces. */
export interface ClusterData {
  /** The contents of `cluster.json`, whose ID tells the cluster from a later one in the same directory. Absent without a cluster. */
  readonly identity?: string;
  /** Paths. Volumes in a container, or in the user namespace of a cluster without root, may be missing. */
  readonly volumes: readonly string[];
}

export async function readClusterData({ clusterFile, nodes }: DataDirectory): Promise<ClusterData> {
  const identity = await readOptional(clusterFile);
  try {
    return { identity, volumes: storedVolumes(nodes) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
    return { identity, volumes: [] };
  }
}

export function listDeletions({ identity, volumes }: ClusterData): Deletion[] {
  if (identity === undefined && volumes.length === 0) return [];
  const wayBack = 'nestor snapshot restore, if nestor snapshot save has saved it';
  const claims = volumes.flatMap((path) => recordedClaim(path) ?? []);
  const ofClaims = claims.length === 0 ? '' : `, of the claims ${someOf(claims)}`;
  const named = volumes.length === 0 ? '' : `${ofClaims}: ${describeVolumes(volumes)}`;
  return [
    { what: "the cluster's objects, keys and settings", wayBack },
    { what: `the data of all its local volumes${named}`, wayBack },
  ];
}
