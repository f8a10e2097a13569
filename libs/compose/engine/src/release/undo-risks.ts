// Finds the newer state that a release would undo. It does no I/O, and runs twice: for the plan, and when the release gets its turn.
import { type Manifest, objectId } from '#compose';
import { type GitState, shortAuthorName } from '#compose/releases';
import { jsonEquals } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { servicesIn } from '../control/removal';
import { type GitHistory, SHORT_COMMIT_LENGTH } from '../state/git-state';
import { hasPods, type LiveObject, serviceOf } from '../state/project-objects';
import { type ReleaseRecord } from '../state/records';
import { imageIdsOf } from '../state/revisions';
import { listSecretValues, nameInFiles, readVariables, type SecretValue } from '../state/variables';
import { editedVariablesAnnotation } from '../up/describe-changes';
import { nameDowngradeRisk } from './data-owners';
import { formatServiceImages } from './record-release';

/** A release that has deployed a commit, or is about to. */
export interface DeployedCommit extends GitState {
  /** `release 7 of ann` */
  readonly release: string;
}

/** The checkout would take back what these commits have changed, unless it has them. */
export function findCommitRisks(history: GitHistory, deployed: readonly DeployedCommit[]): Risk[] {
  return deployed
    .filter((one) => !hasCommit(history, one))
    .map(({ commit, subject, release }) => ({
      name: nameRisk('undo-commit', commit.slice(0, 7)),
      harm: `${release} has the commit ${commit.slice(0, 7)} (${subject}), which is not in the history of this checkout, so this deploy would undo it`,
      safeWay: 'Pull or merge that commit first. nestor compose rollback returns to an earlier release',
    }));
}

/** A shallow clone cannot tell its ancestors, so there a commit counts as one unless it is younger than the oldest that the clone has. */
function hasCommit({ commits, endsAt }: GitHistory, { commit = '', committedAt = '' }: Partial<GitState>): boolean {
  return commits.includes(commit.slice(0, SHORT_COMMIT_LENGTH)) || (endsAt !== undefined && committedAt <= endsAt);
}

interface RemovalFacts {
  /** The workloads that the files have declared, and no longer do. */
  readonly removed: readonly LiveObject[];
  readonly records: readonly ReleaseRecord[];
  readonly author: string;
  readonly history: GitHistory | undefined;
}

/** The author has removed a service on purpose only if their files have had it: in an `up` of their own, or in a commit of their checkout. */
export function findRemovalRisks({ removed, records, author, history }: RemovalFacts): Risk[] {
  const isKnown = (record: ReleaseRecord): boolean =>
    record.author === author ||
    (history !== undefined && record.commit !== undefined && record.isDirty !== true && hasCommit(history, record));
  return removed.flatMap(servicesIn).flatMap((service) => {
    const deploys = records.filter((record) => hasDeployedFromFiles(record, service));
    const [first] = deploys;
    if (first === undefined || deploys.some(isKnown)) return [];
    return {
      name: nameRisk('remove-service', service),
      harm: `${shortAuthorName(first.author)} has deployed the service ${service} in release ${first.number}, and your files lack it, so this deploy would remove it`,
      safeWay: `Get the files of ${shortAuthorName(first.author)} first`,
    };
  });
}

function hasDeployedFromFiles({ command, images }: ReleaseRecord, service: string): boolean {
  const [verb, ...named] = command.split(' ');
  return verb === 'up' && (named.length === 0 || named.includes(service)) && findImages(images, service) !== undefined;
}

function findImages(images: string, service: string | undefined): string | undefined {
  return images.split('\n').find((line) => line.startsWith(`${service}: `));
}

/** What a release writes, and what runs now. */
export interface Change {
  readonly wanted: readonly Manifest[];
  readonly existing: readonly LiveObject[];
}

/** The variables that were changed in the dashboard, and that the files give another value. */
export function findEditRisks({ wanted, existing }: Change): Risk[] {
  return wanted.filter(hasPods).flatMap((workload) => {
    const live = existing.find((one) => objectId(one) === objectId(workload));
    const edited = live?.metadata?.annotations?.[editedVariablesAnnotation]?.split(',');
    if (live === undefined || edited === undefined) return [];
    const before = readVariables(live, existing);
    const after = readVariables(workload, [...wanted, ...existing]);
    const service = serviceOf(workload) ?? '';
    return edited
      .filter((name) => !jsonEquals(before.get(name), after.get(name)))
      .map((name) => ({
        name: nameRisk('undo-variable', service, name),
        harm: `the variable ${name} of ${service} was changed in the dashboard, and this deploy would undo that`,
        safeWay: 'Make the same change in the files',
      }));
  });
}

/** The passwords and keys that the release replaces, with their new values. */
export function selectChangedSecrets({ wanted, existing }: Change): SecretValue[] {
  const live = listSecretValues(existing);
  return listSecretValues(wanted, [...wanted, ...existing]).filter(({ name, service, digest }) => {
    const ofName = live.filter((one) => one.name === name);
    const ofService = ofName.filter((one) => one.service === service);
    // A new service is compared with the others, because it may be one of them under a new name.
    const present = ofService.length > 0 ? ofService : ofName;
    return present.length > 0 && present.every((one) => one.digest !== digest);
  });
}

/** The changed passwords and keys that become empty, or return to a value that the project has had. */
export function findSecretRisks(changed: readonly SecretValue[], history: readonly string[]): Risk[] {
  return changed.flatMap(({ name: variable, value, digest }) => {
    const name = nameInFiles(variable);
    if (value === '') return describeEmptyValue(name);
    if (!history.includes(digest)) return [];
    return {
      name: nameRisk('old-secret', name),
      harm: `${name} would return to a value that has been replaced since, and that may have leaked`,
      safeWay: `Give ${name} its current value, or a new one`,
    };
  });
}

function describeEmptyValue(name: string): Risk {
  return {
    name: nameRisk('empty-value', name),
    harm: `${name} has a value now, and would become empty`,
    safeWay: 'Set it for this command; in CI, check that the job gets that secret',
  };
}

/** The services that would get the image from which the last rollback has taken them, or another build of its commit. */
export function findRolledBackImageRisks(
  workloads: readonly LiveObject[],
  records: readonly ReleaseRecord[],
  history?: GitHistory,
): Risk[] {
  const at = records.findLastIndex(({ command, status }) => command.startsWith('rollback ') && status === 'deployed');
  const [withdrawn, rollback] = [records[at - 1], records[at]];
  if (withdrawn?.status !== 'deployed' || rollback === undefined) return [];
  const since = records.slice(at).filter(({ status }) => status === 'deployed');
  const hasCommit = ({ commit, isDirty }: ReleaseRecord): boolean =>
    commit !== undefined && commit === history?.exactCommit && isDirty !== true;
  const isSameCode = hasCommit(withdrawn) && !since.some(hasCommit);
  const returning = workloads.filter((workload) => {
    const line = formatServiceImages([workload]);
    const findOwn = ({ images }: ReleaseRecord): string | undefined => findImages(images, serviceOf(workload));
    if (findOwn(rollback) === undefined || since.some((one) => findOwn(one) === line)) return false;
    const isRebuilt = isSameCode && findOwn(withdrawn) !== findOwn(rollback) && imageIdsOf(workload).length > 0;
    return findOwn(withdrawn) === line || isRebuilt;
  });
  if (returning.length === 0) return [];
  return [
    {
      name: nameRisk('undo-rollback', String(rollback.number)),
      harm: `${shortAuthorName(rollback.author)} has rolled back release ${withdrawn.number}, and this deploy would bring back its image in ${returning.map(serviceOf).join(', ')}`,
      safeWay: 'Deploy a corrected image, unless the fault was elsewhere',
    },
  ];
}

/** The Deployments that somebody has taken back to an earlier image without a release, and that would get the withdrawn one again. */
export function findUndoneRolloutRisks({ wanted, existing }: Change, records: readonly ReleaseRecord[]): Risk[] {
  // A record without a command shows what ran before a release.
  const deployed = records.filter(({ command, status }) => command !== '' && status === 'deployed');
  return wanted.flatMap((workload) => {
    const live = existing.find((one) => one.kind === 'Deployment' && objectId(one) === objectId(workload));
    if (live === undefined) return [];
    const service = serviceOf(live) ?? '';
    const [running, next] = [live, workload].map((one) => formatServiceImages([one]));
    const number = deployed.findLast(({ images }) => findImages(images, service) === next)?.number;
    if (number === undefined || running === next) return [];
    const withRunning = records.filter(({ images }) => findImages(images, service) === running);
    const isEarlierImage = withRunning.some((one) => one.number < number);
    const isByRelease = Boolean(withRunning.find((one) => one.number > number)?.command);
    if (!isEarlierImage || isByRelease) return [];
    return {
      name: nameRisk('undo-rollback', service, String(number)),
      harm: `${service} was rolled back without nestor compose, and this deploy would bring back its image of release ${number}`,
      safeWay: 'Deploy a corrected image',
    };
  });
}

/** @param dataOwners the databases that get an image which they have had before their present one */
export function describeDowngrades(dataOwners: readonly LiveObject[]): Risk[] {
  return dataOwners.map((one) => ({
    name: nameDowngradeRisk(serviceOf(one) ?? ''),
    harm: `${serviceOf(one)} would return to an earlier image, which may refuse or damage the data that it has written since`,
    safeWay: 'Keep its present image in the files, and run nestor compose up',
  }));
}
