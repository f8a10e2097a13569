import { isFinished } from '#compose/releases';
import { listPins } from '#images/pins';
import { UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { servicesIn } from '../control/removal';
import { takeSnapshot } from '../control/snapshot';
import { isWorkload, serviceOf } from '../state/project-objects';
import { listRecords, readRecord, type ReleaseRecord } from '../state/records';
import { findReleaseObjects, listReleaseObjects, type LiveRelease } from '../state/release-objects';
import { type LiveWorkload } from '../state/service-state';
import { planDialog, type Session } from '../state/session';
import { formatChanges } from '../up/describe-changes';
import { type ReleaseFlags } from './content';
import { selectChangedDataOwners } from './data-owners';
import { formatServiceImages } from './record-release';
import { RestoreRollout } from './restore-rollout';
import { ReleaseFailure, submitRelease } from './submit-release';

export interface RollbackOptions extends PlanFlags, ReleaseFlags {
  /** Default: the last deployed release before what runs now, or the target of a rollback that has just failed. */
  readonly release?: number;
  /** False: Jobs stay as they are. */
  readonly jobs?: boolean;
}

/** Reports its plan, and returns the whole project to a release, as a new release. Needs no file, writes no claim, and can be repeated. */
export function rollback(session: Session, options: RollbackOptions): Promise<void> {
  const { objects, reporter } = session;
  return runPlan(planDialog(session), options, {
    collect: () => collectRollback(session, options),
    plan: ({ record, changes, dataOwners, liveDigest }) => ({
      kind: 'compose-rollback',
      lines: [
        `Rollback of ${objects.project} to release ${record.number} of ${record.time}:`,
        ...formatChanges(changes).map((line) => `  ${line}`),
        'Volumes keep their data, so migrations of a database are not undone.',
        ...dataOwners.map(
          (one) =>
            `The image of that release may not be able to read the data that ${serviceOf(one)} has written since.`,
        ),
      ].map((line) => reporter.escape(line)),
      reliesOn: { from: liveDigest, to: record.digest },
      question: dataOwners.length > 0 ? 'Roll back?' : undefined,
    }),
    apply: (_, facts) => submitRollback(session, options, facts),
  });
}

async function collectRollback(session: Session, options: RollbackOptions) {
  const { objects, reporter } = session;
  const [records, now, releases] = await Promise.all([
    listRecords(objects),
    takeSnapshot(objects),
    // A cluster of `nestor up` has no records, and no release controller.
    session.cluster.local?.isServer === false
      ? undefined
      : (options.dryRun ? listReleaseObjects : findReleaseObjects)(objects),
  ]);
  const wanted = options.release ?? chooseTarget(records, releases?.at(-1), now.digest);
  const record = records.find(({ number }) => number === wanted);
  if (record === undefined)
    throw new UserError(
      `${objects.project} has no release ${wanted ?? 'to return to'} in the namespace ${objects.namespace}; see nestor compose releases`,
    );
  const content = await readRecord(objects, record);
  const rollout = new RestoreRollout(session, content, now, { jobs: options.jobs !== false });
  await rollout.checkContent(`release ${record.number}`);
  await rollout.checkAdmission();
  if (record.status === 'failed') reporter.note(undefined, `release ${record.number} failed when it was made`);
  const dataOwners = selectChangedDataOwners(now, content.manifests);
  return { record, content, releases, dataOwners, changes: rollout.describe(), liveDigest: now.digest };
}

/** After a failed `up`, this is the release that it has returned to, so a script that rolls back after a failure goes back no further. */
function chooseTarget(
  records: readonly ReleaseRecord[],
  latest: LiveRelease | undefined,
  liveDigest: string,
): number | undefined {
  const targetOf = (command = ''): number => Number(/^rollback (\d+)$/.exec(command)?.[1]);
  const last = records.at(-1);
  // The same command follows a rollback that is under way, and repeats one that has failed.
  if (latest !== undefined && !isFinished(latest) && targetOf(latest.spec.command))
    return targetOf(latest.spec.command);
  if (last?.status === 'failed' && targetOf(last.command)) return targetOf(last.command);
  const hasFailedUnrecorded =
    latest?.status?.failure !== undefined && (last?.time ?? '') <= (latest.status.finishedAt ?? '');
  const isPartialReturn = last !== undefined && records.at(-2)?.returnedTo === last.number;
  const goesFurtherBack = last?.digest === liveDigest && !hasFailedUnrecorded && !isPartialReturn;
  const earlier = goesFurtherBack ? records.slice(0, -1) : records;
  return earlier.findLast(({ status }) => status === 'deployed')?.number;
}

async function submitRollback(
  session: Session,
  options: RollbackOptions,
  facts: Awaited<ReturnType<typeof collectRollback>>,
): Promise<void> {
  const { record, content, releases, changes } = facts;
  const { waitTimeout, rollback: returns, snapshot, replace, jobs = true } = options;
  const workloads: LiveWorkload[] = content.manifests.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
  const command = `rollback ${record.number}`;
  const { commit, subject = '', isDirty = false } = record;
  try {
    await submitRelease(session, {
      content: { type: 'restore', ...content, flags: { waitTimeout, rollback: returns, snapshot, replace, jobs } },
      releases,
      command,
      git: commit === undefined ? undefined : { commit, subject, isDirty },
      images: formatServiceImages(workloads),
      fingerprint: `${record.number}-${record.digest}-${jobs}`,
      pins: workloads.flatMap(({ spec }) => listPins(spec?.template)),
    });
  } catch (error) {
    if (!(error instanceof ReleaseFailure)) throw error;
    const hasFailedJob = workloads.some(
      (one) => one.kind === 'Job' && error.outcome.failedServices?.includes(serviceOf(one) ?? ''),
    );
    // A Job that fails with an old password shows that the services would fail with it too.
    const changesVariables = changes.services.some(({ variables }) => Object.values(variables).flat().length > 0);
    if (hasFailedJob && !changesVariables)
      error.message += `\nIf the old Jobs only fail on the newer data, skip them with: nestor compose ${command} --no-jobs`;
    throw error;
  }
}
