// Collects the facts for the risks of a release, and checks them again when the release gets its turn in the queue.
import { labelValue, type Manifest, objectId } from '#compose';
import { describeRelease, isFinished, shortAuthorName } from '#compose/releases';
import { nameRisk, type Risk, RisksNotAcceptedError, selectUnaccepted } from '#plans';
import { type GitHistory } from '../state/git-state';
import { type LivePod } from '../state/pod-state';
import { findNarrowedPorts, findReopenedPorts } from '../state/port-risks';
import { hasPods, type LiveObject, type ProjectObjects, serviceOf } from '../state/project-objects';
import { gitStateOf, listRecords, type RecordContent, type ReleaseRecord } from '../state/records';
import { type LiveRelease } from '../state/release-objects';
import { nameInFiles } from '../state/variables';
import { Convergence } from '../up/convergence';
import { type FilesContent } from '../up/files-content';
import { findGone } from '../up/gone-objects';
import { type Content } from './content';
import { selectChangedDataOwners } from './data-owners';
import { selectDowngraded, selectReturningDowngraded } from './downgrades';
import { findMovedMountRisks } from './moved-mounts';
import { readSecretHistory } from './secret-history';
import {
  type Change,
  type DeployedCommit,
  describeDowngrades,
  findCommitRisks,
  findEditRisks,
  findRemovalRisks,
  findRolledBackImageRisks,
  findSecretRisks,
  findUndoneRolloutRisks,
  selectChangedSecrets,
} from './undo-risks';

interface LiveState {
  readonly owned: readonly LiveObject[];
  readonly pods: readonly LivePod[];
}

export interface ProjectState extends LiveState {
  readonly records: readonly ReleaseRecord[];
  /** The releases ahead in the queue count as deployed. */
  readonly releases?: readonly LiveRelease[];
  readonly readAuthor: () => Promise<string>;
}

/** The risks of an `up` that are known before its images are built. */
export async function findFilesRisks(
  objects: ProjectObjects,
  change: { readonly wanted: readonly Manifest[]; readonly gone: readonly LiveObject[]; readonly history?: GitHistory },
  state: ProjectState,
): Promise<Risk[]> {
  const { wanted, gone, history } = change;
  const { owned: existing, records } = state;
  // The user has asked for the removal of other files' services, with --remove-orphans.
  const removed = gone.filter(
    (one) =>
      hasPods(one) &&
      objects.isFromTheseFiles(one) &&
      !wanted.some(({ metadata }) => metadata.name === one.metadata?.name),
  );
  const secrets = selectChangedSecrets({ wanted, existing });
  const [author, earlierSecrets] = await Promise.all([
    removed.length > 0 ? state.readAuthor() : '',
    secrets.length > 0 ? readSecretHistory(objects, records) : [],
  ]);
  return [
    ...(history ? findCommitRisks(history, listDeployedCommits(objects, { wanted, existing }, history, state)) : []),
    ...findRemovalRisks({ removed, records, author, history }),
    ...findEditRisks({ wanted, existing }),
    ...findSecretRisks(secrets, earlierSecrets),
    ...findNarrowedPorts(existing, wanted),
  ];
}

/** The risk of files that are in no checkout, if they replace a service of a deployed commit. */
export function findRisksWithoutGit(
  { project }: ProjectObjects,
  wanted: readonly Manifest[],
  { owned, records }: ProjectState,
): Risk[] {
  const current = records.findLast(({ status }) => status === 'deployed');
  const git = current && gitStateOf(current);
  const ids = wanted.filter(hasPods).map(objectId);
  if (current === undefined || git === undefined || !owned.some((live) => ids.includes(objectId(live)))) return [];
  return [
    {
      name: nameRisk('no-git', project),
      harm: `${describeRecord(current)} has the commit ${git.commit.slice(0, 7)} (${git.subject}), and git shows no history for your files, so this deploy may undo it`,
      safeWay: 'Deploy from a clone of the repository, in which git log works',
    },
  ];
}

/** All risks of an `up` whose images are known. */
export async function findUpRisks(
  objects: ProjectObjects,
  content: FilesContent,
  state: ProjectState,
): Promise<Risk[]> {
  const { history } = content;
  const workloads = previewWorkloads(objects, content, state);
  const change = { wanted: [...workloads, ...content.objects], gone: findGone(objects, content, state.owned), history };
  return [
    ...(await findFilesRisks(objects, change, state)),
    ...findRolledBackImageRisks(workloads, state.records, history),
    ...findUndoneRolloutRisks({ wanted: workloads, existing: state.owned }, state.records),
    ...findDowngradeRisks(workloads, state),
    ...findMovedMountRisks(workloads, state),
  ];
}

/** `run` starts its own container and the dependencies that are missing. Either may be a database on its volume. */
export function findOneOffRisks(objects: ProjectObjects, content: FilesContent, state: ProjectState): Risk[] {
  const deployed = state.owned.filter(hasPods).map(serviceOf);
  const isStarted = (one: Manifest): boolean =>
    serviceOf(one) === labelValue(content.flags.oneOff ?? '') || !deployed.includes(serviceOf(one));
  return findDowngradeRisks(previewWorkloads(objects, content, state).filter(isStarted), state);
}

function previewWorkloads(objects: ProjectObjects, content: FilesContent, { owned }: LiveState): Manifest[] {
  const { services, flags } = content;
  const convergence = new Convergence(objects, {
    services,
    existing: owned,
    pins: new Map(content.pins),
    uploads: content.uploads && new Map(content.uploads),
    flags,
  });
  return services.map((service) => convergence.preview(service));
}

function findDowngradeRisks(workloads: readonly Manifest[], state: ProjectState): Risk[] {
  return describeDowngrades([...selectDowngraded(workloads, state), ...selectReturningDowngraded(workloads, state)]);
}

export function findRollbackRisks({ manifests }: RecordContent, now: LiveState): Risk[] {
  const secrets = selectChangedSecrets({ wanted: manifests, existing: now.owned });
  return [
    ...[...new Set(secrets.map(({ name }) => nameInFiles(name)))].map((name) => ({
      name: nameRisk('old-secret', name),
      harm: `${name} would return to its value of that release, which has been replaced since, and may have leaked`,
      safeWay: 'To keep the present passwords and keys, add --keep-secrets',
    })),
    ...describeDowngrades(selectChangedDataOwners(now, manifests)),
    ...findReopenedPorts(now.owned, manifests),
    ...findNarrowedPorts(now.owned, manifests),
  ];
}

/**
 * Other releases may have run since the author saw the plan.
 * @throws RisksNotAcceptedError
 */
export async function refuseNewRisks(
  objects: ProjectObjects,
  content: Content,
  now: LiveState,
  author: string,
): Promise<void> {
  if (content.type !== 'files' && content.type !== 'restore') return;
  const readAuthor = async (): Promise<string> => author;
  const risks =
    content.type === 'restore'
      ? findRollbackRisks(content, now)
      : await findUpRisks(objects, content, { ...now, records: await listRecords(objects), readAuthor });
  const open = selectUnaccepted(risks, content.flags.accept);
  if (open.length > 0) throw new RisksNotAcceptedError(open);
}

/** Several repositories can each deploy their own services into one project. So another one's commit counts only if its services are replaced. */
function listDeployedCommits(
  objects: ProjectObjects,
  { wanted, existing }: Change,
  history: GitHistory,
  { records, releases = [] }: ProjectState,
): DeployedCommit[] {
  const ids = wanted.filter(hasPods).map(objectId);
  const takesOver = existing.some((live) => ids.includes(objectId(live)) && !objects.sharesFileWith(live));
  const isRelated = ({ repository = history.repository }: DeployedCommit): boolean =>
    takesOver || repository === history.repository;
  const recorded = records.flatMap((record) => {
    const git = record.status === 'deployed' ? gitStateOf(record) : undefined;
    return git === undefined ? [] : { ...git, release: describeRecord(record) };
  });
  const queued = releases
    .filter((one) => !isFinished(one) && one.spec.cancel === undefined)
    .flatMap((one) => (one.spec.git === undefined ? [] : { ...one.spec.git, release: describeRelease(one) }));
  return [recorded, queued].flatMap((some) => some.findLast(isRelated) ?? []);
}

function describeRecord({ number, author }: ReleaseRecord): string {
  return `release ${number} of ${shortAuthorName(author)}`;
}
