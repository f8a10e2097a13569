import { resources, type Service } from '#api';
import { digestOf, objectId, type Project, type ServicePlan } from '#compose';
import { describeRelease, findCurrent, isFinished } from '#compose/releases';
import { type Pins } from '#images/pins';
import { UserError } from '#machinery';
import { findPortChanges, hostsOf, selectBlocking } from '../control/handover';
import { listAwaited } from '../control/lifecycle';
import { hasData } from '../control/snapshot';
import { canRoll, isRunningJob } from '../control/workload-control';
import { isNewCopy, seedCopy } from '../copies/seed-copy';
import { checkSites, type Site } from '../sites/check-sites';
import { type SiteNetwork } from '../sites/site-network';
import { whileHoldingVersions } from '../state/held-versions';
import { addDigests } from '../state/image-facts';
import { hasLocalhostName, waitForListener } from '../state/localhost';
import { Observer } from '../state/observer';
import { type LivePod, podStateOf } from '../state/pod-state';
import { isClaim, isCurrent, isScheduled, isWorkload, serviceOf } from '../state/project-objects';
import { listRecords, type ReleaseRecord } from '../state/records';
import { listUnfinishedReleases } from '../state/release-objects';
import { listReplicas, type Replica } from '../state/replica-list';
import { serviceStateOf } from '../state/service-state';
import { identifyProject, type Session } from '../state/session';
import { describeChanges, formatChanges, type ReleasePlan } from '../up/describe-changes';
import { findGone } from '../up/gone-objects';
import { type PreparedUp, prepareUp } from '../up/prepare-up';
import { type UpRequest, withGuests } from '../up/up-flags';
import { selectChangedDataOwners } from './data-owners';
import { openFilesRollout } from './files-rollout';
import { readGitState } from './git-state';
import { formatServiceImages } from './record-release';
import { runRollout } from './rollout';
import { type ReleaseOutcome, submitRelease } from './submit-release';

/** The longest wait for certificates, also while their orders make progress. */
const CERTIFICATES_MS = 180_000;

export interface UpSummary {
  readonly project: string;
  /** The name of the copy. Absent for an original. */
  readonly copy?: string;
  readonly namespace: string;
  /** Absent on a cluster on this machine. */
  readonly release?: ReleaseOutcome;
  readonly plan: ReleasePlan;
  readonly replicas: readonly Replica[];
  readonly domains: readonly string[];
  /** Absent if the domains were not checked. */
  readonly sites?: readonly Site[];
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
  const { cluster, objects } = session;
  const isRemote = cluster.local === undefined;
  const [prepared, records, git] = await Promise.all([
    prepareUp(session, project, request),
    isRemote ? listRecords(objects) : [],
    isRemote ? readGitState(project.directory) : undefined,
  ]);
  const plan = describeUp(session, prepared);
  reportDowngrades(session, prepared, records);
  reportEndedMigrations(session, prepared);
  await prepareCopy(session, project, request, prepared);
  let release: ReleaseOutcome | undefined;
  if (!isRemote) await rollOutWithoutRelease(session, prepared);
  else if (isAtRest(session, prepared, records)) release = reportUnchanged(session, prepared);
  else release = await submitUp(session, prepared, plan, git);
  if (prepared.content.objects.some(hasLocalhostName)) await waitForListener(session);
  const waitsForCertificates = request.detach !== true || request.wait === true;
  const [replicas, sites] = await Promise.all([
    listReplicas(session),
    network &&
      checkSites(session, network, {
        ingresses: prepared.content.objects.filter(({ kind }) => kind === 'Ingress'),
        addedHosts: plan.domains.added,
        isAfterChange: release?.phase !== 'Unchanged',
        limitMs: waitsForCertificates ? Math.min(CERTIFICATES_MS, request.waitTimeout * 1000) : 0,
      }),
    release?.phase === 'Deployed' ? reportRestarts(session, plan) : undefined,
  ]);
  const domains = hostsOf(prepared.content.objects);
  return { ...identifyProject(session), release, plan, replicas, domains, sites };
}

/** What `up` would do, with the images that are deployed. It builds nothing. */
export async function previewUp(session: Session, project: Project, request: UpRequest): Promise<ReleasePlan> {
  const [prepared, records] = await Promise.all([
    prepareUp(session, project, { ...request, dryRun: true }),
    listRecords(session.objects),
  ]);
  reportDowngrades(session, prepared, records);
  reportEndedMigrations(session, prepared);
  return describeUp(session, prepared);
}

/** `up` until the services have started, for the commands that stay attached. It records no release. */
export async function startProject(
  session: Session,
  project: Project,
  request: UpRequest,
): Promise<{ services: readonly ServicePlan[]; pins: Pins; observer: Observer }> {
  const prepared = await prepareUp(session, project, request);
  await prepareCopy(session, project, request, prepared);
  await rollOutWithoutRelease(session, prepared);
  const { content, plan } = prepared;
  const services = plan.services.map((service) => {
    const isPulled = request.pull === 'always' && service.name === request.oneOff;
    const images = isPulled ? undefined : content.services.find(({ name }) => name === service.name)?.images;
    const workload = structuredClone(service.workload);
    addDigests(workload.spec?.template, ({ image = '' }) => images?.[image]?.digest);
    return { ...service, workload };
  });
  return { services, pins: new Map(content.pins), observer: new Observer(session, request.waitTimeout * 1000) };
}

/** It comes after the builds, so that a failed build costs the original no pause. */
async function prepareCopy(
  session: Session,
  project: Project,
  request: UpRequest,
  { plan, existing }: PreparedUp,
): Promise<void> {
  const { copy, cluster, reporter } = session;
  if (copy === undefined || cluster.local?.copies === undefined) return;
  const emptyVolumes = request.emptyVolumes === true;
  const isNew = isNewCopy(existing);
  if (emptyVolumes && !isNew)
    reporter.note(undefined, '--empty-volumes has no effect, because the copy exists; down --volumes deletes its data');
  if (isNew || plan.externals.length > 0)
    await seedCopy(session, cluster.local.copies, copy, { project, externals: plan.externals, emptyVolumes });
}

async function rollOutWithoutRelease(session: Session, prepared: PreparedUp): Promise<void> {
  const { content, existing } = prepared;
  const mayMeetRelease = session.cluster.local?.isServer !== false && content.flags.oneOff === undefined;
  const [running] = mayMeetRelease ? await listUnfinishedReleases(session.objects) : [];
  if (running !== undefined)
    throw new UserError(`${describeRelease(running)} is under way; wait for it, or end it with nestor compose cancel`);
  const rollout = await openFilesRollout(session, content, existing);
  await holdVersions(session, prepared, () =>
    runRollout(session, rollout, { waitMs: content.flags.waitTimeout * 1000 }),
  );
}

function holdVersions(session: Session, { content, existing }: PreparedUp, work: () => Promise<void>): Promise<void> {
  const { services } = content;
  const hasToWait =
    withGuests(services).some((one) => one.volumeCopy) || services.some((one) => one.dependencies.length > 0);
  return whileHoldingVersions(session, new Map(hasToWait ? content.pins : []), existing, work);
}

function submitUp(
  session: Session,
  prepared: PreparedUp,
  plan: ReleasePlan,
  git: Awaited<ReturnType<typeof readGitState>>,
) {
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
    fingerprint: digestOf([wanted, images, { ...content.flags, replace: undefined }]),
    pins: [...content.pins, ...(content.uploads ?? [])],
    around: (work) => holdVersions(session, prepared, work),
  });
}

/** Whether all live objects match the files and are ready, so that `up` can finish without creating a Release. */
function isAtRest({ objects }: Session, prepared: PreparedUp, records: readonly ReleaseRecord[]): boolean {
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
    return (isClaim(live) || isCurrent(live, manifest)) && objects.isFromTheseFiles(live) && isReady(live);
  });
  // Old Secrets and ConfigMaps of existing services are no reason for a release. The next release deletes those that no ReplicaSet uses.
  const staying = [...content.services.map(({ workload }) => workload), ...content.objects.filter(isScheduled)].map(
    serviceOf,
  );
  const gone = findGone(objects, content, existing).filter((one) => !hasData(one) || !staying.includes(serviceOf(one)));
  const last = records.at(-1);
  const isRecorded = last !== undefined && findCurrent(records) !== undefined;
  const isLastSuccess =
    releases.at(-1) === undefined || ['Deployed', 'Unchanged'].includes(releases.at(-1)?.status?.phase ?? '');
  return (
    isInPlace &&
    isRecorded &&
    last.status === 'deployed' &&
    isLastSuccess &&
    releases.every(isFinished) &&
    gone.length === 0 &&
    content.services.every((service) => convergence.chooseAction(service) === 'keep')
  );
}

/** An older checkout, or a reverted commit, can take a database back to an image that it has left. */
function reportDowngrades({ reporter }: Session, prepared: PreparedUp, records: readonly ReleaseRecord[]): void {
  const { content, convergence, existing: owned, pods } = prepared;
  if (records.length === 0) return;
  const wanted = content.services.map((service) => convergence.preview(service));
  for (const live of selectChangedDataOwners({ owned, pods }, wanted)) {
    const next = formatServiceImages(wanted.filter((one) => objectId(one) === objectId(live)));
    // A dry run knows no digest of the image, so its line can be the beginning of the recorded one.
    const findFirst = (line: string) =>
      records.find(({ images }) => images.split('\n').some((one) => one === line || one.startsWith(`${line} (`)));
    const earlier = findFirst(next);
    if (earlier !== undefined && earlier.number < (findFirst(formatServiceImages([live]))?.number ?? Infinity))
      reporter.note(
        undefined,
        `${serviceOf(live)} returns to its image of release ${earlier.number}, which may not be able to read the data that it has written since`,
      );
  }
}

/** A migration that no release waits for any longer, for example after a timeout, may still be changing data. */
function reportEndedMigrations({ reporter }: Session, { content, convergence, releases }: PreparedUp): void {
  if (releases === undefined || !releases.every(isFinished)) return;
  const awaited = listAwaited(content.dependencies);
  for (const service of content.services.filter(({ name }) => awaited.includes(name))) {
    const live = convergence.findLive(service);
    if (live !== undefined && isRunningJob(live) && convergence.replaces(service))
      reporter.note(
        undefined,
        `${service.name} of an earlier release is still running, and this release ends that run`,
      );
  }
}

/** A service without a health check counts as running between its crashes, so the release may not have noticed them. */
async function reportRestarts({ objects, reporter }: Session, plan: ReleasePlan): Promise<void> {
  const pods = await objects.list(resources.pods);
  const hasExited = (pod: LivePod): boolean => {
    const { state, restarts } = podStateOf(pod, objects.clock.now());
    return !pod.metadata?.deletionTimestamp && (state === 'restarting' || restarts > 0);
  };
  for (const { service } of plan.services.filter(({ action }) => action === 'create' || action === 'replace'))
    if (pods.some((pod) => serviceOf(pod) === service && hasExited(pod)))
      reporter.note(
        undefined,
        `${service} has exited since this release started it; check it with nestor why -n ${objects.namespace}`,
      );
}

function reportUnchanged({ reporter }: Session, { content }: PreparedUp): ReleaseOutcome {
  for (const { name } of content.services) reporter.say(`Service ${name} unchanged`);
  return { phase: 'Unchanged' };
}

function describeUp({ objects }: Session, prepared: PreparedUp): ReleasePlan {
  const { content, convergence, existing, pods, releases = [] } = prepared;
  const gone = findGone(objects, content, existing);
  const changed = content.services.filter((one) => convergence.replaces(one)).map(({ workload }) => workload);
  const removedFirst = (content.removesFirst ? gone.filter(isWorkload) : selectBlocking(gone, changed)).map(serviceOf);
  const interruptedHosts = hostsOf(existing.filter((one) => removedFirst.includes(serviceOf(one))));
  const portChanges = findPortChanges(content.objects, existing, pods);
  // If this release has to wait for others, a running Job will probably have ended by then. The release would then run it again.
  const startsAtOnce = releases.every(isFinished);
  const services = content.services.map((service) => {
    const isKept = startsAtOnce && convergence.keepsRunningJob(service, pods);
    const action = isKept ? 'keep' : convergence.chooseAction(service);
    const label = serviceOf(service.workload) ?? '';
    const hosts = hostsOf(content.objects.filter((one) => serviceOf(one) === label));
    const isUnavailable =
      action === 'replace'
        ? !canRoll(service.workload) || portChanges.get(label) === false
        : action === 'create' && hosts.some((host) => interruptedHosts.includes(host));
    const stopsRun = (action === 'run' && convergence.stopsRunningJob(service, pods)) || undefined;
    return { workload: convergence.preview(service), action, isUnavailable, stopsRun };
  });
  return describeChanges({ services, objects: content.objects, existing, gone });
}
