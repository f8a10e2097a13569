// No rollback undoes what a migration or a new image does to the data. So a release first takes snapshots of the volumes that it may change.
import { type Job, type PersistentVolumeClaim } from '#api';
import { type Manifest, objectId } from '#compose';
import { type DeepReadonly, isConditionTrue, keyOf, objectKey, UserError } from '#machinery';
import { localPath, volumeAnnotations } from '#volumes';
import { replicated } from '#volumes/replicated';
import { listStorage } from '../control/handover';
import { type Snapshot } from '../control/snapshot';
import { isRunningJob, isWithdrawn } from '../control/workload-control';
import { isClaim, type LiveObject } from '../state/project-objects';
import { listRecords, type ReleaseRecord } from '../state/records';
import { listVolumes } from '../state/retained-data';
import { plannedRevision } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { type ApiSession } from '../state/session';
import {
  findCounterpart,
  hasPreStart,
  listClaims,
  listOtherImages,
  listServices,
  selectDataOwners,
} from './data-owners';
import { type ReleaseJob } from './release-job';
import { type Rollout } from './rollout';
import { type ClaimSnapshot, UpgradedData } from './upgraded-data';
import { takeLocalSnapshot } from './volume-snapshots-local';
import { takeReplicatedSnapshot } from './volume-snapshots-replicated';

export { pruneVolumeSnapshots } from './volume-snapshots-replicated';

type Claim = DeepReadonly<PersistentVolumeClaim>;
type VolumeKind = 'local' | 'replicated';

/**
 * Why a claim may change. The later reason includes the earlier ones.
 * - `job`: the release runs some Job. That is worth only a snapshot that costs nothing.
 * - `application`: the project's own code on it gets another image, as in most deploys. That is worth a small copy.
 * - `data`: a migration may reach it, or its owner gets another image.
 */
type Reason = 'job' | 'application' | 'data';

const kindsOfDrivers = new Map<string | undefined, VolumeKind>([
  [localPath.provisioner, 'local'],
  [replicated.driver, 'replicated'],
]);
/** The classes that the servers create. A team's member may not read which driver a class has. */
const driversOfClasses = new Map<string | undefined, string>([
  ['local-path', localPath.provisioner],
  ['replicated', replicated.driver],
  ['replicated-failover', replicated.driver],
]);

/**
 * Call it before each rollout of a release, also with `--no-snapshot`, because it notes which data owners have left their earlier image.
 * @returns the step that takes the snapshots, which can be repeated. Undefined if the release needs none, or is past that step
 */
export async function planSnapshots(
  session: ApiSession,
  job: ReleaseJob,
  rollout: Rollout,
  now: Snapshot,
): Promise<(() => Promise<void>) | undefined> {
  const { objects, reporter } = session;
  const { content, journal } = job;
  const steps = journal.status.rollout?.steps;
  if (steps?.some(({ action, state }) => action === 'snapshot' && state !== 'Done') === false) return undefined;
  const hasData = listServices(now).some((one) => listStorage(one).length > 0);
  const records = hasData ? await listRecords(objects) : [];
  const upgraded = await readUpgradedData(session, records, now);
  await upgraded?.noteBeforeRelease();
  if (content instanceof Error || content.flags.snapshot === false) return undefined;
  const reasons = findReasons(rollout, now);
  const claims = await classifyClaims(session, await findBoundClaims(session, [...reasons.keys()], now), reasons);
  if (claims.local.length + claims.replicated.length === 0) return undefined;
  const isRetry = job.spec.replaces === true || records.at(-1)?.status === 'failed';

  return async () => {
    const name = `before-${journal.status.number}-${job.id.slice(0, 5)}`;
    const snapshots: ClaimSnapshot[] = await Promise.all(
      claims.replicated.map(async (one) => {
        const claim = objectKey(one).name;
        const result = await takeReplicatedSnapshot(objects, one, name);
        if ('error' in result) throw snapshotFailure([claim], result.error);
        return { claim, snapshot: result.snapshot };
      }),
    );
    const local = claims.local.map((one) => objectKey(one).name);
    for (const [index, group] of groupByPod(local, now).entries()) {
      const snapshot = index === 0 ? name : `${name}-${index + 1}`;
      const onlyIfSmall = group.every((claim) => reasons.get(claim) !== 'data');
      const { error, isSkipped } = await takeLocalSnapshot(
        objects,
        group,
        { name: snapshot, isRetry, onlyIfSmall },
        () => {
          reporter.say(`Copying the volume ${group.join(', ')} for its snapshot`);
          return journal.save({});
        },
      );
      if (error !== undefined) throw snapshotFailure(group, error);
      if (isSkipped !== true) snapshots.push(...group.map((claim) => ({ claim, snapshot })));
    }
    for (const { claim, snapshot } of snapshots) reporter.say(`Volume ${claim} has the snapshot ${snapshot}`);
    await upgraded?.noteSnapshots(snapshots);
    if (snapshots.length > 0) await journal.save({ snapshots });
  };
}

/** Undefined without a release to return to. A damaged record must not keep the next release from replacing it. */
async function readUpgradedData(
  { objects }: ApiSession,
  records: readonly ReleaseRecord[],
  now: Snapshot,
): Promise<UpgradedData | undefined> {
  const target = records.findLast(({ status }) => status === 'deployed');
  if (target === undefined) return undefined;
  return UpgradedData.read(objects, target, now).catch((error: unknown) => {
    if (error instanceof UserError) return undefined;
    throw error;
  });
}

/** By the name of the claim. */
function findReasons(rollout: Rollout, now: Snapshot): Map<string, Reason> {
  const starting = rollout.services.flatMap(({ workload, start }) => (start === undefined ? [] : objectId(workload)));
  const planned = rollout.planned.filter((one) => starting.includes(objectId(one)));
  const services = listServices(now);
  const owners = selectDataOwners(now);
  const isOwner = (service: LiveWorkload): boolean => owners.some((one) => objectId(one) === objectId(service));
  const upgraded = services.filter((live) => {
    const wanted = findCounterpart(live, now, planned);
    return wanted !== undefined && listOtherImages(wanted, live).length > 0;
  });
  // Which image has written the data is unknown after `down`, and for a claim that was brought back.
  const listUnattended = (workloads: readonly LiveWorkload[]): string[] =>
    workloads.flatMap(listClaims).filter((claim) => !services.flatMap(listClaims).includes(claim));
  const newOwners = selectDataOwners({ owned: [...planned, ...rollout.objects], pods: [] });
  const withHooks = rollout.services.flatMap(({ workload }) => (hasPreStart(workload) ? objectId(workload) : []));
  const migrations = planned.filter(
    (one) => (one.kind === 'Job' || withHooks.includes(objectId(one))) && isUntried(one, now),
  );
  const allClaims = [...now.owned, ...rollout.objects].filter(isClaim).map((one) => objectKey(one).name);
  const claimsByReason: Record<Reason, readonly string[]> = {
    job: planned.some(({ kind }) => kind === 'Job') ? [...allClaims, ...owners.flatMap(listClaims)] : [],
    application: [...upgraded.flatMap(listClaims), ...listUnattended(planned.filter(({ kind }) => kind !== 'Job'))],
    // A migration reaches the databases through the network, whether or not the file says so.
    data: [
      ...listUnattended(newOwners.filter(({ kind }) => kind !== 'Job')),
      ...[...upgraded.filter(isOwner), ...migrations, ...(migrations.length > 0 ? owners : [])].flatMap(listClaims),
    ],
  };
  const reasons = ['job', 'application', 'data'] as const;
  return new Map(reasons.flatMap((reason) => claimsByReason[reason].map((claim) => [claim, reason])));
}

/** Whether the workload has not worked in this version yet. Each `up` runs the other Jobs again, and they have done their work. */
function isUntried(wanted: Manifest & LiveWorkload, { owned, manifests }: Snapshot): boolean {
  const isSame = (one: LiveObject): boolean => objectId(one) === objectId(wanted);
  // The manifest of a Job has the versions that its pods have run.
  const [live, present] = [owned.find(isSame), manifests.find(isSame)];
  if (live === undefined || present === undefined || isWithdrawn(live)) return true;
  const hasWorked = live.kind !== 'Job' || isRunningJob(live) || isConditionTrue((live as Job).status, 'Complete');
  return (
    !hasWorked || plannedRevision(present) !== plannedRevision(wanted) || listOtherImages(wanted, present).length > 0
  );
}

/** Also finds external claims, and undeleted ones, which become the project's own only in this release. */
async function findBoundClaims({ objects }: ApiSession, names: readonly string[], now: Snapshot): Promise<Claim[]> {
  const find = async (name: string): Promise<Claim | undefined> =>
    now.owned.find((one) => isClaim(one) && one.metadata?.name === name) ?? objects.find('PersistentVolumeClaim', name);
  const claims = (await Promise.all(names.map(find))).filter((one) => one !== undefined);
  return claims.filter(
    ({ metadata, status }) => status?.phase === 'Bound' && metadata?.deletionTimestamp === undefined,
  );
}

/**
 * The claims that get a snapshot. A claim names its driver only if it was provisioned, and not if it was restored, migrated or undeleted.
 * Then the servers know it. Only servers take snapshots of local volumes.
 */
async function classifyClaims(
  session: ApiSession,
  claims: readonly Claim[],
  reasons: ReadonlyMap<string, Reason>,
): Promise<Record<VolumeKind, Claim[]>> {
  const findDriver = ({ metadata, spec }: Claim): string | undefined =>
    metadata?.annotations?.[volumeAnnotations.storageProvisioner] ?? driversOfClasses.get(spec?.storageClassName);
  const isWorthCopy = (claim: Claim): boolean => reasons.get(objectKey(claim).name) !== 'job';
  const needsServers = claims.some(
    (one) => findDriver(one) === undefined || (findDriver(one) === localPath.provisioner && isWorthCopy(one)),
  );
  const volumes = needsServers ? await listVolumes(session) : undefined;
  const listed = typeof volumes === 'object' ? volumes.items : [];
  const findKind = (one: Claim): VolumeKind | undefined =>
    kindsOfDrivers.get(findDriver(one)) ?? listed.find(({ claim }) => claim === keyOf(one))?.kind;
  return {
    replicated: claims.filter((one) => findKind(one) === 'replicated'),
    local: volumes === 'no-servers' ? [] : claims.filter((one) => findKind(one) === 'local' && isWorthCopy(one)),
  };
}

/** The claims that one service writes to, such as a database's data and log, must be from one moment. */
function groupByPod(claims: readonly string[], now: Snapshot): string[][] {
  let groups = claims.toSorted().map((claim) => [claim]);
  const servers = listServices(now).filter((one) => one.kind !== 'Job' || isRunningJob(one));
  for (const used of servers.map(listClaims)) {
    const joined = groups.filter((group) => group.some((claim) => used.includes(claim)));
    if (joined.length > 1) groups = [joined.flat(), ...groups.filter((group) => !joined.includes(group))];
  }
  return groups;
}

function snapshotFailure(claims: readonly string[], cause: string): UserError {
  return new UserError(
    `cannot take a snapshot of the volume ${claims.join(', ')}: ${cause}. --no-snapshot deploys without it`,
  );
}
