// The part of `up` that needs the files and the builder. It changes no service.
import { type Deployment, resources } from '#api';
import {
  isDeployed,
  isManualJob,
  type Manifest,
  type Note,
  objectId,
  type Plan,
  type Project,
  type Target,
  toCronJob,
} from '#compose';
import { findUnmarkedPorts } from '#compose/ports';
import { imageNamesOf, type Pins, readPins, uploadedImages } from '#images/pins';
import { ApiError, ignoring, UserError } from '#machinery';
import { type Risk } from '#plans';
import { separateKept } from '../control/directory-risks';
import { declaredDependencies } from '../control/lifecycle';
import { formatServices, selectAnonymousVolumes } from '../control/removal';
import { isNewCopy, openOriginal } from '../copies/seed-copy';
import { checkSharedFiles } from '../copies/shared-files';
import { containersOf, readImageFacts } from '../state/image-facts';
import { findNodePaths } from '../state/node-paths';
import { Observer, ServiceFailure } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { isWorkload, type LiveObject, volumesByClaim } from '../state/project-objects';
import { listReleaseObjects, type LiveRelease } from '../state/release-objects';
import { imageIdsOf } from '../state/revisions';
import { isProductionCluster, type Reporter, type Session } from '../state/session';
import { describeLimits, describeTarget } from '../state/target';
import { type BuiltImages } from './build-images';
import { chooseImages, findWithdrawnImageRisks } from './choose-images';
import { Convergence } from './convergence';
import { reportKeptVolumes, VolumeCopier } from './copy-volumes';
import { findEmptyValueRisks } from './empty-values';
import { type FilesContent, type PlannedService } from './files-content';
import { findGone, selectOrphans } from './gone-objects';
import { findImageVolumes, type ImageVolumes } from './image-volumes';
import {
  applyImageFacts,
  type FactsByService,
  ImageInspector,
  pullsThroughPods,
  readDeployedFacts,
  withDeployedDeclarations,
} from './inspect-images';
import { findLeftVolumeRisks } from './left-volumes';
import { chooseUploads, reportEarlierUploads } from './newer-uploads';
import { findVisiblePasswordRisks, listPasswords } from './passwords';
import { Planner } from './planner';
import { planCronJobs } from './scheduled-services';
import {
  isRecreated,
  keepsDeployedImages,
  memberNames,
  pickFlags,
  type UpRequest,
  withFlags,
  withGuests,
} from './up-flags';
import { describeUnreadImages, findImageVolumeRisks } from './volume-risks';

export interface PreparedUp {
  readonly content: FilesContent;
  readonly plan: Plan;
  readonly convergence: Convergence;
  readonly existing: readonly LiveObject[];
  readonly pods: readonly LivePod[];
  /** Undefined if no release controller is at hand, so that the command has to carry out the release itself. */
  readonly releases: readonly LiveRelease[] | undefined;
  /** The risks that follow from the files and the images. */
  readonly risks: readonly Risk[];
}

/** What `up` would do if no image changed. */
export interface Draft extends Pick<PreparedUp, 'existing' | 'pods' | 'releases' | 'risks'> {
  readonly wanted: readonly Manifest[];
  readonly gone: readonly LiveObject[];
}

/** What runs, and what the cluster offers. */
interface ClusterFacts extends Pick<PreparedUp, 'existing' | 'pods' | 'releases'> {
  readonly target: Target & Awaited<ReturnType<typeof describeLimits>>;
  /** The latest uploads. Only with `releases`, or for a project that a Release has deployed. */
  readonly uploads: Pins | undefined;
}

interface Preparation extends ClusterFacts {
  readonly session: Session;
  readonly project: Project;
  readonly request: UpRequest;
  readonly planner: Planner;
  readonly beforeBuild: (draft: Plan) => Promise<void>;
}

/** The plan with what the images declare. */
interface ImagePlan extends BuiltImages {
  readonly plan: Plan;
  readonly facts?: FactsByService;
  readonly volumes?: ImageVolumes;
  /** By service: all `VOLUME`s of its image. */
  readonly declared: ReadonlyMap<string, readonly string[]>;
  /** By image: why it could not be read. */
  readonly unread?: ReadonlyMap<string, string>;
}

/**
 * Converts the project, builds and reads its images, and checks that the cluster would accept the result.
 * With `dryRun`, it only converts and checks, with the images that are deployed.
 * @param checkDraft rejects to end the command before a build, which may take long
 */
export async function prepareUp(
  session: Session,
  given: Project,
  givenFlags: UpRequest,
  checkDraft: (draft: Draft) => Promise<void>,
): Promise<PreparedUp> {
  const { cluster, objects, copy } = session;
  const { note } = session.reporter;
  const isProduction = isProductionCluster(cluster);
  const facts = await readCluster(session, givenFlags);
  const { existing, target, releases, uploads } = facts;
  if (cluster.local !== undefined && givenFlags.dryRun !== true) checkRuntime(target, note);
  // An earlier copy with this name may have left images of other files.
  const flags =
    copy !== undefined && isNewCopy(existing) ? { ...givenFlags, build: givenFlags.build ?? true } : givenFlags;
  // What a release has deployed keeps its volumes, also in an `up` that is no release.
  const usesImageFacts = (releases !== undefined && !target.isSimulated) || existing.some(readImageFacts);
  const looksUpTags = usesImageFacts && flags.pull === 'always' && flags.oneOff === undefined;
  const pullsFirst = (name: string): boolean => !isProduction || (looksUpTags && !pullsThroughPods(name, existing));
  const project = withFlags(given, flags, pullsFirst);
  const request = { ...flags, leavesDeployed: flags.oneOff !== undefined && releases !== undefined };
  const dependencies = declaredDependencies(project);
  const manualJobs = Object.keys(project.services).filter((name) => isManualJob(project.services[name]));
  const goneFrom = (plan: Plan): LiveObject[] =>
    findGone(objects, { ...plan, manualJobs, dependencies, flags: request }, existing);
  const original = copy && openOriginal(objects, copy);
  const planner = new Planner({ ...facts, project, note, objects, original, request, findGone: goneFrom });
  const beforeBuild = (draft: Plan): Promise<void> =>
    checkDraft({
      ...facts,
      wanted: listManifests(draft),
      gone: goneFrom(draft),
      risks: findValueRisks(preparation, draft),
    });
  const preparation: Preparation = { ...facts, session, project, request, planner, beforeBuild };
  const imagePlan = await (usesImageFacts ? planWithNodes : planWithLocalImages)(preparation);
  const { plan, pins, facts: imageFacts, volumes, declared, unread = new Map() } = imagePlan;
  const risks = [...findValueRisks(preparation, plan), ...describeUnreadImages(unread)];

  planner.noteVisibleValues(plan);
  if (copy !== undefined && volumes !== undefined)
    checkSharedFiles(plan.services, {
      project,
      copy,
      imageVolumes: volumes.declared,
      isNew: isNewCopy(existing),
      note,
    });
  const scheduled = plan.services.filter(({ schedule }) => schedule !== undefined);
  const keepsVersions = request.dryRun === true || request.build === false || keepsDeployedImages(request);
  const cronJobs = planCronJobs(plan, { pins, uploads, facts: imageFacts, keepsVersions, existing });
  for (const cronJob of request.oneOff === undefined && target.hasNamespace ? cronJobs : [])
    await objects.check(cronJob);
  const gone = goneFrom(plan);
  if (request.oneOff === undefined) {
    // On a laptop Docker leaves such a volume too, and its owner sees the empty service at once.
    for (const risk of findLeftVolumeRisks(project, plan, existing, gone))
      if (isProduction) risks.push(risk);
      else note(undefined, risk.harm);
    const { lines, own: orphans } = separateKept(session, selectOrphans(project, existing, gone).filter(isWorkload));
    for (const line of lines) session.reporter.say(session.reporter.escape(line));
    if (orphans.length > 0)
      note(undefined, `kept the services ${formatServices(orphans)} of other files; --remove-orphans removes them`);
  }
  // A scheduled service stays in this list only as the target of `run`, which needs its pod template.
  const services = plan.services
    .filter((one) => !scheduled.includes(one) || one.name === request.oneOff)
    .map((service) => toPlannedService(service, imageFacts));
  const convergence = new Convergence(objects, {
    services,
    existing,
    imageIds: volumes?.imageIds,
    pins,
    uploads,
    flags: request,
  });
  if (volumes !== undefined) protectContainerData(services, volumes, convergence, request, note);
  const volumeFacts = { project, declared, isProduction };
  for (const service of request.oneOff === undefined ? plan.services : [])
    if (convergence.replaces(service))
      risks.push(
        ...withGuests([service]).flatMap((one) =>
          findImageVolumeRisks(one, convergence.findLive(service), volumeFacts),
        ),
      );
  const isForced = (name: string): boolean => isRecreated(name, request);
  const unstable = convergence.withoutStableAddress().filter((name) => !isForced(name));
  if (unstable.length > 0)
    note(
      undefined,
      `an older version has started ${unstable.join(', ')}, whose addresses change with each new container; run up --force-recreate once, or restart clients such as nginx`,
    );
  const renewed = request.renewAnonVolumes === true ? services.flatMap(memberNames).filter(isForced) : [];
  if (request.renewAnonVolumes !== true) reportKeptVolumes(plan.services, existing, note);
  const keepsFailure = (name: string): boolean =>
    memberNames(services.find((one) => one.name === name)!).some((member) =>
      ['pause', 'continue'].includes(project.services[member]?.deploy?.update_config?.failure_action ?? ''),
    );
  const usedImages = new Set(plan.services.flatMap(({ workload }) => imageNamesOf(workload.spec?.template.spec)));
  const content: FilesContent = {
    type: 'files',
    files: objects.files,
    paths: objects.paths,
    services,
    objects: [...plan.objects, ...(request.oneOff === undefined ? cronJobs : [])],
    scheduled: scheduled.map(({ name, volumeCopy }) => ({ name, volumeCopy })),
    manualJobs,
    declared: [...plan.declared],
    dependencies,
    pins: [...pins],
    // Only the images of this project, because the servers keep each of these versions while the release waits.
    uploads: uploads && [...uploads].filter(([image]) => usedImages.has(image)),
    localImageIds: volumes && [...volumes.imageIds],
    renewedClaims: selectAnonymousVolumes(objects, existing, renewed).claims.map(({ metadata }) => metadata?.uid ?? ''),
    removesFirst: planner.removesFirst,
    keptOnFailure: services.map(({ name }) => name).filter(keepsFailure),
    flags: pickFlags(request),
  };
  return { content, plan, convergence, existing, pods: facts.pods, releases, risks };
}

function listManifests({ objects, services }: Plan): Manifest[] {
  return [
    ...objects,
    ...services.map(({ workload, schedule }) => (schedule ? toCronJob(workload, schedule) : workload)),
  ];
}

/** The risks in the values of variables. Only shared clusters have viewers, and CI jobs that may lack a secret. */
function findValueRisks({ project, target, existing, request }: Preparation, plan: Plan): Risk[] {
  if (!isDeployed(target)) return [];
  const passwords = listPasswords(project);
  if (request.oneOff !== undefined) {
    // What is deployed stays as it is.
    const added = listManifests(plan).filter((one) => !existing.some((live) => objectId(live) === objectId(one)));
    return [...findVisiblePasswordRisks(passwords, added), ...findWithdrawnImageRisks(existing, request)];
  }
  const wanted = listManifests(plan);
  return [...findVisiblePasswordRisks(passwords, wanted), ...findEmptyValueRisks(project, wanted, existing)];
}

function checkRuntime({ lacksRuntime, isSimulated }: ClusterFacts['target'], note: Reporter['note']): void {
  if (lacksRuntime === true)
    throw new UserError(
      'no service can run, because the cluster has no container runtime; nestor status has the reason',
    );
  if (isSimulated === true) note(undefined, 'the pods of this cluster are simulated, so none of your code runs');
}

/** All at once, because each request is a round trip. */
async function readCluster(
  { cluster, objects, copy }: Session,
  { oneOff, emptyVolumes }: UpRequest,
): Promise<ClusterFacts> {
  const { client, namespace } = objects;
  const isProduction = isProductionCluster(cluster);
  // `run` needs no Release, so its user need not be allowed to list them.
  const listReleases = () =>
    oneOff === undefined ? listReleaseObjects(objects) : ignoring(listReleaseObjects(objects), 'Forbidden');
  const owned = objects.owned();
  const [existing, machine, limits, { paths: nodePaths }, pods, releases, uploaded] = await Promise.all([
    owned,
    describeTarget(cluster, namespace),
    describeLimits(objects),
    findNodePaths(objects, owned),
    objects.list(resources.pods),
    isProduction ? listReleases() : undefined,
    isProduction ? ignoring(client.list(uploadedImages, { namespace }), 'NotFound', 'Forbidden') : undefined,
  ]);
  // A new copy gets the claims of its original, which may have the names of an earlier version of the files.
  const inheritsClaims = copy !== undefined && isNewCopy(existing) && emptyVolumes !== true;
  const claims = volumesByClaim(inheritsClaims ? await openOriginal(objects, copy).owned() : existing);
  const target = { ...machine, ...limits, nodePaths, claims, unmarkedPorts: findUnmarkedPorts(existing) };
  const uploads =
    releases !== undefined || existing.some(readImageFacts)
      ? new Map(uploaded?.items.map(({ spec }) => [spec.image, spec.versions[0]?.id ?? '']))
      : undefined;
  return { existing, pods, releases, target, uploads };
}

function deployedImages(existing: readonly LiveObject[]): BuiltImages {
  return { imageIds: new Map(existing.flatMap(imageIdsOf)), pins: new Map() };
}

/** A dry run builds nothing. */
async function buildOrKeep(
  { session, existing, request, beforeBuild }: Preparation,
  draft: Plan,
): Promise<BuiltImages> {
  if (request.dryRun === true) return deployedImages(existing);
  if (request.build !== false && withGuests(draft.services).some(({ build }) => build)) await beforeBuild(draft);
  return chooseImages(session, draft, existing, request);
}

/** For a cluster on this machine, and for clusters whose images cannot be read at all. */
async function planWithLocalImages(preparation: Preparation): Promise<ImagePlan> {
  const { session, project, request, planner, existing, target } = preparation;
  const { objects, cluster } = session;
  const { note } = session.reporter;
  const draft = await planner.plan(deployedImages(existing));
  const chosen = await buildOrKeep(preparation, draft);
  const images = target.isSimulated ? undefined : await cluster.local?.openImages();
  if (!target.isSimulated && images === undefined)
    note(undefined, "on this cluster, an image's VOLUME keeps its data only if it is listed under volumes");
  const copier = new VolumeCopier(objects, new Observer(session, request.waitTimeout * 1000), note, chosen.pins);
  const search = { project, objects, copier: request.dryRun === true ? undefined : copier, pull: request.pull };
  const volumes = images && (await findImageVolumes(withGuests(draft.services), images, search));
  if (request.oneOff !== undefined)
    for (const paths of [volumes?.claimed, volumes?.inContainer]) paths?.delete(request.oneOff);
  const plan = await planner.plan(chosen, {
    imageVolumes: volumes?.claimed,
    imageHealthChecks: volumes?.healthChecks,
    imagePorts: volumes?.exposedPorts,
  });
  return { ...chosen, plan, volumes, declared: volumes?.declared ?? new Map(), unread: volumes?.unread };
}

/** Only the images of services that get new pods anyway are read, so an unchanged service costs nothing and keeps its containers. */
async function planWithNodes(preparation: Preparation): Promise<ImagePlan> {
  const { session, project, request, planner, existing, uploads: latest = new Map() } = preparation;
  const { objects } = session;
  const { note } = session.reporter;
  const asInFiles = planner.convert(deployedImages(existing), { readsImagesLater: true }).services;
  const targetWith = (facts: FactsByService) => applyImageFacts(asInFiles, facts, { project, oneOff: request.oneOff });
  const recorded = readDeployedFacts(asInFiles, existing, request.oneOff);
  const deployed = withDeployedDeclarations(asInFiles, recorded, recorded);
  const asDeployed = { ...targetWith(deployed), readsImagesLater: true };
  const draft = await planner.plan(deployedImages(existing), asDeployed);
  const built = await buildOrKeep(preparation, draft);
  const { services } = planner.convert(built, asDeployed);
  const converge = (pins: Pins): Convergence =>
    new Convergence(objects, { services, existing, pins, uploads: latest, flags: request });
  const uploadFacts = { services, existing, latest, request, convergence: converge(built.pins) };
  const newer = chooseUploads(uploadFacts);
  reportEarlierUploads(uploadFacts, newer, note);
  const chosen = { ...built, pins: new Map([...newer.taken, ...built.pins]) };
  if (request.dryRun === true)
    return { ...chosen, plan: draft, facts: deployed, declared: listDeclaredVolumes(asInFiles, deployed) };

  const convergence = converge(chosen.pins);
  const notBuilt = withGuests(services).filter(({ build }) => build === undefined);
  const pulled = new Set(request.pull === 'always' ? notBuilt.flatMap(({ container }) => container.image ?? []) : []);
  const isPulled = ({ workload }: PlannedService): boolean =>
    containersOf(workload.spec?.template).some(
      ({ image = '', imagePullPolicy }) => imagePullPolicy === 'Always' || pulled.has(image),
    );
  const outdated = services.filter((service) => {
    if (request.oneOff !== undefined)
      return service.name !== request.oneOff && convergence.findLive(service) === undefined;
    return convergence.replaces(service) || (deployed.has(service.name) && isPulled(service));
  });
  const kept = outdated.flatMap((one) =>
    convergence.keepsVersions(one) ? [...readPins(convergence.findLive(one)?.spec?.template)] : [],
  );
  const uploads = new Map([...latest, ...newer.left, ...kept, ...chosen.pins]);
  const observer = new Observer(session, request.waitTimeout * 1000);
  const inspector = new ImageInspector({ objects, observer, note, existing, uploads, pulled });
  const read = await inspector.inspect(outdated, deployed).catch((error: unknown) => {
    if (error instanceof ApiError && error.code >= 500) throw new UserError(`${error.message}. No service was changed`);
    throw error instanceof ServiceFailure
      ? new UserError(`${error.reportAfterReturn}\n\nNo service was changed.`)
      : error;
  });
  const facts = withDeployedDeclarations(asInFiles, read, deployed);
  observer.endWaiting();
  const plan = await planner.plan(chosen, targetWith(facts));
  return { ...chosen, plan, facts, declared: listDeclaredVolumes(asInFiles, facts), unread: inspector.unread };
}

function listDeclaredVolumes(services: Plan['services'], facts: FactsByService): Map<string, readonly string[]> {
  return new Map(
    services.flatMap((owner) =>
      withGuests([owner]).map(({ name, container }) => [
        name,
        facts.get(owner.name)?.[container.image ?? '']?.volumes ?? [],
      ]),
    ),
  );
}

function toPlannedService(service: Plan['services'][number], facts: FactsByService | undefined): PlannedService {
  const { name, workload, dependencies, restart, volumeCopy } = service;
  const guests = service.guests?.map((guest) => ({ name: guest.name, volumeCopy: guest.volumeCopy }));
  return { name, workload, dependencies, restart, volumeCopy, guests, images: facts?.get(name) };
}

/** Older versions gave a `VOLUME` no claim. Files of a running database cannot be copied safely, so its container must stay. */
function protectContainerData(
  services: readonly PlannedService[],
  { inContainer }: ImageVolumes,
  convergence: Convergence,
  request: UpRequest,
  note: Note,
): void {
  for (const service of services) {
    const isKept =
      !convergence.replaces(service) &&
      request.abortOnContainerExit !== true &&
      (service.workload as Deployment).spec?.replicas !== 0;
    for (const name of memberNames(service).filter((one) => inContainer.has(one))) {
      const problem = `${name} has the data of ${inContainer.get(name)?.join(', ')} in its container`;
      const remedy = 'save what you need with nestor compose exec; then down and up give it a new volume';
      if (!isKept) throw new UserError(`${problem}, and replacing the container would delete it; ${remedy}`);
      note(undefined, `${problem}, where a crash deletes it; ${remedy}`);
    }
  }
}
