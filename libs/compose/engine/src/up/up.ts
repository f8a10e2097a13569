import { type Deployment, type Ingress } from '#api';
import { convertProject, objectId, type Plan, type Project, type Target, throwAll, type Warn } from '#compose';
import { UserError } from '#machinery';
import {
  formatServices,
  isDeclared,
  removeWithAnonymousVolumes,
  type Scope,
  selectRemovable,
} from '../control/removal';
import { ServiceStarter, type StartOptions } from '../control/start-services';
import { ensureNamespace } from '../state/namespace';
import { Observer } from '../state/observer';
import { isWorkload, type LiveObject, type ProjectObjects, shownName, volumesByClaim } from '../state/project-objects';
import { listReplicas, type Replica } from '../state/replica-list';
import { imageIdsOf, withRevisions } from '../state/revisions';
import { type Session } from '../state/session';
import { checkFreePorts, describeTarget } from '../state/target';
import { buildImages } from './build-images';
import { Convergence, memberNames } from './convergence';
import { VolumeCopier } from './copy-volumes';
import { findImageVolumes, type ImageVolumes } from './image-volumes';
import { type UpOptions, withFlags, withoutDependencies, withoutNetworkObjects } from './up-flags';

export interface UpRequest extends UpOptions {
  /** The services that the user has named. Empty: all. */
  readonly named: readonly string[];
  /** For `run`: a service that gets its image, volumes and dependencies, but whose replicas stay as they are. */
  readonly oneOff?: string;
}

export interface UpSummary {
  readonly project: string;
  readonly namespace: string;
  readonly replicas: readonly Replica[];
  readonly domains: readonly string[];
}

/** Creates and updates the objects of a project, removes those that are gone, and waits for the services. */
export async function up(session: Session, project: Project, request: UpRequest): Promise<UpSummary> {
  const { plan, observer, removeUnused } = await startProject(session, project, request);
  await removeUnused();
  const replicas = await listReplicas(session);
  observer.endWaiting();
  const ingresses = plan.objects.filter(({ kind }) => kind === 'Ingress') as Ingress[];
  const domains = ingresses.flatMap(({ spec }) => spec?.rules?.[0]?.host ?? []);
  return { project: project.name, namespace: session.objects.namespace, replicas, domains };
}

/** `up` until the services have started. Workloads that are gone are removed; `removeUnused` removes the other objects that are gone. */
export async function startProject(session: Session, given: Project, request: UpRequest) {
  const { cluster, objects } = session;
  const { warn } = session.reporter;
  const { named, oneOff } = request;
  const project = withFlags(given, request, cluster.local !== undefined);
  const existing = await objects.owned();
  const target = { ...(await describeTarget(cluster, objects.namespace)), claims: volumesByClaim(existing) };
  const convert = (fromImages?: Partial<Target>): Plan => {
    const converted = convertProject({ project, warn, target: { ...target, ...fromImages } });
    const whole = oneOff === undefined ? converted : withoutNetworkObjects(converted, oneOff);
    return request.deps === false && named.length > 0 ? withoutDependencies(whole, named) : whole;
  };
  let plan = convert();
  await checkPlan(plan, objects, target);
  const imageIds = await build(session, plan, existing, request);

  const observer = new Observer(session, request.waitTimeout * 1000);
  const copier = new VolumeCopier(objects, observer, warn);
  const images = target.isSimulated ? undefined : await cluster.local?.openImages();
  if (!target.isSimulated && images === undefined)
    warn(undefined, "on this cluster, an image's VOLUME keeps its data only if it is listed under volumes");
  const volumes =
    images &&
    (await findImageVolumes(withGuests(plan.services), images, { project, objects, copier, warn, pull: request.pull }));
  if (volumes !== undefined) {
    if (oneOff !== undefined) for (const paths of [volumes.claimed, volumes.inContainer]) paths.delete(oneOff);
    plan = convert({ imageVolumes: volumes.claimed, imageHealthChecks: volumes.healthChecks });
    if (volumes.claimed.size > 0 || [...volumes.healthChecks.values()].some(Boolean))
      await checkPlan(plan, objects, target);
  }
  const services = withRevisions(plan.services, imageIds);
  const isForced = (name: string): boolean => isRecreated(name, request);
  const convergence = new Convergence(objects, { services, existing, imageIds: volumes?.imageIds, isForced });
  if (volumes !== undefined) protectContainerData(services, volumes, convergence, request, warn);
  const unstable = convergence
    .withoutStableAddress()
    .filter((name) => !isForced(name))
    .join(', ');
  if (unstable !== '')
    warn(
      undefined,
      `an older version has started ${unstable}, whose addresses change with each new container; run up --force-recreate once, or restart clients such as nginx`,
    );
  const selected = services.flatMap(memberNames);
  if (request.renewAnonVolumes === true) await removeWithAnonymousVolumes(objects, existing, selected.filter(isForced));

  const remove = async (gone: readonly LiveObject[]): Promise<void> => {
    await objects.remove(gone);
    for (const object of gone) observer.say(`Removed ${shownName(object)}`);
  };
  const gone =
    oneOff !== undefined
      ? []
      : goneObjects(
          { objects, project: { ...project, selected }, removesOrphans: request.removeOrphans === true },
          plan,
          existing,
          warn,
        );
  // Workloads go first, because they hold ports. Policies go last, so that no pod is unprotected.
  await remove(gone.filter(isWorkload));
  for (const object of plan.objects) await objects.apply(object);
  await copier.copyAll(withGuests(services));
  const startable = services.map((service) => ({
    ...service,
    start: service.name === oneOff ? undefined : () => convergence.apply(service),
  }));
  await new ServiceStarter(startable, objects, observer, { warn, goal: goalOf(request) }).run();
  return { plan, services, observer, removeUnused: () => remove(gone.filter((object) => !isWorkload(object))) };
}

function goalOf({ abortOnContainerExit, wait, detach, oneOff }: UpRequest): StartOptions['goal'] {
  if (abortOnContainerExit === true || oneOff !== undefined) return 'started';
  return wait === true || detach !== true ? 'healthy' : 'running';
}

/** Finds what would fail, before anything that runs is changed. */
async function checkPlan(plan: Plan, objects: ProjectObjects, { local, isSimulated }: Target): Promise<void> {
  const manifests = [...plan.objects, ...plan.services.map(({ workload }) => workload)];
  if (local !== undefined && isSimulated !== true) await checkFreePorts(objects, manifests);
  await ensureNamespace(objects, plan.namespace);
  const found = await Promise.all(plan.externals.map(({ kind, name }) => objects.find(kind, name)));
  throwAll(plan.externals.filter((_, index) => found[index] === undefined).map(({ error }) => error));
  for (const result of await Promise.allSettled(manifests.map((manifest) => objects.check(manifest))))
    if (result.status === 'rejected') throw result.reason;
}

function withGuests(services: Plan['services']) {
  return services.flatMap((service) => [service, ...(service.guests ?? [])]);
}

async function build(
  { cluster, objects, reporter }: Session,
  plan: Plan,
  existing: readonly LiveObject[],
  { build: isForced, oneOff }: UpRequest,
): Promise<ReadonlyMap<string, string>> {
  const all = withGuests(plan.services);
  const running = new Map(existing.flatMap(imageIdsOf));
  // A remote cluster always gets a new build. `run` must not release the working tree that way.
  const keepsImages = oneOff !== undefined && cluster.local === undefined && isForced !== true;
  const kept = new Set(all.filter(({ name }) => keepsImages && running.has(name)).map((one) => one.build?.tags[0]));
  const services = all.filter((one) => !kept.has(one.build?.tags[0]));
  if (isForced === false || services.every((service) => service.build === undefined)) return running;
  const runningIds = new Set(running.values());
  const built = await buildImages(services, {
    cluster,
    namespace: objects.namespace,
    isForced: isForced === true,
    runningIds,
    reporter,
  });
  return new Map([...running, ...built]);
}

function isRecreated(service: string, { forceRecreate, renewAnonVolumes, named }: UpRequest): boolean {
  return (forceRecreate === true || renewAnonVolumes === true) && (named.length === 0 || named.includes(service));
}

/** Older versions gave a `VOLUME` no claim. Files of a running database cannot be copied safely, so its container must stay. */
function protectContainerData(
  services: Plan['services'],
  { inContainer }: ImageVolumes,
  convergence: Convergence,
  request: UpRequest,
  warn: Warn,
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
      warn(undefined, `${problem}, where a crash deletes it; ${remedy}`);
    }
  }
}

/** What the files no longer have. Warns about the services of other files, which stay. */
function goneObjects(scope: Scope, plan: Plan, existing: readonly LiveObject[], warn: Warn): LiveObject[] {
  const planned = [...plan.objects, ...plan.services.map(({ workload }) => workload)].map(objectId);
  const kept = new Set([...planned, ...plan.declared]);
  const gone = selectRemovable(scope, existing, (object) => object.kind === 'Pod' || kept.has(objectId(object)));
  const orphans = existing.filter((one) => isWorkload(one) && !isDeclared(one, scope.project) && !gone.includes(one));
  if (orphans.length > 0)
    warn(undefined, `kept the services ${formatServices(orphans)} of other files; --remove-orphans removes them`);
  return gone;
}
