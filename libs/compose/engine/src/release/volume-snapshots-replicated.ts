// A replicated volume gets a VolumeSnapshot, which shares its blocks with the volume, and pauses nothing.
import { type PersistentVolumeClaim } from '#api';
import { labelValue } from '#compose';
import { compareText, type DeepReadonly, ignoring, objectKey, pollUntil } from '#machinery';
import { replicated, volumeSnapshots } from '#volumes/replicated';
import { POLL_MS, type ProjectObjects } from '../state/project-objects';

const snapshotLabel = 'compose.nestor.dev/snapshot-of';
const SNAPSHOT_LIMIT_MS = 120_000;
const KEPT_SNAPSHOTS = 3;
/** Damage may be noticed only after several more deploys. A volume can have 32 named snapshots. */
const RECENT = { ageMs: 24 * 3_600_000, count: 20 };

/**
 * Can be repeated.
 * @param name tells this release's snapshots from others
 * @returns the name that `nestor volume` knows, or why there is no snapshot
 */
export async function takeReplicatedSnapshot(
  { client, clock, namespace, project }: ProjectObjects,
  { metadata: { name: claim = '', uid = '' } = {} }: DeepReadonly<PersistentVolumeClaim>,
  name: string,
): Promise<{ readonly snapshot: string } | { readonly error: string }> {
  const key = { namespace, name: `${claim}.${name}` };
  // Otherwise the snapshot would keep the space of a deleted claim reserved.
  const ownerReferences = [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', name: claim, uid }];
  const metadata = { ...key, labels: { [snapshotLabel]: labelValue(project) }, ownerReferences };
  await ignoring(
    client.create(volumeSnapshots, { metadata, spec: { source: { persistentVolumeClaimName: claim } } }),
    'AlreadyExists',
  );
  let error = 'it is not ready after two minutes; see nestor volume list';
  const ready = await pollUntil(clock, { timeoutMs: SNAPSHOT_LIMIT_MS, intervalMs: POLL_MS }, async () => {
    const snapshot = await client.get(volumeSnapshots, key);
    error = snapshot.status?.error?.message ?? error;
    return snapshot.status?.readyToUse === true && snapshot;
  });
  if (ready !== undefined) return { snapshot: `${replicated.apiSnapshotPrefix}${ready.metadata?.uid}` };
  // Delete the request: a snapshot that completed later would have data from after the time that its name claims.
  await ignoring(client.delete(volumeSnapshots, key), 'NotFound');
  return { error };
}

/** Only after a success, so that repeated attempts never remove the snapshot from before the first failure. */
export async function pruneVolumeSnapshots({ client, clock, namespace, project }: ProjectObjects): Promise<void> {
  const labelSelector = `${snapshotLabel}=${labelValue(project)}`;
  // Only servers with a pool have this resource, and its roles. Nodes prune the snapshots of local volumes themselves.
  const { items = [] } =
    (await ignoring(client.list(volumeSnapshots, { namespace, labelSelector }), 'NotFound', 'Forbidden')) ?? {};
  const sorted = items.toSorted((a, b) =>
    compareText(a.metadata?.creationTimestamp ?? '', b.metadata?.creationTimestamp ?? ''),
  );
  for (const ofClaim of Map.groupBy(sorted, ({ spec }) => spec.source.persistentVolumeClaimName).values()) {
    const recent = ofClaim.filter(
      ({ metadata }) => clock.now() - Date.parse(metadata?.creationTimestamp ?? '') < RECENT.ageMs,
    );
    const kept = Math.max(KEPT_SNAPSHOTS, Math.min(RECENT.count, recent.length));
    for (const old of ofClaim.slice(0, -kept))
      await ignoring(client.delete(volumeSnapshots, objectKey(old)), 'NotFound');
  }
}
