import { isFinished } from '#compose/releases';
import { listPins } from '#images/pins';
import { UserError } from '#machinery';
import { nameRisk, type PlanFlags, runPlan } from '#plans';
import { servicesIn } from '../control/removal';
import { takeSnapshot } from '../control/snapshot';
import { isWorkload, serviceOf } from '../state/project-objects';
import { gitStateOf, hasContent, type HistoryEntry, listHistory, readRecord } from '../state/records';
import { listReleaseObjects, type LiveRelease } from '../state/release-objects';
import { type LiveWorkload } from '../state/service-state';
import { isProductionCluster, planDialog, type Session } from '../state/session';
import { formatChanges } from '../up/describe-changes';
import { type ReleaseFlags } from './content';
import { selectReturningDowngraded } from './downgrades';
import { withLiveSecrets } from './keep-secrets';
import { formatServiceImages } from './record-release';
import { findRecordedPasswordRisks } from './recorded-passwords';
import { findRollbackRisks } from './release-risks';
import { RestoreRollout } from './restore-rollout';
import { ReleaseFailure, submitRelease } from './submit-release';
import { describeDowngrades } from './undo-risks';

export interface RollbackOptions extends PlanFlags, ReleaseFlags {
  /** Default: the last deployed release before what runs now, or the target of a rollback that has just failed. */
  readonly release?: number;
  /** False: Jobs stay as they are. */
  readonly jobs?: boolean;
  /** Passwords and keys keep their present values. */
  readonly keepSecrets?: boolean;
}

/** Reports its plan, and returns the whole project to a release, as a new release. Needs no file, writes no claim, and can be repeated. */
export function rollback(session: Session, options: RollbackOptions): Promise<void> {
  const { objects, reporter } = session;
  return runPlan(planDialog(session), options, {
    collect: () => collectRollback(session, options),
    plan: ({ record, changes, risks, liveDigest }) => ({
      kind: 'compose-rollback',
      lines: [
        `Rollback of ${objects.project} to release ${record.number} of ${record.time}:`,
        ...formatChanges(changes).map((line) => `  ${line}`),
        'Volumes keep their data, so migrations of a database are not undone.',
      ].map((line) => reporter.escape(line)),
      risks,
      reliesOn: { from: liveDigest, to: record.digest },
    }),
    apply: (_, facts) => submitRollback(session, options, facts),
  });
}

async function collectRollback(session: Session, options: RollbackOptions) {
  const { objects } = session;
  const [history, now, releases] = await Promise.all([
    listHistory(objects),
    takeSnapshot(objects),
    isProductionCluster(session.cluster) ? listReleaseObjects(objects) : undefined,
  ]);
  const wanted = options.release ?? chooseTarget(history, releases?.at(-1), now.digest);
  const record = history.filter(hasContent).find(({ number }) => number === wanted);
  if (record === undefined)
    throw new UserError(
      `${objects.project} has no release ${wanted ?? 'to return to'} in the namespace ${objects.namespace}; see nestor compose releases`,
    );
  const recorded = await readRecord(objects, record);
  const { manifests, dependencies } = recorded;
  const content = {
    manifests: options.keepSecrets === true ? withLiveSecrets(manifests, now) : manifests,
    dependencies,
  };
  const rollout = new RestoreRollout(session, content, now, { jobs: options.jobs !== false });
  await rollout.checkContent(`release ${record.number}`);
  await rollout.checkAdmission();
  const ofPasswords = findRecordedPasswordRisks(recorded, now.owned);
  // These replace a risk of the same name, whose advice would not help.
  const others = findRollbackRisks(content, now).filter(({ name }) => !ofPasswords.some((one) => one.name === name));
  const returning = selectReturningDowngraded(manifests, { ...now, records: history.filter(hasContent) });
  const risks = [
    ...ofPasswords,
    ...others,
    ...describeDowngrades(returning),
    ...rollout.listRisks(`release ${record.number}`),
  ];
  if (record.status === 'failed')
    risks.push({
      name: nameRisk('failed-release', String(record.number)),
      harm: `release ${record.number} failed when it was made`,
      safeWay: 'Choose a release that nestor compose releases lists as deployed',
    });
  return { record, content, releases, risks, changes: rollout.describe(), liveDigest: now.digest };
}

/** After a failed `up`, this is the release that it has returned to, so a script that rolls back after a failure goes back no further. */
function chooseTarget(
  records: readonly HistoryEntry[],
  latest: LiveRelease | undefined,
  liveDigest: string,
): number | undefined {
  const targetOf = (command = ''): number => Number(/^rollback (\d+)$/.exec(command)?.[1]);
  const last = records.at(-1);
  // The same command follows a rollback that is under way, and repeats one that has failed.
  if (latest !== undefined && !isFinished(latest) && targetOf(latest.spec.command))
    return targetOf(latest.spec.command);
  if (last?.status === 'failed' && targetOf(last.command)) return targetOf(last.command);
  const isPartialReturn = last !== undefined && records.at(-2)?.returnedTo === last.number;
  const goesFurtherBack = last?.digest === liveDigest && !isPartialReturn;
  const earlier = goesFurtherBack ? records.slice(0, -1) : records;
  return earlier.findLast(({ status }) => status === 'deployed')?.number;
}

async function submitRollback(
  session: Session,
  options: RollbackOptions,
  facts: Awaited<ReturnType<typeof collectRollback>>,
): Promise<void> {
  const { record, content, releases, changes, risks } = facts;
  const accept = [...(options.accept ?? []), ...risks.map(({ name }) => name)];
  const { waitTimeout, rollback: returns, snapshot, replace, jobs = true } = options;
  const workloads: LiveWorkload[] = content.manifests.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
  const command = `rollback ${record.number}`;
  try {
    await submitRelease(session, {
      content: {
        type: 'restore',
        ...content,
        flags: { waitTimeout, rollback: returns, snapshot, replace, jobs, accept },
      },
      releases,
      command,
      git: gitStateOf(record),
      images: formatServiceImages(workloads),
      fingerprint: `${record.number}-${record.digest}-${jobs}${options.keepSecrets === true ? '-secrets' : ''}`,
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
