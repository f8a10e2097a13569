// Carries a release from its start to its end. The release controller runs this, and so does the command where there is none.
import { objectId } from '#compose';
import { isFinished, type RolloutProgress } from '#compose/releases';
import { ApiError, formatTime, UserError } from '#machinery';
import { listAwaited } from '../control/lifecycle';
import { type Snapshot, takeSnapshot } from '../control/snapshot';
import { isRunningJob } from '../control/workload-control';
import { hasPods, isClaim, type LiveObject, serviceOf } from '../state/project-objects';
import { listRecords, type ReleaseRecord } from '../state/records';
import { listReleaseObjects, type LiveRelease } from '../state/release-objects';
import { type ApiSession } from '../state/session';
import { type Content } from './content';
import { openVariableRollout } from './edit-variable';
import { openFilesRollout } from './files-rollout';
import { type Journal, type StatusChange } from './journal';
import { addRecord, judge, nextNumber, OverwrittenError } from './record-release';
import { refuseNewRisks } from './release-risks';
import { RestoreRollout } from './restore-rollout';
import { type Rollout, runRollout } from './rollout';
import { selectDisturbedMigrations, waitForMigrations } from './running-migrations';
import { pruneVolumeSnapshots, findReplicatedClaims, takeVolumeSnapshots } from './volume-snapshots';
import { ReleaseRecovery } from './recovery';
import { digestWithData, type ReleaseJob, ReleaseRecorder } from './release-job';

/** Resolves when the journal has the final phase, also if the release has failed. */
export function carryOut(session: ApiSession, job: ReleaseJob): Promise<void> {
  return new ReleaseRun(session, job).run();
}

class ReleaseRun {
  private readonly journal: Journal;
  private readonly recorder: ReleaseRecorder;

  constructor(
    private readonly session: ApiSession,
    private readonly job: ReleaseJob,
  ) {
    this.journal = job.journal;
    this.recorder = new ReleaseRecorder(session, job);
  }

  async run(): Promise<void> {
    const { journal, job } = this;
    const recovery = new ReleaseRecovery(this.session, job, this.recorder);
    if (journal.status.phase !== 'Returning') {
      try {
        if (job.spec.cancel === undefined) return await this.deploy();
        // It has to clean up after the release that it has replaced, and needs a number for that.
        if (job.spec.replaces === true && journal.status.startDigest === undefined)
          await this.begin(await takeSnapshot(this.session.objects));
        await recovery.noteFailure(new UserError('The release was cancelled.'));
      } catch (error) {
        if (job.isTemporary(error)) throw error;
        if (error instanceof OverwrittenError)
          return this.end({ phase: 'Failed', number: null, failure: error.message });
        await recovery.noteFailure(error);
      }
    }
    const message = await recovery.run();
    await this.end({ phase: job.spec.cancel === undefined ? 'Failed' : 'Cancelled', message });
  }

  private async deploy(): Promise<void> {
    const { journal, session, job } = this;
    const { objects } = session;
    let now = await takeSnapshot(objects);
    if (journal.status.startDigest === undefined) await this.begin(now);
    const { content } = job;
    if (content instanceof Error) throw content;
    if (journal.status.rollout === undefined) now = await this.waitUntilSafe(content, now);
    const { rollout: progress, number } = journal.status;
    const claims =
      content.flags.snapshot === false
        ? []
        : await findReplicatedClaims(session, [...now.owned, ...(await this.findAdoptedClaims(content, now))]);
    const takeSnapshots = async (): Promise<void> => {
      const snapshots = await takeVolumeSnapshots(objects, claims, `${number}-${job.id.slice(0, 5)}`);
      for (const { claim, snapshot } of snapshots) session.reporter.say(`Volume ${claim} has the snapshot ${snapshot}`);
      await journal.save({ snapshots });
    };
    await runRollout(session, await this.openRollout(content, now, progress), {
      progress,
      waitMs: content.flags.waitTimeout * 1000,
      save: (rollout) => journal.save({ rollout }),
      takeSnapshots: claims.length > 0 ? takeSnapshots : undefined,
    });
    if (journal.status.snapshots !== undefined)
      await this.recorder.noteOnFailure('cannot remove old snapshots', () => pruneVolumeSnapshots(objects));
    await this.end(await this.recordSuccess(content));
  }

  /** Changes no service. Resolves with what runs when the rollout may begin. */
  private async waitUntilSafe(content: Content, now: Snapshot): Promise<Snapshot> {
    const { session, job, journal } = this;
    await refuseNewRisks(session.objects, content, now, job.author);
    if (content.flags.replace === true) return now;
    const rollout = await this.openRollout(content, now, undefined);
    const migrations = selectDisturbedMigrations(rollout, now);
    if (migrations.length === 0) return now;
    const names = migrations.map(serviceOf).join(', ');
    await journal.save({ message: `Waiting for ${names} of an earlier release, which is still running` });
    await waitForMigrations(session.objects, migrations, content.flags.waitTimeout * 1000);
    await journal.save({ message: null });
    return takeSnapshot(session.objects);
  }

  /** An undeleted claim has the project's data, but becomes the project's own only in this release. */
  private async findAdoptedClaims(content: Content, now: Snapshot): Promise<LiveObject[]> {
    const owned = now.owned.map(objectId);
    const others =
      content.type === 'files' ? content.objects.filter((one) => isClaim(one) && !owned.includes(objectId(one))) : [];
    const found = await Promise.all(others.map(({ kind, metadata }) => this.session.objects.find(kind, metadata.name)));
    return found.filter((one) => one !== undefined);
  }

  private async begin(now: Snapshot): Promise<void> {
    const { objects, reporter } = this.session;
    const [records, releases = []] = await Promise.all([listRecords(objects), listReleaseObjects(objects)]);
    const dependencies = await this.recorder.noteOnFailure('cannot read the order of the services', () =>
      this.recorder.findDependencies(records),
    );
    let hasNoWayBack = false;
    if (this.job.spec.replaces !== true && isUnrecorded(now, records, releases)) {
      const facts = { status: judge(objects, now), author: '', command: '', dependencies: dependencies ?? {} };
      const before = await this.recorder.noteOnFailure('cannot record what runs now', () =>
        addRecord(objects, records, now, facts),
      );
      if (before === undefined) hasNoWayBack = true;
      else {
        reporter.say(`Release ${before.number} is what ran before`);
        records.push(before);
      }
    }
    const awaited = listAwaited(dependencies ?? {});
    const workers = now.owned.filter(isRunningJob).flatMap((job) => serviceOf(job) ?? []);
    await this.journal.save({
      phase: 'Running',
      // A release whose author was removed has kept its number, and has no record.
      number: nextNumber([...records, ...releases.map(({ status }) => status ?? {})]),
      startDigest: digestWithData(now),
      workers: workers.filter((name) => !awaited.includes(name)),
      hasNoWayBack,
      message: null,
    });
  }

  private async openRollout(content: Content, now: Snapshot, progress: RolloutProgress | undefined): Promise<Rollout> {
    const { session } = this;
    const start = { stamp: this.job.id, replaced: progress?.replaced };
    if (content.type === 'files') return openFilesRollout(session, content, now.owned, start);
    if (content.type === 'restore')
      return new RestoreRollout(session, content, now, { ...start, jobs: content.flags.jobs });
    return openVariableRollout(
      session,
      content,
      now,
      await this.recorder.findDependencies(await listRecords(session.objects)),
      start,
    );
  }

  private async recordSuccess(content: Content): Promise<StatusChange> {
    const { objects } = this.session;
    const [after, records] = await Promise.all([takeSnapshot(objects), listRecords(objects)]);
    const status = judge(objects, after);
    const last = records.at(-1);
    const isForced = content.type === 'files' && content.flags.forceRecreate === true;
    const isNewSuccess = status === 'deployed' && (isForced || last?.status !== 'deployed');
    // A release that has stopped halfway has no record, so repairing it ends at the last record's digest too.
    const hasChanged = digestWithData(after) !== this.journal.status.startDigest;
    if (after.digest === last?.digest && last.id !== this.job.id && !isNewSuccess && !hasChanged)
      return { phase: 'Unchanged', number: null };
    const record = await this.recorder.record(records, after, status);
    return { phase: 'Deployed', number: record?.number ?? null };
  }

  private end(change: StatusChange): Promise<void> {
    return this.journal.save({ message: null, ...change, finishedAt: formatTime(this.session.objects.clock.now()) });
  }
}

/** Whether the error says nothing about the release, because the API could not answer. */
export function isOutage(error: unknown): boolean {
  return error instanceof ApiError && (error.code >= 500 || error.code === 429);
}

/**
 * Whether the project was changed without a release: by an older version, on a server itself, or by `down SERVICE`.
 * What a failed release has left is not worth a record of its own.
 */
function isUnrecorded(now: Snapshot, records: readonly ReleaseRecord[], releases: readonly LiveRelease[]): boolean {
  const last = records.at(-1);
  const previous = releases.findLast((one) => isFinished(one) && one.status?.rollout !== undefined);
  const { phase = '', number } = previous?.status ?? {};
  const hasStoppedHalfway =
    ['Replaced', 'Interrupted'].includes(phase) ||
    (phase === 'Failed' && number !== undefined && number > (last?.number ?? 0));
  if (hasStoppedHalfway || !now.owned.some(hasPods)) return false;
  if (last === undefined) return true;
  const recorded = last.status === 'deployed' ? last.digest : last.returnedDigest;
  return recorded !== undefined && recorded !== now.digest;
}
