import { directoryLabel, labelValue, projectLabel } from '#compose';
import { describeRelease, isFinished, type Removal } from '#compose/releases';
import { type Deletion, nameRisk, type Plan, type PlanFlags, type Risk, runPlan } from '#plans';
import { findDataAtRisk } from '../state/container-data';
import { readCheckout } from '../state/git-state';
import { removeNamespaceIfEmpty } from '../state/namespace';
import { hasPods, isClaim, type LiveObject, serviceOf, writtenDigest } from '../state/project-objects';
import { listHistory } from '../state/records';
import { deleteReleaseObjects, type LiveRelease } from '../state/release-objects';
import { checkServiceNames } from '../state/replicas';
import { describeClaimDeletions } from '../state/retained-data';
import { describeProject, isProductionCluster, planDialog, type Session } from '../state/session';
import { findDeletionRisks, separateKept } from './directory-risks';
import { formatServices, isDeclared, selectClaims, uses } from './removal';
import { findQueue, nameClaims, submitRemoval } from './removal-release';
import { describeUse, divideProject, listNamespacePods, removeProject } from './remove-project';

export interface DownOptions extends PlanFlags {
  readonly volumes?: boolean;
  readonly removeOrphans?: boolean;
  /** Seconds. */
  readonly timeout?: number;
}

interface DownFacts {
  readonly removal: Removal;
  /** Undefined if the project has no queue. */
  readonly releases: readonly LiveRelease[] | undefined;
  /** The releases that run or wait, and that a `down` of the whole project does not wait for. */
  readonly cancelled: readonly LiveRelease[];
  readonly owned: readonly LiveObject[];
  readonly removable: readonly LiveObject[];
  /** The workloads that are not removed. */
  readonly staying: readonly LiveObject[];
  /** By service: the paths whose data is only in a container that is removed. */
  readonly inContainers: readonly (readonly [service: string, paths: readonly string[]])[];
  /** The claims that `--volumes` is meant for. */
  readonly selected: readonly LiveObject[];
  /** The selected claims that are deleted, each with what that means for its data. */
  readonly doomed: ReadonlyMap<LiveObject, Deletion>;
  readonly repositoryRisks: readonly Risk[];
}

/** Removes the services of the files, each before those that it depends on. Volumes go only with `--volumes`. */
export function down(session: Session, named: readonly string[], options: DownOptions): Promise<void> {
  return runPlan(planDialog(session), options, {
    collect: () => collectDown(session, named, options),
    plan: (facts) => planDown(session, facts),
    apply: (_, facts) => applyDown(session, facts, options),
    isQuiet: true,
  });
}

async function collectDown(session: Session, named: readonly string[], options: DownOptions): Promise<DownFacts> {
  const { objects, project } = session;
  const [owned, releases] = await Promise.all([objects.owned(), findQueue(session)]);
  const cancelled = releases?.filter((one) => named.length === 0 && !isFinished(one) && !one.spec.down) ?? [];
  await checkServiceNames(session, named);
  const scope = {
    named,
    project: project && { declared: Object.keys(project.services), selected: project.selected },
    files: objects.files,
    paths: objects.paths,
    removesOrphans: options.removeOrphans === true || objects.files === undefined,
    timeout: options.timeout,
  };
  const { removable, staying } = divideProject(objects, scope, owned);
  const inContainers = [...(await findDataAtRisk(session))].filter(([service]) =>
    removable.some((object) => serviceOf(object) === service),
  );
  const isMeant = (claim: LiveObject): boolean =>
    named.length === 0 || removable.some((one) => hasPods(one) && uses(one, claim));
  const selected =
    project === undefined
      ? owned.filter((claim) => isClaim(claim) && isMeant(claim) && !claim.metadata?.labels?.[directoryLabel])
      : selectClaims(objects, named.length === 0 ? project : { ...project, selected: named }, owned);
  const claims = options.volumes === true ? await withoutUsedClaims(session, selected, staying) : [];
  const deletions = await describeClaimDeletions(session, claims);
  const doomed = new Map(claims.map((claim, index) => [claim, deletions[index]!]));
  const removal = { ...scope, claims: nameClaims(claims, deletions) };
  const repositoryRisks = claims.length === 0 ? [] : await findRepositoryRisks(session, owned);
  return { removal, releases, cancelled, owned, removable, staying, inContainers, selected, doomed, repositoryRisks };
}

/** Two repositories can give their projects the same name, and their volumes too. */
async function findRepositoryRisks(
  { cluster, objects, project }: Session,
  owned: readonly LiveObject[],
): Promise<Risk[]> {
  if (project === undefined || cluster.local?.isServer === false) return [];
  if (owned.some((one) => objects.sharesFileWith(one))) return [];
  const [checkout, history] = await Promise.all([readCheckout(project.directory), listHistory(objects)]);
  const own = checkout?.git.repository;
  const deployers = history.flatMap(({ status, repository }) => (status === 'deployed' && repository) || []);
  if (deployers.length === 0 || deployers.includes(own ?? '')) return [];
  return [
    {
      name: nameRisk('other-repository', objects.project),
      harm: `${objects.project} was deployed from the repository ${deployers.at(-1)}, and your files are in ${own ?? 'none'}, so this may delete the data of another application`,
      safeWay: 'Run the command in that repository, or select your own project with --project-name or --namespace',
    },
  ];
}

/** The project's own pods do not count, because they go with their workloads. */
async function withoutUsedClaims(
  session: Session,
  claims: readonly LiveObject[],
  staying: readonly LiveObject[],
): Promise<LiveObject[]> {
  const own = labelValue(session.objects.project);
  const foreign = (await listNamespacePods(session.objects)).filter(
    ({ metadata }) => metadata?.labels?.[projectLabel] !== own,
  );
  return claims.filter((claim) => ![...staying, ...foreign].some((user) => uses(user, claim)));
}

function planDown(session: Session, facts: DownFacts): Plan {
  const { cancelled, removable, inContainers, selected, doomed, repositoryRisks } = facts;
  const workloads = removable.filter(hasPods);
  const deletes = [
    ...inContainers.map(([service, paths]) => ({
      what: `the data of ${service} in ${paths.join(', ')}, which is in no volume`,
    })),
    ...doomed.values(),
  ];
  const services = workloads.length === 0 ? 'no service' : `the services ${formatServices(workloads)}`;
  const history = isProductionCluster(session.cluster) ? ' With its last service, a project loses its releases.' : '';
  return {
    kind: 'down',
    lines: [
      `This removes ${services} of ${describeProject(session)}.${history}`,
      ...cancelled.map((release) => `It first cancels ${describeRelease(release)}.`),
    ],
    deletes,
    risks: [...findDeletionRisks(session, [...removable, ...doomed.keys()]), ...repositoryRisks],
    keeps: selected.filter((claim) => !doomed.has(claim)).map(({ metadata }) => `the volume ${metadata?.name}`),
    // The digest changes when somebody deploys the service again.
    reliesOn: [...workloads, ...doomed.keys()].map((object) => [object.metadata?.uid, writtenDigest(object)]),
    question: deletes.length > 0 ? 'Delete this data?' : undefined,
  };
}

async function applyDown(session: Session, facts: DownFacts, { volumes = false }: DownOptions): Promise<void> {
  const { objects, reporter } = session;
  const { removal, releases, owned, staying, inContainers } = facts;
  const isWholeProject = removal.named.length === 0 && staying.length === 0;
  if (owned.length === 0) reporter.say(`Project ${objects.project} has nothing in the namespace ${objects.namespace}`);
  if (releases === undefined) await removeProject(session, removal);
  // Without these, the namespace may not exist, and could not take a Release.
  else if (owned.length > 0 || releases.length > 0 || (await listHistory(objects)).length > 0) {
    const command = ['down', ...(volumes ? ['--volumes'] : []), ...removal.named].join(' ');
    const own = await submitRemoval(session, command, removal, facts.cancelled);
    // All that the plan has seen were ahead in the queue, and have ended.
    if (isWholeProject) await deleteReleaseObjects(objects, [...releases, own]);
  }
  for (const [service, paths] of inContainers)
    reporter.say(`Deleted the data of ${service} in ${paths.join(', ')}, which was in its container and in no volume`);
  const isOfAllServices = removal.named.length === 0;
  const claims = (isOfAllServices ? owned.filter(isClaim) : facts.selected).filter((one) => !facts.doomed.has(one));
  const { lines, own } = separateKept(session, [...(isOfAllServices ? staying : []), ...claims]);
  for (const line of lines) reporter.say(reporter.escape(line));
  reportKeptServices(session, own.filter(hasPods));
  await reportKeptClaims(session, facts, own.filter(isClaim), volumes);
  if (await removeNamespaceIfEmpty(objects)) reporter.say(`Namespace ${objects.namespace} removed`);
}

function reportKeptServices({ project, reporter }: Session, workloads: readonly LiveObject[]): void {
  const inactive = formatServices(workloads.filter((workload) => isDeclared(workload, project)));
  const orphans = formatServices(workloads.filter((workload) => !isDeclared(workload, project)));
  if (inactive) reporter.say(`Kept the services ${inactive} of inactive profiles; --profile '*' removes them`);
  if (orphans) reporter.say(`Kept the services ${orphans} of other files; --remove-orphans removes them`);
}

async function reportKeptClaims(
  { objects, reporter }: Session,
  { releases = [], owned, staying, selected }: DownFacts,
  claims: readonly LiveObject[],
  deletesVolumes: boolean,
): Promise<void> {
  const reportKept = (kept: readonly LiveObject[], reason: string): void => {
    if (kept.length > 0)
      reporter.say(`Kept the volumes ${kept.map(({ metadata }) => metadata?.name).join(', ')}${reason}`);
  };
  reportKept(
    claims.filter((claim) => !selected.includes(claim)),
    `, which are external, stand for directories, or are not mounted by these services; kubectl -n ${objects.namespace} delete pvc NAME deletes one`,
  );
  const meant = claims.filter((claim) => selected.includes(claim));
  if (!deletesVolumes) return reportKept(meant, '; down --volumes deletes them');
  const users = meant.length === 0 ? [] : [...staying, ...(await listNamespacePods(objects))];
  for (const claim of meant) {
    const user = users.find((one) => uses(one, claim));
    const use = user === undefined ? 'was in use when this command began' : describeUse(user, objects.namespace);
    reporter.say(`Kept the volume ${claim.metadata?.name}, which ${use}`);
  }
  if (releases.every(isFinished)) return;
  const known = owned.map(({ metadata }) => metadata?.uid);
  const added = (await objects.owned()).filter((one) => isClaim(one) && !known.includes(one.metadata?.uid));
  reportKept(added, ', which a release has created since the plan');
}
