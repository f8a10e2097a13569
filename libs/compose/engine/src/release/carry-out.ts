// Carries a release from its start to its end. The release controller runs this, and so does the command where there is none.
import { type RolloutProgress } from '#compose/releases';
import { ApiError, errorMessage, formatTime, UserError } from '#machinery';
import { removeHookPods } from '../control/hooks';
import { listAwaited } from '../control/lifecycle';
import { type Snapshot, takeSnapshot } from '../control/snapshot';
import { isRunningJob } from '../control/workload-control';
import { serviceOf } from '../state/project-objects';
import { hasContent, listHistory, listRecords } from '../state/records';
import { type ApiSession } from '../state/session';
import { type Content } from './content';
import { openVariableRollout } from './edit-variable';
import { openFilesRollout } from './files-rollout';
import { type Journal, type StatusChange } from './journal';
import { judge, OverwrittenError } from './record-release';
import { refuseNewRisks } from './release-risks';
import { RestoreRollout } from './restore-rollout';
import { type Rollout, runRollout } from './rollout';
import {
  formatMigrations,
  requireEndOfMigrations,
  selectDisturbedMigrations,
  selectEarlierHooks,
} from './running-migrations';
import { planSnapshots, pruneVolumeSnapshots } from './volume-snapshots';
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
        if (error instanceof OverwrittenError) {
          // What runs is the other command's work, and the next release records it as such.
          await this.recorder.discard();
          return this.end({ phase: 'Failed', number: null, failure: error.message });
        }
        await recovery.noteFailure(error);
      }
    }
    const message = await recovery.run();
    const number = await this.recorder.noteOnFailure('its record stays unfinished', () =>
      this.recorder.closeAsFailed(),
    );
    const phase = job.spec.cancel === undefined ? 'Failed' : 'Cancelled';
    await this.end({ phase, message, number: number ?? journal.status.number });
  }

  private async deploy(): Promise<void> {
    const { journal, session, job } = this;
    const { objects } = session;
    let now = await takeSnapshot(objects);
    if (journal.status.startDigest === undefined) await this.begin(now);
    const { content } = job;
    if (content instanceof Error) throw content;
    if (journal.status.rollout === undefined) now = await this.waitUntilSafe(content, now);
    const { rollout: progress } = journal.status;
    const rollout = await this.openRollout(content, now, progress);
    // A `down` ahead in the queue may have deleted the claims.
    if (progress === undefined && content.type === 'restore' && rollout instanceof RestoreRollout)
      await rollout.checkContent('the target of the rollback');
    await runRollout(session, rollout, {
      progress,
      waitMs: content.flags.waitTimeout * 1000,
      save: (next) => journal.save({ rollout: next }),
      takeSnapshots: await planSnapshots(session, job, rollout, now),
    });
    if (journal.status.snapshots !== undefined)
      await this.recorder.noteOnFailure('cannot remove old snapshots', () => pruneVolumeSnapshots(objects));
    await this.end(await this.recordSuccess(content));
  }

  /** Changes no service. Resolves with what runs when the rollout may begin. */
  private async waitUntilSafe(content: Content, now: Snapshot): Promise<Snapshot> {
    const { session, job, journal } = this;
    await refuseNewRisks(session.objects, content, now, job.author);
    const rollout = await this.openRollout(content, now, undefined);
    const migrations = content.flags.replace === true ? [] : selectDisturbedMigrations(rollout, now);
    if (migrations.length > 0) {
      const names = formatMigrations(migrations);
      await journal.save({ message: `Waiting for ${names} of an earlier release, which is still running` });
      await requireEndOfMigrations(session.objects, migrations, content.flags.waitTimeout * 1000);
      await journal.save({ message: null });
    }
    const hooks = selectEarlierHooks(rollout);
    await removeHookPods(session, hooks);
    return migrations.length + hooks.length === 0 ? now : takeSnapshot(session.objects);
  }

  private async begin(now: Snapshot): Promise<void> {
    const { recorder, job } = this;
    const history = await listHistory(this.session.objects);
    const dependencies = await recorder.noteOnFailure('cannot read the order of the services', () =>
      recorder.findDependencies(history.filter(hasContent)),
    );
    const waivesReturn = !(job.content instanceof Error) && job.content.flags.rollback === false;
    let hasNoWayBack = false;
    await recorder.recordOutsideChanges(history, now, dependencies ?? {}).catch((error: unknown) => {
      if (!waivesReturn || job.isTemporary(error)) throw error;
      this.session.reporter.note(undefined, errorMessage(error));
      hasNoWayBack = true;
    });
    const number = await recorder.reserve();
    const awaited = listAwaited(dependencies ?? {});
    const workers = now.owned.filter(isRunningJob).flatMap((job) => serviceOf(job) ?? []);
    await this.journal.save({
      phase: 'Running',
      number,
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
    const [after, history] = await Promise.all([takeSnapshot(objects), listHistory(objects)]);
    const status = judge(objects, after);
    const previous = history.findLast(({ id }) => id !== this.job.id);
    const isForced = content.type === 'files' && content.flags.forceRecreate === true;
    const isAsRecorded = previous?.status === status && previous.digest === after.digest;
    const isUnchanged = isAsRecorded && !isForced && digestWithData(after) === this.journal.status.startDigest;
    const record = isUnchanged ? undefined : await this.recorder.save(history.filter(hasContent), after, status);
    if (record === undefined) await this.recorder.discard();
    return { phase: isUnchanged ? 'Unchanged' : 'Deployed', number: record?.number ?? null };
  }

  private end(change: StatusChange): Promise<void> {
    return this.journal.save({ message: null, ...change, finishedAt: formatTime(this.session.objects.clock.now()) });
  }
}

/** Whether the error says nothing about the release, because the API could not answer. */
export function isOutage(error: unknown): boolean {
  return error instanceof ApiError && (error.code >= 500 || error.code === 429);
}
