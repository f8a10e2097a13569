// What follows a failure or a cancellation: its record, and the automatic rollback. Each step can be repeated by a new leader.
import { labelValue, type Manifest } from '#compose';
import { findCurrent } from '#compose/releases';
import { errorMessage, formatKey } from '#machinery';
import { selectChangedJobs, type Snapshot, takeSnapshot } from '../control/snapshot';
import { isRunningJob, stopWorkload, withdrawJob } from '../control/workload-control';
import { afterServiceFailure, ServiceFailure } from '../state/observer';
import { hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import {
  gitStateOf,
  listRecords,
  markReturn,
  readRecord,
  type RecordContent,
  type ReleaseRecord,
} from '../state/records';
import { hasStamp } from '../state/revisions';
import { type LiveWorkload, serviceStateOf } from '../state/service-state';
import { type ApiSession } from '../state/session';
import { formatImages } from '../up/describe-changes';
import { type Content } from './content';
import { selectChangedDataOwners } from './data-owners';
import { type Journal } from './journal';
import { addRecord } from './record-release';
import { RestoreRollout } from './restore-rollout';
import { runRollout } from './rollout';
import { withFailure } from './steps';
import { digestWithData, type ReleaseJob, type ReleaseRecorder } from './release-job';

/** A short `--wait-timeout` is meant for the new version, and must not cut off the automatic rollback. */
const LEAST_RETURN_MS = 600_000;
const MAX_FAILURE_LENGTH = 16_000;

export class ReleaseRecovery {
  private readonly journal: Journal;
  /** Undefined if it could not be read. */
  private readonly content: Content | undefined;
  /** False once it is known that the release has started no Job. */
  private mayHaveMigrated = true;

  constructor(
    private readonly session: ApiSession,
    private readonly job: ReleaseJob,
    private readonly recorder: ReleaseRecorder,
  ) {
    this.journal = job.journal;
    this.content = job.content instanceof Error ? undefined : job.content;
  }

  private get returnStamp(): string {
    return `${this.job.id}-return`;
  }

  /** Puts the release into the phase `Returning`, with the cause. */
  async noteFailure(error: unknown): Promise<void> {
    const failedServices = error instanceof ServiceFailure ? error.services : [];
    const losesPods = error instanceof ServiceFailure && (await this.willReturn(failedServices));
    const failure = losesPods ? error.reportAfterReturn : describeError(error);
    const { rollout } = this.journal.status;
    await this.journal.save({
      phase: 'Returning',
      failure: failure.slice(0, MAX_FAILURE_LENGTH),
      failedServices,
      rollout: rollout && withFailure(rollout, failedServices),
      message: null,
    });
  }

  /** Records the failure, and returns to the last release that worked. Resolves with what serves now, and what the user can do. */
  async run(): Promise<string> {
    const outcome = await this.recover().catch((error: unknown) => {
      if (this.job.isTemporary(error)) throw error;
      return `The services stay as they are, because the release cannot be rolled back: ${describeError(error)}`;
    });
    if (this.job.spec.cancel === 'down') return 'Somebody is taking the project down.';
    return [outcome, ...this.describeSnapshots()].join('\n');
  }

  private async recover(): Promise<string> {
    const { journal, job, session } = this;
    const { objects } = session;
    let now = await takeSnapshot(objects);
    const records = await listRecords(objects);
    if (job.spec.cancel !== undefined && (await this.stopOwnJobs(now.owned))) now = await takeSnapshot(objects);
    const stamps = [job.id, this.returnStamp];
    this.mayHaveMigrated = now.owned.some((one) => one.kind === 'Job' && stamps.some((stamp) => hasStamp(one, stamp)));
    const target = records.findLast(({ status }) => status === 'deployed');
    let own = records.find(({ id }) => id === job.id);
    if (journal.status.returning === undefined) {
      const { startDigest = digestWithData(now) } = journal.status;
      // A release that this one has replaced may have left the project halfway.
      const isUnchanged =
        job.spec.replaces === true ? now.digest === records.at(-1)?.digest : digestWithData(now) === startDigest;
      if (isUnchanged && own === undefined) {
        await journal.save({ number: null });
        const current = findCurrent(records);
        if (current !== undefined)
          return `No service has got another version, so release ${current.number} is still the current one. ${seeLogs}`;
        const advice = target === undefined || journal.status.hasNoWayBack ? [] : await this.adviseReturn(target, now);
        return [`No service has got another version. ${seeLogs}`, ...advice].join('\n');
      }
      own = await this.recorder.record(records, now, 'failed');
      await journal.save({ number: own?.number ?? null });
    }
    if (target === undefined || journal.status.hasNoWayBack) return afterServiceFailure;
    const rollback = formatRollback(target);
    if (!this.returnsByItself(journal.status.failedServices)) return this.stay(target, now);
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

  /** Leaves the services as they are, but keeps `start` and `restart` from repeating a migration of this release. */
  private async stay(target: ReleaseRecord, now: Snapshot): Promise<string> {
    const { objects } = this.session;
    const { workers = [] } = this.journal.status;
    const { manifests } = await readRecord(objects, target);
    const migrations = selectChangedJobs(now.manifests, manifests).filter(
      (one) => hasStamp(one, this.job.id) && !workers.includes(serviceOf(one) ?? ''),
    );
    for (const job of migrations) await withdrawJob(objects, job);
    const pausing = this.selectPausingServices(this.journal.status.failedServices);
    const isPaused = this.job.spec.cancel === undefined && pausing.length > 0;
    const reason = `The release has not returned by itself, because of the failure_action of ${pausing.join(', ')}.`;
    return [...(isPaused ? [reason] : []), afterServiceFailure, ...(await this.adviseReturn(target, now))].join('\n');
  }

  /** A database that runs its new version should keep it. One that fails has usually refused the old files, and needs the rollback. */
  private async adviseReturn(target: ReleaseRecord, now: Snapshot): Promise<string[]> {
    const record = await readRecord(this.session.objects, target);
    const formatNames = (services: readonly LiveWorkload[]): string => services.map(serviceOf).join(', ');
    const upgraded = this.selectUpgradedDataOwners(now, record);
    if (upgraded.length > 0)
      return [
        `The earlier image of ${formatNames(upgraded)} may not be able to read the data now. To keep the new one, undo your other changes in the files, and run: nestor compose up`,
        `Only if the earlier image can read the data, return to the last release that worked with: ${formatRollback(target)}`,
      ];
    const changed = selectChangedDataOwners(now, record.manifests);
    const caution = `First read the log of ${formatNames(changed)}: if it has begun to convert its data, the earlier image may not be able to read it.`;
    return [
      ...(changed.length > 0 ? [caution] : []),
      `Return to the last release that worked with: ${formatRollback(target)}`,
    ];
  }

  /** What runs is no earlier release, so it gets a record of its own. Later failures then return to this one. */
  private async recordPartialReturn(target: ReleaseRecord, snapshot: Snapshot): Promise<ReleaseRecord> {
    const { objects } = this.session;
    const [records, { dependencies }] = await Promise.all([listRecords(objects), readRecord(objects, target)]);
    const record = await addRecord(objects, records, await this.recorder.complete(snapshot, records), {
      id: `${this.job.id}-return`,
      status: 'deployed',
      author: this.job.author,
      command: `return to ${target.number}`,
      ...gitStateOf(target),
      dependencies,
    });
    return record ?? target;
  }

  private async willReturn(failedServices: readonly string[]): Promise<boolean> {
    if (this.journal.status.hasNoWayBack || !this.returnsByItself(failedServices)) return false;
    const records = await this.recorder.noteOnFailure('cannot read the releases', () =>
      listRecords(this.session.objects),
    );
    return records?.some(({ status }) => status === 'deployed') === true;
  }

  private returnsByItself(failedServices: readonly string[] = []): boolean {
    const { content } = this;
    const { cancel } = this.job.spec;
    if (cancel !== undefined) return cancel === 'return';
    const { rollout } = this.journal.status;
    // Without the content, its flags are unknown. Only a release that has replaced another has something to undo then.
    if (content === undefined) return rollout === undefined;
    return content.flags.rollback !== false && this.selectPausingServices(failedServices).length === 0;
  }

  /** The services that prevent the automatic rollback: they failed or got new pods, and have `failure_action: pause` or `continue`. */
  private selectPausingServices(failedServices: readonly string[] = []): string[] {
    const { rollout } = this.journal.status;
    const started =
      rollout?.replaced.filter((name) =>
        rollout.steps.some((step) => step.service === name && step.state !== 'Waiting'),
      ) ?? [];
    const kept = this.content?.type === 'files' ? this.content.keptOnFailure : [];
    return kept.filter((name) => failedServices.includes(name) || started.includes(name));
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
    const options = { jobs: workers, only, stamp: this.returnStamp, replaced: progress?.replaced };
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
    return names && ` The Jobs of the failed release still run; to end them, run: nestor compose stop ${names}`;
  }

  private describeSnapshots(): string[] {
    const { snapshots = [] } = this.journal.status;
    if (snapshots.length === 0 || !this.mayHaveMigrated) return [];
    const { namespace } = this.session.objects;
    return [
      'The volumes keep what the Jobs have written. Only if that has harmed the data: this brings back the data from before the release, and takes all later writes out of use:',
      ...snapshots.map(({ claim, snapshot }) => `  nestor volume rollback ${formatKey(namespace, claim)} ${snapshot}`),
      ...(this.job.spec.replaces === true ? [afterReplacement] : []),
    ];
  }
}

/** The record's objects, in which the running services that a failed release has not touched stay as they are. */
function withUntouchedServices(recorded: readonly Manifest[], now: Snapshot, touched: readonly string[]): Manifest[] {
  const untouched = new Set(now.manifests.filter(hasPods).flatMap((one) => serviceOf(one) ?? []));
  for (const name of touched) untouched.delete(name);
  const isUntouched = (one: Manifest): boolean => untouched.has(serviceOf(one) ?? '');
  return [...recorded.filter((one) => !isUntouched(one)), ...now.manifests.filter(isUntouched)];
}

const afterReplacement =
  'That data includes what a replaced release has written. The snapshots from before that one are in: nestor compose releases --format json';
const seeLogs = 'See nestor compose ps --all, and nestor compose logs SERVICE.';

function formatRollback({ number }: ReleaseRecord): string {
  return `nestor compose rollback ${number} --no-jobs`;
}

function describeError(error: unknown): string {
  return error instanceof ServiceFailure ? error.report : errorMessage(error);
}
