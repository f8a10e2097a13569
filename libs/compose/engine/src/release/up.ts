import { type Service } from '#api';
import { digestOf, objectId, type Project, type ServicePlan } from '#compose';
import { type GitState, isFinished } from '#compose/releases';
import { type Pins } from '#images/pins';
import { type Risk } from '#plans';
import { findPortChanges, hostsOf, selectBlocking } from '../control/handover';
import { listAwaited } from '../control/lifecycle';
import { hasData } from '../control/snapshot';
import { canRoll } from '../control/workload-control';
import { prepareData } from '../copies/prepare-data';
import { checkSites, type Site } from '../sites/check-sites';
import { type SiteNetwork } from '../sites/site-network';
import { readCheckout } from '../state/git-state';
import { whileHoldingVersions } from '../state/held-versions';
import { addDigests } from '../state/image-facts';
import { hasLocalhostName, waitForListener } from '../state/localhost';
import { Observer } from '../state/observer';
import { isCurrent, isScheduled, isWorkload, serviceOf } from '../state/project-objects';
import { hasContent, type HistoryEntry, listHistory } from '../state/records';
import { listReplicas, type Replica } from '../state/replica-list';
import { serviceStateOf } from '../state/service-state';
import { identifyProject, isProductionCluster, type Session } from '../state/session';
import { describeChanges, formatChanges, type ReleasePlan } from '../up/describe-changes';
import { findGone } from '../up/gone-objects';
import { publishUploads } from '../up/build-images';
import { type Draft, type PreparedUp, prepareUp } from '../up/prepare-up';
import { RiskGate } from '../up/risk-gate';
import { type UpRequest, withGuests } from '../up/up-flags';
import { openFilesRollout } from './files-rollout';
import { formatServiceImages } from './record-release';
import { findFilesRisks, findOneOffRisks, findRisksWithoutGit, findUpRisks, type ProjectState } from './release-risks';
import { runRollout } from './rollout';
import { readUsername, type ReleaseOutcome, submitRelease } from './submit-release';

export interface UpSummary {
  readonly project: string;
  /** The name of the copy. Absent for an original. */
  readonly copy?: string;
  readonly namespace: string;
  /** Absent on the cluster of `nestor up`. */
  readonly release?: ReleaseOutcome;
  readonly plan: ReleasePlan;
  readonly replicas: readonly Replica[];
  readonly domains: readonly string[];
  /** Absent if the domains were not checked. */
  readonly sites?: readonly Site[];
}

export interface ReleasePreview extends ReleasePlan {
  readonly risks: readonly Risk[];
}

/**
 * Creates and updates the objects of a project, removes those that are gone, and waits for the services.
 * @param network with it, `up` also checks the project's domains, and waits for their certificates
 */
export async function up(
  session: Session,
  project: Project,
  request: UpRequest,
  network?: SiteNetwork,
): Promise<UpSummary> {
  const confirmed = await prepareAndConfirm(session, project, request);
  const { prepared } = confirmed;
  const plan = describeUp(session, prepared);
  const release = await deploy(session, project, request, confirmed);
  if (prepared.content.objects.some(hasLocalhostName)) await waitForListener(session);
  const [replicas, sites] = await Promise.all([
    listReplicas(session),
    network &&
      checkSites(session, network, {
        ingresses: prepared.content.objects.filter(({ kind }) => kind === 'Ingress'),
        addedHosts: plan.domains.added,
        isAfterChange: release?.phase !== 'Unchanged',
        limitMs: request.waitTimeout * 1000,
      }),
  ]);
  const domains = hostsOf(prepared.content.objects);
  return { ...identifyProject(session), release, plan, replicas, domains, sites };
}

/** What `up` would do, with the images that are deployed. It builds nothing. */
export async function previewUp(session: Session, project: Project, request: UpRequest): Promise<ReleasePreview> {
  const { prepared, risks } = await prepareAndConfirm(session, project, { ...request, dryRun: true });
  return { ...describeUp(session, prepared), risks };
}

/** `up` until the services have started, for the commands that stay attached. */
export async function startProject(
  session: Session,
  project: Project,
  request: UpRequest,
): Promise<{ services: readonly ServicePlan[]; pins: Pins; observer: Observer }> {
  const confirmed = await prepareAndConfirm(session, project, request);
  await deploy(session, project, request, confirmed);
  const { content, plan } = confirmed.prepared;
  const services = plan.services.map((service) => {
    const isPulled = request.pull === 'always' && service.name === request.oneOff;
    const images = isPulled ? undefined : content.services.find(({ name }) => name === service.name)?.images;
    const workload = structuredClone(service.workload);
    addDigests(workload.spec?.template, ({ image = '' }) => images?.[image]?.digest);
    return { ...service, workload };
  });
  return { services, pins: new Map(content.pins), observer: new Observer(session, request.waitTimeout * 1000) };
}

interface ConfirmedUp {
  readonly prepared: PreparedUp;
  readonly records: readonly HistoryEntry[];
  readonly git: GitState | undefined;
  readonly risks: readonly Risk[];
}

/** Changes no service. Unless it is a dry run, it rejects with `RisksNotAcceptedError` if the user does not accept each risk. */
async function prepareAndConfirm(session: Session, project: Project, request: UpRequest): Promise<ConfirmedUp> {
  const { objects } = session;
  const gate = new RiskGate(session, request);
  const isRelease = makesRelease(session, request);
  const isOnServers = isProductionCluster(session.cluster);
  const reading = Promise.all([
    isOnServers ? listHistory(objects) : ([] as HistoryEntry[]),
    isRelease ? readCheckout(project.directory) : undefined,
  ]);
  const readState = async ({ existing, pods, releases }: Draft | PreparedUp): Promise<ProjectState> => {
    const [records] = await reading;
    return {
      owned: existing,
      pods,
      releases,
      records: records.filter(hasContent),
      readAuthor: () => readUsername(objects),
    };
  };
  const checkDraft = async (draft: Draft): Promise<void> => {
    if (!isRelease) return gate.pass(draft.risks);
    const [[, checkout], state] = await Promise.all([reading, readState(draft)]);
    await gate.pass([
      ...(checkout === undefined ? findRisksWithoutGit(objects, draft.wanted, state) : []),
      ...(await findFilesRisks(objects, { ...draft, history: checkout?.history }, state)),
      ...draft.risks,
    ]);
  };
  const [prepared, [records, checkout]] = await Promise.all([
    prepareUp(session, project, request, checkDraft),
    reading,
  ]);
  const content = { ...prepared.content, history: checkout?.history };
  const changesServices = isRelease && !isAtRest(session, prepared, records);
  const findUndone = async (state: ProjectState): Promise<Risk[]> => {
    const workloads = content.services.map(({ workload }) => workload);
    const unchecked = checkout === undefined ? findRisksWithoutGit(objects, workloads, state) : [];
    return [...unchecked, ...(await findUpRisks(objects, content, state))];
  };
  const undone = changesServices ? await findUndone(await readState(prepared)) : [];
  const ofOneOff = isOnServers && !isRelease ? findOneOffRisks(objects, content, await readState(prepared)) : [];
  await gate.pass([...undone, ...ofOneOff, ...prepared.risks]);
  if (isRelease && request.dryRun !== true) await publishUploads(session, new Map(content.pins));
  const flags = { ...content.flags, accept: gate.accepted };
  return { prepared: { ...prepared, content: { ...content, flags } }, records, git: checkout?.git, risks: gate.found };
}

/** `run` changes nothing that is deployed, and so need not wait for its turn. */
function makesRelease({ cluster }: Session, { oneOff }: UpRequest): boolean {
  return isProductionCluster(cluster) && oneOff === undefined;
}

async function deploy(
  session: Session,
  project: Project,
  request: UpRequest,
  { prepared, records, git }: ConfirmedUp,
): Promise<ReleaseOutcome | undefined> {
  if (makesRelease(session, request))
    return isAtRest(session, prepared, records) ? reportUnchanged(session, prepared) : submitUp(session, prepared, git);
  // It comes after the builds, so that a failed build costs the original of a copy no pause.
  await prepareData(session, project, {
    externals: prepared.plan.externals,
    emptyVolumes: request.emptyVolumes === true,
  });
  const { content, existing } = prepared;
  const rollout = await openFilesRollout(session, content, existing);
  await holdVersions(session, prepared, () =>
    runRollout(session, rollout, { waitMs: content.flags.waitTimeout * 1000 }),
  );
  return undefined;
}

function holdVersions(session: Session, { content, existing }: PreparedUp, work: () => Promise<void>): Promise<void> {
  const { services } = content;
  const hasToWait =
    withGuests(services).some((one) => one.volumeCopy) || services.some((one) => one.dependencies.length > 0);
  return whileHoldingVersions(session, new Map(hasToWait ? content.pins : []), existing, work);
}

function submitUp(session: Session, prepared: PreparedUp, git: GitState | undefined): Promise<ReleaseOutcome> {
  const plan = describeUp(session, prepared);
  const { content, convergence, releases } = prepared;
  const changes = formatChanges({ ...plan, services: plan.services.filter(({ action }) => action !== 'keep') });
  const workloads = content.services.map((service) => convergence.preview(service));
  const images = formatServiceImages(workloads);
  // The revisions of the workloads cover the data, with a salt.
  const wanted = [
    ...content.services.map(({ workload }) => workload),
    ...content.objects.filter((one) => !hasData(one)),
  ];
  return submitRelease(session, {
    content,
    plan: changes.length === 0 ? [] : ['Plan:', ...changes.map((line) => `  ${line}`)],
    releases,
    git,
    images,
    command: ['up', ...content.flags.named].join(' '),
    fingerprint: digestOf([wanted, images, { ...content.flags, replace: undefined, accept: undefined }]),
    pins: [...content.pins, ...(content.uploads ?? [])],
    around: (work) => holdVersions(session, prepared, work),
  });
}

/** Whether all live objects match the files and are ready, so that `up` can finish without creating a Release. */
function isAtRest({ objects }: Session, prepared: PreparedUp, records: readonly HistoryEntry[]): boolean {
  const { content, convergence, existing, pods, releases = [] } = prepared;
  const observation = { pods, warnings: [], now: objects.clock.now(), patienceMs: 0 };
  const isReady = (live: (typeof existing)[number]): boolean => {
    if (isWorkload(live)) return serviceStateOf(live, observation).phase === 'ready';
    const { spec, status } = live as Service;
    return live.kind !== 'Service' || spec?.type !== 'LoadBalancer' || status?.loadBalancer?.ingress?.[0] !== undefined;
  };
  const isInPlace = [...content.objects, ...content.services.map(({ workload }) => workload)].every((manifest) => {
    const live = existing.find((one) => objectId(one) === objectId(manifest));
    if (live === undefined || live.metadata?.deletionTimestamp !== undefined) return false;
    return isCurrent(live, manifest) && objects.isFromTheseFiles(live) && isReady(live);
  });
  // Old Secrets and ConfigMaps of existing services are no reason for a release. The next release deletes those that no ReplicaSet uses.
  const staying = [...content.services.map(({ workload }) => workload), ...content.objects.filter(isScheduled)].map(
    serviceOf,
  );
  const gone = findGone(objects, content, existing).filter((one) => !hasData(one) || !staying.includes(serviceOf(one)));
  return (
    isInPlace &&
    records.at(-1)?.status === 'deployed' &&
    releases.every(isFinished) &&
    gone.length === 0 &&
    content.services.every((service) => convergence.chooseAction(service) === 'keep')
  );
}

function reportUnchanged({ reporter }: Session, { content }: PreparedUp): ReleaseOutcome {
  for (const { name } of content.services) reporter.say(`Service ${name} unchanged`);
  return { phase: 'Unchanged' };
}

function describeUp({ cluster, objects }: Session, prepared: PreparedUp): ReleasePlan {
  const { content, convergence, existing, pods, releases = [] } = prepared;
  const gone = findGone(objects, content, existing);
  const changed = content.services.filter((one) => convergence.replaces(one)).map(({ workload }) => workload);
  const removedFirst = (content.removesFirst ? gone.filter(isWorkload) : selectBlocking(gone, changed)).map(serviceOf);
  const interruptedHosts = hostsOf(existing.filter((one) => removedFirst.includes(serviceOf(one))));
  const portChanges = findPortChanges(content.objects, existing, pods);
  // If this release has to wait for others, a running Job will probably have ended by then. The release would then run it again.
  const startsAtOnce = releases.every(isFinished);
  // A release waits for a running migration, and a cluster without releases stops it, as Docker does.
  const migrations = isProductionCluster(cluster) ? listAwaited(content.dependencies) : [];
  const services = content.services.map((service) => {
    const isKept = startsAtOnce && convergence.keepsRunningJob(service, pods);
    const action = isKept ? 'keep' : convergence.chooseAction(service);
    const label = serviceOf(service.workload) ?? '';
    const hosts = hostsOf(content.objects.filter((one) => serviceOf(one) === label));
    const isUnavailable =
      action === 'replace'
        ? !canRoll(service.workload) || portChanges.get(label) === false
        : action === 'create' && hosts.some((host) => interruptedHosts.includes(host));
    const isAwaited = content.flags.replace !== true && migrations.includes(service.name);
    const stopsRun = (action === 'run' && !isAwaited && convergence.stopsRunningJob(service, pods)) || undefined;
    return { workload: convergence.preview(service), action, isUnavailable, stopsRun };
  });
  return describeChanges({ services, objects: content.objects, existing, gone });
}
