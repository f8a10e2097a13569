import { formatTime } from '#machinery';
import {
  copyAgeMs,
  type CopyStatus,
  descendsFrom,
  freshestCopy,
  hasIntactCopy,
  isPrimaryLost,
  missingSnapshots,
  parseSnapshot,
  type ReplicatedVolume,
  type SnapshotCopy,
  snapshotCopies,
  strandedSnapshots,
  volumeArgument,
} from '#volumes/replicated';
import { type ObjectName, type Problem, type ProblemId } from './problem';
import { createProblem, type ProblemDetails } from './create-problem';
import { quote } from './evidence';
import { claimDataRef, claimRef } from './subjects';
import { type Params } from './texts/definitions';

export interface VolumeProblem extends Problem {
  /** The reason in the claim's condition. It stays the same while the details of a problem change. */
  readonly reason: 'PrimaryLost' | 'PrimaryFails' | 'VolumeFull' | 'WritesLost' | 'WritesKept' | 'StandbyBehind';
}

/** What the problems of a volume depend on, besides its object. */
export interface VolumeSurroundings {
  readonly isReady: (node: string) => boolean;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** The names of the servers that have a pool. Without them, a missing standby is blamed on the room in the pools. */
  readonly pools?: readonly string[];
  /** The ID of the last `nestor server recover`. A ReplicatedVolume with another ID may name an outdated primary. Undefined skips that check. */
  readonly lineage: string | undefined;
  /** Returns the URL of the backup from which to restore a claim. Without it, the user has to fill in a backup. */
  readonly findBackup?: (claim: string) => string;
}

const MAX_HEALTHY_AGE_MS = 60_000;
const FULL_SHARE = 0.95;
const MIB = 2 ** 20;

/** The problems of a replicated volume, the most serious first. The volume of a deleted claim has none. */
export function findVolumeProblems(volume: ReplicatedVolume, surroundings: VolumeSurroundings): VolumeProblem[] {
  return volume.spec.deletedAt === undefined ? new VolumeInspection(volume, surroundings).findProblems() : [];
}

/** The parameters of the step that doubles a claim of this size. */
export function describeGrowth({ namespace = '', name }: ObjectName, bytes: number) {
  const mebibytes = Math.ceil((2 * bytes) / MIB);
  const newSize = mebibytes % 1024 === 0 ? `${mebibytes / 1024}Gi` : `${mebibytes}Mi`;
  const patch = JSON.stringify({ spec: { resources: { requests: { storage: newSize } } } });
  return { namespace, claim: name, newSize, patch };
}

/** The texts have times instead of ages, so that a claim's condition is not rewritten while a problem lasts. */
class VolumeInspection {
  constructor(
    private readonly volume: ReplicatedVolume,
    private readonly surroundings: VolumeSurroundings,
  ) {}

  findProblems(): VolumeProblem[] {
    const outage = this.findOutage();
    if (outage !== undefined && this.isBehindDisks()) return [this.create(outage.reason, 'volume-being-compared', {})];
    if (outage === undefined && this.volume.spec.source !== undefined) return [];
    const problems = outage
      ? [outage, this.findUnconfirmedLoss(), this.findKeptWrites()]
      : [this.findFullness(), this.findUnconfirmedLoss(), this.findKeptWrites(), this.findMissingStandby()];
    return problems.filter((problem) => problem !== undefined);
  }

  private create<Id extends ProblemId>(
    reason: VolumeProblem['reason'],
    id: Id,
    params: Params<Id>,
    details?: ProblemDetails,
  ): VolumeProblem {
    const { claim, isReleased } = this.volume.spec;
    const subject = isReleased ? claimDataRef(claim) : claimRef(claim);
    const forSteps = { target: volumeArgument(this.volume), namespace: subject.namespace };
    return { ...createProblem(id, subject, { ...forSteps, ...params }, details), reason };
  }

  /** Whether the spec is still from before a recovery, and may name the wrong primary. Advice based on it could destroy newer data. */
  private isBehindDisks(): boolean {
    const { spec, status } = this.volume;
    const { lineage = spec.lineage } = this.surroundings;
    const isLater = (copy: CopyStatus): boolean => copy.lineage === lineage && descendsFrom(copy, spec);
    return spec.lineage !== lineage || (spec.awaitsPrimary === true && Object.values(status.copies).some(isLater));
  }

  private findOutage(): VolumeProblem | undefined {
    const { isReady } = this.surroundings;
    const { primary, source } = this.volume.spec;
    const { error, isWritable } = this.volume.status.copies[primary] ?? {};
    if (error !== undefined && (isWritable || source !== undefined) && isReady(primary)) {
      const details = { evidence: quote('error', error) };
      if (source === undefined) return this.create('PrimaryFails', 'volume-primary-failing', { primary }, details);
      // The claim of a copy from a snapshot has never had data, so no backup has any.
      const wayOut = source.localVolume === undefined ? {} : this.describeWayOut();
      return this.create('PrimaryFails', 'volume-seeding-failing', { primary, ...wayOut }, details);
    }
    return isPrimaryLost(this.volume, isReady) ? this.describeLostPrimary() : undefined;
  }

  private describeLostPrimary(): VolumeProblem {
    const { volume } = this;
    const { isReady, now } = this.surroundings;
    const { primary, standbys } = volume.spec;
    const { copies } = volume.status;
    const error = isReady(primary) ? copies[primary]?.error : undefined;
    const cause = error === undefined ? quote('status', `${primary} is not ready`) : quote('error', error);
    const best = freshestCopy([volume], isReady, now);
    if (best !== undefined) {
      const damage = best.isDamaged ? `some files of the copy on ${best.node} cannot be read` : undefined;
      const limit = volume.spec.policy.failoverMaxAgeSeconds;
      const rule = `failover is automatic only if the node sends no heartbeats, and while the copy is at most ${limit} s old`;
      const details = { evidence: [...cause, ...quote('status', damage), ...(limit ? quote('spec', rule) : [])] };
      // A copy can still report that it is current, which a lost primary cannot confirm.
      const time = formatTime(now - copyAgeMs(copies[best.node], false, now));
      return this.create('PrimaryLost', 'volume-primary-lost', { primary, standby: best.node, time }, details);
    }
    // After a recovery, a standby that has not rejoined has no status.
    const silentHolder =
      freshestCopy([volume], () => true, now)?.node ?? standbys.find((node) => !isReady(node) && !copies[node]);
    const latest = findLatest(snapshotCopies(volume).filter(({ node }) => isReady(node)));
    if (silentHolder === undefined && latest !== undefined) {
      const params = { primary, holder: latest.node, time: formatSnapshotTime(latest), snapshot: latest.name };
      return this.create('PrimaryLost', 'volume-only-snapshot-left', params, { evidence: cause });
    }
    const machines = [primary, silentHolder ?? []].flat().join(', ');
    return this.create(
      'PrimaryLost',
      'volume-no-copy-available',
      { machines, ...this.describeWayOut() },
      { evidence: cause },
    );
  }

  /** The parameters of the step for a volume whose data is lost for good. */
  private describeWayOut(): { discardedVolume: string } | { restoredClaim: string; backup: string } {
    const { metadata, spec } = this.volume;
    const backup = this.surroundings.findBackup?.(spec.claim) ?? '<backup>';
    return spec.isReleased ? { discardedVolume: metadata.name } : { restoredClaim: spec.claim, backup };
  }

  private findFullness(): VolumeProblem | undefined {
    const { spec, status } = this.volume;
    const isFull = (status.copies[spec.primary]?.usedBytes ?? 0) >= FULL_SHARE * spec.bytes;
    const growth = spec.isReleased ? {} : describeGrowth(claimRef(spec.claim), spec.bytes);
    return isFull ? this.create('VolumeFull', 'volume-full', growth) : undefined;
  }

  private findUnconfirmedLoss(): VolumeProblem | undefined {
    const { spec, status } = this.volume;
    // A node that has returned with its data reports a kept snapshot instead.
    const [loss, ...others] = (spec.losses ?? []).filter(
      ({ node, generation }) => status.copies[node]?.wasPrimaryIn !== generation,
    );
    if (loss === undefined) return undefined;
    const further = others.map(({ node, after }) => `it also lacks any writes that ${node} took after ${after}`);
    const params = { machine: loss.node, time: loss.after };
    return this.create('WritesLost', 'volume-writes-lost', params, { evidence: quote('status', ...further) });
  }

  private findKeptWrites(): VolumeProblem | undefined {
    const { volume } = this;
    const { spec, status } = volume;
    const kept = snapshotCopies(volume).filter(({ kind }) => kind === 'kept');
    const all = status.copies[spec.primary]?.isWritable ? [...kept, ...strandedSnapshots(volume)] : kept;
    const latest = findLatest(all);
    if (latest === undefined) return undefined;
    const time = formatSnapshotTime(latest);
    return this.create('WritesKept', 'volume-writes-kept', {
      holder: latest.node,
      time,
      count: new Set(all.map(({ name }) => name)).size,
      snapshot: latest.name,
      copyName: spec.isReleased ? undefined : `kept-${time.replace(/\D/g, '')}`,
    });
  }

  private findMissingStandby(): VolumeProblem | undefined {
    const { standbys, policy } = this.volume.spec;
    const { pools, isReady } = this.surroundings;
    const behind = standbys.filter((node) => this.describeLag(node) !== undefined);
    if (standbys.length - behind.length >= policy.standbys) return undefined;
    const severity = 'warning';
    if (behind.length > 0) {
      const machines = behind.join(', ');
      if (behind.every((node) => this.isReceivingFirstCopy(node)))
        return this.create('StandbyBehind', 'volume-first-copy-running', { machines });
      const evidence = quote('status', ...behind.map((node) => this.describeLag(node)));
      return this.create('StandbyBehind', 'volume-standby-behind', { machines }, { severity, evidence });
    }
    const servers = pools?.filter(isReady).length ?? Infinity;
    const copies = policy.standbys + 1;
    if (servers >= copies) return this.create('StandbyBehind', 'volume-no-room-for-standby', {}, { severity });
    return this.create('StandbyBehind', 'volume-needs-more-servers', { copies, servers }, { severity });
  }

  private isReceivingFirstCopy(node: string): boolean {
    const { snapshot, error } = this.volume.status.copies[node] ?? {};
    return this.surroundings.isReady(node) && snapshot === undefined && error === undefined;
  }

  /** Undefined if the standby is current. */
  private describeLag(node: string): string | undefined {
    const { volume } = this;
    const { isReady, now } = this.surroundings;
    if (!isReady(node)) return `${node} is not ready`;
    const copy = volume.status.copies[node];
    const ageMs = copyAgeMs(copy, true, now);
    const isCurrent = hasIntactCopy(volume, node) && ageMs <= MAX_HEALTHY_AGE_MS;
    const isOverdue = (snapshot: string): boolean => now - parseSnapshot(snapshot).time > MAX_HEALTHY_AGE_MS;
    if (isCurrent && !missingSnapshots(volume, node).some(isOverdue)) return undefined;
    if (copy?.error !== undefined) return `${node} reports: ${copy.error}`;
    if (isCurrent) return `${node} is still copying named snapshots`;
    if (copy?.isDamaged) return `the copy on ${node} is damaged, and is being replaced`;
    return `${node} is ${ageMs === Infinity ? 'receiving its first copy' : 'more than a minute behind'}`;
  }
}

function findLatest(snapshots: readonly SnapshotCopy[]): SnapshotCopy | undefined {
  return snapshots.toSorted((a, b) => parseSnapshot(b.snapshot).time - parseSnapshot(a.snapshot).time)[0];
}

function formatSnapshotTime({ snapshot }: SnapshotCopy): string {
  return formatTime(parseSnapshot(snapshot).time);
}
