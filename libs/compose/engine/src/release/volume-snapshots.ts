// A Job may migrate data, and no rollback undoes that. So a release first takes a VolumeSnapshot of each replicated volume.
import { type PersistentVolumeClaim } from '#api';
import { labelValue, objectId } from '#compose';
import { type ReleaseStatus } from '#compose/releases';
import { compareText, type DeepReadonly, ignoring, keyOf, objectKey, pollUntil, UserError } from '#machinery';
import { localPath, volumeAnnotations } from '#volumes';
import { replicated, volumeSnapshots } from '#volumes/replicated';
import { type Snapshot } from '../control/snapshot';
import { isClaim, type LiveObject, POLL_MS, type ProjectObjects } from '../state/project-objects';
import { listVolumes } from '../state/retained-data';
import { type ApiSession } from '../state/session';
import { type ReleaseJob } from './release-job';
import { type Rollout } from './rollout';

const snapshotLabel = 'compose.nestor.dev/snapshot-of';
const SNAPSHOT_LIMIT_MS = 120_000;
const KEPT_SNAPSHOTS = 3;
/** Damage may be noticed only after several more deploys. A volume can have 32 named snapshots. */
const RECENT = { ageMs: 24 * 3_600_000, count: 20 };

/** The classes that the servers create. A team's member may not read which driver a class has. */
const driversOfClasses = new Map<string | undefined, string>([
  ['local-path', localPath.provisioner],
  ['replicated', replicated.driver],
  ['replicated-failover', replicated.driver],
]);

type Snapshots = NonNullable<ReleaseStatus['snapshots']>;

/** The step that takes the snapshots of a release. Undefined if it needs none. */
export async function planSnapshots(
  session: ApiSession,
  { id, content, journal }: ReleaseJob,
  rollout: Rollout,
  now: Snapshot,
): Promise<(() => Promise<void>) | undefined> {
  if (content instanceof Error || content.flags.snapshot === false) return undefined;
  // An undeleted claim has the project's data, but becomes the project's own only in this release.
  const others = rollout.objects.filter((one) => isClaim(one) && !now.owned.map(objectId).includes(objectId(one)));
  const adopted = await Promise.all(others.map(({ kind, metadata }) => session.objects.find(kind, metadata.name)));
  const claims = await findReplicatedClaims(session, [...now.owned, ...adopted.filter((one) => one !== undefined)]);
  if (claims.length === 0) return undefined;
  return async () => {
    const snapshots = await takeVolumeSnapshots(session.objects, claims, `${journal.status.number}-${id.slice(0, 5)}`);
    for (const { claim, snapshot } of snapshots) session.reporter.say(`Volume ${claim} has the snapshot ${snapshot}`);
    await journal.save({ snapshots });
  };
}

/** A claim names its driver only if it was provisioned, and not if it was restored, migrated or undeleted. Then the servers know it. */
export async function findReplicatedClaims(
  session: ApiSession,
  existing: readonly LiveObject[],
): Promise<DeepReadonly<PersistentVolumeClaim>[]> {
  const bound = (existing.filter(isClaim) as DeepReadonly<PersistentVolumeClaim>[]).filter(
    ({ metadata, status }) => status?.phase === 'Bound' && metadata?.deletionTimestamp === undefined,
  );
  const drivers = bound.map(
    ({ metadata, spec }) =>
      metadata?.annotations?.[volumeAnnotations.storageProvisioner] ?? driversOfClasses.get(spec?.storageClassName),
  );
  const volumes = drivers.includes(undefined) ? await listVolumes(session) : undefined;
  const listed = typeof volumes === 'object' ? volumes.items.filter(({ kind }) => kind === 'replicated') : [];
  return bound.filter(
    (one, index) => drivers[index] === replicated.driver || listed.some(({ claim }) => claim === keyOf(one)),
  );
}

/**
 * Can be repeated. Rejects with `UserError` if a snapshot cannot be taken.
 * @param suffix tells this release's snapshots from others
 */
export function takeVolumeSnapshots(
  { client, clock, namespace, project }: ProjectObjects,
  claims: readonly DeepReadonly<PersistentVolumeClaim>[],
  suffix: string,
): Promise<Snapshots> {
  const take = async ({ metadata: { name: claim = '', uid = '' } = {} }: DeepReadonly<PersistentVolumeClaim>) => {
    const key = { namespace, name: `${claim}.before-${suffix}` };
    // Otherwise the snapshot would keep the space of a deleted claim reserved.
    const ownerReferences = [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', name: claim, uid }];
    const metadata = { ...key, labels: { [snapshotLabel]: labelValue(project) }, ownerReferences };
    await ignoring(
      client.create(volumeSnapshots, { metadata, spec: { source: { persistentVolumeClaimName: claim } } }),
      'AlreadyExists',
    );
    let cause = 'it is not ready after two minutes; see nestor volume list';
    const ready = await pollUntil(clock, { timeoutMs: SNAPSHOT_LIMIT_MS, intervalMs: POLL_MS }, async () => {
      const snapshot = await client.get(volumeSnapshots, key);
      cause = snapshot.status?.error?.message ?? cause;
      return snapshot.status?.readyToUse === true && snapshot;
    });
    if (ready !== undefined) return { claim, snapshot: `${replicated.apiSnapshotPrefix}${ready.metadata?.uid}` };
    // Delete the request: a snapshot that completed later would have data from after the time that its name claims.
    await ignoring(client.delete(volumeSnapshots, key), 'NotFound');
    throw new UserError(
      `cannot take a snapshot of the volume ${claim} before the Jobs: ${cause}; --no-snapshot deploys without it`,
    );
  };
  return Promise.all(claims.map(take));
}

/** Only after a success, so that repeated attempts never remove the snapshot from before the first failure. */
export async function pruneVolumeSnapshots({ client, clock, namespace, project }: ProjectObjects): Promise<void> {
  const labelSelector = `${snapshotLabel}=${labelValue(project)}`;
  const { items } = await client.list(volumeSnapshots, { namespace, labelSelector });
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
