import { formatTime } from '#machinery';
import { descendsFrom } from './generations';
import {
  copyAgeMs,
  freshestCopy,
  hasIntactCopy,
  isPrimaryLost,
  type IsReady,
  missingSnapshots,
  type SnapshotCopy,
  snapshotCopies,
  strandedSnapshots,
} from './health';
import { type CopyStatus, type ReplicatedVolume } from './objects';
import { parseSnapshot } from './snapshot-names';

interface VolumeProblem {
  readonly reason: 'PrimaryLost' | 'PrimaryFails' | 'VolumeFull' | 'WritesLost' | 'WritesKept' | 'StandbyBehind';
  /** Has times and no ages, so that it stays the same while the problem lasts. */
  readonly summary: string;
  /** Its commands work as they are printed, apart from the name of a backup. */
  readonly nextStep: string;
}

const MAX_HEALTHY_AGE_MS = 60_000;
const FULL_SHARE = 0.95;

/**
 * The problems of a volume, the most serious first. The volume of a deleted claim has none.
 * @param lineage the ID of the cluster's last recovery, if the caller knows it
 */
export function findVolumeProblems(
  volume: ReplicatedVolume,
  isReady: IsReady,
  now: number,
  lineage = volume.spec.lineage,
): VolumeProblem[] {
  if (volume.spec.deletedAt !== undefined) return [];
  const outage = findOutage(volume, isReady, now);
  if (outage !== undefined && isBehindDisks(volume, lineage)) {
    const summary = 'its object is from before the recovery, and is being compared with the disks';
    return [{ reason: outage.reason, summary, nextStep: 'wait a few seconds, and run nestor status again' }];
  }
  if (outage !== undefined) return [outage, findUnconfirmedLoss(volume) ?? [], findKeptWrites(volume) ?? []].flat();
  if (volume.spec.source !== undefined) return [];
  const others = [
    findFullness(volume),
    findUnconfirmedLoss(volume),
    findKeptWrites(volume),
    findLag(volume, isReady, now),
  ];
  return others.flatMap((problem) => problem ?? []);
}

/** How commands name the volume. */
export function volumeArgument({ metadata, spec }: ReplicatedVolume): string {
  return spec.isReleased ? metadata.name : spec.claim;
}

/** Whether the spec is still from before a recovery, and may name the wrong primary. Advice based on it could destroy newer data. */
function isBehindDisks({ spec, status }: ReplicatedVolume, lineage: string | undefined): boolean {
  const isLater = (copy: CopyStatus): boolean => copy.lineage === lineage && descendsFrom(copy, spec);
  return spec.lineage !== lineage || (spec.awaitsPrimary === true && Object.values(status.copies).some(isLater));
}

function findOutage(volume: ReplicatedVolume, isReady: IsReady, now: number): VolumeProblem | undefined {
  const { primary, source } = volume.spec;
  const { error, isWritable } = volume.status.copies[primary] ?? {};
  if (error !== undefined && (isWritable || source !== undefined) && isReady(primary)) {
    const check = `expand the claim if its quota is exceeded; otherwise check the pool's free space, and dmesg, on ${primary}`;
    const giveUp = source?.localVolume === undefined ? 'delete the claim' : adviseGivingUp(volume);
    return {
      reason: 'PrimaryFails',
      summary: `${primary} reports: ${error}`,
      nextStep: source === undefined ? check : `${check}; if the source of the volume is gone, ${giveUp}`,
    };
  }
  return isPrimaryLost(volume, isReady) ? describeLostPrimary(volume, isReady, now) : undefined;
}

function adviseGivingUp({ metadata, spec }: ReplicatedVolume): string {
  return spec.isReleased
    ? `run nestor volume discard ${metadata.name}`
    : `run nestor server backup restore <backup> --claim ${spec.claim} --overwrite`;
}

function describeLostPrimary(volume: ReplicatedVolume, isReady: IsReady, now: number): VolumeProblem {
  const { primary, standbys, policy } = volume.spec;
  const { copies } = volume.status;
  const error = isReady(primary) ? copies[primary]?.error : undefined;
  const cause = error === undefined ? `its machine ${primary} does not respond` : `${primary} reports: ${error}`;
  const repair = error === undefined ? `bring ${primary} back` : `mount the disk that had the pool of ${primary}`;
  const problem = (copy: string, step: string): VolumeProblem => ({
    reason: 'PrimaryLost',
    summary: `${cause}, and ${copy}`,
    nextStep: `${repair}, or ${step}`,
  });
  const promote = `run nestor volume promote ${volumeArgument(volume)}`;
  const best = freshestCopy([volume], isReady, now);
  if (best !== undefined) {
    const state = best.ageMs === 0 ? 'is current' : `has the writes until ${formatTime(now - best.ageMs)}`;
    const limit = policy.failoverMaxAgeSeconds;
    const note = limit
      ? `; failover is automatic only if the node sends no heartbeats, and while the copy is at most ${limit} s old`
      : '';
    return problem(`the ${best.isDamaged ? 'damaged ' : ''}copy on ${best.node} ${state}`, promote + note);
  }
  const giveUp = `if all copies are lost, ${adviseGivingUp(volume)}`;
  // After a recovery, a standby that has not rejoined has no status.
  const down =
    freshestCopy([volume], () => true, now)?.node ?? standbys.find((node) => !isReady(node) && !copies[node]);
  if (down !== undefined)
    return problem(`${down}, which has a copy, is not ready`, `bring ${down} back and ${promote}; ${giveUp}`);
  const latest = latestOf(snapshotCopies(volume).filter(({ node }) => isReady(node)));
  if (latest === undefined) return problem('no other machine has a copy', giveUp);
  const rollback = `run nestor volume rollback ${volumeArgument(volume)} ${latest.name}`;
  return problem(`${latest.node} has only a snapshot of ${timeOf(latest)}`, rollback);
}

function findFullness({ spec, status }: ReplicatedVolume): VolumeProblem | undefined {
  if ((status.copies[spec.primary]?.usedBytes ?? 0) < FULL_SHARE * spec.bytes) return undefined;
  return {
    reason: 'VolumeFull',
    summary: 'it is full',
    nextStep: "delete files, or raise the claim's storage request",
  };
}

function findUnconfirmedLoss(volume: ReplicatedVolume): VolumeProblem | undefined {
  const { copies } = volume.status;
  // A node that has returned with its data reports a kept snapshot instead.
  const losses = volume.spec.losses?.filter(({ node, generation }) => copies[node]?.wasPrimaryIn !== generation);
  const loss = losses?.[0];
  if (loss === undefined) return undefined;
  return {
    reason: 'WritesLost',
    summary: `it has failed over, and lacks any writes that ${losses!.map(({ node, after }) => `${node} took after ${after}`).join(', or that ')}`,
    nextStep: `bring ${loss.node} back with its disk, which keeps them in a snapshot, or run nestor volume accept-loss ${volumeArgument(volume)}`,
  };
}

function findKeptWrites(volume: ReplicatedVolume): VolumeProblem | undefined {
  const { spec, status } = volume;
  const kept = snapshotCopies(volume).filter(({ kind }) => kind === 'kept');
  const all = status.copies[spec.primary]?.isWritable ? [...kept, ...strandedSnapshots(volume)] : kept;
  const latest = latestOf(all);
  if (latest === undefined) return undefined;
  const [target, more] = [`${volumeArgument(volume)} ${latest.name}`, new Set(all.map(({ name }) => name)).size - 1];
  const look = spec.isReleased
    ? ''
    : `look at it with nestor volume restore ${target} --as kept-${timeOf(latest).replace(/\D/g, '')}. Then `;
  return {
    reason: 'WritesKept',
    summary: `${latest.node} has kept a snapshot aside since ${timeOf(latest)}, with earlier writes that the volume lacks${more > 0 ? ` (and ${more} more)` : ''}`,
    nextStep: `${look}give it up with nestor volume delete-snapshot ${target}, or put it in the place of the present data with nestor volume rollback ${target}`,
  };
}

function findLag(volume: ReplicatedVolume, isReady: IsReady, now: number): VolumeProblem | undefined {
  const { standbys, policy } = volume.spec;
  const { copies } = volume.status;
  const describe = (node: string): string | undefined => {
    if (!isReady(node)) return `${node} is not ready`;
    const ageMs = copyAgeMs(copies[node], true, now);
    const isCurrent = hasIntactCopy(volume, node) && ageMs <= MAX_HEALTHY_AGE_MS;
    const isOverdue = (snapshot: string): boolean => now - parseSnapshot(snapshot).time > MAX_HEALTHY_AGE_MS;
    if (isCurrent && !missingSnapshots(volume, node).some(isOverdue)) return undefined;
    if (copies[node]?.error !== undefined) return `${node} reports: ${copies[node].error}`;
    if (isCurrent) return `${node} is still copying named snapshots`;
    if (copies[node]?.isDamaged) return `the copy on ${node} is damaged, and is being replaced`;
    return `${node} is ${ageMs === Infinity ? 'receiving its first copy' : 'more than a minute behind'}`;
  };
  const behind = standbys.filter((node) => describe(node) !== undefined);
  if (standbys.length - behind.length >= policy.standbys) return undefined;
  return {
    reason: 'StandbyBehind',
    summary: `it lacks a current standby: ${behind.map(describe).join('; ') || 'no other server has a pool with room for it'}`,
    nextStep:
      behind.length > 0
        ? `wait while it catches up, or check ${behind.join(' and ')}; after a minute of failure, another server gets a copy`
        : 'join another server, or run nestor server config set replicatedVolumes=<larger size>',
  };
}

function latestOf(snapshots: readonly SnapshotCopy[]): SnapshotCopy | undefined {
  return snapshots.toSorted((a, b) => parseSnapshot(b.snapshot).time - parseSnapshot(a.snapshot).time)[0];
}

function timeOf({ snapshot }: SnapshotCopy): string {
  return formatTime(parseSnapshot(snapshot).time);
}
