import { formatDuration, formatTime } from '#machinery';
import { type CopyStatus, type ReplicatedVolume } from './objects';
import { parseSnapshot } from './snapshot-names';

type Volume = Pick<ReplicatedVolume, 'spec' | 'status'>;
type IsReady = (node: string) => boolean;

interface VolumeProblem {
  readonly reason: 'PrimaryLost' | 'PrimaryFails' | 'VolumeFull' | 'StandbyBehind';
  /** Has times and no ages, so that it stays the same while the problem lasts. */
  readonly summary: string;
  readonly nextStep: string;
}

const MAX_HEALTHY_AGE_MS = 60_000;
const FULL_SHARE = 0.95;

/** A standby has every write that is older than this. Infinite if it has no copy. */
export function copyAgeMs(copy: CopyStatus | undefined, isReady: boolean, now: number): number {
  if (copy?.snapshot === undefined) return Infinity;
  if (copy.isCurrent && isReady) return 0;
  return Math.max(0, now - (copy.asOf === undefined ? parseSnapshot(copy.snapshot).time : Date.parse(copy.asOf)));
}

export function describeAge(ms: number): string {
  if (ms === Infinity) return 'not following yet';
  return ms === 0 ? 'current' : `${formatDuration(Math.ceil(ms / 1000) * 1000)} old`;
}

/** Whether a failover is allowed. Otherwise a planned move is possible, which loses nothing. */
export function isPrimaryLost({ spec, status: { copies } }: Volume, isReady: IsReady): boolean {
  const witnesses = spec.standbys.filter(isReady).map((node) => copies[node]);
  const isCutOff = (copy?: CopyStatus): boolean => copy?.generation === spec.generation && copy.isCutOff === true;
  return (
    !isReady(spec.primary) ||
    copies[spec.primary]?.error !== undefined ||
    (witnesses.length > 0 && witnesses.every(isCutOff))
  );
}

/** Whether the node has a complete copy, without writes that the current generation lacks. */
export function isPromotable({ spec, status: { copies } }: Volume, node: string): boolean {
  return node !== spec.primary && copies[node]?.generation === spec.generation && copies[node].snapshot !== undefined;
}

/** The ready node with the youngest copy of all these volumes. */
export function freshestCopy(
  volumes: readonly Volume[],
  isReady: IsReady,
  now: number,
): { readonly node: string; readonly ageMs: number } | undefined {
  return Object.keys(volumes[0]?.status.copies ?? {})
    .filter((node) => isReady(node) && volumes.every((volume) => isPromotable(volume, node)))
    .map((node) => ({
      node,
      ageMs: Math.max(...volumes.map(({ status }) => copyAgeMs(status.copies[node], true, now))),
    }))
    .sort((a, b) => a.ageMs - b.ageMs)[0];
}

/** The most serious problem of a volume. */
export function findVolumeProblem(volume: Volume, isReady: IsReady, now: number): VolumeProblem | undefined {
  const { primary, standbys, policy, bytes, source } = volume.spec;
  const { copies } = volume.status;
  const { error, isWritable, usedBytes = 0 } = copies[primary] ?? {};
  if (error !== undefined && (isWritable || source !== undefined) && isReady(primary))
    return {
      reason: 'PrimaryFails',
      summary: `${primary} reports: ${error}`,
      nextStep: `expand the claim if its quota is exceeded; otherwise check the pool's free space, and dmesg, on ${primary}`,
    };
  if (isPrimaryLost(volume, isReady)) return describeLoss(volume, isReady, now);
  if (source !== undefined) return undefined;
  if (usedBytes >= FULL_SHARE * bytes)
    return {
      reason: 'VolumeFull',
      summary: 'it is full',
      nextStep: "delete files, or raise the claim's storage request",
    };
  const age = (node: string): number => copyAgeMs(copies[node], isReady(node), now);
  const behind = standbys.filter((node) => !isReady(node) || age(node) > MAX_HEALTHY_AGE_MS);
  if (standbys.length - behind.length >= policy.standbys) return undefined;
  const details = behind.map((node) => {
    if (!isReady(node)) return `${node} is not ready`;
    if (copies[node]?.error !== undefined) return `${node} reports: ${copies[node].error}`;
    return `${node} is ${age(node) === Infinity ? 'receiving its first copy' : 'more than a minute behind'}`;
  });
  return {
    reason: 'StandbyBehind',
    summary: `it lacks a current standby: ${details.join('; ') || 'no other server has a pool with room for it'}`,
    nextStep:
      behind.length > 0
        ? `wait while it catches up, or check ${behind.join(' and ')}; after five minutes of failure, another server gets a copy`
        : 'join another server, or run nestor server config set replicatedVolumes=<larger size>',
  };
}

function describeLoss(volume: Volume, isReady: IsReady, now: number): VolumeProblem {
  const { claim, primary, policy } = volume.spec;
  const error = isReady(primary) ? volume.status.copies[primary]?.error : undefined;
  const cause = error === undefined ? `its machine ${primary} does not respond` : `${primary} reports: ${error}`;
  const repair = error === undefined ? `bring ${primary} back` : `mount the disk that had the pool of ${primary}`;
  const problem = (copy: string, step: string): VolumeProblem => ({
    reason: 'PrimaryLost',
    summary: `${cause}, and ${copy}`,
    nextStep: `${repair}, or ${step}`,
  });
  const promote = `run nestor volume promote ${claim}`;
  const best = freshestCopy([volume], isReady, now);
  if (best === undefined) {
    const restore = `if all copies are lost, run nestor server backup restore <backup> --claim ${claim} --overwrite`;
    const down = freshestCopy([volume], () => true, now)?.node;
    if (down === undefined) return problem('no other machine has a copy', restore);
    return problem(`${down}, which has a copy, is not ready`, `bring ${down} back and ${promote}; ${restore}`);
  }
  const state = best.ageMs === 0 ? 'is current' : `has the writes until ${formatTime(now - best.ageMs)}`;
  const limit = policy.failoverMaxAgeSeconds;
  const note = limit
    ? `; failover is automatic only for a silent Node, and a copy at most ${limit} s older than its last heartbeat`
    : '';
  return problem(`the copy on ${best.node} ${state}`, promote + note);
}
