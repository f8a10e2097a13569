// What follows a failure or a cancellation: its record, and the automatic rollback. Each step can be repeated by a new leader.
import { labelValue, type Manifest } from '#compose';
import { findCurrent } from '#compose/releases';
import { errorMessage, formatDuration, UserError } from '#machinery';
import { isHookPod, isHookUnderWay, removeHookPods } from '../control/hooks';
import { selectChangedJobs, type Snapshot, takeSnapshot } from '../control/snapshot';
import { isRunningJob, stopWorkload, withdrawJob } from '../control/workload-control';
import { afterServiceFailure, ServiceFailure } from '../state/observer';
import { hasPods, isWorkload, type LiveObject, serviceOf, shownName } from '../state/project-objects';
import { gitStateOf, listRecords, markReturn, readRecord, type ReleaseRecord } from '../state/records';
import { hasStamp } from '../state/revisions';
import { type LiveWorkload, serviceStateOf } from '../state/service-state';
import { type ApiSession } from '../state/session';
import { type Content } from './content';
import { hasPreStart, listClaims, nameDowngradeRisk, selectChangedDataOwners, selectDataOwners } from './data-owners';
import { type Journal } from './journal';
import { addRecord } from './record-release';
import { adviseAfterJobs, adviseReturn, describeKept } from './recovery-advice';
import { findRollbackRisks } from './release-risks';
import { RestoreRollout } from './restore-rollout';
import { runRollout } from './rollout';
import { formatMigrations, selectHarmedByReturn, waitForMigrations } from './running-migrations';
import { withFailure } from './steps';
import { digestWithData, type ReleaseJob, type ReleaseRecorder } from './release-job';
import { UpgradedData } from './upgraded-data';

/** A short `--wait-timeout` is meant for the new version, and must not cut off the automatic rollback. */
const LEAST_RETURN_MS = 600_000;
const MAX_FAILURE_LENGTH = 16_000;

export class ReleaseRecovery {
  private readonly journal: Journal;
  /** Undefined if it could not be read. */
  private readonly content: Content | undefined;
  /** False once it is known that the release has started nothing that may migrate data. */
  private mayHaveMigrated = true;
  /** The claims for which the message has already given the commands that return the data. */
  private advisedClaims: readonly string[] = [];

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
    if (job.spec.cancel !== undefined && (await this.stopOwnWork(now.owned))) now = await takeSnapshot(objects);
    const target = records.findLast(({ status }) => status === 'deployed');
    this.mayHaveMigrated = this.hasStartedMigration(now, target);
    let own = records.find(({ id }) => id === job.id);
    if (journal.status.returning === undefined) {
      const { startDigest = digestWithData(now) } = journal.status;
      // A release that this one has replaced may have left the project halfway.
      const isUnchanged =
        job.spec.replaces === true ? now.digest === records.at(-1)?.digest : digestWithData(now) === startDigest;
      if (isUnchanged && own === undefined) {
        const current = findCurrent(records);
        const running = this.describeRunningWork(now.owned, []);
        if (current !== undefined) {
          await this.removeEndedHooks(now.owned);
          return `No service has got another version, so release ${current.number} is still the current one. ${seeLogs}${running}`;
        }
        const advice = target === undefined || journal.status.hasNoWayBack ? [] : await this.adviseStaying(target, now);
        return [`No service has got another version. ${seeLogs}${running}`, ...advice].join('\n');
      }
      own = await this.recorder.record(records, now, 'failed');
    }
    if (target === undefined || journal.status.hasNoWayBack) return afterServiceFailure;
    if (!this.returnsByItself(journal.status.failedServices)) return this.stay(target, now);
    const upgraded = await UpgradedData.read(objects, target, now);
    await upgraded.noteAfterFailure();
    try {
      await this.returnTo(target, now, upgraded);
    } catch (error) {
      if (job.isTemporary(error)) throw error;
      const { returning } = journal.status;
      await journal.save({
        returning: returning && withFailure(returning, error instanceof ServiceFailure ? error.services : []),
      });
      const cause = describeError(error).slice(0, MAX_FAILURE_LENGTH);
      const advice = await this.adviseStaying(target, await takeSnapshot(objects));
      return [`The return to release ${target.number} has failed too:`, cause, '', afterServiceFailure, ...advice].join(
        '\n',
      );
    }
    return this.describeReturn(target, own, upgraded);
  }

  /** Records the result of the automatic rollback. */
  private async describeReturn(
    target: ReleaseRecord,
    own: ReleaseRecord | undefined,
    upgraded: UpgradedData,
  ): Promise<string> {
    const { objects } = this.session;
    const after = await takeSnapshot(objects);
    const kept = await this.selectKept(upgraded);
    const advice = kept.length === 0 ? [] : this.advise(target, after, upgraded, kept);
    const jobs = this.describeRunningWork(after.owned, kept);
    await this.removeEndedHooks(after.owned);
    // A later failure must not take this state for one that has worked.
    if (kept.some((one) => this.isBroken(one, after)))
      return [
        `The other services have returned to release ${target.number}, but ${describeKept(kept)}, and is not ready.${jobs}`,
        ...advice,
      ].join('\n');
    const serving = kept.length === 0 ? target : await this.recordPartialReturn(target, after);
    if (own !== undefined) await markReturn(objects, own, serving, after.digest);
    await this.journal.save({ returnedTo: serving.number });
    const exception = kept.length === 0 ? [] : [`It is release ${target.number}, except that ${describeKept(kept)}.`];
    return [`Release ${serving.number} serves now.${jobs}`, ...exception, ...advice].join('\n');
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
    return [...(isPaused ? [reason] : []), afterServiceFailure, ...(await this.adviseStaying(target, now))].join('\n');
  }

  private async adviseStaying(target: ReleaseRecord, now: Snapshot): Promise<string[]> {
    const upgraded = await UpgradedData.read(this.session.objects, target, now);
    await upgraded.noteAfterFailure();
    const kept = await this.selectKept(upgraded);
    return [...(kept.length > 0 ? [`${describeKept(kept)}.`] : []), ...this.advise(target, now, upgraded, kept)];
  }

  private advise(
    target: ReleaseRecord,
    now: Snapshot,
    upgraded: UpgradedData,
    kept: readonly LiveWorkload[],
  ): string[] {
    const hasSnapshots = kept.every((one) => upgraded.hasSnapshots(one));
    const snapshots = hasSnapshots ? kept.flatMap((one) => upgraded.listSnapshots(one)) : undefined;
    this.advisedClaims = kept.flatMap(listClaims);
    const changed = selectChangedDataOwners(now, upgraded.record.manifests);
    // The earlier data needs its earlier passwords. Otherwise the user decides about those when the rollback asks.
    const risks =
      kept.length > 0 && hasSnapshots
        ? findRollbackRisks(upgraded.record, now).map(({ name }) => name)
        : changed.map((one) => nameDowngradeRisk(serviceOf(one) ?? ''));
    const unstarted = changed.filter((one) => !upgraded.started.map(serviceOf).includes(serviceOf(one)));
    return adviseReturn({ namespace: this.session.objects.namespace, target, kept, unstarted, snapshots, risks });
  }

  /** A database that has refused an older image gets its later one back, because that can read the data whatever the older one has done. */
  private async selectKept(upgraded: UpgradedData): Promise<LiveWorkload[]> {
    const { failedServices = [] } = this.journal.status;
    const kept: LiveWorkload[] = [];
    for (const owner of upgraded.started) {
      const hasFailed = failedServices.includes(serviceOf(owner) ?? '');
      if (!hasFailed || !(await upgraded.isOlderImage(owner, await listRecords(this.session.objects))))
        kept.push(owner);
    }
    return kept;
  }

  private isBroken(owner: LiveWorkload, { pods }: Snapshot): boolean {
    const observation = { pods, warnings: [], now: this.session.objects.clock.now(), patienceMs: 0 };
    const { phase, failure } = serviceStateOf(owner, observation);
    const hasFailed = this.journal.status.failedServices?.includes(serviceOf(owner) ?? '') === true;
    return hasFailed || failure !== undefined || phase === 'pending';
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

  /** No migration runs in the automatic rollback, because each has had its turn, and an old one may harm newer data. */
  private async returnTo(target: ReleaseRecord, now: Snapshot, upgraded: UpgradedData): Promise<void> {
    const { session, journal, job } = this;
    const { returning: progress } = journal.status;
    job.checkRecord?.(upgraded.record);
    const check = await this.openReturn(now, upgraded);
    await check.checkContent(`release ${target.number}`);
    const waitMs = Math.max(LEAST_RETURN_MS, (this.content?.flags.waitTimeout ?? 0) * 1000);
    await this.waitUntilSafe(check, now, waitMs);
    await upgraded.haltUnstarted(this.listTouched(now, upgraded));
    const rollout = await this.openReturn(now, upgraded);
    if (progress === undefined) session.reporter.say(`Returning to release ${target.number}`);
    await runRollout(session, rollout, { progress, waitMs, save: (returning) => journal.save({ returning }) });
  }

  /** @throws UserError if a migration that the return would harm does not end */
  private async waitUntilSafe(rollout: RestoreRollout, now: Snapshot, limitMs: number): Promise<void> {
    const migrations = selectHarmedByReturn(rollout, now, this.journal.status.failedServices ?? []);
    // These are of a release that this one has replaced.
    if (this.job.spec.cancel !== undefined) return this.stopWork(migrations);
    if (migrations.length === 0) return;
    const names = formatMigrations(migrations);
    await this.journal.save({
      message: `Waiting for ${names} to end before the return; nestor compose cancel stops it`,
    });
    const haveEnded = await waitForMigrations(this.session.objects, migrations, limitMs);
    await this.journal.save({ message: null });
    if (!haveEnded)
      throw new UserError(
        `${names} is still running after another ${formatDuration(limitMs)}, and the return could leave its work half done; nestor compose rollback --replace does not wait for it`,
      );
  }

  /** A failed hook is no longer the reason why a service does not run. */
  private removeEndedHooks(owned: readonly LiveObject[]): Promise<void> {
    return removeHookPods(
      this.session,
      this.selectOwnHooks(owned).filter((pod) => !isHookUnderWay(pod)),
    );
  }

  /** Also the hooks of a release that this one has replaced. */
  private selectOwnHooks(owned: readonly LiveObject[]): LiveObject[] {
    return owned.filter((one) => isHookPod(one) && (hasStamp(one, this.job.id) || this.job.spec.replaces === true));
  }

  private async openReturn(now: Snapshot, upgraded: UpgradedData): Promise<RestoreRollout> {
    const { record } = upgraded;
    const { returning, workers = [] } = this.journal.status;
    const kept = await this.selectKept(upgraded);
    // A renamed owner must not get its predecessor back beside it.
    const keptNames = [...kept, ...kept.map((one) => upgraded.findRecorded(one))].map(serviceOf);
    const touched = this.listTouched(now, upgraded).filter((name) => !keptNames.includes(name));
    const recorded = record.manifests.filter((one) => !keptNames.includes(serviceOf(one)));
    const manifests = withUntouchedServices(recorded, now, touched);
    // An unchanged service may be unhealthy for as long as its database is, so the rollback does not wait for it then.
    const only = kept.some((one) => this.isBroken(one, now)) ? [] : touched;
    const options = { jobs: workers, only, stamp: this.returnStamp, replaced: returning?.replaced };
    return new RestoreRollout(this.session, { ...record, manifests }, now, options);
  }

  /** The services of this release. A release that it has replaced may have changed any service. */
  private listTouched(now: Snapshot, { record }: UpgradedData): string[] {
    if (this.job.spec.replaces === true)
      return [...record.manifests, ...now.manifests].flatMap((one) => serviceOf(one) ?? []);
    return (
      this.journal.status.rollout?.steps.flatMap(({ service }) => (service === undefined ? [] : labelValue(service))) ??
      []
    );
  }

  /** Jobs and the hooks of `pre_start` migrate, and so may a service on its own volume. With a target, `advise` covers the data owners. */
  private hasStartedMigration(now: Snapshot, target: ReleaseRecord | undefined): boolean {
    const { snapshots = [], rollout } = this.journal.status;
    const planned = this.content?.type === 'files' ? this.content.services : [];
    // A hook runs before its service's workload is written.
    const hasReachedServices = rollout?.steps.some(({ action, state }) => action === 'write' && state === 'Done');
    if (hasReachedServices === true && planned.some(({ workload }) => hasPreStart(workload))) return true;
    const owners = target === undefined ? [] : selectDataOwners(now).map(serviceOf);
    const mayMigrate = (one: LiveWorkload): boolean => {
      if (one.kind === 'Job' || hasPreStart(one)) return true;
      return !owners.includes(serviceOf(one)) && snapshots.some(({ claim }) => listClaims(one).includes(claim));
    };
    const isOwn = (one: LiveObject): boolean => hasStamp(one, this.job.id) || hasStamp(one, this.returnStamp);
    return now.owned.some((one) => isWorkload(one) && isOwn(one) && mayMigrate(one));
  }

  private selectRunningJobs(owned: readonly LiveObject[]): LiveObject[] {
    return owned.filter((one) => isRunningJob(one) && hasStamp(one, this.job.id));
  }

  /** Stops the hooks and Jobs that this release has started and that still run. Resolves with whether it stopped any. */
  private async stopOwnWork(owned: readonly LiveObject[]): Promise<boolean> {
    const work = [...this.selectOwnHooks(owned), ...this.selectRunningJobs(owned)];
    await this.stopWork(work);
    return work.length > 0;
  }

  private async stopWork(work: readonly LiveObject[]): Promise<void> {
    await removeHookPods(this.session, work.filter(isHookPod));
    for (const job of work.filter(isWorkload)) {
      await stopWorkload(this.session.objects, job, {});
      this.session.reporter.say(`Service ${serviceOf(job)} stopped`);
    }
  }

  /** A timeout does not end a migration, which may only be slow. */
  private describeRunningWork(owned: readonly LiveObject[], kept: readonly LiveWorkload[]): string {
    const running = this.selectRunningJobs(owned).map(serviceOf);
    const names = running.filter((name) => !kept.map(serviceOf).includes(name)).join(' ');
    const jobs = names && ` The Jobs of the failed release still run; to end them, run: nestor compose stop ${names}`;
    const { namespace } = this.session.objects;
    const describeHook = (pod: LiveObject): string =>
      ` The hook ${formatMigrations([pod])} still runs; to end it, run: kubectl -n ${namespace} delete ${shownName(pod)}`;
    return [jobs, ...this.selectOwnHooks(owned).filter(isHookUnderWay).map(describeHook)].filter(Boolean).join('\n');
  }

  private describeSnapshots(): string[] {
    const { snapshots = [] } = this.journal.status;
    const others = this.mayHaveMigrated ? snapshots.filter(({ claim }) => !this.advisedClaims.includes(claim)) : [];
    return adviseAfterJobs(this.session.objects.namespace, others, this.job.spec.replaces === true);
  }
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
