// Carries a release from its start to its end. The release controller runs this, and so does the command where there is none.
import { digestOf, labelValue, type Manifest } from '#compose';
import { findCurrent, isFinished, type ReleaseSpec, type RolloutProgress } from '#compose/releases';
import { ApiError, errorMessage, formatKey, formatTime } from '#machinery';
import { hasData, type Snapshot, takeSnapshot } from '../control/snapshot';
import { isRunningJob, stopWorkload } from '../control/workload-control';
import { afterServiceFailure, ServiceFailure } from '../state/observer';
import { hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import { listRecords, markReturn, readRecord, type RecordContent, type ReleaseRecord } from '../state/records';
import { listReleaseObjects, type LiveRelease } from '../state/release-objects';
import { hasStamp } from '../state/revisions';
import { type LiveWorkload, serviceStateOf } from '../state/service-state';
import { type ApiSession } from '../state/session';
import { formatImages } from '../up/describe-changes';
import { type Content } from './content';
import { selectChangedDataOwners } from './data-owners';
import { openVariableRollout } from './edit-variable';
import { openFilesRollout } from './files-rollout';
import { type Journal, type StatusChange } from './journal';
import { addRecord, judge, nextNumber, OverwrittenError } from './record-release';
import { RestoreRollout } from './restore-rollout';
import { type Rollout, runRollout } from './rollout';
import { withFailure } from './steps';
import { pruneVolumeSnapshots, selectReplicatedClaims, takeVolumeSnapshots } from './volume-snapshots';

/** A short `--wait-timeout` is meant for the new version, and must not cut off the automatic rollback. */
const LEAST_RETURN_MS = 600_000;
const MAX_FAILURE_LENGTH = 16_000;

export interface ReleaseJob {
  /** The UID of the Release, or a random UUID if the command runs the release itself. */
  readonly id: string;
  readonly spec: Pick<ReleaseSpec, 'command' | 'git' | 'replaces' | 'cancel'>;
  readonly author: string;
  /** An error if the content could not be read. The release then fails with it. */
  readonly content: Content | Error;
  readonly journal: Journal;
  /** Validates the release record that an automatic rollback is about to apply. Throws if it exceeds the controller's size limits. */
  readonly checkRecord?: (content: RecordContent) => void;
  /** Whether an error only holds the release up. `carryOut` then rejects with it, and a later call goes on. */
  readonly isTemporary: (error: unknown) => boolean;
}

/** Resolves when the journal has the final phase, also if the release has failed. */
export function carryOut(session: ApiSession, job: ReleaseJob): Promise<void> {
  return new ReleaseRun(session, job).run();
}

class ReleaseRun {
  private readonly journal: Journal;
  private readonly content: Content | undefined;

  constructor(
    private readonly session: ApiSession,
    private readonly job: ReleaseJob,
  ) {
    this.journal = job.journal;
    this.content = job.content instanceof Error ? undefined : job.content;
  }

  async run(): Promise<void> {
    const { journal, job } = this;
    if (journal.status.phase !== 'Returning') {
      try {
        if (job.spec.cancel === undefined) return await this.deploy();
        await this.noteFailure('The release was cancelled.', []);
      } catch (error) {
        if (job.isTemporary(error)) throw error;
        if (error instanceof OverwrittenError)
          return this.end({ phase: 'Failed', number: null, failure: error.message });
        const failedServices = error instanceof ServiceFailure ? error.services : [];
        const losesPods = error instanceof ServiceFailure && (await this.willReturn(failedServices));
        await this.noteFailure(losesPods ? error.reportAfterReturn : describeError(error), failedServices);
      }
    }
    const outcome = await this.recover().catch((error: unknown) => {
      if (job.isTemporary(error)) throw error;
      return `The services stay as they are, because the release cannot be rolled back: ${describeError(error)}`;
    });
    const message = [outcome, ...this.describeSnapshots()].join('\n');
    await this.end({ phase: job.spec.cancel === undefined ? 'Failed' : 'Cancelled', message });
  }

  private async deploy(): Promise<void> {
    const { journal, session, job } = this;
    const { objects } = session;
    const now = await takeSnapshot(objects);
    if (journal.status.startDigest === undefined) await this.begin(now);
    const { content } = job;
    if (content instanceof Error) throw content;
    const { rollout: progress, number } = journal.status;
    const claims = content.flags.snapshot === false ? [] : selectReplicatedClaims(now.owned);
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
      await this.warnOnFailure('cannot remove old snapshots', () => pruneVolumeSnapshots(objects));
    await this.end(await this.recordSuccess(content));
  }

  private async begin(now: Snapshot): Promise<void> {
    const { objects, reporter } = this.session;
    const [records, releases = []] = await Promise.all([listRecords(objects), listReleaseObjects(objects)]);
    const dependencies = await this.warnOnFailure('cannot read the order of the services', () =>
      this.findDependencies(records),
    );
    let hasNoWayBack = false;
    if (this.job.spec.replaces !== true && isUnrecorded(now, records, releases)) {
      const facts = { status: judge(objects, now), author: '', command: '', dependencies: dependencies ?? {} };
      const before = await this.warnOnFailure('cannot record what runs now', () =>
        addRecord(objects, records, now, facts),
      );
      if (before === undefined) hasNoWayBack = true;
      else {
        reporter.say(`Release ${before.number} is what ran before`);
        records.push(before);
      }
    }
    const awaited = Object.values(dependencies ?? {})
      .flat()
      .filter(({ condition }) => condition === 'service_completed_successfully');
    const workers = now.owned.filter(isRunningJob).flatMap((job) => serviceOf(job) ?? []);
    await this.journal.save({
      phase: 'Running',
      // A release whose author was removed has kept its number, and has no record.
      number: nextNumber([...records, ...releases.map(({ status }) => status ?? {})]),
      startDigest: digestWithData(now),
      workers: workers.filter((name) => !awaited.some((one) => one.name === name)),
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
      await this.findDependencies(await listRecords(session.objects)),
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
    const record = await this.record(records, after, status);
    return { phase: 'Deployed', number: record?.number ?? null };
  }

  /** A release that cannot be recorded is only a warning, because its services run. */
  private async record(records: readonly ReleaseRecord[], snapshot: Snapshot, status: ReleaseRecord['status']) {
    const { id, author, spec } = this.job;
    const { objects, reporter } = this.session;
    const git = spec.git && { commit: spec.git.commit, subject: spec.git.subject, isDirty: spec.git.isDirty };
    const record = await this.warnOnFailure('cannot record the release, so no rollback can return to it', async () => {
      const dependencies = await this.findDependencies(records);
      return addRecord(objects, records, snapshot, {
        id,
        number: this.journal.status.number,
        status,
        author,
        command: spec.command,
        ...git,
        dependencies,
      });
    });
    if (record !== undefined)
      reporter.say(`Release ${record.number} ${spec.cancel === undefined ? status : 'cancelled'}`);
    return record;
  }

  /** The services' `depends_on`. A change of one variable has no Compose files, so it takes them from the last deployed release. */
  private async findDependencies(records: readonly ReleaseRecord[]): Promise<RecordContent['dependencies']> {
    if (this.content !== undefined && this.content.type !== 'variable') return this.content.dependencies;
    const last = records.findLast(({ status, id }) => status === 'deployed' && id !== this.job.id);
    return last === undefined ? {} : (await readRecord(this.session.objects, last)).dependencies;
  }

  private noteFailure(failure: string, failedServices: readonly string[]): Promise<void> {
    const { rollout } = this.journal.status;
    return this.journal.save({
      phase: 'Returning',
      failure: failure.slice(0, MAX_FAILURE_LENGTH),
      failedServices,
      rollout: rollout && withFailure(rollout, failedServices),
      message: null,
    });
  }

  /** Records the failure, and returns to the last release that worked. Resolves with what serves now. */
  private async recover(): Promise<string> {
    const { journal, job, session } = this;
    const { objects } = session;
    let now = await takeSnapshot(objects);
    const records = await listRecords(objects);
    if (job.spec.cancel !== undefined && (await this.stopOwnJobs(now.owned))) now = await takeSnapshot(objects);
    let own = records.find(({ id }) => id === job.id);
    if (journal.status.returning === undefined) {
      const { startDigest = digestWithData(now) } = journal.status;
      // A release that this one has replaced may have left the project halfway.
      const isUnchanged =
        job.spec.replaces === true ? now.digest === records.at(-1)?.digest : digestWithData(now) === startDigest;
      if (isUnchanged && own === undefined) {
        await journal.save({ number: null });
        const current = findCurrent(records);
        return `No service has got another version${current ? `, so release ${current.number} is still the current one` : ''}. ${seeLogs}`;
      }
      own = await this.record(records, now, 'failed');
      await journal.save({ number: own?.number ?? null });
    }
    const target = records.findLast(({ status }) => status === 'deployed');
    if (target === undefined || journal.status.hasNoWayBack) return afterServiceFailure;
    const rollback = `nestor compose rollback ${target.number} --no-jobs`;
    if (!this.returnsByItself(journal.status.failedServices))
      return `${afterServiceFailure}\nReturn to the last release that worked with: ${rollback}`;
    let kept: readonly LiveWorkload[];
    try {
      kept = await this.returnTo(target, now);
    } catch (error) {
      if (job.isTemporary(error)) throw error;
      const { returning } = journal.status;
      await journal.save({
        returning: returning && withFailure(returning, error instanceof ServiceFailure ? error.services : []),
      });
      const cause = describeError(error).slice(0, MAX_FAILURE_LENGTH);
      return `The return to release ${target.number} has failed too:\n${cause}\n\n${afterServiceFailure}\nWhen the cause is gone, run: ${rollback}`;
    }
    const after = await takeSnapshot(objects);
    const serving = kept.length === 0 ? target : await this.recordPartialReturn(target, after);
    if (own !== undefined) await markReturn(objects, own, serving, after.digest);
    await journal.save({ returnedTo: serving.number });
    const outcome = `Release ${serving.number} serves now.${this.describeRunningJobs(after.owned)}`;
    if (kept.length === 0) return outcome;
    const versions = kept.map((one) => `${serviceOf(one)} keeps ${formatImages(one)}`).join(', and ');
    return [
      outcome,
      `It is release ${target.number}, except that ${versions}: an earlier version may not be able to read the data of a later one.`,
      `If you know that it can, run: ${rollback}`,
    ].join('\n');
  }

  /** What runs is no earlier release, so it gets a record of its own. Later failures then return to this one. */
  private async recordPartialReturn(target: ReleaseRecord, snapshot: Snapshot): Promise<ReleaseRecord> {
    const { objects } = this.session;
    const [records, { dependencies }] = await Promise.all([listRecords(objects), readRecord(objects, target)]);
    const { commit, subject = '', isDirty = false } = target;
    const record = await addRecord(objects, records, snapshot, {
      id: `${this.job.id}-return`,
      status: 'deployed',
      author: this.job.author,
      command: `return to ${target.number}`,
      ...(commit !== undefined && { commit, subject, isDirty }),
      dependencies,
    });
    return record ?? target;
  }

  private async willReturn(failedServices: readonly string[]): Promise<boolean> {
    if (this.journal.status.hasNoWayBack || !this.returnsByItself(failedServices)) return false;
    const records = await this.warnOnFailure('cannot read the releases', () => listRecords(this.session.objects));
    return records?.some(({ status }) => status === 'deployed') === true;
  }

  private returnsByItself(failedServices: readonly string[] = []): boolean {
    const { content } = this;
    const { cancel } = this.job.spec;
    if (cancel !== undefined) return cancel === 'return';
    const { rollout } = this.journal.status;
    // Without the content, its flags are unknown. Only a release that has replaced another has something to undo then.
    if (content === undefined) return rollout === undefined;
    const started =
      rollout?.replaced.filter((name) =>
        rollout.steps.some((step) => step.service === name && step.state !== 'Waiting'),
      ) ?? [];
    const kept = content.type === 'files' ? content.keptOnFailure : [];
    return content.flags.rollback !== false && ![...failedServices, ...started].some((name) => kept.includes(name));
  }

  /**
   * No migration runs in the automatic rollback, because each has had its turn, and an old one may harm newer data.
   * @returns the services that keep their new version
   */
  private async returnTo(target: ReleaseRecord, now: Snapshot): Promise<LiveWorkload[]> {
    const { session, journal, job } = this;
    const { returning: progress, rollout: failed, workers = [] } = journal.status;
    const record = await readRecord(session.objects, target);
    job.checkRecord?.(record);
    const own = failed?.steps.flatMap(({ service }) => (service === undefined ? [] : labelValue(service))) ?? [];
    const all = [...record.manifests, ...now.manifests].flatMap((one) => serviceOf(one) ?? []);
    // The release that this one has replaced may have changed any service.
    const touched = job.spec.replaces === true ? all : own;
    const kept = this.selectUpgradedDataOwners(now, record).filter((one) => touched.includes(serviceOf(one) ?? ''));
    const only = touched.filter((name) => !kept.some((one) => serviceOf(one) === name));
    const manifests = withUntouchedServices(record.manifests, now, only);
    const options = { jobs: workers, only, stamp: `${job.id}-return`, replaced: progress?.replaced };
    const rollout = new RestoreRollout(session, { ...record, manifests }, now, options);
    await rollout.checkContent(`release ${target.number}`);
    if (progress === undefined) session.reporter.say(`Returning to release ${target.number}`);
    const waitMs = Math.max(LEAST_RETURN_MS, (this.content?.flags.waitTimeout ?? 0) * 1000);
    await runRollout(session, rollout, { progress, waitMs, save: (returning) => journal.save({ returning }) });
    return kept;
  }

  /** The databases whose new version runs on their data. One that has failed returns, because it has usually refused the old files. */
  private selectUpgradedDataOwners(now: Snapshot, { manifests }: RecordContent): LiveWorkload[] {
    if (this.content?.type === 'restore') return [];
    const { failedServices = [] } = this.journal.status;
    const observation = { pods: now.pods, warnings: [], now: this.session.objects.clock.now(), patienceMs: 0 };
    return selectChangedDataOwners(now, manifests).filter((one) => {
      const { hasStarted, failure } = serviceStateOf(one, observation);
      return hasStarted && failure === undefined && !failedServices.includes(serviceOf(one) ?? '');
    });
  }

  private selectRunningJobs(owned: readonly LiveObject[]): LiveObject[] {
    return owned.filter((one) => isRunningJob(one) && hasStamp(one, this.job.id));
  }

  /** Stops the Jobs that this release has started and that still run. Resolves with whether it stopped any. */
  private async stopOwnJobs(owned: readonly LiveObject[]): Promise<boolean> {
    const running = this.selectRunningJobs(owned);
    for (const job of running) {
      await stopWorkload(this.session.objects, job, {});
      this.session.reporter.say(`Service ${serviceOf(job)} stopped`);
    }
    return running.length > 0;
  }

  /** A timeout does not end a migration, which may only be slow. */
  private describeRunningJobs(owned: readonly LiveObject[]): string {
    const names = this.selectRunningJobs(owned).map(serviceOf).join(' ');
    return names && ` Its Jobs were not ended; to end them, run: nestor compose stop ${names}`;
  }

  private describeSnapshots(): string[] {
    const { snapshots = [], rollout } = this.journal.status;
    const hasStartedService = rollout?.steps.some(({ action, state }) => action === 'start' && state !== 'Waiting');
    if (snapshots.length === 0 || !hasStartedService) return [];
    const { namespace } = this.session.objects;
    return [
      'The volumes keep what the Jobs have written. Only if that has harmed the data: this brings back the data from before the release, and takes all later writes out of use:',
      ...snapshots.map(({ claim, snapshot }) => `  nestor volume rollback ${formatKey(namespace, claim)} ${snapshot}`),
    ];
  }

  private async warnOnFailure<T>(problem: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (this.job.isTemporary(error)) throw error;
      this.session.reporter.warn(undefined, `${problem}: ${errorMessage(error)}`);
      return undefined;
    }
  }

  private end(change: StatusChange): Promise<void> {
    return this.journal.save({ message: null, ...change, finishedAt: formatTime(this.session.objects.clock.now()) });
  }
}

/** Whether the error says nothing about the release, because the API could not answer. */
export function isOutage(error: unknown): boolean {
  return error instanceof ApiError && (error.code >= 500 || error.code === 429);
}

/** Declared configs and secrets are overwritten under their names, which changes no workload. */
function digestWithData({ digest, owned, manifests }: Snapshot): string {
  const used = manifests
    .filter((one) => hasData(one) && serviceOf(one) === undefined)
    .map(({ metadata }) => metadata.name);
  const data = owned.filter((one) => hasData(one) && used.includes(one.metadata?.name ?? ''));
  return digestOf([digest, data.map(({ metadata }) => metadata?.resourceVersion)]);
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

/** The record's objects, in which the running services that a failed release has not touched stay as they are. */
function withUntouchedServices(recorded: readonly Manifest[], now: Snapshot, touched: readonly string[]): Manifest[] {
  const untouched = new Set(now.manifests.filter(hasPods).flatMap((one) => serviceOf(one) ?? []));
  for (const name of touched) untouched.delete(name);
  const isUntouched = (one: Manifest): boolean => untouched.has(serviceOf(one) ?? '');
  return [...recorded.filter((one) => !isUntouched(one)), ...now.manifests.filter(isUntouched)];
}

const seeLogs = 'See nestor compose ps --all, and nestor compose logs SERVICE.';

function describeError(error: unknown): string {
  return error instanceof ServiceFailure ? error.report : errorMessage(error);
}
